package fsm

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

// INV fsm-decoded-of-one-state.
func TestShared_followsTheState(t *testing.T) {
	t.Parallel()
	s := Shared{newStore(t)}
	want := func(when string, code model.Code) {
		t.Helper()
		for range 2 { // from the file, then as it was kept
			if _, err := s.Account("acme"); model.CodeOf(err) != code {
				t.Errorf("%s: %v, want %q", when, err, code)
			}
		}
	}
	mustDo(t, s.Store, bootstrap())
	without, create := snapshotOf(t, s.Store), CreateAccount{Header: bootstrap().Header, Account: testAccount("acme")}
	mustDo(t, s.Store, create)
	want("created", "")
	if n := len(s.decoded.Load().rows); n != 1 {
		t.Errorf("%d rows are kept", n)
	}
	if err := restore(s.Store, without); err != nil {
		t.Fatal(err)
	}
	want("restored", model.CodeNotFound)
	mustDo(t, s.Store, create)
	s.beforeCommit = func() { want("before the commit", "") }
	s.afterCommit = func() { want("right after the commit", model.CodeNotFound) }
	mustDo(t, s.Store, DeleteAccount{Header: create.Header, ID: "acme"})
	want("deleted", model.CodeNotFound)
}

func TestDecoded_bounded(t *testing.T) {
	t.Parallel()
	var d decoded
	d.put(decodedKey{id: "a"}, 1, maxDecodedBytes-1)
	d.put(decodedKey{id: "b"}, 2, 1)
	d.put(decodedKey{id: "b"}, 2, 1)
	if len(d.rows) != 2 || d.bytes != maxDecodedBytes {
		t.Errorf("%d rows of %d bytes at the limit", len(d.rows), d.bytes)
	}
	d.put(decodedKey{id: "c"}, 3, 1)
	if len(d.rows) != 2 || d.bytes > maxDecodedBytes || d.get(decodedKey{id: "c"}) != 3 {
		t.Errorf("%d rows of %d bytes above the limit", len(d.rows), d.bytes)
	}
}

// INV fsm-decoded-of-one-state.
func TestDecoded_next(t *testing.T) {
	t.Parallel()
	written, other := decodedKey{"profile", "acme", "p"}, decodedKey{"profile", "acme", "q"}
	var before decoded
	before.put(written, "old", 1)
	before.put(other, "same", 1)
	var stale staleRows
	stale.add(bProfile, key("acme", "p"))
	after := before.next(stale)
	before.put(written, "old", 1) // by a slow reader
	if after.get(written) != nil || after.get(other) != "same" || after.bytes != 1 {
		t.Errorf("kept: %v", after.rows)
	}
}

// checkDecoded compares the rows that were kept over the last commits with the file, and reads all again.
func (r *reference) checkDecoded(t *testing.T, s *Store) {
	t.Helper()
	names := slices.Collect(maps.Keys(s.decoded.Load().rows))
	for id := range r.accounts {
		names = append(names, decodedKey{"account", "", id})
	}
	for id := range r.keys {
		names = append(names, decodedKey{"key", "", id})
	}
	for p := range r.profiles {
		names = append(names, decodedKey{"profile", p[0], p[1]})
	}
	row := func(v any, _ error) any { return v }
	for id := range r.accounts {
		var all model.SubscriptionFilter
		if kept, stored := row(Shared{s}.ListSubscriptions(id, "SMS", all, 0, 5)), row(s.ListSubscriptions(id, "SMS", all, 0, 5)); !reflect.DeepEqual(kept, stored) {
			t.Errorf("subscriptions of %s: kept %+v, stored %+v", id, kept, stored)
		}
	}
	for _, n := range names {
		var kept, stored any
		switch n.what {
		case "account":
			kept, stored = row(Shared{s}.Account(n.id)), row(s.Account(n.id))
		case "key":
			kept, stored = row(Shared{s}.Key(n.id)), row(s.Key(n.id))
		default:
			kept, stored = row(Shared{s}.Profile(n.account, n.id)), row(s.Profile(n.account, n.id))
		}
		if !reflect.DeepEqual(kept, stored) {
			t.Errorf("%v: kept %+v, stored %+v", n, kept, stored)
		}
	}
}
