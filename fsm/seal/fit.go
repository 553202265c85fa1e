package seal

import (
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// maxNamedAccounts is how many accounts a Fit names.
const maxNamedAccounts = 20

// KeyInfo names a key of a ring without giving it away.
type KeyInfo struct {
	Number uint32 `json:"number"`
	// Check is equal for equal keys only. Nothing of the key can be learned of it.
	Check string `json:"check"`
}

// Keys lists the keys of the ring by number.
func (r *Ring) Keys() []KeyInfo {
	out := make([]KeyInfo, len(r.keys))
	for i, k := range r.keys {
		out[i] = KeyInfo{k.id, hex.EncodeToString(k.derive("key check", checkLen))}
	}
	return out
}

// checkLen is how many bytes a check value has.
const checkLen = 8

// Use is how many accounts have a data key that one master key wraps.
type Use struct {
	Master   uint32 `json:"number"`
	Accounts int    `json:"accounts"`
}

// Fit says how a ring fits the data keys of a cluster.
type Fit struct {
	// Uses are all data keys by the master key that wraps them.
	Uses []Use
	// Missing are those whose master key the ring lacks, though it does not call
	// it lost.
	Missing []Use
	// Other are those that the ring has another key for: it opens none of several.
	Other []Use
	// Damaged are accounts, up to 20, whose data key does not open though its
	// master key is there. DamagedCount is how many there are.
	Damaged      []string
	DamagedCount int

	opened, lost int
}

// Fit tries the ring on the data keys of accounts.
func (r *Ring) Fit(dataKeys iter.Seq2[string, model.Sealed]) Fit {
	type tally struct {
		all, opened int
		failed      []string
	}
	var f Fit
	by := map[uint32]*tally{}
	for account, wrapped := range dataKeys {
		master, ok := WrappedBy(wrapped)
		if !ok {
			noteDamaged(&f, 1, account)
			continue
		}
		t := by[master]
		if t == nil {
			t = &tally{}
			by[master] = t
		}
		t.all++
		if plain, _, err := r.unwrap(account, wrapped); err == nil {
			clear(plain)
			t.opened++
		} else if len(t.failed) < maxNamedAccounts {
			t.failed = append(t.failed, account)
		}
	}
	for _, master := range slices.Sorted(maps.Keys(by)) {
		t := by[master]
		use := Use{master, t.all}
		f.Uses = append(f.Uses, use)
		f.opened += t.opened
		_, has := r.byID(master)
		switch {
		case slices.Contains(r.lost, master):
			f.lost += t.all
		case !has:
			f.Missing = append(f.Missing, use)
		case t.opened == 0 && t.all > 1:
			f.Other = append(f.Other, use)
		default:
			noteDamaged(&f, t.all-t.opened, t.failed...)
		}
	}
	slices.Sort(f.Damaged)
	return f
}

// noteDamaged counts accounts whose data key does not open.
func noteDamaged(f *Fit, n int, accounts ...string) {
	f.DamagedCount += n
	f.Damaged = append(f.Damaged, accounts[:min(len(accounts), maxNamedAccounts-len(f.Damaged))]...)
}

// Err says why a node must not work with the ring; nil: it may. A master key
// that is missing or another one is a mistake that its operator can put right,
// so it is never passed over. A data key that alone does not open is damage:
// that account has lost its secrets on every node, which is no reason to take all
// others down with it.
func (f Fit) Err() error {
	switch {
	case len(f.Missing) > 0:
		return fmt.Errorf("it lacks %s", describe(f.Missing))
	case f.opened == 0 && f.lost == 0 && f.DamagedCount+len(f.Other) > 0:
		return errors.New("it cannot decrypt any stored secret, so it belongs to another cluster")
	case len(f.Other) > 0:
		return fmt.Errorf("it has a different key than the cluster for %s", describe(f.Other))
	}
	return nil
}

// describe names master keys with those that need them.
func describe(us []Use) string {
	var parts []string
	for _, u := range us {
		accounts := "accounts need"
		if u.Accounts == 1 {
			accounts = "account needs"
		}
		parts = append(parts, fmt.Sprintf("master key %d, which %d %s", u.Master, u.Accounts, accounts))
	}
	return strings.Join(parts, ", and ")
}
