package outbox

import (
	"fmt"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

// BenchmarkStore_deadLetters makes a thousand dead letters in each round, so -benchtime 10000x makes ten million. It
// reports the heap that each takes, while the store runs and after a restart, and the time that the restart takes.
func BenchmarkStore_deadLetters(b *testing.B) {
	const batch = 1000
	o := Options{Path: filepath.Join(b.TempDir(), "o.db"), NoSync: true, MemoryBytes: 4 << 20}
	open := func() *Store {
		s, err := Open(o)
		if err != nil {
			b.Fatal(err)
		}
		return s
	}
	heap := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	empty, s, index := heap(), open(), uint64(0)
	apply := func(c Command) {
		index++
		s.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: Encode(c)})
	}
	apply(&Raise{Level: model.FeatureLevel})
	for b.Loop() {
		apply(perished(testEpoch, "acme", "p", fmt.Sprintf("%09d-", index), batch))
	}
	n := float64(b.N * batch)
	b.ReportMetric((heap()-empty)/n, "B/letter")
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
	began := time.Now()
	s = open()
	b.ReportMetric(float64(time.Since(began).Nanoseconds())/n, "ns/letter-loaded")
	b.ReportMetric((heap()-empty)/n, "B/letter-loaded")
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
}
