package fsm

import (
	"testing"

	"example.com/belfry/fsm/model"
)

// An account that is created after another was deleted has a name of its own in
// the event plane, from feature level two on. Below, its row is what
// release 0.1 makes of it.
func TestGeneration(t *testing.T) {
	t.Parallel()
	h := head(epoch)
	for _, tc := range []struct {
		name         string
		before       []Command
		first, again string // EventName of the account, and of the one that follows it
	}{
		{"release 0.1", nil, "a", "a"},
		{"the first one", []Command{SetFeatureLevel{h, model.FeatureLevel}}, "a", "a@4"},
		{"another was deleted before", []Command{
			SetFeatureLevel{h, model.FeatureLevel}, CreateAccount{h, testAccount("b")}, DeleteAccount{h, "b"},
		}, "a@4", "a@6"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			s := newStoreAt(t, 0)
			mustDo(t, s, tc.before...)
			for i, want := range []string{tc.first, tc.again} {
				if i > 0 {
					mustDo(t, s, DeleteAccount{h, "a"})
				}
				mustDo(t, s, CreateAccount{h, testAccount("a")})
				a, err := s.Account("a")
				if err != nil || a.EventName() != want || model.AccountOf(a.EventName()) != "a" {
					t.Errorf("account %d: event name %q of %q, %v, want %q", i, a.EventName(), model.AccountOf(a.EventName()), err, want)
				}
			}
		})
	}
}
