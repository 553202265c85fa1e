package fsm

import (
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

// protects reports whether k, as far as it alone decides, keeps the operators
// from locking themselves out: it administers accounts, is enabled and does
// not expire by itself.
func protects(k model.Key) bool {
	return slices.Contains(k.Scopes, model.ScopeAdminAccounts) && !k.Disabled && k.ExpiresAt.IsZero()
}

// hasAdmin reports whether a protecting key of an enabled account is among
// those that count.
func (t *txn) hasAdmin(counts func(model.Key) bool) bool {
	for id := range scan(t.tx, bAdminKey, nil) {
		k, ok := keys.get(t.tx, id)
		if !ok || !protects(k) || !counts(k) {
			continue
		}
		if a, ok := accounts.get(t.tx, key(k.Account)); ok && !a.Disabled {
			return true
		}
	}
	return false
}

// keepsAdmin refuses a change after which only the keys that remain counts
// are protecting, when that leaves none where there was one.
// INV fsm-admin-key-remains: once there is an enabled key with admin:accounts that does not
// expire, there always is one.
func (t *txn) keepsAdmin(remain func(model.Key) bool) error {
	if t.hasAdmin(remain) || !t.hasAdmin(func(model.Key) bool { return true }) {
		return nil
	}
	return model.Errorf(model.CodeInUse, "this would leave no enabled key with the scope %s that does not expire: create another one first", model.ScopeAdminAccounts)
}

// checkScopes knows the scopes of the feature level in force, like the release
// that wrote the log: both must come to the same answer.
func (t *txn) checkScopes(scopes []model.Scope) error {
	level := t.level()
	for i, s := range scopes {
		if !s.Known() || s.Level() > level || slices.Contains(scopes[:i], s) {
			return model.Invalid(fmt.Sprintf("scopes[%d]", i), "must be a valid scope and must not be repeated")
		}
	}
	return nil
}

// MaxCIDRs is how many address ranges a key may name.
const MaxCIDRs = 64

func (t *txn) checkKey(k model.Key) error {
	if err := checkNames(k.ID, k.Name); err != nil {
		return err
	}
	if len(k.Hash) != sha256.Size {
		return model.Errorf(model.CodeInternal, "the hash of a key has %d bytes", sha256.Size)
	}
	if len(k.CIDRs) > MaxCIDRs {
		return model.Invalid("cidrs", "must have at most %d items", MaxCIDRs)
	}
	if k.RequestRate < 0 || k.RequestRate > model.MaxRequestRate {
		return model.Invalid("requestRate", "must be between 1 and %d requests per second", model.MaxRequestRate)
	}
	return t.checkScopes(k.Scopes)
}

func (c CreateKey) apply(t *txn) (any, error) {
	k := c.Key
	if err := t.account(k.Account); err != nil {
		return nil, err
	}
	if err := t.checkKey(k); err != nil {
		return nil, err
	}
	if keys.has(t.tx, key(k.ID)) {
		return nil, &model.Error{Code: model.CodeExists, Field: "id", Message: "a key with this id already exists"}
	}
	if err := t.room(k.Account, model.QuotaKeys, "id"); err != nil {
		return nil, err
	}
	if err := t.grants(nil, k.Reach()); err != nil {
		return nil, err
	}
	granted, limited := t.actorRate()
	grantRate(&k, granted, limited)
	return t.insertKey(k), nil
}

func (t *txn) insertKey(k model.Key) model.Key {
	t.stampCreator(&k)
	insert(t, keys, &k)
	t.noteAdmin(k)
	if entry := creatorEntry(k); entry != nil {
		t.put(bCluster, entry, key(k.ID))
	}
	return k
}

func (t *txn) noteAdmin(k model.Key) {
	if slices.Contains(k.Scopes, model.ScopeAdminAccounts) {
		t.put(bAdminKey, key(k.ID), nil)
	} else {
		t.del(bAdminKey, key(k.ID))
	}
}

func (t *txn) removeKey(k model.Key) {
	remove(t, keys, &k)
	if entry := creatorEntry(k); entry != nil {
		t.del(bCluster, entry)
	}
	t.del(bAdminKey, key(k.ID))
}

// ownKey is target for an API key, whose row key does not name the account.
func (t *txn) ownKey(account, id string) (model.Key, error) {
	k, ok := keys.get(t.tx, key(id))
	if !ok || k.Account != account {
		return k, notFound("key", id)
	}
	return k, t.seen("key", id, k.Version())
}

func (c UpdateKey) apply(t *txn) (any, error) {
	k, err := t.ownKey(c.Account, c.ID)
	if err != nil {
		return nil, err
	}
	before := k.Reach()
	protected := protects(k)
	c.Patch.Name.ApplyTo(&k.Name)
	c.Patch.Scopes.ApplyTo(&k.Scopes)
	c.Patch.Disabled.ApplyTo(&k.Disabled)
	if c.Patch.RequestRate.Set {
		granted := k.Rate().Granted
		c.Patch.RequestRate.ApplyTo(&k.RequestRate)
		_, limited := t.actorRate()
		grantRate(&k, granted, limited)
	}
	if c.Patch.ExpiresMs.Set {
		k.ExpiresAt = time.Time{}
		if !c.Patch.ExpiresMs.Null {
			k.ExpiresAt = time.UnixMilli(c.Patch.ExpiresMs.Value).UTC()
		}
	}
	if c.Patch.CIDRs.Set {
		k.CIDRs = nil
		for i, s := range c.Patch.CIDRs.Value {
			p, err := netip.ParsePrefix(s)
			if err != nil {
				return nil, model.Invalid(fmt.Sprintf("cidrs[%d]", i), "must be an address range such as 192.0.2.0/24")
			}
			k.CIDRs = append(k.CIDRs, p)
		}
	}
	if err := t.checkKey(k); err != nil {
		return nil, err
	}
	if err := t.grants(&before, k.Reach()); err != nil {
		return nil, err
	}
	if protected && !protects(k) {
		if err := t.keepsAdmin(func(o model.Key) bool { return o.ID != k.ID }); err != nil {
			return nil, err
		}
	}
	expired := !before.ExpiresAt.IsZero() && !before.ExpiresAt.After(t.at())
	if t.level() >= model.LevelTwo && (expired || k.Disabled && !before.Disabled) {
		k.TokensEnded = t.index
	}
	if t.level() >= model.LevelThree {
		k.History.Note(before, k.Reach(), t.index)
	}
	update(t, keys, &k, k.Meta)
	t.noteAdmin(k)
	return k, nil
}

func (c DeleteKey) apply(t *txn) (any, error) {
	k, err := t.ownKey(c.Account, c.ID)
	if err != nil {
		return nil, err
	}
	if err := t.keepsAdmin(func(o model.Key) bool { return o.ID != k.ID }); err != nil {
		return nil, err
	}
	t.removeKey(k)
	return nil, nil
}
