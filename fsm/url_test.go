package fsm

import (
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// Below level two Apply rejects what release 0.1 rejected.
func TestCreateProfile_longURL(t *testing.T) {
	t.Parallel()
	s := newStoreAt(t, 0)
	mustDo(t, s, CreateAccount{head(epoch), model.Account{ID: "a", DataKey: model.Sealed("wrapped")}})
	p := testProfile("a", "p")
	long := func(n int) string { return "https://a.example/" + strings.Repeat("x", n-len("https://a.example/")) }
	create := func(id string, n int, ok bool) {
		t.Helper()
		p.ID, p.URL = id, long(n)
		if err := do(t, s, CreateProfile{head(epoch), NewProfile{Profile: p}}); (err == nil) != ok {
			t.Errorf("a URL of %d characters: %v", n, err)
		}
	}
	create("a", model.MaxURLReleased, true)
	create("b", model.MaxURLReleased+1, false)
	mustDo(t, s, SetFeatureLevel{head(epoch), model.FeatureLevel})
	create("b", model.MaxURLLength, true)
	create("c", model.MaxURLLength+1, false)
}
