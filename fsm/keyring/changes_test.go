package keyring

import (
	"fmt"
	"testing"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

func TestUnchecked_limit(t *testing.T) {
	t.Parallel()
	var u unchecked
	for i := range maxUnchecked {
		u.add(fmt.Sprint(i))
		u.add("0")
	}
	if ids, all := u.take(); len(ids) != maxUnchecked || all {
		t.Errorf("at the limit: %d, all %v", len(ids), all)
	}
	for i := range maxUnchecked + 1 {
		u.add(fmt.Sprint(i))
	}
	u.add("again")
	if _, all := u.take(); !all {
		t.Error("one above the limit: accounts were forgotten")
	}
	if ids, all := u.take(); len(ids) > 0 || all {
		t.Errorf("after that: %d, all %v", len(ids), all)
	}
}

// What has changed is tried alone. A data key that does not open has all accounts
// looked at, and so has a restored state.
func TestKeyring_decryptsChanged(t *testing.T) {
	t.Parallel()
	k, _, writer := keyedStore(t)
	opens := func(when string, want bool) {
		t.Helper()
		if got := k.decryptsChanged(k.ring.Load()); got != want {
			t.Errorf("%s: %v", when, got)
		}
	}
	k.changes.unchecked.take()
	w := writer(k.sealer)
	create := func(w *fsm.Writer, id string) {
		t.Helper()
		if _, err := w.CreateAccount(t.Context(), job.System, model.Account{ID: id}); err != nil {
			t.Fatal(err)
		}
	}
	create(w, "a")
	opens("one of this ring", true)
	foreign, err := seal.NewRing()
	if err != nil {
		t.Fatal(err)
	}
	create(writer(seal.NewSealer(foreign, func(string) (model.Sealed, bool) { return nil, false })), "b")
	opens("one of another ring", false)
	create(w, "c")
	opens("another one of this ring", true)
	k.changes.Restored(nil)
	opens("another state", false)
}
