package query

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/tail"
)

// A tail shows what all nodes tell, in the order of time, names a node that does
// not answer for as long as it is a member, and is told every tailHeartbeat that
// nothing happened.
func TestService_Tail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		own, other := tail.New(), tail.New()
		members := make(chan []string, 1)
		members <- []string{"n2", "n3"}
		s := serviceOf(Options{NodeID: "n1", Tail: own, Caller: peers{"n2": serviceOf(Options{Tail: other})}, Peers: func() []string {
			now := <-members
			members <- now
			return now
		}})
		batches, over := make(chan event.TailBatch), errors.New("the reader has left")
		ended := make(chan error)
		go func() {
			ended <- s.Tail(t.Context(), "a", event.TailFilter{}, func(b event.TailBatch) error {
				batches <- b
				if len(b.Entries) == 0 && b.Unreachable == nil {
					return over
				}
				return nil
			})
		}()
		if b := <-batches; cmp.Diff([]string{"n3"}, b.Unreachable) != "" || len(b.Entries) > 0 {
			t.Errorf("the first batch is %+v", b)
		}
		now := time.Now()
		other.Append("a", event.TailEntry{At: now.Add(time.Second), NodeID: "n2", EventID: "later"})
		own.Append("a", event.TailEntry{At: now, NodeID: "n1", EventID: "sooner"})
		other.Append("b", event.TailEntry{At: now, NodeID: "n2", EventID: "another's"})
		b := <-batches
		var ids []string
		for _, e := range b.Entries {
			ids = append(ids, e.EventID)
		}
		if diff := cmp.Diff([]string{"sooner", "later"}, ids); diff != "" || cmp.Diff([]string{"n3"}, b.Unreachable) != "" {
			t.Errorf("the batch is %+v; ids (-want +got):\n%s", b, diff)
		}
		<-members
		members <- []string{"n2"}
		if b := <-batches; len(b.Entries) > 0 || b.Unreachable != nil {
			t.Errorf("without n3 the batch is %+v", b)
		}
		if err := <-ended; !errors.Is(err, over) {
			t.Errorf("the tail ended with %v", err)
		}
	})
}

// INV query-erased-not-shown: a reader that lags gets this node's entries only after it has applied the
// erasures, like those of a peer.
func TestService_Tail_afterAnErasure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ring, over := tail.New(), errors.New("the reader has left")
		var erased atomic.Bool
		s := serviceOf(Options{NodeID: "n1", Tail: ring, Peers: func() []string { return nil }, Serves: func(context.Context) error {
			if erased.Load() {
				ring.Erase("a")
			}
			return nil
		}})
		batches := make(chan event.TailBatch)
		go func() {
			defer close(batches)
			_ = s.Tail(t.Context(), "a", event.TailFilter{}, func(b event.TailBatch) error {
				batches <- b
				if b.Entries[len(b.Entries)-1].EventID == "third" {
					return over
				}
				return nil
			})
		}()
		// The first waits for the reader, the second for the first, and the third stays in the ring.
		for _, id := range []string{"first", "second", "third"} {
			time.Sleep(2 * tailGather)
			ring.Append("a", event.TailEntry{EventID: id, User: "ann"})
		}
		erased.Store(true)
		var last event.TailEntry
		for b := range batches {
			last = b.Entries[len(b.Entries)-1]
		}
		if last.EventID != "third" || last.User != "" {
			t.Errorf("the last entry is %+v", last)
		}
	})
}
