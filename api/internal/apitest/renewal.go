package apitest

import (
	"context"
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/fsm/model"
)

// The request that renews cert-1 with cert-free.
const (
	RenewalOfOne = "/accounts/1/certificates/cert-1/renewal"
	ToFree       = `{"newCertificateId":"cert-free"}`
)

// Renewal implements rest.ConfigWriter.
func (f *FakeConfig) Renewal(account, oldID, newID string) (out model.Renewal, err error) {
	if out.Old, err = f.Certificate(account, oldID); err != nil {
		return out, err
	}
	if out.New, err = f.Certificate(account, newID); err != nil {
		return out, model.Invalid("newCertificateId", "there is no certificate with this id")
	}
	users, err := f.ListProfiles(account, model.ProfileFilter{CertificateID: oldID}, 0, wholeList)
	for _, p := range slices.Backward(users.Items) {
		out.Profiles = append(out.Profiles, model.RenewedProfile{ID: p.ID, Version: p.Version(), URL: p.URL, Connection: sha256.Sum256([]byte(p.URL))})
	}
	return out, err
}

// Renew implements rest.ConfigWriter.
func (f *FakeConfig) Renew(ctx context.Context, by model.Actor, r model.Renewal) error {
	if now, err := f.Renewal(r.Old.Account, r.Old.ID, r.New.ID); err != nil || !slices.Equal(now.Profiles, r.Profiles) {
		return model.Errorf(model.CodeChanged, "overtaken")
	}
	for _, p := range r.Profiles {
		if _, err := f.UpdateProfile(ctx, by, r.Old.Account, p.ID, model.ProfilePatch{CertificateID: model.Some(r.New.ID)}); err != nil {
			return err
		}
	}
	return nil
}

// OvertakenConfig runs a function before each of the next renewals.
type OvertakenConfig struct {
	*FakeConfig
	Before []func()
}

// Renew implements rest.ConfigWriter.
func (o *OvertakenConfig) Renew(ctx context.Context, by model.Actor, r model.Renewal) error {
	if len(o.Before) > 0 {
		o.Before[0]()
		o.Before = o.Before[1:]
	}
	return o.FakeConfig.Renew(ctx, by, r)
}

// FakeWebhooks refuse at URLs with "refuses", never answer at those with "hangs", and count.
type FakeWebhooks struct {
	FakeTester
	Asked, running, Most int
}

// TestConnectionAs implements rest.ConnectionTester.
func (w *FakeWebhooks) TestConnectionAs(ctx context.Context, p model.Profile) (api.ConnectionTest, error) {
	w.mu.Lock()
	w.Asked, w.running, w.Most = w.Asked+1, w.running+1, max(w.Most, w.running+1)
	w.mu.Unlock()
	defer func() { w.mu.Lock(); w.running--; w.mu.Unlock() }()
	if strings.Contains(p.URL, "hangs") {
		<-ctx.Done()
	}
	if ctx.Err() != nil || strings.Contains(p.URL, "refuses") || p.CertificateID != "cert-free" {
		return api.ConnectionTest{FailReasons: []string{"no"}, Hint: "ask"}, nil
	}
	return api.ConnectionTest{Success: true}, nil
}

// RenewalHarness is a ContractHarness whose connection tests and renewals a test can steer.
func RenewalHarness(t *testing.T) (*Harness, *FakeWebhooks, *OvertakenConfig) {
	t.Helper()
	w, config := &FakeWebhooks{}, &OvertakenConfig{}
	h := ContractHarness(t, func(o *api.Options) {
		config.FakeConfig = o.Writer.(*FakeConfig)
		o.Tester, o.Writer = w, config
	})
	return h, w, config
}
