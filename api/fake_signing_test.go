package api

import (
	"context"
	"fmt"
	"time"

	"example.com/belfry/fsm/model"
)

func (f *fakeConfig) signingOwner(account, profileID string) (model.SigningOwner, error) {
	if profileID == "" {
		a, err := f.Account(account)
		return a.SigningOwner(), err
	}
	p, err := f.Profile(account, profileID)
	return p.SigningOwner(), err
}

// SigningSecrets has the canary and the generation in the secrets.
func (f *fakeConfig) SigningSecrets(account, profileID string) (out model.SigningSecrets, err error) {
	o, err := f.signingOwner(account, profileID)
	if err != nil {
		return out, err
	}
	out.Secret = model.NewSecret(fmt.Sprintf("%s of %s%s, %d", canary, account, profileID, o.Generation))
	if !o.PreviousUntil.IsZero() {
		out.Previous, out.PreviousUntil = model.NewSecret(fmt.Sprintf("%s of %s%s, %d", canary, account, profileID, o.Generation-1)), o.PreviousUntil
	}
	return out, nil
}

func (f *fakeConfig) AuditSigning(_ context.Context, by model.Actor, account, profileID string) error {
	return f.change(by, account, "signing.reveal", profileID, func(model.Meta) error { return nil })
}

// RotateSigningTo keeps no secret.
func (f *fakeConfig) RotateSigningTo(ctx context.Context, by model.Actor, account, profileID string, _ model.SuppliedSecret, until time.Time) (model.Signing, error) {
	return f.RotateSigning(ctx, by, account, profileID, until)
}

func (f *fakeConfig) RotateSigning(_ context.Context, by model.Actor, account, profileID string, until time.Time) (model.Signing, error) {
	o, err := f.signingOwner(account, profileID)
	if err != nil {
		return model.Signing{}, err
	}
	now := model.Signing{Generation: o.Generation + 1, PreviousUntil: until}
	return now, f.change(by, account, "signing.rotate", profileID, func(model.Meta) error {
		if profileID == "" {
			a := f.accounts[account]
			a.Signing = now
			f.accounts[account] = a
			return nil
		}
		p := f.profiles[path(account, profileID)]
		p.Signing = now
		f.profiles[path(account, profileID)] = p
		return nil
	})
}
