package erasure

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Leader is the duty of the config leader to ask the members how far they are, and to record it.
type Leader struct {
	o   *Options
	own *Worker
}

// Run asks until ctx ends, while a job is unfinished.
func (l Leader) Run(ctx context.Context) error {
	c := &collector{Leader: l, heard: map[string]time.Time{}, sums: map[int64]*sum{}, unsaved: map[int64]bool{}}
	return job.Every(ctx, checkEvery, func() error { return c.round(ctx) })
}

// sum is what all members have found for a job.
type sum struct {
	tally
	unreadable bool
}

// collector is a Leader during one term.
type collector struct {
	Leader
	heard   map[string]time.Time // by node id or accountKey: the Order up to which sums has that node's tallies
	sums    map[int64]*sum       // by order, in ms
	unsaved map[int64]bool
	// proposed is the state before the last proposal. If that has changed it, there may be more
	// jobs to advance than one command does.
	proposed State
}

// round records the progress of the members if it has changed.
//
// INV erasure-present-members: a job advances only on what every present member has said in this
// round, while the membership cannot change.
func (c *collector) round(ctx context.Context) error {
	state, err := c.o.Jobs.State()
	maps.DeleteFunc(c.sums, func(ms int64, _ *sum) bool { return !c.unsaved[ms] && ms <= state.Erased.UnixMilli() })
	if err != nil || state.Unfinished == 0 {
		return err
	}
	peers, _ := c.o.Peers()
	members := c.ask(ctx, peers)
	outcomes := c.outcomes(members)
	stored, err := c.o.Jobs.Progress()
	if err != nil || len(outcomes) == 0 && state == c.proposed && slices.EqualFunc(members, stored, sameProgress) {
		return err
	}
	err = c.o.Cluster.Unchanging(ctx, func() error {
		if now, _ := c.o.Peers(); !slices.Equal(now, peers) {
			return model.Errorf(model.CodeConflict, "the members have changed")
		}
		return c.o.Jobs.Advance(ctx, members, outcomes)
	})
	if err == nil {
		c.proposed = state
		maps.DeleteFunc(c.unsaved, func(ms int64, _ bool) bool { _, saved := outcomes[ms]; return saved })
	}
	return err
}

func sameProgress(a, b model.ErasureProgress) bool {
	none := &model.ErasuresAhead{}
	x, y := cmp.Or(a.Ahead, none), cmp.Or(b.Ahead, none)
	return a.Node == b.Node && a.Erased.Equal(b.Erased) && a.Cleaned.Equal(b.Cleaned) && a.Away == b.Away && a.Problem == b.Problem &&
		maps.EqualFunc(x.Erased, y.Erased, time.Time.Equal) && maps.EqualFunc(x.Cleaned, y.Cleaned, time.Time.Equal)
}

// ask returns the progress of all members. A silent one has none: it may have been replaced.
func (c *collector) ask(ctx context.Context, peers []string) (members []model.ErasureProgress) {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	self := c.o.Cluster.NodeID()
	reports := map[string]report{self: c.own.report(c.heard)}
	peercall.Gather(ctx, c.o.Caller, peers, methodProgress, c.heard, func(r report) { reports[r.Node] = r })
	clear(c.heard)
	for _, id := range append([]string{self}, peers...) {
		r, ok := reports[id]
		if !ok {
			r.Node, r.Away = id, true
		}
		for _, f := range r.Found {
			ms := f.Order.UnixMilli()
			if c.sums[ms] == nil {
				c.sums[ms] = &sum{}
			}
			c.sums[ms].merge(f.Tally)
			c.sums[ms].unreadable, c.unsaved[ms] = c.sums[ms].unreadable || f.Unreadable, true
		}
		c.heard[id] = r.Erased
		if r.Ahead != nil {
			for of, order := range r.Ahead.Erased {
				c.heard[accountKey(id, of)] = order
			}
		}
		members = append(members, r.ErasureProgress)
	}
	return members
}

// outcomes returns the oldest that are not recorded, and holds members back behind the others.
func (c *collector) outcomes(members []model.ErasureProgress) map[int64]model.ErasureOutcome {
	out := map[int64]model.ErasureOutcome{}
	for i, ms := range slices.Sorted(maps.Keys(c.unsaved)) {
		if i == maxStep {
			for m := range members {
				capErased(&members[m], time.UnixMilli(ms-1).UTC())
			}
			break
		}
		o := c.sums[ms].outcome()
		o.Unreadable = c.sums[ms].unreadable
		out[ms] = o
	}
	return out
}
