package fsm

import (
	"bytes"
	"context"
	"crypto/sha256"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// MaxRenewed is how many profiles one renewal can move: a step each, and one that ends it.
const MaxRenewed = MaxSteps - 1

// RenewCertificate is the last step of a Together that moves profiles from one certificate to
// another. It refuses while any still uses the old one, and records the renewal. Seen is
// the version of the new one. It needs feature level three.
//
// INV fsm-renewal-complete: a renewal moves every profile that uses the certificate when it is
// applied, or none.
type RenewCertificate struct {
	Header
	Account string `json:"account"`
	ID      string `json:"id"`
	NewID   string `json:"newId"`
}

func (RenewCertificate) tag() tag { return tagRenewCertificate }

func (c RenewCertificate) record() (account, action, object string) {
	return c.Account, "certificate.renew", c.ID
}

func (c RenewCertificate) apply(t *txn) (any, error) {
	if _, err := target(t, certificates, c.Account, c.NewID); err != nil {
		return nil, err
	}
	if certificateInUse(t.tx, c.Account, c.ID) {
		return nil, errRenewalOvertaken(c.ID)
	}
	t.notes = append(t.notes, model.AuditChange{Object: "certificate " + c.ID, Member: "renewedWith", After: cutValue(c.NewID)})
	return nil, nil
}

func certificateInUse(tx *bbolt.Tx, account, id string) bool {
	pre := prefix(refCertificate, account, id)
	k, _ := tx.Bucket(bRef).Cursor().Seek(pre)
	return bytes.HasPrefix(k, pre)
}

func errRenewalOvertaken(id string) error {
	return model.Errorf(model.CodeChanged, "the endpoints that use certificate %s were changed by another request, so none was moved: try again", id)
}

// Renewal reads what moving all profiles from one certificate to another would change.
func (w *Writer) Renewal(account, oldID, newID string) (out model.Renewal, err error) {
	s := w.o.Store
	err = s.view(func(tx *bbolt.Tx) error {
		var ok bool
		if out.Old, ok = certificates.get(tx, key(account, oldID)); !ok {
			return notFound("certificate", oldID)
		}
		if out.New, ok = certificates.get(tx, key(account, newID)); !ok {
			return model.Invalid("newCertificateId", "there is no certificate with this id: upload it first")
		}
		pre := prefix(refCertificate, account, oldID)
		for k := range scan(tx, bRef, pre) {
			if len(out.Profiles) == s.limits.renewed {
				return model.Errorf(model.CodeTooLarge, "more than %s profiles use certificate %s, which is too many to move at once: switch some of them to the new certificate first", grouped(s.limits.renewed), oldID)
			}
			p, _ := profiles.get(tx, key(account, string(k[len(pre):])))
			auth, _ := securities.get(tx, key(account, p.SecurityID))
			out.Profiles = append(out.Profiles, renewed(p.Effective(), auth))
		}
		return nil
	})
	return out, err
}

func renewed(p model.Profile, auth model.Security) model.RenewedProfile {
	if auth.Type != model.CredentialsOAuth { // only a token endpoint gets the certificate too
		auth = model.Security{}
	}
	out := model.RenewedProfile{ID: p.ID, Version: p.Version()}
	if !p.Pulls() {
		out.URL = p.URL
		out.Connection = sha256.Sum256(encodeRow([]any{p.URL, p.EnabledSSLProtocols, p.CACertificates, p.ConnectTimeoutMs, p.ReadTimeoutMs, p.ResponseRegex, auth.ID, auth.Version()}))
	}
	return out
}

// Renew gives all profiles of r its new certificate in one change, each as an ordinary update.
// CodeChanged: r is out of date, and nothing was changed.
func (w *Writer) Renew(ctx context.Context, by model.Actor, r model.Renewal) error {
	if len(r.Profiles) == 0 {
		return nil
	}
	account, c := r.Old.Account, Together{Header: w.head(by)}
	var steps []preparedStep
	for _, p := range r.Profiles {
		steps = append(steps, preparedStep{at: "profile " + p.ID, Command: UpdateProfile{
			Header: Header{Seen: p.Version}, Account: account, ID: p.ID, Patch: model.ProfilePatch{CertificateID: model.Some(r.New.ID)},
		}})
	}
	steps = append(steps, preparedStep{Command: RenewCertificate{Header: Header{Seen: r.New.Version()}, Account: account, ID: r.Old.ID, NewID: r.New.ID}})
	for _, s := range steps {
		c.Steps = append(c.Steps, Step{s.Command})
	}
	err := w.propose(ctx, c, nil)
	if code := model.CodeOf(err); code == model.CodeChanged || code == model.CodeNotFound {
		return errRenewalOvertaken(r.Old.ID)
	}
	return named(err, steps)
}
