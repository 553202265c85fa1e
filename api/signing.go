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

// signingHandler serves signing secrets.
type signingHandler struct {
	reader  ConfigReader
	secrets SigningSecrets
	now     func() time.Time
}

func (h *signingHandler) routes() []route {
	const reveal = model.ScopeSigningReveal
	return requires(h.secrets, "signing secrets are not available on this node yet: try again later", []route{
		{method: http.MethodGet, path: profileSigningPath, scope: reveal, read: true, handle: h.showSigning},
		{method: http.MethodPost, path: profileSigningPath + "/rotate", scope: model.ScopeSubscriptionsManage, handle: h.rotateSigning},
		{method: http.MethodGet, path: accountSigningPath, scope: reveal, read: true, handle: h.showSigning},
		{method: http.MethodPost, path: accountSigningPath + "/rotate", scope: model.ScopeAccountsManage, handle: h.rotateSigning},
	})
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

// showSigning answers with the clear text (INV api-reveal-audited).
func (h *signingHandler) showSigning(r *request) error {
	account, profileID := r.caller.account, r.param("profileId")
	inUse, err := h.signsItself(account, profileID)
	if err != nil {
		return err
	}
	got, err := h.secrets.SigningSecrets(account, profileID)
	switch {
	case model.CodeOf(err) == model.CodeNotFound:
		return err
	case err != nil:
		return errors.Join(errors.New("cannot derive a signing secret"), err)
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.secrets.AuditSigning(ctx, r.caller.actor, account, profileID); err != nil {
		return err
	}
	out := signingOut{SecretKey: got.Secret.Reveal(), InUse: inUse}
	if !got.Previous.IsZero() && got.PreviousUntil.After(h.now()) {
		out.PreviousSecretKey, out.PreviousUntil = got.Previous.Reveal(), &got.PreviousUntil
	}
	return r.json(http.StatusOK, out)
}

// signsItself reports whether deliveries are signed with the secret of a profile, and
// not with that of its HMAC setting.
func (h *signingHandler) signsItself(account, profileID string) (bool, error) {
	if profileID == "" {
		return true, nil
	}
	p, err := h.reader.Profile(account, profileID)
	if err != nil || p.SecurityID == "" || p.Pulls() {
		return true, err
	}
	sec, err := h.reader.Security(account, p.SecurityID)
	return sec.Type != model.CredentialsHMAC, err
}

// rotateSigning does not answer with the new secret: that is for those who may see it.
func (h *signingHandler) rotateSigning(r *request) error {
	account, profileID := r.caller.account, r.param("profileId")
	var in signingIn
	if err := r.decodeOptional(&in); err != nil {
		return err
	}
	until := h.now().Add(signingOverlap)
	if in.PreviousUntil.Set {
		if until = in.PreviousUntil.Value; !in.PreviousUntil.Null && until.IsZero() {
			return model.Invalid("previousSecretKeyValidUntil", "must be in the future, or null")
		}
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	now, err := h.secrets.RotateSigning(ctx, r.caller.actor, account, profileID, until)
	if err != nil {
		return err
	}
	var out signingUntil
	if !now.PreviousUntil.IsZero() {
		out.PreviousUntil = &now.PreviousUntil
	}
	return r.json(http.StatusOK, out)
}
