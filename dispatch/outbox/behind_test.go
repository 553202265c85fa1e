package outbox

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/dispatch/event"
)

// BenchmarkStore_behind accepts and settles events of 1 KiB for 2,000 lanes that take turns, as at
// 4,000 a second, while so many are pending. An operation is one event.
func BenchmarkStore_behind(b *testing.B) {
	for _, pending := range []int{1200, 4000, 16_000, 100_000} {
		b.Run(fmt.Sprint("pending=", pending), func(b *testing.B) { benchBehind(b, pending) })
	}
}

func benchBehind(b *testing.B, pending int) {
	b.Helper()
	const lanes, perSecond, batch = 2000, 4000, 100
	s, err := Open(Options{Path: filepath.Join(b.TempDir(), "o.db"), NoSync: true})
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	index, events, turn, seconds := uint64(0), 0, 0, 0
	rng, payload := rand.New(rand.NewPCG(1, 2)), make([]byte, 1024)
	apply := func(c Command) {
		index++
		s.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: Encode(c)})
	}
	step := func() {
		accept, settle := &Accept{At: testEpoch}, &Settle{At: testEpoch}
		for range batch {
			events++
			id := fmt.Sprintf("0192f3a4-5b6c-7d8e-9fa0-%012d", events)
			accept.Events = append(accept.Events, AcceptedEvent{
				Event:   event.Event{Account: strconv.Itoa(rng.IntN(lanes)), ID: id, GivenID: true, Payload: payload},
				Targets: []Target{{DeliveryID: id, ProfileID: "p"}}, ForgetAt: testEpoch.Add(time.Hour),
			})
		}
		apply(accept)
		for ; int(s.pending.Load())-len(settle.Settlements) > pending; turn++ {
			k := LaneKey{Account: strconv.Itoa(turn % lanes), Destination: accept.Events[0].Targets[0].Destination()}
			taken, err := s.Take(k, testEpoch, TakeOptions{Limit: 100, MaxBytes: 1 << 20})
			if err != nil {
				b.Fatal(err)
			}
			for i := range taken.Deliveries {
				settle.Settlements = append(settle.Settlements, Settlement{DeliveryID: taken.Deliveries[i].ID, Status: event.StatusDelivered, Attempt: 1})
			}
		}
		apply(settle)
		due := len(s.wantFlush) > 0
		if due {
			<-s.wantFlush
		} else if events%perSecond == 0 {
			seconds++
			due = s.st.flushDue(seconds)
		}
		if due {
			seconds = 0
			if s.Flush() != nil {
				b.Fatal("the flush failed")
			}
		}
	}
	written := func() int64 {
		stats := s.db.Stats()
		return stats.TxStats.GetPageAlloc()
	}
	for events < 2*pending {
		step()
	}
	before, n := written(), 0
	for b.Loop() {
		if n++; n%batch == 0 {
			step()
		}
	}
	b.ReportMetric(float64(written()-before)/float64(n), "written-B/op")
}
