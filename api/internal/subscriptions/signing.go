package subscriptions

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	profileSigningPath = "/events/1/profiles/{profileId}/signing-secret"
	accountSigningPath = "/accounts/1/accounts/{accountId}/signing-secret"
	signingSecretsPath = "/events/1/signing-secrets"
)

// signingOverlap is for how long a secret signs on after it was replaced, unless the
// request says otherwise.
const signingOverlap = 24 * time.Hour

// signingHandler serves signing secrets.
type signingHandler struct {
	secrets rest.SigningSecrets
	now     func() time.Time
}

func (h *signingHandler) routes() []rest.Route {
	const reveal = model.ScopeSigningReveal
	return []rest.Route{
		{Method: http.MethodGet, Path: profileSigningPath, Scope: reveal, Linearize: true, Handle: h.showSigning},
		{Method: http.MethodPost, Path: profileSigningPath + "/rotate", Scope: model.ScopeSubscriptionsManage, Handle: h.rotateSigning},
		{Method: http.MethodPost, Path: signingSecretsPath, Scope: reveal, ReadOnly: true, Linearize: true, Handle: h.showSignings},
		{Method: http.MethodGet, Path: accountSigningPath, Scope: reveal, Linearize: true, Handle: h.showSigning},
		{Method: http.MethodPost, Path: accountSigningPath + "/rotate", Scope: model.ScopeAccountsManage, Handle: h.rotateSigning},
	}
}

type (
	signingOut struct {
		SecretKey         string `json:"secretKey"`
		PreviousSecretKey string `json:"previousSecretKey,omitempty"`
		signingUntil
		// InUse is always true; the API document requires it.
		InUse bool `json:"inUse"`
		model.SigningScheme
	}
	signingUntil struct {
		PreviousUntil *time.Time `json:"previousSecretKeyValidUntil,omitempty"`
	}
	signingIn struct {
		PreviousUntil model.Opt[time.Time] `json:"previousSecretKeyValidUntil"`
		SecretKey     model.Opt[string]    `json:"secretKey"`
	}
)

// showSigning answers with the clear text (INV api-reveal-audited).
func (h *signingHandler) showSigning(r *rest.Request) error {
	account, profileID := r.Caller.Account, r.Param("profileId")
	got, err := h.secrets.SigningSecrets(account, profileID)
	switch {
	case model.CodeOf(err) == model.CodeNotFound:
		return err
	case err != nil:
		return errors.Join(errors.New("cannot read a signing secret"), err)
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.secrets.AuditSigning(ctx, r.Caller.Actor, account, profileID); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, h.shown(got))
}

// showSignings is showSigning for several profiles. It leaves out those that showSigning would refuse, so
// that one of them does not fail the others.
func (h *signingHandler) showSignings(r *rest.Request) error {
	var in struct {
		ProfileIDs []string `json:"profileIds"`
	}
	if err := r.Decode(&in); err != nil {
		return err
	}
	if n := len(in.ProfileIDs); n == 0 || n > model.MaxRevealedSecrets {
		return model.Invalid("profileIds", "must have between 1 and %d items", model.MaxRevealedSecrets)
	}
	var v model.Violations
	for i, id := range in.ProfileIDs {
		if msg := model.CheckID(id); msg != "" { // an empty one would stand for the account
			v.Add(rest.ItemPath("profileIds", i), "%s", msg)
		}
	}
	if err := v.Err(); err != nil {
		return err
	}
	secrets := map[string]signingOut{}
	for _, id := range in.ProfileIDs {
		if got, err := h.secrets.SigningSecrets(r.Caller.Account, id); err == nil {
			secrets[id] = h.shown(got)
		}
	}
	if len(secrets) > 0 {
		ctx, cancel := r.WriteContext()
		defer cancel()
		if err := h.secrets.AuditSignings(ctx, r.Caller.Actor, r.Caller.Account, slices.Sorted(maps.Keys(secrets))); err != nil {
			return err
		}
	}
	return r.JSON(http.StatusOK, map[string]any{"secrets": secrets})
}

func (h *signingHandler) shown(s model.SigningSecrets) signingOut {
	out := signingOut{SecretKey: s.Secret.Reveal(), InUse: true, SigningScheme: s.Signature}
	if !s.Previous.IsZero() && s.PreviousUntil.After(h.now()) {
		out.PreviousSecretKey, out.PreviousUntil = s.Previous.Reveal(), &s.PreviousUntil
	}
	return out
}

