package repair

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// replica watches n2 deliver, and has the history of the whole cluster.
type replica struct {
	*Buffer
	t     *testing.T
	store *outbox.Store
	group *dispatchtest.Group
	next  int
	peers []string

	mu      sync.Mutex
	has     map[string]bool
	added   []string // payloads
	losses  []history.Loss
	asked   int
	partial bool
	syncs   int
	slow    chan struct{} // Sync waits for it
	answers chan struct{} // the answer of Recorded waits for it
}

func (r *replica) Record(ev *event.Event, e history.Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Status != event.StatusDelivered || e.ProfileID != "p" || e.AcceptedAt.IsZero() || ev.Account != "a" {
		r.t.Errorf("recorded %+v of %+v", e, ev)
	}
	r.has[e.DeliveryID], r.added = true, append(r.added, string(ev.Payload))
}

func (r *replica) AddLosses(losses ...history.Loss) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.losses = append(r.losses, losses...)
}

func (r *replica) Sync() error {
	r.mu.Lock()
	slow := r.slow
	r.syncs++
	r.mu.Unlock()
	if slow != nil {
		<-slow
	}
	return nil
}

func (r *replica) recorded(ctx context.Context, ds []outbox.Delivery, away []string) (query.Recorded, error) {
	r.mu.Lock()
	r.asked += len(ds)
	found := query.Recorded{Has: map[string]bool{}, Away: away, Whole: !r.partial}
	for i := range ds {
		found.Has[ds[i].ID] = r.has[ds[i].ID]
	}
	answers := r.answers
	r.mu.Unlock()
	if answers != nil {
		select {
		case <-answers:
		case <-ctx.Done():
		}
	}
	return found, ctx.Err()
}

// lose empties the history, as a kill does with records that one node has in memory.
func (r *replica) lose() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.has)
}

// holdAnswers makes checks wait until the channel is closed.
func (r *replica) holdAnswers() chan<- struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answers = make(chan struct{})
	return r.answers
}

func watch(t *testing.T, maxBytes int, f func(r *replica)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &replica{Buffer: New(maxBytes), t: t, has: map[string]bool{}, peers: []string{"n2", "n3"}}
		var err error
		if r.store, err = outbox.Open(outbox.Options{Path: filepath.Join(t.TempDir(), "outbox.db"), NoSync: true, Witness: r.Buffer}); err != nil {
			t.Fatal(err)
		}
		defer r.store.Close()
		r.group = &dispatchtest.Group{Stores: []*outbox.Store{r.store}}
		r.Connect(Options{History: r, NodeID: "n1", Peers: func() []string { return r.peers }, Recorded: r.recorded, Logger: hclog.NewNullLogger()})
		go func() { _ = r.Run(t.Context()) }()
		r.apply(&outbox.Raise{Level: model.FeatureLevel})
		r.apply(&outbox.Claim{Owner: "n2", Epoch: 1})
		f(r)
	})
}

func (r *replica) apply(c outbox.Command) {
	r.t.Helper()
	if _, _, err := r.group.Propose(r.t.Context(), outbox.Encode(c)); err != nil {
		r.t.Fatal(err)
	}
	synctest.Wait()
}

// accept returns the command that settles n more deliveries, whose payloads count up.
func (r *replica) accept(n int, recorded bool) *outbox.Settle {
	now := time.Now()
	accept, settle := &outbox.Accept{At: now}, &outbox.Settle{At: now}
	r.mu.Lock()
	for range n {
		r.next++
		ms := now.UnixMilli()
		id := fmt.Sprintf("%08x-%04x-7000-8000-%012x", ms>>16, ms&0xffff, r.next)
		accept.Events = append(accept.Events, outbox.AcceptedEvent{
			Event:   event.Event{Account: "a", ID: "e" + id, Channel: "SMS", Payload: fmt.Append(nil, r.next)},
			Targets: []outbox.Target{{DeliveryID: id, ProfileID: "p"}},
		})
		settle.Settlements = append(settle.Settlements, outbox.Settlement{DeliveryID: id, Epoch: 1, Status: event.StatusDelivered, Attempt: 1})
		r.has[id] = recorded
	}
	r.mu.Unlock()
	r.apply(accept)
	return settle
}

