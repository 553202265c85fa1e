package accounts

import (
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// keyHandler serves API keys.
type keyHandler struct {
	reader      rest.ConfigReader
	writer      rest.ConfigWriter
	now         func() time.Time
	defaultRate int
	lists       *rest.Lister
}

func (h *keyHandler) kind() credentialKind[model.Key, client.Key] {
	return credentialKind[model.Key, client.Key]{
		path: "keys", param: "keyId", missing: "there is no such key", account: func(k model.Key) string { return k.Account },
		lists: h.lists, read: h.reader.Key, page: h.reader.ListKeys, older: h.reader.KeysBefore, sorted: h.reader.SortedKeys, remove: h.writer.DeleteKey, wire: keyWire,
	}
}

func (h *keyHandler) routes() []rest.Route { return h.kind().routes(h.createKey, h.updateKey) }

func (h *keyHandler) createKey(r *rest.Request) error {
	account := r.Caller.Account
	var in keyIn
	by, err := decodeCredentials(r, h.reader, &in)
	if err != nil {
		return err
	}
	var v model.Violations
	checkName(&v, in.Name)
	checkRequestRate(&v, in.RequestRate)
	k := model.Key{Account: account, Name: in.Name, CIDRs: parseCIDRs(in.CIDRs, &v), Disabled: in.Disabled}
	if in.ExpiresAt != nil {
		k.ExpiresAt = h.expiry(&v, *in.ExpiresAt)
	}
	if k.Scopes, err = grant(&r.Caller, in.Scopes, &v); err != nil {
		return err
	}
	if err := gives(by, nil, k.Reach()); err != nil {
		return err
	}
	if k.RequestRate, err = h.newKeyRate(r, in.RequestRate); err != nil {
		return err
	}
	var secret string
	secret, k.ID, k.Hash = rest.NewKey()
	ctx, cancel := r.WriteContext()
	defer cancel()
	if k, err = h.writer.CreateKey(ctx, r.Caller.Actor, k); err != nil {
		return named(err, "keyId")
	}
	return h.kind().created(r, account, k.ID, keyCreatedOut{Key: keyWire(k), Plaintext: secret})
}

// checkRequestRate takes 0 for the node's default.
func checkRequestRate(v *model.Violations, n int) {
	if n < 0 || n > model.MaxRequestRate {
		v.Add("requestRate", "must be between 1 and %d requests per second, or 0 for the node's default", model.MaxRequestRate)
	}
}

// expiry refuses a time that has passed and one that cannot be shown: the year
// counts in UTC, as it will be written.
func (h *keyHandler) expiry(v *model.Violations, at time.Time) time.Time {
	at = at.UTC().Truncate(time.Millisecond)
	switch {
	case !at.After(h.now()):
		v.Add("expiresAt", "must be in the future")
	case at.Year() > 9999:
		v.Add("expiresAt", "must be before the year 10000")
	}
	return at
}

func (h *keyHandler) updateKey(r *rest.Request) error {
	k, err := h.kind().find(r)
	if err != nil {
		return err
	}
	var in keyPatchIn
	by, err := decodeCredentials(r, h.reader, &in)
	if err != nil {
		return err
	}
	var v model.Violations
	rest.SameAsPath(&v, "accountId", in.AccountID, k.Account)
	rest.SameAsPath(&v, "keyId", in.KeyID, k.ID)
	p := model.KeyPatch{Name: in.Name, Disabled: in.Disabled, RequestRate: in.RequestRate}
	checkName(&v, in.Name.Value)
	checkRequestRate(&v, in.RequestRate.Value)
	before, after := k.Reach(), k.Reach()
	in.Disabled.ApplyTo(&after.Disabled)
	staysExpired := !k.ExpiresAt.IsZero() && !k.ExpiresAt.After(h.now()) && in.ExpiresAt.Value.Equal(k.ExpiresAt)
	if in.ExpiresAt.Set && !staysExpired {
		after.ExpiresAt = time.Time{}
		p.ExpiresMs = model.Opt[int64]{Set: true, Null: in.ExpiresAt.Null}
		if !in.ExpiresAt.Null {
			after.ExpiresAt = h.expiry(&v, in.ExpiresAt.Value)
			p.ExpiresMs.Value = after.ExpiresAt.UnixMilli()
		}
	}
	if in.CIDRs.Set {
		p.CIDRs = model.Opt[[]string]{Set: true, Null: in.CIDRs.Null}
		after.CIDRs = parseCIDRs(in.CIDRs.Value, &v)
		for _, c := range after.CIDRs {
			p.CIDRs.Value = append(p.CIDRs.Value, c.String())
		}
	}
	if p.Scopes, err = grantChange(&r.Caller, in.Scopes, &after, &v); err != nil {
		return err
	}
	onlyDisables := in.Disabled.Value && !in.Name.Set && !in.Scopes.Set && !in.ExpiresAt.Set && !in.CIDRs.Set && !in.RequestRate.Set
	if err := mayChange(&r.Caller, &v, k.Scopes, onlyDisables); err != nil {
		return err
	}
	if err := gives(by, &before, after); err != nil {
		return err
	}
	if err := h.mayChangeRate(r, k, in.RequestRate); err != nil {
		return err
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.Key, error) { return h.kind().find(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if k, err = h.writer.UpdateKey(ctx, r.Caller.Actor, k.Account, k.ID, p); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, keyWire(k))
}
