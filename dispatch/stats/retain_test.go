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
	follow(t, r, other, &Position{})
	r.Retain(func(account, profile string) bool { return account == "stays" && (profile == "" || profile == "kept") })
	all := r.Without()
	if got := slices.Sorted(maps.Keys(all.Snapshot("stays", Window).Profiles)); !slices.Equal(got, []string{"", "kept"}) || len(all.Snapshot("left", day).Profiles) > 0 {
		t.Errorf("the profiles are %q, and of the deleted account %v", got, all.Snapshot("left", day))
	}
	if stays, left := used(r, "stays").Failed, used(r, "left").Failed; stays != 6 || left != 6 {
		t.Errorf("the usage has %d and %d attempts, want all 6", stays, left)
	}
	if refused := r.Refusals(); len(refused) != 1 || refused[0].Account != "stays" || !slices.Equal(r.Matching.accounts(), []string{"stays"}) || len(r.Matching.open) != 1 {
		t.Errorf("refusals %v, streaks of %v", refused, r.Matching.accounts())
	}
}
