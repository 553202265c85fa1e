package fsm

import (
	"cmp"
	"context"
	"crypto/subtle"
	"maps"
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
	// SupplySigning is RotateSigning with the next secret. It needs feature level three.
	SupplySigning struct {
		RotateSigning
		Secret model.SuppliedSecret `json:"secret"`
	}
	// AuditSigning writes that somebody saw the signing secret.
	AuditSigning struct {
		Header
		Account   string `json:"account"`
		ProfileID string `json:"profileId,omitempty"`
	}
	// AuditSignings is AuditSigning for several profiles, each with a record of its own. It needs
	// feature level six.
	AuditSignings struct {
		Header
		Account    string   `json:"account"`
		ProfileIDs []string `json:"profileIds"`
	}
)

func (RotateSigning) tag() tag { return tagRotateSigning }
func (SupplySigning) tag() tag { return tagSupplySigning }
func (AuditSigning) tag() tag  { return tagAuditSigning }
func (AuditSignings) tag() tag { return tagAuditSignings }

func (c RotateSigning) record() (account, action, object string) {
	return signingRecord(c.Account, c.ProfileID, "rotate")
}

func (c AuditSigning) record() (account, action, object string) {
	return signingRecord(c.Account, c.ProfileID, "reveal")
}

// record leaves none: apply writes one for each profile.
func (AuditSignings) record() (account, action, object string) { return "", "", "" }

func signingRecord(account, profileID, verb string) (of, action, object string) {
	if profileID == "" {
		return account, "account." + verb, account
	}
	return account, "profile." + verb, profileID
}

func (c RotateSigning) apply(t *txn) (any, error) { return SupplySigning{RotateSigning: c}.apply(t) }

func (c SupplySigning) apply(t *txn) (any, error) {
	if c.ProfileID == "" {
		a, err := accounts.need(t.tx, c.Account)
		if err != nil {
			return nil, err
		}
		if a.Signing, a.PreviousSigningSecret, err = c.next(t, readDefaults(t.tx).SigningOwner(a)); err != nil {
			return nil, err
		}
		a.SigningSecret = c.Secret
		update(t, accounts, &a, a.Meta)
		return a.Signing, nil
	}
	p, err := profiles.need(t.tx, c.Account, c.ProfileID)
	if err != nil {
		return nil, err
	}
	if err := t.checkAllAccountsProfile(p); err != nil {
		return nil, err
	}
	if p.Signing, p.PreviousSigningSecret, err = c.next(t, p.SigningOwner()); err != nil {
		return nil, err
	}
	p.SigningSecret = c.Secret
	update(t, profiles, &p, p.Meta)
	return p.Signing, nil
}

