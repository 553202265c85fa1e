package importer

import (
	"context"
	"maps"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	fieldSecret    = "signing.secret"
	fieldScheme    = "signing.scheme"
	fieldFormStyle = "formStyle"
)

// signer copies the signing secrets of profiles from belfry to belfry.
type signer struct {
	from, to *server
	// warnings maps the format of a warning to the IDs of the profiles that it applies to. The IDs replace
	// its %s.
	warnings map[string][]string
}

func (r *server) revealsSigning() bool { return model.ScopeSigningReveal.Allows(r.me.Scopes) }

// signingSecret reads the signing secret of a profile, or of the account if profile is empty.
func (r *server) signingSecret(ctx context.Context, profile string) (s client.SigningSecret, _ error) {
	err := r.read(ctx, func() (err error) {
		if profile == "" {
			s, err = r.c.AccountSigningSecret(ctx, r.me.AccountID)
		} else {
			s, err = r.c.SigningSecret(ctx, profile)
		}
		return err
	})
	return s, err
}

// copySecret reads a profile's signing secret from the source and adds it to wanted, the fields to write,
// unless the target already has it. It reports whether the target is known to have a different secret. A
// secret that cannot be copied causes a warning.
func (s *signer) copySecret(ctx context.Context, id string, wanted map[string]any, exists bool) (differs bool, _ error) {
	warn := func(text string) { s.warnings[text] = append(s.warnings[text], id) }
	if !s.from.revealsSigning() {
		warn("the signing secrets of profiles %s were not copied, so signatures will differ: import with --overwrite and a source key that has signing:reveal")
		return false, nil
	}
	want, err := s.from.signingSecret(ctx, id)
	if isUnknownPath(err) {
		warn("the source returns no signing secrets for profiles %s, so signatures will differ")
		return false, nil
	} else if err != nil {
		return false, err
	}
	if !want.PreviousSecretKey.IsZero() {
		warn("the previous signing secrets of profiles %s are still valid and were not copied: move their receivers to the current ones")
	}
	if exists && !s.to.revealsSigning() {
		warn("the signing secrets of profiles %s were not compared and may differ: use a target key that has signing:reveal, or --overwrite")
	} else if exists {
		has, err := s.to.signingSecret(ctx, id)
		if differs = has.SecretKey != want.SecretKey; err != nil || !differs {
			delete(wanted, fieldSecret) // one server may have generated what the other was given
			return false, err
		}
	}
	wanted[fieldSecret] = want.SecretKey.Reveal()
	return differs, nil
}

// finish adds the collected warnings to the report. It compares the account's signing secret but does not
// copy it, because the target may already be signing with its own for receivers that no list shows.
func (s *signer) finish(ctx context.Context, report *Report) {
	for _, text := range slices.Sorted(maps.Keys(s.warnings)) {
		report.warnf(text, joinNames(s.warnings[text]))
	}
	if s.from.revealsSigning() && s.to.revealsSigning() {
		want, errFrom := s.from.signingSecret(ctx, "")
		if has, err := s.to.signingSecret(ctx, ""); errFrom == nil && err == nil && want.SecretKey == has.SecretKey {
			return
		}
	}
	report.warnf("the account's signing secret is not copied, so signatures will differ for events with their own webhook.url: "+
		"if you post such events, pass the source's secretKey to POST /accounts/1/accounts/%s/signing-secret/rotate", s.to.me.AccountID)
}

// keepFormStyle adds formStyle to wanted if the source shows none. A source of release 0.3 always uses
// brackets and lacks the field, while a new profile would take the style of its signing scheme.
func keepFormStyle(wanted map[string]any) {
	var p model.Profile
	p.ContentType, _ = wanted["webhook.contentType"].(string)
	p.Signature.Scheme, _ = wanted[fieldScheme].(string)
	if stored := p.Effective().FormStyle; wanted[fieldFormStyle] == nil && stored != "" {
		wanted[fieldFormStyle] = stored
	}
}

// copySigning adds the signing settings and the secret to wanted, so that the profile signs on the target
// as it does on the source. It reports whether the target has a different secret.
func (m *importer) copySigning(ctx context.Context, id string, wanted, current map[string]any) (differs bool, _ error) {
	auth, _ := wanted["security.authId"].(string)
	builtIn, d := client.Profile{}.Explicit(), m.catalogues.defaults
	pin := func(name, value string, otherwise bool) {
		if otherwise && wanted[name] == nil {
			wanted[name] = value
		}
	}
	isNew := len(current) == 0
	pin(fieldScheme, builtIn.Signing.Scheme, isNew && d.Signing != nil && (m.fromBelfry || m.hmac[auth]))
	if !m.fromBelfry || m.report.Foreign {
		return false, nil
	}
	pin(fieldScheme, builtIn.Signing.Scheme, current[fieldScheme] != nil)
	if !isNew && current[fieldScheme] == nil {
		current[fieldScheme] = builtIn.Signing.Scheme // the source may spell it out
	}
	pin("headerPrefix", builtIn.HeaderPrefix, isNew && d.HeaderPrefix != "")
	keepFormStyle(wanted)
	if m.secrets[profiles][id][fieldSecret] != nil {
		return false, nil
	}
	return m.signer.copySecret(ctx, id, wanted, !isNew)
}