// rotateSigning does not answer with the new secret: that is for those who may see it.
func (h *signingHandler) rotateSigning(r *rest.Request) error {
	account, profileID := r.Caller.Account, r.Param("profileId")
	var in signingIn
	if err := r.DecodeOptional(&in); err != nil {
		return err
	}
	var v model.Violations
	next := model.NewSuppliedSecret(model.NewSecret(in.SecretKey.Value), "secretKey", &v)
	if rest.Given(in.SecretKey) && next.IsZero() {
		v.Add("secretKey", "must not be empty or masked: leave it out to get a generated secret")
	}
	if err := v.Err(); err != nil {
		return err
	}
	until := h.now().Add(signingOverlap)
	if old, err := h.secrets.SigningSecrets(account, profileID); err == nil { // else the rotation says why
		if row, ok := old.Signature.Row(); ok && !row.Overlaps() && !in.PreviousUntil.Set {
			until = time.Time{}
			r.Warn(row.Header() + " has room for only one signature, so the previous secret stops working immediately")
		}
	}
	if in.PreviousUntil.Set {
		if until = in.PreviousUntil.Value; !in.PreviousUntil.Null && until.IsZero() {
			return model.Invalid("previousSecretKeyValidUntil", "must be in the future, or null")
		}
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	now, err := h.secrets.RotateSigning(ctx, r.Caller.Actor, r.Caller.Account, r.Param("profileId"), next, until)
	if err != nil {
		return err
	}
	var out signingUntil
	if !now.PreviousUntil.IsZero() {
		out.PreviousUntil = &now.PreviousUntil
	}
	return r.JSON(http.StatusOK, out)
}

// signingMembers puts the field signing of a profile into p. Only a secret that is given changes
// the secret: a receiver must not lose it because a field was cleared.
func signingMembers(in model.Opt[schemeIn], prefix string, p *model.ProfilePatch, v *model.Violations) {
	if !in.Set {
		return
	}
	sig := model.SigningScheme{Scheme: in.Value.Scheme, Header: in.Value.Header}
	p.Signature = model.Some(sig)
	if sig.Scheme != "" { // without one, Apply knows it
		model.CheckSigningScheme(sig, prefix, v)
	}
	if in.Value.Secret == model.Some("") { // a variable that a script has not set
		v.Add(prefix+"signing.secret", "must not be empty: leave it out to keep the secret, or to get a generated one")
	}
	if secret := model.NewSuppliedSecret(model.NewSecret(in.Value.Secret.Value), prefix+"signing.secret", v); !secret.IsZero() {
		p.SigningSecret = model.Some(secret)
	}
}

// keepScheme lets an update that names no scheme keep the one that the profile has.
func keepScheme(p *model.ProfilePatch, in model.Opt[schemeIn], old model.Profile) {
	switch {
	case !rest.Given(in) || in.Value.Scheme != "":
	case in.Value.Header == "":
		p.Signature = model.Opt[model.SigningScheme]{}
	default:
		p.Signature.Value.Scheme = old.Signature.Scheme
	}
}

// warnOfLostOverlap says that a profile's new scheme has no room for the signature of its previous secret.
func warnOfLostOverlap(r *rest.Request, old model.Profile, patch model.ProfilePatch, now time.Time) {
	before, _ := old.Effective().Signature.Row()
	after, known := patch.Apply(old).Effective().Signature.Row()
	if known && before.Overlaps() && !after.Overlaps() && old.Signing.PreviousUntil.After(now) {
		r.WarnOfProfile(old.ID, after.Header()+" has room for only one signature, so the previous secret does not sign it")
	}
}

// signingWire is the field signing of a profile with its defaults; nil: nothing was chosen.
func signingWire(p model.Profile) *client.ProfileSigning {
	if p.Signature == (model.SigningScheme{}) && p.SigningSecret.IsZero() {
		return nil
	}
	out := &client.ProfileSigning{Scheme: p.Signature.Scheme, Header: p.Signature.Header}
	if !p.SigningSecret.IsZero() {
		out.Secret = model.SecretMask
	}
	return out
}

// withSigningSecret has the changes of a profile say, without a value, whether its secret is another.
func withSigningSecret(changes []client.MemberChange, before, after any) []client.MemberChange {
	old, _ := before.(model.Profile)
	now, _ := after.(model.Profile)
	changes = slices.DeleteFunc(changes, func(m client.MemberChange) bool { return m.Member == memberSigningSecret })
	if old.SigningSecret.Equal(now.SigningSecret) {
		return changes
	}
	return append(changes, client.MemberChange{Member: memberSigningSecret, Secret: true})
}
