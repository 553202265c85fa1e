package dispatch

import (
	"context"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// strictFours is a profile with STRICT and batches of four.
func strictFours(p *model.Profile) { p.Ordering, p.MaxBucketSize = model.OrderingStrict, 4 }

// numbers lists the events of each request.
func (w *world) numbers() (all [][]int) {
	for _, s := range w.sender.requests() {
		var ns []int
		for _, x := range arrivals(w.t, s.body) {
			ns = append(ns, x.N)
		}
		all = append(all, ns)
	}
	return all
}

func (w *world) wantNumbers(want ...[]int) {
	w.t.Helper()
	if got := w.numbers(); !slices.EqualFunc(got, want, slices.Equal) {
		w.t.Errorf("requests with %v, want %v", got, want)
	}
}

// Each batch of a STRICT profile costs one commit: the next is recorded with its settlement.
func TestBundleAhead_oneCommit(t *testing.T) {
	bubble(t, func(w *world) {
		const batches = 10
		w.profile("p", strictFours)
		commands := 0
		w.group.Set(func(c outbox.Command) (bool, error) {
			if _, ok := c.(*outbox.Settle); ok {
				commands++
			}
			return false, nil
		})
		w.accept("p", numberedFrom(0, 4*batches)...)
		w.start()
		pass(time.Second)
		w.wantPending(0)
		if n := len(w.sender.requests()); n != batches || commands != batches+1 || w.store.Taken() != 0 {
			w.t.Errorf("%d requests, %d commands, %d deliveries held; want %d, one more, and none", n, commands, w.store.Taken(), batches)
		}
	})
}

// INV dispatch-ahead-only-bundled: whatever happens while a settlement and the next bundle are on
// their way, that batch is sent in its turn, if it is still wanted.
func TestBundleAhead_meanwhile(t *testing.T) {
	t.Parallel()
	const commit = 10 * time.Millisecond
	first, second := []int{0, 1, 2, 3}, []int{4, 5, 6, 7}
	for name, tc := range map[string]struct {
		do   func(w *world, p *pair)
		want [][]int
	}{
		"the profile is paused": {func(w *world, _ *pair) {
			w.profile("p", func(p *model.Profile) { strictFours(p); p.Paused = true })
		}, [][]int{first}},
		"a subscription is deleted": {func(w *world, _ *pair) {
			w.config.edit(func() { w.config.gone["other"] = true })
			w.profile("p", strictFours)
		}, [][]int{first, {4, 5}}},
		"the answer is lost": {func(w *world, _ *pair) {
			lose := true
			w.group.Set(func(outbox.Command) (lost bool, err error) {
				if lost, lose = lose, false; lost {
					err = model.Errorf(model.CodeUnknownOutcome, "lost")
				}
				return lost, err
			})
		}, [][]int{first, second}},
		// The new owner cannot know whether the oldest delivery without a record was sent alone.
		"another node takes over": {func(_ *world, p *pair) { p.fail() }, [][]int{first, first, {4}, {5, 6, 7}}},
		"the node stops": {func(w *world, _ *pair) {
			w.stop()
			w.wantPending(len(second))
		}, [][]int{first}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				p := newPair(w, strictFours)
				p.cut[0].Proposer = dispatchtest.Slow{Proposer: w.group, Delay: commit}
				p.start()
				defer p.nodes[1].stop()
				pass(time.Second)
				w.acceptSub("sub-p", numberedFrom(0, 6)...)
				w.acceptSub("other", numberedFrom(6, 2)...)
				pass(commit * 3 / 2)
				if n := w.store.Taken(); n != len(first)+len(second) {
					w.t.Fatalf("%d deliveries are held, want both batches", n)
				}
				tc.do(w, p)
				pass(time.Minute)
				w.wantNumbers(tc.want...)
				requestsByID(w.t, w.sender.requests())
				if n := w.store.Taken(); n != 0 {
					w.t.Errorf("%d deliveries are held in the end", n)
				}
			})
		})
	}
}

// Behind a batch that failed nothing is recorded, so that the next one grows meanwhile.
func TestBundleAhead_notAfterFailure(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", strictFours)
		w.sender.script(func(_ context.Context, n int, _ *webhook.Request) webhook.Result {
			if n == 0 {
				return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 404}
			}
			return ok200
		})
		w.accept("p", numberedFrom(0, 6)...)
		w.start()
		pass(time.Millisecond)
		w.accept("p", numberedFrom(6, 2)...)
		pass(time.Hour)
		w.wantNumbers([]int{0, 1, 2, 3}, []int{0, 1, 2, 3}, []int{4, 5, 6, 7})
	})
}
