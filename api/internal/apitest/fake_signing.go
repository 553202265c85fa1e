package apitest

import (
	"context"
	"fmt"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

func (f *FakeConfig) signingOwner(account, profileID string) (model.SigningOwner, error) {
	if profileID == "" {
		a, err := f.Account(account)
		return a.SigningOwner(), err
	}
	p, err := f.Profile(account, profileID)
	return p.SigningOwner(), err
}

// SigningSecrets has the canary and the generation in the secrets.
func (f *FakeConfig) SigningSecrets(account, profileID string) (out model.SigningSecrets, err error) {
	o, err := f.signingOwner(account, profileID)
	if err != nil {
		return out, err
	}
	out.Secret = model.NewSecret(fmt.Sprintf("%s of %s%s, %d", Canary, account, profileID, o.Generation))
	if !o.PreviousUntil.IsZero() {
		out.Previous, out.PreviousUntil = model.NewSecret(fmt.Sprintf("%s of %s%s, %d", Canary, account, profileID, o.Generation-1)), o.PreviousUntil
	}
	return out, nil
}

// AuditSigning implements rest.SigningSecrets.
func (f *FakeConfig) AuditSigning(_ context.Context, by model.Actor, account, profileID string) error {
	return f.change(by, account, "signing.reveal", profileID, func(model.Meta) error { return nil })
}

// AuditSignings implements rest.SigningSecrets, as one change.
func (f *FakeConfig) AuditSignings(ctx context.Context, by model.Actor, account string, profileIDs []string) error {
	return f.AuditSigning(ctx, by, account, strings.Join(profileIDs, ","))
}

// RotateSigning implements rest.SigningSecrets. It keeps no secret.
func (f *FakeConfig) RotateSigning(_ context.Context, by model.Actor, account, profileID string, _ model.SuppliedSecret, until time.Time) (model.Signing, error) {
	o, err := f.signingOwner(account, profileID)
	if err != nil {
		return model.Signing{}, err
	}
	now := model.Signing{Generation: o.Generation + 1, PreviousUntil: until}
	return now, f.change(by, account, "signing.rotate", profileID, func(model.Meta) error {
		if profileID == "" {
			a := f.Accounts[account]
			a.Signing = now
			f.Accounts[account] = a
			return nil
		}
		p := f.Profiles[JoinPath(account, profileID)]
		p.Signing = now
		f.Profiles[JoinPath(account, profileID)] = p
		return nil
	})
}