// next returns the generation that follows that of o, and the supplied secret that signs beside it.
func (c SupplySigning) next(t *txn, o model.SigningOwner) (_ model.Signing, previous model.Sealed, _ error) {
	var v model.Violations
	c.Secret.CheckFit(o.Signature, "secretKey", &v)
	if !c.PreviousUntil.IsZero() {
		previous = o.Supplied
		if row, ok := o.Signature.Row(); ok && !row.Overlaps() {
			v.Add("previousSecretKeyValidUntil", "must be null: %s has room for only one signature, so the previous secret stops working immediately", row.Header())
		}
	}
	if err := v.Err(); err != nil {
		return o.Signing, nil, err
	}
	next, err := t.rotated(o.Signing, c.PreviousUntil)
	return next, previous, err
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

// apply also records a profile that was deleted meanwhile, because its secret has been read.
func (c AuditSignings) apply(t *txn) (any, error) {
	if len(c.ProfileIDs) > model.MaxRevealedSecrets {
		return nil, model.Invalid("profileIds", "must have at most %d items", model.MaxRevealedSecrets)
	}
	if err := t.account(c.Account); err != nil {
		return nil, err
	}
	for _, id := range c.ProfileIDs {
		t.audit(signingRecord(c.Account, id, "reveal"))
		t.step++
	}
	t.step = 0
	return nil, nil
}

// RotateSigning gives a profile, or with an empty id the account, the next signing secret: next, or a
// derived one if that is zero. The one that it replaces signs too until previousUntil; zero: not at
// all. CodeConflict: the one before that still signs.
func (w *Writer) RotateSigning(ctx context.Context, by model.Actor, account, profileID string, next model.SuppliedSecret, previousUntil time.Time) (_ model.Signing, err error) {
	if next, err = w.sealSigning(ctx, account, profileID, next); err != nil {
		return model.Signing{}, err
	}
	c := RotateSigning{w.head(by), account, profileID, previousUntil.UTC().Truncate(time.Millisecond)}
	if next.IsZero() {
		return ask[model.Signing](ctx, w, c)
	}
	return ask[model.Signing](ctx, w, SupplySigning{c, next})
}

// sealSigning seals a supplied signing secret, if there is one.
func (w *Writer) sealSigning(ctx context.Context, account, profileID string, s model.SuppliedSecret) (_ model.SuppliedSecret, err error) {
	if s.Plain.IsZero() {
		return model.SuppliedSecret{}, nil
	}
	if err := w.owner(ctx, account); err != nil {
		return s, err
	}
	if s.Sealed, err = w.o.Sealer.Seal(account, model.EntityProfile, profileID, model.FieldSigningSecret, s.Plain); err != nil {
		return s, sealError(err)
	}
	s.Plain = model.Secret{}
	return s, nil
}

// sealSigningPatch seals the signing secret of a change, and notes if the profile has it already.
func (w *Writer) sealSigningPatch(ctx context.Context, account, id string, c model.ProfilePatch) (model.ProfilePatch, error) {
	given := c.SigningSecret.Value
	c.SigningSecret = (model.Opt[model.SuppliedSecret]{})
	if given.Plain.IsZero() {
		return c, nil
	}
	old, err := find(ctx, w, func() (model.Profile, error) { return w.o.Store.Profile(account, id) })
	if err != nil {
		return c, err
	}
	if signsWith(w.o.Sealer, old, given.Plain) {
		given.SameAt = old.Version()
	}
	given, err = w.sealSigning(ctx, account, id, given)
	c.SigningSecret = model.Some(given)
	return c, err
}

// signsWith reports whether secret is the current one of p, supplied or derived. One that cannot
// be decrypted is another, so that it can be replaced.
func signsWith(sealer Sealer, p model.Profile, secret model.Secret) bool {
	has, err := sealer.SigningSecrets(p.SigningOwner())
	return err == nil && subtle.ConstantTimeCompare([]byte(has.Secret.Reveal()), []byte(secret.Reveal())) == 1
}

// signs holds the rules of how a profile, with its defaults, is signed. They are checked when its
// authentication settings are as they will stay. path is where it is in the request.
func (t *txn) signs(p model.Profile, created *model.Security, path string) error {
	if !p.SigningOwner().OwnSigning() {
		return nil
	}
	var v model.Violations
	model.CheckSigning(p, path, &v)
	if !v.Empty() {
		return v.Err()
	}
	return t.finally(func() error {
		s, _ := securities.get(t.tx, key(p.Account, p.SecurityID))
		if created != nil {
			s = *created
		}
		if name := p.Effective().Signature.SharedHeader(s); name != "" {
			return model.Invalid(at(path, "signing.header"), "the authentication settings %s also set the header %s: use another header for one of them", s.ID, name)
		}
		return nil
	})
}

// leavesHeaders rejects authentication settings that would set a signature header or a computed
// header of a profile that uses them. Beyond maxBoundLooks profiles, the attempts of such a profile
// fail and say why, or its computed header gives way.
func (t *txn) leavesHeaders(old, now model.Security) error {
	if t.level() < model.LevelThree || old.Type == now.Type && old.HeaderName == now.HeaderName && maps.EqualFunc(old.Secrets, now.Secrets, func(_, _ model.Sealed) bool { return true }) {
		return nil
	}
	return t.finally(func() error {
		pre, looks := prefix(refSecurity, now.Account, now.ID), 0
		for k := range scan(t.tx, bRef, pre) {
			if looks++; looks > t.limits.boundLooks {
				break
			}
			p, _ := profiles.get(t.tx, key(now.Account, string(k[len(pre):])))
			if name := p.Effective().Signature.SharedHeader(now); name != "" {
				return model.Invalid("credentials", "must not set the header %s, which has the signature of the endpoint %s: use another header for one of them", name, p.ID)
			}
			if name := replacedHeader(now, p); name != "" {
				return model.Invalid("credentials", "must not set the header %s, which the endpoint %s computes: use another header for one of them", name, p.ID)
			}
		}
		return nil
	})
}

// AuditSigning records that by saw the signing secret of a profile, or with an empty
// id that of the account.
func (w *Writer) AuditSigning(ctx context.Context, by model.Actor, account, profileID string) error {
	return w.propose(ctx, AuditSigning{Header: w.head(by), Account: account, ProfileID: profileID}, nil)
}

// AuditSignings records in one commit that by saw the signing secrets of these profiles.
func (w *Writer) AuditSignings(ctx context.Context, by model.Actor, account string, profileIDs []string) error {
	return w.propose(ctx, AuditSignings{w.head(by), account, profileIDs}, nil)
}

// SigningOwner says what the signing secret of a profile, or with an empty id that
// of the account, is derived for.
func (s *Store) SigningOwner(account, profileID string) (model.SigningOwner, error) {
	if profileID == "" {
		a, err := s.Account(account)
		defaults, unread := s.Defaults()
		return defaults.SigningOwner(a), cmp.Or(err, unread)
	}
	p, err := s.Profile(account, profileID)
	return p.SigningOwner(), err
}
