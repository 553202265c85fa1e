package fsm

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// The commands of signing secrets. Without a profile they are about that of the
// account. They need feature level two.
type (
	// RotateSigning gives a profile or an account the next signing secret.
	RotateSigning struct {
		Header
		Account   string `json:"account"`
		ProfileID string `json:"profileId,omitempty"`
		// PreviousUntil is until when the one that it replaces signs too; zero: it does
		// not.
		PreviousUntil time.Time `json:"previousUntil,omitzero"`
	}
	// AuditSigning writes that somebody saw the signing secret.
	AuditSigning struct {
		Header
		Account   string `json:"account"`
		ProfileID string `json:"profileId,omitempty"`
	}
)

func (RotateSigning) tag() tag { return tagRotateSigning }
func (AuditSigning) tag() tag  { return tagAuditSigning }

func (c RotateSigning) record() (account, action, object string) {
	return signingRecord(c.Account, c.ProfileID, "rotate")
}

func (c AuditSigning) record() (account, action, object string) {
	return signingRecord(c.Account, c.ProfileID, "reveal")
}

func signingRecord(account, profileID, verb string) (of, action, object string) {
	if profileID == "" {
		return account, "account." + verb, account
	}
	return account, "profile." + verb, profileID
}

func (c RotateSigning) apply(t *txn) (any, error) {
	if c.ProfileID == "" {
		a, err := accounts.need(t.tx, c.Account)
		if err != nil {
			return nil, err
		}
		if a.Signing, err = t.rotated(a.Signing, c.PreviousUntil); err != nil {
			return nil, err
		}
		update(t, accounts, &a, a.Meta)
		return a.Signing, nil
	}
	p, err := profiles.need(t.tx, c.Account, c.ProfileID)
	if err != nil {
		return nil, err
	}
	if p.Signing, err = t.rotated(p.Signing, c.PreviousUntil); err != nil {
		return nil, err
	}
	update(t, profiles, &p, p.Meta)
	return p.Signing, nil
}

// rotated is the next generation. Only one secret before it can go on signing, so
// while that is the case another overlap is refused: the receivers that still have
// the one before would refuse what is delivered to them. A request that is sent twice
// would do that too.
func (t *txn) rotated(s model.Signing, until time.Time) (model.Signing, error) {
	switch {
	case until.IsZero():
	case !until.After(t.at()):
		return s, model.Invalid("previousSecretKeyValidUntil", "must be in the future, or null to stop signing with the previous secret immediately")
	case until.Sub(t.at()) > model.MaxSigningOverlap:
		return s, model.Invalid("previousSecretKeyValidUntil", "must be at most %d days from now", model.MaxSigningOverlap/(24*time.Hour))
	case s.PreviousUntil.After(t.at()):
		return s, model.Errorf(model.CodeConflict, "the secret was rotated recently and the previous one is valid until %s: wait until then, or set previousSecretKeyValidUntil to null to revoke both immediately",
			s.PreviousUntil.UTC().Format(time.RFC3339))
	}
	next := model.Signing{Generation: s.Generation + 1, PreviousUntil: until.UTC()}
	if t.level() >= model.LevelThree {
		next.RotatedAt = t.at()
	}
	if !until.IsZero() {
		next.PreviousRotatedAt = s.RotatedAt
	}
	return next, nil
}

func (c AuditSigning) apply(t *txn) (any, error) {
	if c.ProfileID != "" && !profiles.has(t.tx, key(c.Account, c.ProfileID)) {
		return nil, notFound("profile", c.ProfileID)
	}
	return nil, t.account(c.Account)
}

// RotateSigning gives a profile, or with an empty id the account, the next signing
// secret. The one that it replaces signs too until previousUntil; zero: not at all.
// CodeConflict: the one before that still signs, or a node runs a version that does
// not know of this.
func (w *Writer) RotateSigning(ctx context.Context, by model.Actor, account, profileID string, previousUntil time.Time) (model.Signing, error) {
	return ask[model.Signing](ctx, w, RotateSigning{Header: w.head(by), Account: account, ProfileID: profileID, PreviousUntil: previousUntil.UTC().Truncate(time.Millisecond)})
}

// AuditSigning records that by saw the signing secret of a profile, or with an empty
// id that of the account. CodeConflict: a node runs a version that does not know of
// this.
func (w *Writer) AuditSigning(ctx context.Context, by model.Actor, account, profileID string) error {
	return w.propose(ctx, AuditSigning{Header: w.head(by), Account: account, ProfileID: profileID}, nil)
}

// SigningOwner says what the signing secret of a profile, or with an empty id that
// of the account, is derived for.
func (s *Store) SigningOwner(account, profileID string) (model.SigningOwner, error) {
	if profileID == "" {
		a, err := s.Account(account)
		return a.SigningOwner(), err
	}
	p, err := s.Profile(account, profileID)
	return p.SigningOwner(), err
}
