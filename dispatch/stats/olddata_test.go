package stats

import (
	"testing"

	"example.com/belfry/dispatch/event"
)

// Release 0.2 counted only minutes. Files and peers that have its figures say up to when, in Gaps.Released.

// Longer windows and totals admit what release 0.2 did not count. INV stats-gaps-named.
func TestGaps_minutesOnly(t *testing.T) {
	t.Parallel()
	c := newClock()
	r, next, end := c.recorder(), c.recorder(), byMinute.start(byMinute.period(c.now)+1)
	r.t.know(Page{Gaps: Gaps{Released: end.UnixMicro()}})
	follow(t, next, r, &Position{})
	for _, r := range []*Recorder{r, next} {
		if got := r.IncompleteBefore("a", Window); !got.IsZero() {
			t.Errorf("the last hour is incomplete before %s", got)
		}
		if !r.IncompleteBefore("a", day).Equal(end) || !r.IncompleteBefore(event.AnyAccount, Window).Equal(end) || r.UsageIncompleteBefore(c.now).IsZero() {
			t.Errorf("a day is incomplete before %s", r.IncompleteBefore("a", day))
		}
	}
}

// countOldUsage adds to an account's usage what a node counted there below feature level 4.
func countOldUsage(r *Recorder, account string, at int, n uint32) {
	r.t.count(account, ofAccount, func(d *delta, _ micros) { d.figures[at] += n })
}
