package fsm

import (
	"bytes"
	"fmt"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

const (
	// MaxRewrapped is how many data keys one command wraps again.
	MaxRewrapped = 250
	// MaxTokenKeys is how many keys of tokens there are at a time: the one that
	// signs, and those of rotations whose tokens still count.
	MaxTokenKeys = 8
)

// The commands of a rotation of the master key. They need feature level two.
type (
	// RotateMasterKey has the cluster use another master key: the data key of the
	// operator's account is wrapped with it, which says so to every node.
	RotateMasterKey struct {
		Header
		// Master is the number of the new master key.
		Master uint32 `json:"master"`
		// Was is the data key of the operator's account that DataKey replaces.
		Was     model.Sealed `json:"was"`
		DataKey model.Sealed `json:"dataKey"`
		// TokenKeys replace those that are stored.
		TokenKeys []model.TokenKey `json:"tokenKeys"`
	}
	// RewrapDataKeys replaces data keys of accounts by the same ones, wrapped with
	// another master key. What has changed since is left alone.
	RewrapDataKeys struct {
		Header
		Master uint32         `json:"master"`
		Keys   []RewrappedKey `json:"keys"`
	}
	// RewrappedKey is the data key of an account before and after.
	RewrappedKey struct {
		Account string       `json:"account"`
		Was     model.Sealed `json:"was"`
		DataKey model.Sealed `json:"dataKey"`
	}
)

func (RotateMasterKey) tag() tag { return tagRotateMasterKey }
func (RewrapDataKeys) tag() tag  { return tagRewrapDataKeys }

func (c RotateMasterKey) record() (account, action, object string) {
	return model.DefaultAccount, "masterkey.rotate", fmt.Sprint(c.Master)
}

func (c RewrapDataKeys) record() (account, action, object string) {
	return model.DefaultAccount, "masterkey.rewrap", fmt.Sprint(c.Master)
}

var errRewrapped = model.Errorf(model.CodeConflict, "the master key was changed by another request: check its status and try again")

func (c RotateMasterKey) apply(t *txn) (any, error) {
	a, ok := accounts.get(t.tx, key(model.DefaultAccount))
	switch {
	case !ok || !bytes.Equal(a.DataKey, c.Was):
		return nil, errRewrapped
	case len(c.DataKey) == 0 || len(c.TokenKeys) == 0:
		return nil, model.Errorf(model.CodeInternal, "a rotation needs a data key and the keys of tokens")
	case len(c.TokenKeys) > MaxTokenKeys:
		return nil, model.Errorf(model.CodeLimit, "the master key was rotated %d times within a short time, and tokens signed with the earlier keys are still valid: try again in an hour", MaxTokenKeys-1)
	}
	t.rewrap(a, c.DataKey)
	t.put(bCluster, kTokenKeys, encodeRow(c.TokenKeys))
	return nil, nil
}

func (c RewrapDataKeys) apply(t *txn) (any, error) {
	if len(c.Keys) > MaxRewrapped {
		return nil, model.Errorf(model.CodeLimit, "one command rewraps at most %d data keys", MaxRewrapped)
	}
	var todo []model.Account
	var next []model.Sealed
	seen := map[string]bool{}
	for _, k := range c.Keys {
		a, ok := accounts.get(t.tx, key(k.Account))
		if ok && !seen[k.Account] && bytes.Equal(a.DataKey, k.Was) && len(k.DataKey) > 0 {
			seen[k.Account] = true
			todo, next = append(todo, a), append(next, k.DataKey)
		}
	}
	if len(todo) == 0 {
		return nil, errRewrapped
	}
	for i, a := range todo {
		t.rewrap(a, next[i])
	}
	return nil, nil
}

// rewrap stores the same data key in another envelope. The account keeps its
// timestamps, as nothing has changed for its users.
func (t *txn) rewrap(a model.Account, dataKey model.Sealed) {
	a.DataKey = dataKey
	t.put(bAccount, key(a.ID), encodeRow(&a))
	t.rows, t.rowsCut = nil, false // nothing that the audit log could show
	report(t, accounts, &a, false)
}

// TokenKeys are the keys that sign tokens, sealed, from the oldest to the newest.
// There are none until the master key is changed for the first time.
func (s *Store) TokenKeys() ([]model.TokenKey, error) {
	return read(s, func(tx *bbolt.Tx) []model.TokenKey {
		ks, _ := rowAt[[]model.TokenKey](tx, bCluster, kTokenKeys)
		return ks
	})
}
