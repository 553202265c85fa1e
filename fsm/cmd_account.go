package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// The commands of accounts, keys and users.
type (
	// CreateAccount creates an account with its wrapped data key.
	CreateAccount struct {
		Header
		Account model.Account `json:"account"`
	}
	// UpdateAccount changes an account.
	UpdateAccount struct {
		Header
		ID    string             `json:"id"`
		Patch model.AccountPatch `json:"patch"`
	}
	// DeleteAccount deletes an account that owns no configuration, with its
	// keys and users.
	DeleteAccount struct {
		Header
		ID string `json:"id"`
	}
	// Bootstrap creates the first account and its first key. It changes
	// nothing when they exist: see apply.
	Bootstrap struct {
		Header
		Account model.Account `json:"account"`
		Key     model.Key     `json:"key"`
	}
	// CreateKey creates an API key.
	CreateKey struct {
		Header
		Key model.Key `json:"key"`
	}
	// UpdateKey changes an API key.
	UpdateKey struct {
		Header
		Account string         `json:"account"`
		ID      string         `json:"id"`
		Patch   model.KeyPatch `json:"patch"`
	}
	// DeleteKey deletes an API key.
	DeleteKey struct {
		Header
		Account string `json:"account"`
		ID      string `json:"id"`
	}
	// CreateUser creates a user.
	CreateUser struct {
		Header
		User model.User `json:"user"`
	}
	// UpdateUser changes a user.
	UpdateUser struct {
		Header
		Account  string          `json:"account"`
		Username string          `json:"username"`
		Patch    model.UserPatch `json:"patch"`
	}
	// DeleteUser deletes a user.
	DeleteUser struct {
		Header
		Account  string `json:"account"`
		Username string `json:"username"`
	}
	// RevokeToken ends a token early, and forgets tokens that are out of date
	// by the stamped time.
	RevokeToken struct {
		Header
		Account string             `json:"account"`
		Token   model.RevokedToken `json:"token"`
	}
)

func (CreateAccount) tag() tag { return tagCreateAccount }
func (UpdateAccount) tag() tag { return tagUpdateAccount }
func (DeleteAccount) tag() tag { return tagDeleteAccount }
func (Bootstrap) tag() tag     { return tagBootstrap }
func (CreateKey) tag() tag     { return tagCreateKey }
func (UpdateKey) tag() tag     { return tagUpdateKey }
func (DeleteKey) tag() tag     { return tagDeleteKey }
func (CreateUser) tag() tag    { return tagCreateUser }
func (UpdateUser) tag() tag    { return tagUpdateUser }
func (DeleteUser) tag() tag    { return tagDeleteUser }
func (RevokeToken) tag() tag   { return tagRevokeToken }

// Accounts are objects of the operator: their own changes are in the audit log
// of the default account, so that they outlive the account.
func (c CreateAccount) record() (account, action, object string) {
	return model.DefaultAccount, "account.create", c.Account.ID
}

func (c UpdateAccount) record() (account, action, object string) {
	return model.DefaultAccount, "account.update", c.ID
}

func (c DeleteAccount) record() (account, action, object string) {
	return model.DefaultAccount, "account.delete", c.ID
}

func (c Bootstrap) record() (account, action, object string) {
	return model.DefaultAccount, "cluster.bootstrap", c.Key.ID
}

func (c CreateKey) record() (account, action, object string) {
	return c.Key.Account, "key.create", c.Key.ID
}

func (c UpdateKey) record() (account, action, object string) { return c.Account, "key.update", c.ID }

func (c DeleteKey) record() (account, action, object string) { return c.Account, "key.delete", c.ID }

func (c CreateUser) record() (account, action, object string) {
	return c.User.Account, "user.create", c.User.Username
}

func (c UpdateUser) record() (account, action, object string) {
	return c.Account, "user.update", c.Username
}

func (c DeleteUser) record() (account, action, object string) {
	return c.Account, "user.delete", c.Username
}

func (c RevokeToken) record() (account, action, object string) {
	return c.Account, "token.revoke", c.Token.ID
}

// checkNames checks the id and the name of an account or an API key.
func checkNames(id, name string) error {
	if msg := model.CheckID(id); msg != "" {
		return model.Invalid("id", "%s", msg)
	}
	if msg := model.CheckText(name, 0, model.MaxTextLength); msg != "" {
		return model.Invalid("name", "%s", msg)
	}
	return nil
}

func (c CreateAccount) apply(t *txn) (any, error) {
	a := c.Account
	if err := checkNames(a.ID, a.Name); err != nil {
		return nil, err
	}
	a.Routing = storedRouting(cmp.Or(a.Routing, readDefaults(t.tx).Routing))
	if err := cmp.Or(allowsRetention(t.level(), a.PayloadRetention), allowsRouting(t.level(), a.Routing)); err != nil {
		return nil, err
	}
	if len(a.DataKey) == 0 {
		return nil, model.Errorf(model.CodeInternal, "an account needs a data key")
	}
	if accounts.has(t.tx, key(a.ID)) {
		return nil, &model.Error{Code: model.CodeExists, Field: "id", Message: "an account with this id already exists"}
	}
	if err := t.room("", model.QuotaAccounts, "id"); err != nil {
		return nil, err
	}
	if t.tx.Bucket(bCluster).Get(kDeleted) != nil {
		a.Generation = t.index
	}
	t.clearID(a.ID)
	t.retains(nil, a.PayloadRetention)
	insert(t, accounts, &a)
	return a, nil
}

