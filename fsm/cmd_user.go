package fsm

import (
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

func (t *txn) checkUser(u model.User) error {
	if msg := model.CheckText(u.Username, 1, model.MaxTextLength); msg != "" {
		return model.Invalid("username", "%s", msg)
	}
	if strings.Contains(u.Username, ":") {
		return model.Invalid("username", "must not contain a colon, because Basic authentication does not allow it")
	}
	if msg := model.CheckText(u.PasswordHash, 1, 1024); msg != "" || u.Issuer != "" {
		return model.Errorf(model.CodeInternal, "a user needs the hash of a password, and no issuer")
	}
	return t.checkScopes(u.Scopes)
}

func (c CreateUser) apply(t *txn) (any, error) {
	u := c.User
	if err := t.account(u.Account); err != nil {
		return nil, err
	}
	if err := t.checkUser(u); err != nil {
		return nil, err
	}
	if users.has(t.tx, key(u.Username)) {
		return nil, &model.Error{Code: model.CodeExists, Field: "username", Message: "a user with this name already exists"}
	}
	if err := t.room(u.Account, model.QuotaUsers, "username"); err != nil {
		return nil, err
	}
	if err := t.grants(nil, u.Reach()); err != nil {
		return nil, err
	}
	u.GrantedRate, _ = t.actorRate()
	insert(t, users, &u)
	return u, nil
}

// ownUser is ownKey for a user.
func (t *txn) ownUser(account, name string) (model.User, error) {
	u, ok := users.get(t.tx, key(name))
	if !ok || u.Account != account {
		return u, notFound("user", name)
	}
	return u, t.seen("user", name, u.Version())
}

func (c UpdateUser) apply(t *txn) (any, error) {
	u, err := t.ownUser(c.Account, c.Username)
	if err != nil {
		return nil, err
	}
	if u.Issuer != "" {
		return t.changeProviderUser(u, c.Patch)
	}
	was := u.Reach()
	before := &was
	if c.Patch.PasswordHash.Set {
		before = nil // whoever sets the password becomes that user
		u.GrantedRate, _ = t.actorRate()
	}
	c.Patch.PasswordHash.ApplyTo(&u.PasswordHash)
	c.Patch.Scopes.ApplyTo(&u.Scopes)
	c.Patch.Disabled.ApplyTo(&u.Disabled)
	if err := t.checkUser(u); err != nil {
		return nil, err
	}
	if err := t.grants(before, u.Reach()); err != nil {
		return nil, err
	}
	update(t, users, &u, u.Meta)
	return u, nil
}

func (c DeleteUser) apply(t *txn) (any, error) {
	u, err := t.ownUser(c.Account, c.Username)
	if err != nil {
		return nil, err
	}
	remove(t, users, &u)
	return nil, nil
}

func (c RevokeToken) apply(t *txn) (any, error) {
	if err := t.account(c.Account); err != nil {
		return nil, err
	}
	if msg := model.CheckID(c.Token.ID); msg != "" {
		return nil, model.Invalid("id", "%s", msg)
	}
	if c.Token.Until.Before(time.UnixMilli(0)) {
		return nil, model.Invalid("until", "must be a time after 1970")
	}
	if t.tx.Bucket(bToken).Get(key(c.Token.ID)) != nil {
		return nil, nil
	}
	var old [][]byte
	now := uint64(max(t.at().UnixMilli(), 0))
	for k := range scan(t.tx, bTokenUntil, nil) {
		if readUint(k[:8]) >= now || len(old) == maxForgottenTokens {
			break
		}
		old = append(old, slices.Clone(k))
	}
	if counter(t.tx, "token", nil)-len(old) >= t.limits.tokens {
		return nil, model.Errorf(model.CodeQuota, "at most %d tokens can be revoked before they expire: try again later", t.limits.tokens)
	}
	for _, k := range old {
		t.del(bTokenUntil, k)
		t.del(bToken, k[8:])
	}
	until := uint64(c.Token.Until.UnixMilli())
	t.put(bToken, key(c.Token.ID), encodeRow(c.Token))
	t.put(bTokenUntil, append(be64(until), c.Token.ID...), nil)
	if by := 1 - len(old); by != 0 {
		t.bump("token", nil, by)
	}
	t.changes = append(t.changes, model.Change{Entity: model.EntityToken, Account: c.Account, ID: c.Token.ID})
	return nil, nil
}
