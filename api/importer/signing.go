package importer

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/time/rate"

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
	// want and has are the secrets of the current page on the source and on the target, by profile ID.
	want, has map[string]client.SigningSecret
	// warnings maps the format of a warning to the IDs of the profiles that it applies to. The IDs replace
	// its %s.
	warnings map[string][]string
}

func (r *server) revealsSigning() bool { return model.ScopeSigningReveal.Allows(r.me.Scopes) }

// SigningSecrets reads the signing secrets of profiles from a belfry of any release, by profile ID. It omits
// the profiles for which the server has none. sleep waits before a request is retried.
func SigningSecrets(ctx context.Context, c *client.Client, ids []string, sleep func(context.Context, time.Duration) error) (map[string]client.SigningSecret, error) {
	r := server{c: c, limiter: rate.NewLimiter(rate.Inf, 1), sleep: sleep, responded: true}
	return r.signingSecrets(ctx, ids)
}

// signingSecrets reads secrets by the page. It asks singly for those that it does not get that way: an
// earlier release has no pages, and a page does not say why it lacks a secret.
func (r *server) signingSecrets(ctx context.Context, ids []string) (map[string]client.SigningSecret, error) {
	secrets := map[string]client.SigningSecret{}
	for page := range slices.Chunk(ids, model.MaxRevealedSecrets) {
		err := r.read(ctx, func() error {
			got, err := r.c.SigningSecrets(ctx, page)
			maps.Copy(secrets, got)
			return err
		})
		if r.retryable(err) {
			return nil, fmt.Errorf("cannot read the signing secrets: %w", err)
		}
	}
	for _, id := range ids {
		if _, has := secrets[id]; has {
			continue
		}
		if s, err := r.signingSecret(ctx, id); err == nil {
			secrets[id] = s
		} else if !isUnknownPath(err) {
			return nil, fmt.Errorf("cannot read the signing secret of profile %s: %w", id, err)
		}
	}
	return secrets, nil
}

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

// readSigning reads the secrets that copySigning needs for a page of profiles, and no others.
func (m *importer) readSigning(ctx context.Context, l *list, page []map[string]any) (err error) {
	if !m.fromBelfry || m.report.Foreign || !m.from.revealsSigning() {
		return nil
	}
	var ids []string
	for _, it := range page {
		if id := l.idOf(it); m.secrets[profiles][id][fieldSecret] == nil {
			ids = append(ids, id)
		}
	}
	if m.signer.want, err = m.from.signingSecrets(ctx, ids); err != nil || !m.to.revealsSigning() {
		return err
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return l.current[id] == nil || m.signer.want[id].SecretKey.IsZero() })
	m.signer.has, err = m.to.signingSecrets(ctx, ids)
	return err
}

// copySecret adds a profile's signing secret on the source to wanted, the fields to write, unless the target
// already has it. It reports whether the target is known to have a different secret. A secret that cannot be
// copied causes a warning.
func (s *signer) copySecret(id string, wanted map[string]any, exists bool) (differs bool) {
	warn := func(text string) { s.warnings[text] = append(s.warnings[text], id) }
	if !s.from.revealsSigning() {
		warn("the signing secrets of profiles %s were not copied, so signatures will differ: import with --overwrite and a source key that has signing:reveal")
		return false
	}
	want, returned := s.want[id]
	if !returned {
		warn("the source returns no signing secrets for profiles %s, so signatures will differ")
		return false
	}
	if !want.PreviousSecretKey.IsZero() {
		warn("the previous signing secrets of profiles %s are still valid and were not copied: move their receivers to the current ones")
	}
	if exists && !s.to.revealsSigning() {
		warn("the signing secrets of profiles %s were not compared and may differ: use a target key that has signing:reveal, or --overwrite")
	} else if exists {
		if differs = s.has[id].SecretKey != want.SecretKey; !differs {
			delete(wanted, fieldSecret) // one server may have generated what the other was given
			return false
		}
	}
	wanted[fieldSecret] = want.SecretKey.Reveal()
	return differs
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
func (m *importer) copySigning(id string, wanted, current map[string]any) (differs bool) {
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
		return false
	}
	pin(fieldScheme, builtIn.Signing.Scheme, current[fieldScheme] != nil)
	if !isNew && current[fieldScheme] == nil {
		current[fieldScheme] = builtIn.Signing.Scheme // the source may spell it out
	}
	pin("headerPrefix", builtIn.HeaderPrefix, isNew && d.HeaderPrefix != "")
	keepFormStyle(wanted)
	if m.secrets[profiles][id][fieldSecret] != nil {
		return false
	}
	return m.signer.copySecret(id, wanted, !isNew)
}