func (r *replica) deliver(n int, recorded bool) { r.apply(r.accept(n, recorded)) }

func (r *replica) takeOver() { r.apply(&outbox.Claim{Owner: "n3", Epoch: 2}) }

func (r *replica) flush() {
	r.t.Helper()
	if err := r.store.Flush(); err != nil {
		r.t.Fatal(err)
	}
}

func (r *replica) want(added, losses int) {
	r.t.Helper()
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.added) != added || len(r.losses) != losses {
		r.t.Errorf("%d added and %d lost, want %d and %d", len(r.added), len(r.losses), added, losses)
	}
}

// INV repair-found-or-lost.
func TestBuffer_recordsWhatDiedWithTheOwner(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.deliver(10*batch, true)
		r.deliver(batch+2, false)
		r.flush()
		r.want(0, 0)
		if r.asked > 0 {
			r.t.Errorf("%d were looked up while the owner lives", r.asked)
		}
		r.takeOver()
		r.want(batch+2, 0)
		if r.asked != 3*batch || !slices.Contains(r.added, fmt.Sprint(r.next)) {
			r.t.Errorf("%d were looked up, and added were %s", r.asked, strings.Join(r.added, " "))
		}
	})
}

func TestBuffer_checksAnOwnerThatIsAwayOrQuiet(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.deliver(1, false)
		if at := r.Repair(r.t.Context(), []string{"n3"}); !at.IsZero() {
			r.t.Error("added because another node is away")
		}
		if at := r.Repair(r.t.Context(), []string{"n2"}); at.IsZero() {
			r.t.Error("nothing added")
		}
		r.deliver(1, false)
		time.Sleep(Quiet - 1)
		r.want(1, 0)
		time.Sleep(interval)
		r.want(2, 0)
		if len(r.lists)+len(r.queued)+len(r.deferred) > 0 {
			r.t.Error("events are still in memory")
		}
	})
}

// handOver moves a partition of n2 that has no deliveries, to another node or to its next process.
func (r *replica) handOver(partition int, to string) {
	r.apply(&outbox.Claim{Partition: partition, Owner: "n2", Epoch: 1})
	r.apply(&outbox.Claim{Partition: partition, Owner: to, Epoch: 2})
}

// INV repair-kept-until-quiet.
func TestBuffer_recordsWhatIsLostAfterItsCheck(t *testing.T) {
	t.Parallel()
	for name, noticed := range map[string]func(*replica){
		"the owner is away":    func(r *replica) { r.Repair(r.t.Context(), []string{"n2"}) },
		"another node is away": func(r *replica) { r.Repair(r.t.Context(), []string{"n3"}) },
		"the owner is back":    func(r *replica) { r.handOver(2, "n2") },
		"nobody asks":          func(*replica) { time.Sleep(Quiet + interval) },
	} {
		t.Run(name, func(t *testing.T) {
			watch(t, 1<<30, func(r *replica) {
				r.deliver(2, true)
				r.handOver(1, "n3")
				r.want(0, 0)
				r.lose()
				noticed(r)
				r.want(2, 0)
				time.Sleep(Quiet + interval)
				r.want(2, 0)
				if len(r.lists)+len(r.queued)+len(r.deferred) > 0 {
					r.t.Error("events are still in memory")
				}
			})
		})
	}
}

func TestBuffer_keepsCheckedEndsBeforeNewerOnes(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.deliver(batch, true)
		answers := r.holdAnswers()
		r.handOver(1, "n3")
		r.deliver(batch, true)
		r.handOver(2, "n3")
		r.deliver(1, false)
		close(answers)
		r.want(0, 0)
		r.Repair(r.t.Context(), []string{"n2"})
		r.want(1, 0)
	})
}

func TestBuffer_checksOnceForEachNodeThatIsAway(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.deliver(1, true)
		for range 3 {
			r.Repair(r.t.Context(), []string{"n2"})
			r.Repair(r.t.Context(), nil)
		}
		if r.asked != 1 {
			r.t.Errorf("it was looked up %d times", r.asked)
		}
	})
}