func (c UpdateAccount) apply(t *txn) (any, error) {
	a, err := target(t, accounts, c.ID)
	if err != nil {
		return nil, err
	}
	wasDisabled, retention := a.Disabled, a.PayloadRetention
	c.Patch.Name.ApplyTo(&a.Name)
	c.Patch.Disabled.ApplyTo(&a.Disabled)
	if p := c.Patch.PayloadRetention; p.Set {
		a.PayloadRetention = p.Pointer()
	}
	if p := c.Patch.Routing; p.Set {
		a.Routing = storedRouting(p.Value)
	}
	if err := cmp.Or(checkNames(a.ID, a.Name), allowsRetention(t.level(), a.PayloadRetention), allowsRouting(t.level(), a.Routing)); err != nil {
		return nil, err
	}
	if a.Disabled && !wasDisabled {
		if err := t.keepsAdmin(func(k model.Key) bool { return k.Account != a.ID }); err != nil {
			return nil, err
		}
		if t.level() >= model.LevelTwo {
			a.TokensEnded = t.index
		}
	}
	t.retains(retention, a.PayloadRetention)
	t.recordExpiredPayloads(&a, retention)
	update(t, accounts, &a, a.Meta)
	return a, nil
}

func (c DeleteAccount) apply(t *txn) (any, error) {
	a, err := target(t, accounts, c.ID)
	if err != nil {
		return nil, err
	}
	if a.ID == model.DefaultAccount {
		return nil, model.Errorf(model.CodeInUse, "the account %s cannot be deleted: it is the operator account", a.ID)
	}
	var owned []string
	for _, q := range []model.Quota{model.QuotaSubscriptions, model.QuotaProfiles, model.QuotaSecurity, model.QuotaCertificates} {
		if n := quotaUsed(t.tx, a.ID, q); n > 0 {
			owned = append(owned, fmt.Sprintf("%d %s", n, q.Text()))
		}
	}
	if len(owned) > 0 {
		return nil, model.Errorf(model.CodeInUse, "the account %s still owns %s: delete them first", a.ID, strings.Join(owned, ", "))
	}
	if err := t.keepsAdmin(func(k model.Key) bool { return k.Account != a.ID }); err != nil {
		return nil, err
	}
	for _, id := range t.listed(bKeySeq, prefix(a.ID)) {
		if k, ok := keys.get(t.tx, id); ok {
			t.removeKey(k)
		}
	}
	for _, name := range t.listed(bUserSeq, prefix(a.ID)) {
		if u, ok := users.get(t.tx, name); ok {
			remove(t, users, &u)
		}
	}
	t.leave(a)
	t.eraseWith(a)
	remove(t, accounts, &a)
	t.putQuotas(a.ID, nil)
	t.del(bCluster, key(kMismatches, a.ID))
	if t.level() >= model.LevelTwo { // the next one may get its id
		t.put(bCluster, kDeleted, be64(t.index))
	}
	return nil, nil
}

// listed collects the row keys of a sequence, because rows must not be
// deleted under a moving cursor.
func (t *txn) listed(seq, pre []byte) [][]byte {
	var rows [][]byte
	for _, v := range scan(t.tx, seq, pre) {
		rows = append(rows, slices.Clone(v))
	}
	return rows
}

// apply creates the account unless it exists, and the key unless there is a
// key that administers accounts: a node that starts again with the first key
// in its environment must not bring back a key that was deleted since.
func (c Bootstrap) apply(t *txn) (any, error) {
	a, k := c.Account, c.Key
	if err := checkNames(a.ID, a.Name); err != nil {
		return nil, err
	}
	exists := accounts.has(t.tx, key(a.ID))
	needKey := !exists || !t.hasAdmin(func(model.Key) bool { return true })
	if a.ID != model.DefaultAccount || k.Account != a.ID || len(a.DataKey) == 0 {
		return nil, model.Errorf(model.CodeInternal, "bootstrap creates the account %s with a data key and a key of its own", model.DefaultAccount)
	}
	if needKey {
		if err := t.checkKey(k); err != nil {
			return nil, err
		}
		if !protects(k) {
			return nil, model.Invalid("scopes", "the first key must hold %s and must not expire", model.ScopeAdminAccounts)
		}
		if keys.has(t.tx, key(k.ID)) {
			return nil, &model.Error{Code: model.CodeExists, Field: "id", Message: "a key with this id already exists"}
		}
	}
	if !exists {
		insert(t, accounts, &a)
	}
	if needKey {
		t.insertKey(k)
	}
	return nil, nil
}
