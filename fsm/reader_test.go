package fsm

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

// A page is the same from whichever end of the list it is found.
func TestListAccounts_pages(t *testing.T) {
	t.Parallel()
	s := openStore(t, filepath.Join(t.TempDir(), "state.db"))
	var want []string // from the newest
	for i := range 11 {
		id := fmt.Sprintf("a%02d", (i*7)%11)
		mustDo(t, s, CreateAccount{head(epoch), testAccount(id)})
		want = slices.Insert(want, 0, id)
	}
	mustDo(t, s, DeleteAccount{head(epoch), want[4]}, CreateKey{head(epoch), model.Key{Account: want[0], ID: "k", Hash: make([]byte, 32), Scopes: []model.Scope{model.ScopeEventsWrite}}})
	want = slices.Delete(want, 4, 5)
	for size := 1; size <= len(want)+1; size++ {
		for page := range len(want)/size + 2 {
			p, err := s.ListAccounts(page, size)
			if err != nil {
				t.Fatal(err)
			}
			got := []string{}
			for _, a := range p.Items {
				got = append(got, a.ID)
			}
			if d := cmp.Diff(want[min(page*size, len(want)):min((page+1)*size, len(want))], got); d != "" || p.Total != len(want) {
				t.Errorf("page %d of %d each, of %d (-want +got):\n%s", page, size, p.Total, d)
			}
		}
	}
}

// DataKeys says what the accounts say, from any id on.
func TestView_dataKeys(t *testing.T) {
	t.Parallel()
	s := openStore(t, filepath.Join(t.TempDir(), "state.db"))
	for _, id := range []string{"b", "a", "d"} {
		a := testAccount(id)
		a.Name, a.DataKey = `dataKey":"x`, model.Sealed("wrapped \xff of "+id)
		mustDo(t, s, CreateAccount{head(epoch), a})
	}
	err := s.View(func(v model.View) error {
		for after, want := range map[string]string{"": "a b d", "a": "b d", "c": "d", "d": "", "e": ""} {
			got := ""
			for id, dataKey := range v.DataKeys(after) {
				if a, _ := v.Account(id); string(dataKey) != string(a.DataKey) {
					t.Errorf("the data key of %s is %q, want %q", id, dataKey, a.DataKey)
				}
				got += " " + id
			}
			if got != "" {
				got = got[1:]
			}
			if got != want {
				t.Errorf("after %q there are %q, want %q", after, got, want)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