func TestBuffer_theOwnerRestartsDuringACheck(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.deliver(1, true)
		answers := r.holdAnswers()
		r.handOver(1, "n3")
		r.lose()
		r.handOver(2, "n2")
		close(answers)
		r.want(1, 0)
	})
}

func TestBuffer_aReaderGivesUpDuringACheck(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.deliver(1, false)
		answers := r.holdAnswers()
		ctx, cancel := context.WithTimeout(r.t.Context(), time.Millisecond)
		defer cancel()
		r.Repair(ctx, []string{"n2"})
		close(answers)
		r.Repair(r.t.Context(), []string{"n2"})
		r.want(1, 0)
	})
}

// INV repair-before-snapshot.
func TestBuffer_Skipping(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.deliver(1, false)
		r.SendingSnapshot(r.store, "n3")
		r.SendingSnapshot(nil, "n2")
		r.want(0, 0)
		r.SendingSnapshot(r.store, "n2")
		r.deliver(batch, true)
		r.want(1, 0)
	})
}

func TestBuffer_leavesOutWhatThisProcessOrAFencedOwnerSettles(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		own := outbox.Single(r.store, nil).Follow(func(outbox.Transitions) {}).Encode(r.accept(1, false))
		if _, _, err := r.group.Propose(r.t.Context(), own); err != nil {
			r.t.Fatal(err)
		}
		fenced := r.accept(1, false)
		r.takeOver()
		r.apply(fenced)
		r.Repair(r.t.Context(), []string{"n2", "n3"})
		r.want(0, 0)
	})
}

// After that flush, another crash would not apply them again.
func TestBuffer_aloneRecordsBeforeTheFlush(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.peers = nil
		r.deliver(2, false)
		r.flush()
		if len(r.added) != 2 || r.syncs == 0 {
			t.Errorf("%d were added, and the history synced %d times", len(r.added), r.syncs)
		}
	})
}

// INV repair-found-or-lost: beyond its bytes the file may have the event, and else it is lost.
func TestBuffer_withoutTheEvent(t *testing.T) {
	watch(t, 0, func(r *replica) {
		away := func() { r.Repair(r.t.Context(), []string{"n2"}) }
		settle := r.accept(2, false)
		r.flush()
		r.apply(settle)
		away()
		r.want(2, 0)

		r.deliver(3, true)
		away()
		r.want(2, 0)

		accepted := time.Now()
		r.deliver(3, false)
		r.partial = true
		away()
		r.want(2, 0)
		r.mu.Lock()
		r.partial = false
		r.mu.Unlock()
		time.Sleep(interval)
		r.want(2, 6) // the newest stands for all of its batch
		if l := r.losses[0]; l.Account != "a" || l.Reason != event.GapLost || !l.From.Equal(accepted.Add(-idSkew)) || l.To.Before(accepted) {
			r.t.Errorf("lost: %+v", l)
		}
	})
}

func TestBuffer_limits(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		from := source{store: r.store, owner: "n2"}
		end := func(n, want int) {
			r.t.Helper()
			r.Ended(from.store, from.owner, slices.Repeat([]outbox.Ended{{At: time.Now()}}, n))
			if got := len(r.lists[from].ends); got != want {
				r.t.Errorf("%d are kept, want %d", got, want)
			}
		}
		end(MaxEnds, MaxEnds)
		time.Sleep(Span)
		end(1, MaxEnds)
		time.Sleep(time.Nanosecond)
		end(1, 2)

		idle := New(0)
		for n := 1; n <= MaxQueued+1; n++ {
			idle.Ended(nil, "n2", []outbox.Ended{{}})
			idle.Claimed(nil, "n2")
			if len(idle.queued) != min(n, MaxQueued) {
				r.t.Fatalf("%d of %d wait", len(idle.queued), n)
			}
		}
	})
}

func TestBuffer_aFlushSyncsTheHistoryAndWaitsLittle(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.slow = make(chan struct{})
		defer close(r.slow)
		for range 2 {
			r.deliver(1, true)
			began := time.Now()
			r.flush()
			synctest.Wait()
			if took := time.Since(began); took != syncTime || r.syncs != 1 {
				r.t.Errorf("%d syncs, and the flush took %s", r.syncs, took)
			}
		}
	})
}
