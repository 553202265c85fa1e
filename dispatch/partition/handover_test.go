package partition

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/fsm/model"
)

type holdersFunc func(ctx context.Context, id string) (Holding, error)

func (f holdersFunc) Holding(ctx context.Context, id string) (Holding, error) { return f(ctx, id) }

// TestDutyHandsOver: INV partition-one-sender. n1 has everything, and loses it in version 2.
func TestDutyHandsOver(t *testing.T) {
	t.Parallel()
	const (
		lease = time.Second
		over  = lease * 11 / 10
		last  = model.Partitions - 1
	)
	draining, dead := Member{NodeID: "n1", Live: true, Draining: true}, Member{NodeID: "n1", LeaseExpired: true}
	for name, c := range map[string]struct {
		before, after Member  // n1, and n1 from the first proposal on
		holding       Holding // of n1 for three leases, then without masks
		err           error
		hangs         bool
		inherited     bool          // an earlier leader has revoked
		first, last   time.Duration // when those slots have their next owner
	}{
		"confirmed":               {before: draining, after: draining, holding: Holding{Version: 2}},
		"an older table":          {before: draining, after: draining, holding: Holding{Version: 1}, first: over, last: over},
		"an error":                {before: draining, after: draining, err: model.Errorf(model.CodeNotFound, "no such method"), first: over, last: over},
		"no answer":               {before: draining, after: draining, hangs: true, first: over, last: over},
		"a request":               {before: draining, after: draining, holding: Holding{Version: 2, Sending: 1 << last}, last: 3 * lease},
		"a request, older table":  {before: draining, after: draining, holding: Holding{Version: 1, Sending: 1 << last}, first: over, last: 3*lease + lease/2 - handoverInterval},
		"an outcome":              {before: draining, after: draining, holding: Holding{Version: 2, Settling: 1 << last}, last: over},
		"dead":                    {before: dead, after: dead, hangs: true},
		"back before the commit":  {before: dead, after: draining, holding: Holding{Version: 1}, first: over, last: over},
		"a new leader":            {before: draining, after: draining, inherited: true, holding: Holding{Version: 1}, first: over, last: over},
		"a new leader, confirmed": {before: draining, after: draining, inherited: true, holding: Holding{Version: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				g := &group{members: append(live("n2"), c.before), table: Assign(model.PartitionTable{}, live("n1"))}
				g.before = func() (bool, error) { g.members = append(live("n2"), c.after); return false, nil }
				if c.inherited {
					g.table = newHandovers(nil, lease).step(t.Context(), g.table, g.members)
				}
				begin := time.Now()
				defer start(t, g, DutyOptions{LeaseTTL: lease, Holders: holdersFunc(func(ctx context.Context, id string) (Holding, error) {
					switch {
					case id == "n2":
						return Holding{Version: g.Table().Version}, nil
					case c.hangs:
						<-ctx.Done()
						return Holding{}, ctx.Err()
					case time.Since(begin) >= 3*lease:
						return Holding{Version: c.holding.Version}, nil
					}
					return c.holding, c.err
				})})()
				for i, want := range []time.Duration{c.first, c.last} {
					for synctest.Wait(); g.Table().Slots[i*last] == (model.Assignment{Epoch: 1}) && time.Since(begin) < 5*lease; synctest.Wait() {
						time.Sleep(handoverInterval)
					}
					got, took := g.Table().Slots[i*last], time.Since(begin)
					if got != (model.Assignment{Owner: "n2", Epoch: 2}) || took < want || took > want+min(want, handoverInterval) {
						t.Errorf("slot %d is %+v after %v, want its next owner after %v", i*last, got, took, want)
					}
				}
			})
		})
	}
}
