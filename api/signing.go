package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	profileSigningPath = "/events/1/profiles/{profileId}/signing-secret"
	accountSigningPath = accountPath + "/signing-secret"
)

// signingOverlap is for how long a secret signs on after it was replaced, unless the
// request says otherwise.
const signingOverlap = 24 * time.Hour

// SigningSecrets derives the secrets that sign deliveries, and replaces them. An
// empty profileID stands for the account, whose secret signs what goes to the
// webhook.url of events.
type SigningSecrets interface {
	// SigningSecrets gives them in the clear; CodeNotFound.
	SigningSecrets(account, profileID string) (model.SigningSecrets, error)
	// AuditSigning returns when the record that by saw them is committed.
	AuditSigning(ctx context.Context, by model.Actor, account, profileID string) error
	// RotateSigning replaces the secret. The one before signs too until then; the zero
	// time: not at all. CodeConflict: that is the case already, or a node runs an
	// older version.
	RotateSigning(ctx context.Context, by model.Actor, account, profileID string, previousUntil time.Time) (model.Signing, error)
}

func (s *Server) signingRoutes() []route {
	const reveal = model.ScopeSigningReveal
	return []route{
		{method: http.MethodGet, path: profileSigningPath, scope: reveal, read: true, handle: s.showSigning},
		{method: http.MethodPost, path: profileSigningPath + "/rotate", scope: model.ScopeSubscriptionsManage, handle: s.rotateSigning},
		{method: http.MethodGet, path: accountSigningPath, scope: reveal, read: true, handle: s.showSigning},
		{method: http.MethodPost, path: accountSigningPath + "/rotate", scope: model.ScopeAccountsManage, handle: s.rotateSigning},
	}
}

type (
	signingOut struct {
		SecretKey         string `json:"secretKey"`
		PreviousSecretKey string `json:"previousSecretKey,omitempty"`
		signingUntil
		// InUse is false for a profile whose HMAC setting signs in its place.
		InUse bool `json:"inUse"`
	}
	signingUntil struct {
		PreviousUntil *time.Time `json:"previousSecretKeyValidUntil,omitempty"`
	}
	signingIn struct {
		PreviousUntil model.Opt[time.Time] `json:"previousSecretKeyValidUntil"`
	}
)

// signingOf gives whose secret a request is about.
func (r *request) signingOf() (secrets SigningSecrets, account, profileID string, err error) {
	if r.s.o.SigningSecrets == nil {
		return nil, "", "", model.Errorf(model.CodeUnavailable, "this node cannot show signing secrets yet: try again later")
	}
	return r.s.o.SigningSecrets, r.caller.account, r.param("profileId"), nil
}

// showSigning answers with the clear text (INV api-reveal-audited).
func (s *Server) showSigning(r *request) error {
	secrets, account, profileID, err := r.signingOf()
	if err != nil {
		return err
	}
	inUse, err := s.signsItself(account, profileID)
	if err != nil {
		return err
	}
	got, err := secrets.SigningSecrets(account, profileID)
	switch {
	case model.CodeOf(err) == model.CodeNotFound:
		return err
	case err != nil:
		return errors.Join(errors.New("cannot derive a signing secret"), err)
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := secrets.AuditSigning(ctx, r.caller.actor, account, profileID); err != nil {
		return err
	}
	out := signingOut{SecretKey: got.Secret.Reveal(), InUse: inUse}
	if !got.Previous.IsZero() && got.PreviousUntil.After(s.o.Now()) {
		out.PreviousSecretKey, out.PreviousUntil = got.Previous.Reveal(), &got.PreviousUntil
	}
	return r.json(http.StatusOK, out)
}

// signsItself reports whether deliveries are signed with the secret of a profile, and
// not with that of its HMAC setting.
func (s *Server) signsItself(account, profileID string) (bool, error) {
	if profileID == "" {
		return true, nil
	}
	p, err := s.o.Reader.Profile(account, profileID)
	if err != nil || p.SecurityID == "" || p.Pulls() {
		return true, err
	}
	sec, err := s.o.Reader.Security(account, p.SecurityID)
	return sec.Type != model.CredentialsHMAC, err
}

// rotateSigning does not answer with the new secret: that is for those who may see it.
func (s *Server) rotateSigning(r *request) error {
	secrets, account, profileID, err := r.signingOf()
	if err != nil {
		return err
	}
	var in signingIn
	if b, err := r.body(); err != nil {
		return err
	} else if len(b) > 0 {
		if err := decodeJSON(b, &in, true); err != nil {
			return err
		}
	}
	until := s.o.Now().Add(signingOverlap)
	if in.PreviousUntil.Set {
		if until = in.PreviousUntil.Value; !in.PreviousUntil.Null && until.IsZero() {
			return model.Invalid("previousSecretKeyValidUntil", "must be in the future, or null")
		}
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	now, err := secrets.RotateSigning(ctx, r.caller.actor, account, profileID, until)
	if err != nil {
		return err
	}
	var out signingUntil
	if !now.PreviousUntil.IsZero() {
		out.PreviousUntil = &now.PreviousUntil
	}
	return r.json(http.StatusOK, out)
}
