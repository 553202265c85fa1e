package stats

import (
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
)

func accountNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("customer-%06d", i)
	}
	return names
}

func deliver(r *Recorder, account, profile string, took time.Duration) {
	r.Accepted(account, 1)
	r.Attempt(account, profile, classOK, took)
	r.Deliveries(account, profile, event.StatusDelivered, 1)
}

// What an event costs the goroutines that accept and deliver it, at 5,000 events between two folds.
func BenchmarkRecorder_accounts(b *testing.B) {
	for _, n := range []int{1, 1000, 10_000, 100_000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			r, names := New(Options{}), accountNames(n)
			for i := 0; b.Loop(); i++ {
				deliver(r, names[i%n], "p", time.Millisecond)
				if i%5000 == 0 {
					b.StopTimer()
					r.t.fold()
					b.StartTimer()
				}
			}
		})
	}
}

// fullMonth gives accounts with three profiles each figures in every minute, hour and day that is kept.
// It counts one account, whose cells the others get.
func fullMonth(c *clock, names []string, maxBytes int) *Recorder {
	one, rng, end := c.recorder(), rand.New(rand.NewPCG(1, 2)), c.now
	for c.now = end.Add(-event.UsageDays * day); c.now.Before(end); c.pass(time.Minute) {
		for _, profile := range []string{"orders", "billing", "audit"} {
			deliver(one, "one", profile, time.Duration(80e6*math.Exp(0.6*rng.NormFloat64())))
		}
	}
	r := New(Options{Now: c.Now, MaxBytes: maxBytes})
	one.t.fold()
	for _, name := range names {
		page := Page{Runs: map[uint64]string{ownRun: one.run}}
		for _, p := range one.t.accounts["one"].pairs {
			other := *p
			other.of = &held{name: name}
			page.Pairs = other.append(page.Pairs, &p.cells)
		}
		_ = r.t.take(page) // it is well-formed
	}
	r.t.know(Page{Versions: Versions{one.run: one.t.runs[ownRun].version}})
	return r
}

// A month in which each profile gets an event every minute. One operation is 1,000 events for different
// accounts, counted, folded, written and fetched by a peer; the rest is measured once.
func BenchmarkMonth(b *testing.B) {
	for _, size := range []struct{ accounts, mib int }{{10_000, 512}, {100_000, 512}} {
		b.Run(fmt.Sprintf("%d-accounts-in-%d-MiB", size.accounts, size.mib), func(b *testing.B) {
			var before, after runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&before)
			c, names, path := newClock(), accountNames(size.accounts), filepath.Join(b.TempDir(), "stats.log")
			r := fullMonth(c, names, size.mib<<20)
			runtime.GC()
			runtime.ReadMemStats(&after)
			figures := map[string]float64{"heap-MB": float64(after.HeapAlloc-before.HeapAlloc) / 1e6, "counted-MB": float64(r.t.bytes) / 1e6}
			timed := func(unit string, f func()) {
				began := time.Now()
				f()
				figures[unit] = float64(time.Since(began).Microseconds()) / 1000
			}
			f := NewFile(r, path, hclog.NewNullLogger())
			defer f.close()
			timed("rewrite-ms", func() { f.save(false) })
			figures["file-MB"] = float64(f.size) / 1e6
			peer, at := NewFile(New(r.opts), path, hclog.NewNullLogger()), &Position{}
			defer peer.close()
			timed("load-ms", func() { must(b, peer.load(b.Context())) })
			timed("account-ms", func() { r.Without().Snapshot(names[0], month) })
			timed("platform-ms", func() { r.Without().Platform(month) })
			timed("usage-ms", func() { used(r, event.AnyAccount) })
			c.pass(time.Hour)
			follow(b, peer.r, r, at)
			written, events := f.size, 0
			for b.Loop() {
				for range 1000 {
					deliver(r, names[events%len(names)], "orders", 80*time.Millisecond)
					events++
				}
				c.pass(time.Second)
				must(b, f.pass(true))
				follow(b, peer.r, r, at)
			}
			figures["file-B/event"] = float64(f.size-written) / float64(events)
			for unit, n := range figures {
				b.ReportMetric(n, unit)
			}
		})
	}
}
