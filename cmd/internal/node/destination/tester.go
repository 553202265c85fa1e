package destination

import (
	"context"

	"example.com/belfry/api"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// Tester makes the connection tests of the API.
type Tester struct {
	Resolver *Resolver
	Sender   *webhook.Sender
}

// TestConnection tests with the settings that a profile has by default.
func (t Tester) TestConnection(ctx context.Context, account, certificateID, url string) (api.ConnectionTest, error) {
	return t.TestConnectionAs(ctx, model.Profile{Account: account, CertificateID: certificateID, URL: url})
}

// TestConnectionAs connects as a delivery of p does. CodeNotFound: there is no such
// certificate.
func (t Tester) TestConnectionAs(ctx context.Context, p model.Profile) (api.ConnectionTest, error) {
	c, err := t.Resolver.Config.Certificate(p.Account, p.CertificateID)
	if err != nil {
		return api.ConnectionTest{}, err
	}
	if p.ID == "" { // no profile has this URL
		if p.Defaults, err = t.Resolver.Defaults(); err != nil {
			return api.ConnectionTest{}, err
		}
	}
	d, err := destinationOf(p)
	if err != nil {
		return api.ConnectionTest{}, model.Errorf(model.CodeInternal, "the stored profile cannot be used").WithCause(err)
	}
	if d.Certificate, err = clientCertificate(t.Resolver.Secrets, c); err != nil {
		return api.ConnectionTest{}, model.Errorf(model.CodeInternal, "the stored certificate cannot be used").WithCause(err)
	}
	return api.ConnectionTest(t.Sender.TestConnection(ctx, d)), nil
}

// TestTokenAs asks for the access token of a delivery of p.
func (t Tester) TestTokenAs(ctx context.Context, p model.Profile) (api.ConnectionTest, error) {
	a, err := t.Resolver.Config.Account(p.Account)
	if err != nil {
		return api.ConnectionTest{}, err
	}
	d, err := t.Resolver.join(a.EventName(), p)
	if err != nil {
		return api.ConnectionTest{}, err
	}
	return api.ConnectionTest(t.Sender.TestToken(ctx, d)), nil
}
