package repair

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
)

// unmatchedLog is the replica's log of unmatched events.
type unmatchedLog struct {
	r *replica

	// r.mu guards these fields.
	kept   []*event.Event
	synced int // so many of kept
	losses []history.Loss
}

func (l *unmatchedLog) Keep(e *event.Event) {
	l.r.mu.Lock()
	defer l.r.mu.Unlock()
	if !l.r.has["a/"+e.ID] {
		l.r.has["a/"+e.ID], l.kept = true, append(l.kept, e)
	}
}

func (l *unmatchedLog) Restore(es []*event.Event) {
	for _, e := range es {
		l.Keep(e)
	}
}

func (l *unmatchedLog) AddLosses(losses ...history.Loss) {
	l.r.mu.Lock()
	defer l.r.mu.Unlock()
	l.losses = append(l.losses, losses...)
}

func (l *unmatchedLog) Sync() error {
	l.r.mu.Lock()
	defer l.r.mu.Unlock()
	l.synced = len(l.kept)
	return nil
}

func (l *unmatchedLog) want(kept, synced, losses int) {
	l.r.t.Helper()
	synctest.Wait()
	l.r.mu.Lock()
	defer l.r.mu.Unlock()
	if len(l.kept) != kept || l.synced != synced || len(l.losses) != losses {
		l.r.t.Errorf("%d kept, %d synced and %d lost, want %d, %d and %d", len(l.kept), l.synced, len(l.losses), kept, synced, losses)
	}
}

func (r *replica) attach() *unmatchedLog {
	l := &unmatchedLog{r: r}
	r.Attach("n1", l)
	return l
}

// post has a node accept n unmatched events, whose ids and payloads count up.
func (r *replica) post(node string, n int, recorded bool) {
	c := &outbox.Accept{At: time.Now(), NodeID: node}
	r.mu.Lock()
	for range n {
		r.next++
		e := event.Event{Account: "a", ID: fmt.Sprint(r.next), Channel: "SMS", Payload: fmt.Append(nil, r.next)}
		c.Events, r.has["a/"+e.ID] = append(c.Events, outbox.AcceptedEvent{Event: e}), recorded
	}
	r.mu.Unlock()
	r.apply(c)
}

// INV repair-found-or-lost.
func TestBuffer_unmatchedOfAKilledNode(t *testing.T) {
	t.Parallel()
	for name, noticed := range map[string]func(*replica){
		"it is away":         func(r *replica) { r.Repair(r.t.Context(), []string{"n2"}) },
		"it is replaced":     (*replica).takeOver,
		"it gets a snapshot": func(r *replica) { r.SendingSnapshot(r.store, "n2") },
		"nobody asks":        func(*replica) { time.Sleep(Quiet + interval) },
	} {
		t.Run(name, func(t *testing.T) {
			watch(t, 1<<30, func(r *replica) {
				l, at := r.attach(), time.Now()
				r.post("n2", 3*batch, true)
				r.post("n2", 1, false)
				r.deliver(2*batch, true) // these are in another log, and say nothing about it
				r.flush()
				l.want(0, 0, 0)
				noticed(r)
				l.want(1, 0, 0)
				r.want(0, 0)
				if e := l.kept[0]; string(e.Payload) != fmt.Sprint(3*batch+1) || !e.ReceivedAt.Equal(at.Add(3*batch)) {
					t.Errorf("kept %+v", e)
				}
			})
		})
	}
}

// INV repair-found-or-lost: the Buffer has no room for the event.
func TestBuffer_unmatchedWithoutTheEvent(t *testing.T) {
	watch(t, 0, func(r *replica) {
		l, at := r.attach(), time.Now().UTC()
		r.post("n2", 1, true)
		r.Repair(r.t.Context(), []string{"n2"})
		l.want(0, 0, 0)
		r.post("n2", 1, false)
		r.Repair(r.t.Context(), []string{"n2"})
		l.want(0, 0, 2) // the newest stands for all of its batch
		if want := (history.Loss{Account: "a", Gap: event.Gap{Reason: event.GapLost, From: at.Add(1), To: at.Add(1)}}); !slices.Contains(l.losses, want) {
			t.Errorf("lost: %+v", l.losses)
		}
	})
}

// Ends of deliveries take no room from unmatched events, nor these from them.
func TestBuffer_unmatchedHaveTheirOwnLimits(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.attach()
		r.deliver(1, true)
		for _, n := range []int{MaxEnds, 1} {
			r.Ended(r.store, "n2", slices.Repeat([]outbox.Ended{{At: time.Now(), Status: event.OnlyUnmatched}}, n))
			if got := len(r.lists[source{r.store, "n2", true}].ends); got != MaxEnds {
				t.Errorf("%d are kept, want %d", got, MaxEnds)
			}
		}
	})
}

// INV repair-own-before-flush: a restart applies them again. It needs neither room in the lists nor another node.
func TestBuffer_ownUnmatched(t *testing.T) {
	t.Parallel()
	for name, save := range map[string]func(*replica){
		"before a flush": (*replica).flush,
		"at the start":   func(r *replica) { r.Recover(r.t.Context(), func(context.Context) error { return nil }) },
	} {
		t.Run(name, func(t *testing.T) {
			watch(t, 0, func(r *replica) {
				l := r.attach()
				r.post("n1", 2, false)
				r.post("n1", 2*batch, true)
				r.post("n2", 1, false)
				save(r)
				l.want(2, 2, 0)
				if len(r.own.events) > 0 {
					t.Error("events are still in memory")
				}
			})
		})
	}
}

func TestBuffer_onANodeThatKeepsNoUnmatched(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.post("n1", 1, false)
		r.post("n2", 1, false)
		r.Repair(r.t.Context(), []string{"n2"})
		r.flush()
		if r.asked+len(r.lists) > 0 {
			t.Errorf("%d were looked up, and %d lists are kept", r.asked, len(r.lists))
		}
	})
}
