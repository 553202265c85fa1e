package node

import (
	"context"

	"example.com/belfry/api"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// tester makes the connection test with a stored certificate.
type tester struct {
	certificates configSource
	opener       secrets
	sender       *webhook.Sender
}

var (
	_ api.ProfileTester = tester{}
	_ api.TokenTester   = tester{}
)

// TestConnection tests with the settings that a profile has by default.
func (t tester) TestConnection(ctx context.Context, account, certificateID, url string) (api.ConnectionTest, error) {
	return t.TestConnectionAs(ctx, model.Profile{Account: account, CertificateID: certificateID, URL: url})
}

// TestConnectionAs connects as a delivery of p does. CodeNotFound: there is no such
// certificate.
func (t tester) TestConnectionAs(ctx context.Context, p model.Profile) (api.ConnectionTest, error) {
	c, err := t.certificates.Certificate(p.Account, p.CertificateID)
	if err != nil {
		return api.ConnectionTest{}, err
	}
	d, err := destinationOf(p)
	if err != nil {
		return api.ConnectionTest{}, model.Errorf(model.CodeInternal, "the stored profile cannot be used").WithCause(err)
	}
	if d.Certificate, err = clientCertificate(t.opener, c); err != nil {
		return api.ConnectionTest{}, model.Errorf(model.CodeInternal, "the stored certificate cannot be used").WithCause(err)
	}
	got := t.sender.TestConnection(ctx, d)
	return api.ConnectionTest{Success: got.Success, FailReasons: got.FailReasons, Hint: got.Hint}, nil
}

// TestTokenAs asks for the access token of a delivery of p.
func (t tester) TestTokenAs(ctx context.Context, p model.Profile) (api.ConnectionTest, error) {
	d, err := (&resolver{config: t.certificates, opener: t.opener}).join(p)
	if err != nil {
		return api.ConnectionTest{}, err
	}
	got := t.sender.TestToken(ctx, d)
	return api.ConnectionTest{Success: got.Success, FailReasons: got.FailReasons, Hint: got.Hint}, nil
}
