package outbox

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox/idfile"
	"example.com/belfry/fsm/model"
)

// remembering makes a file in which n settled ids are remembered, of which none was
// ever given by anybody.
func remembering(b *testing.B, n int) string {
	b.Helper()
	path := filepath.Join(b.TempDir(), "o.db")
	s, err := Open(Options{Path: path, NoSync: true})
	if err != nil {
		b.Fatal(err)
	}
	s.Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: Encode(&Raise{Level: model.FeatureLevel})})
	r := rand.New(rand.NewPCG(1, 1))
	end := testEpoch.Add(24 * time.Hour).UnixNano()
	for i := range min(n/1000, partsPerWindow) {
		per := n / partsPerWindow
		w, err := s.newFile(per)
		if err != nil {
			b.Fatal(err)
		}
		rec := idfile.Record{End: end, Count: 1}
		step := ^uint64(0) / uint64(per)
		for j := range uint64(per) { // by key, and as even as hashes are
			binary.BigEndian.PutUint64(rec.Key[:], j*step+r.Uint64N(step))
			binary.BigEndian.PutUint64(rec.Digest[:], r.Uint64())
			if err := w.Add(&rec); err != nil {
				b.Fatal(err)
			}
		}
		f, err := w.Close()
		if err != nil {
			b.Fatal(err)
		}
		p := &part{first: uint64(i + 1), began: testEpoch.UnixNano(), since: testEpoch.UnixNano(), end: end, count: per}
		s.st.parts.list = append(s.st.parts.list, p)
		s.st.parts.dirty[p.first] = p
		s.st.parts.count += per
		s.st.nextOrder = p.first + 1
		s.replaceFiles(s.st, p, nil, f)
	}
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
	return path
}

// BenchmarkEventIDs reports the heap that remembered ids take, how long a start
// takes with them, and what it costs to accept and settle events with new ids.
func BenchmarkEventIDs(b *testing.B) {
	for _, n := range []int{0, 1_000_000, 10_000_000, 100_000_000} {
		b.Run(fmt.Sprintf("%dM", n/1_000_000), func(b *testing.B) {
			path := remembering(b, n)
			before := heapInUse()
			began := time.Now()
			s, err := Open(Options{Path: path, NoSync: true})
			if err != nil {
				b.Fatal(err)
			}
			load := time.Since(began)
			heap := float64(heapInUse()-before) / (1 << 20)
			after := benchGiven(b, s)
			b.ReportMetric(load.Seconds(), "s-load")
			b.ReportMetric(heap, "MiB-heap")
			b.ReportMetric(float64(after-before)/(1<<20), "MiB-heap-after")
		})
	}
	// The same with the 1,000,000 ids that are remembered below level 2.
	b.Run("below-level-2", func(b *testing.B) {
		s, err := Open(Options{Path: filepath.Join(b.TempDir(), "o.db"), NoSync: true})
		if err != nil {
			b.Fatal(err)
		}
		g := given64{s: s}
		for range MaxReceipts / 64 {
			g.next()
		}
		benchGiven(b, s)
	})
}

// benchGiven accepts and settles b.N events. Time of the processor is reported
// too, for machines with other things to do. It returns the heap in use.
func benchGiven(b *testing.B, s *Store) uint64 {
	b.Helper()
	g := given64{s: s, from: 1 << 40, index: s.AppliedIndex()}
	last := time.Now()
	b.ResetTimer()
	used := processorTime(b)
	for n := 0; n < b.N; n += 64 {
		g.next()
		if time.Since(last) > time.Second {
			s.spill()
			if err := s.Flush(); err != nil {
				b.Fatal(err)
			}
			last = time.Now()
		}
	}
	b.StopTimer()
	b.ReportMetric(float64(processorTime(b)-used)/float64(b.N), "cpu-ns/op")
	heap := heapInUse()
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
	return heap
}

func processorTime(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// given64 accepts and settles 64 events of 1 KiB with ids of a client at a time.
type given64 struct {
	s     *Store
	from  int
	index uint64
}

func (g *given64) next() {
	a, st := &Accept{At: testEpoch}, &Settle{At: testEpoch}
	payload := make([]byte, 1024)
	for i := range 64 {
		id := fmt.Sprint("d", g.from)
		g.from++
		a.Events = append(a.Events, AcceptedEvent{
			Event: event.Event{Account: "acme", ID: id, GivenID: true, Channel: "SMS", Name: "DELIVERY", Payload: payload}, Request: i,
			ForgetAt: testEpoch.Add(24 * time.Hour), Targets: []Target{{DeliveryID: id, ProfileID: "p"}},
		})
		st.Settlements = append(st.Settlements, Settlement{DeliveryID: id, Status: event.StatusDelivered, Attempt: 1})
	}
	for _, c := range []Command{a, st} {
		g.index++
		g.s.Apply(&raft.Log{Index: g.index, Type: raft.LogCommand, Data: Encode(c)})
	}
}
