package stats

import (
	"maps"
	"slices"
	"testing"
	"time"
)

func TestRecorder_Retain(t *testing.T) {
	t.Parallel()
	r, other, p := New(Options{}), New(Options{}), newProducer()
	for _, account := range []string{"stays", "left"} {
		for _, c := range []*Recorder{r, other} {
			c.Accepted(account, 1)
			for _, profile := range []string{"", "kept", "deleted"} {
				c.Attempt(account, profile, "temporary", time.Second)
			}
		}
		r.Refused(account, "limit", "too many")
		p.posts(&r.Matching, account, "mu")
	}
	fetch(t, r, other)
	r.Retain(func(account, profile string) bool { return account == "stays" && (profile == "" || profile == "kept") })
	for _, c := range r.runs() {
		if got := slices.Sorted(maps.Keys(c.accounts["stays"].pairs)); len(c.accounts) != 1 || c.slots != 3 || !slices.Equal(got, []string{"", ofAccount, "kept"}) {
			t.Errorf("%d accounts with %d slots, and the profiles %q", len(c.accounts), c.slots, got)
		}
	}
	if refused := r.Refusals(); len(refused) != 1 || refused[0].Account != "stays" || !slices.Equal(r.Matching.accounts(), []string{"stays"}) || len(r.Matching.open) != 1 {
		t.Errorf("refusals %v, streaks of %v", refused, r.Matching.accounts())
	}
}
