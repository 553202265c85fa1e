package stats

import (
	"time"

	"example.com/belfry/dispatch/event"
)

// Gaps are the times before which figures of any account may be missing, in microseconds
// since the Unix epoch.
type Gaps struct {
	// Began is when counting began, or began again after the file was lost. A node that
	// has fetched all that another has takes the earlier of the two.
	Began int64 `json:"began,omitempty"`
	// Released is the end of the last minute that release 0.2 counted. It counted no
	// hours, days or totals.
	Released int64 `json:"released,omitempty"`
	// Dropped is when whole accounts or runs were last dropped for want of room.
	Dropped int64 `json:"dropped,omitempty"`
}

func (g *Gaps) merge(o Gaps) {
	*g = Gaps{Began: min(g.Began, o.Began), Released: max(g.Released, o.Released), Dropped: max(g.Dropped, o.Dropped)}
}

// Founded notes that the cluster begins with this node, so that no earlier figures are missing.
func (r *Recorder) Founded() {
	r.t.mu.Lock()
	defer r.t.mu.Unlock()
	r.t.gaps.Began = 0
}

// IncompleteBefore returns the time before which the figures of a window may be missing, or
// zero if none are. Nodes that are away are not known here.
//
// INV stats-gaps-named: figures that were lost, dropped or never counted are said to be missing.
func (r *Recorder) IncompleteBefore(account string, window time.Duration) time.Time {
	within := spanOf(r.opts.Now(), window)
	all := account == event.AnyAccount
	if all {
		account = ""
	}
	var cut micros
	r.t.visit(account, func(h *held) { cut = max(cut, h.cut[within.tier]) })
	return r.t.missing(within.start(within.first), cut, all || within.tier != byMinute)
}

// UsageIncompleteBefore is IncompleteBefore for the usage from a day on.
func (r *Recorder) UsageIncompleteBefore(first time.Time) time.Time {
	return r.t.missing(first, 0, true)
}

func (t *table) missing(from time.Time, before micros, totals bool) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	before = max(before, micros(t.gaps.Began), micros(t.gaps.Dropped))
	if totals {
		before = max(before, micros(t.gaps.Released))
	}
	if before <= microsOf(from) {
		return time.Time{}
	}
	return before.time().Add(time.Second - 1).Truncate(time.Second)
}
