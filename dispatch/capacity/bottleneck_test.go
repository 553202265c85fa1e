package capacity

import (
	"context"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/webhook"
)

// state is what a node reports for the first ten seconds.
type state struct {
	dispatch.Pressure
	evicts, handshakes, crowded, intake bool
}

// reached returns the limits whose gauge is 1.
func reached(t *testing.T, reg *prometheus.Registry) (names string) {
	t.Helper()
	families, err := reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == "belfry_limit_reached" && m.GetGauge().GetValue() == 1 {
				names += m.GetLabel()[0].GetValue()
			}
		}
	}
	return names
}

func TestWatch(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		state       state
		by          Source
		limit, text string
	}{
		{state{Pressure: dispatch.Pressure{Slots: true}}, ByFlag, "slots", "700, set by --delivery-slots"},
		{state{Pressure: dispatch.Pressure{Slots: true}}, ByMemory, "slots", "add memory"},
		{state{Pressure: dispatch.Pressure{Slots: true}}, ByDescriptors, "slots", "ulimit -n"},
		{state{Pressure: dispatch.Pressure{Slots: true}}, ByMaximum, "slots", "add nodes"},
		{state{Pressure: dispatch.Pressure{Deliveries: true}}, "", "deliveries", "16384"},
		{state{Pressure: dispatch.Pressure{Bytes: true}}, "", "bodies", "9 MiB"},
		{state{Pressure: dispatch.Pressure{Commits: true}}, "", "commits", "disks"},
		{state{Pressure: dispatch.Pressure{Unsettled: minUnsettled}, crowded: true}, "", "processors", "add processors"},
		{state{Pressure: dispatch.Pressure{Unsettled: minUnsettled - 1}, crowded: true}, "", "", ""},
		{state{Pressure: dispatch.Pressure{Unsettled: 10_000}}, "", "", ""},
		{state{evicts: true}, "", "connections", "within 900, set by the open file limit"},
		{state{handshakes: true}, "", "handshakes", "TLS handshake"},
		{state{intake: true}, "", "intake", "429"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, evicted := time.Now(), uint64(0)
			now := func() state {
				if time.Since(began) > samples*sampleEvery {
					return state{}
				}
				return tt.state
			}
			var log strings.Builder
			reg := prometheus.NewRegistry()
			w := NewWatch(WatchOptions{
				Sizes:      Sizes{Slots: 700, SlotsBy: tt.by, Connections: 900, ConnectionsBy: ByDescriptors, BodyBytes: 9 << 20},
				Dispatcher: func(context.Context) (dispatch.Pressure, error) { return now().Pressure, nil },
				Sender: func() (p webhook.Pressure) {
					if now().evicts {
						evicted++
					}
					p.Evicted = evicted
					if now().handshakes {
						p.WaitingHandshakes = 1
					}
					return p
				},
				Intake: func() bool { return now().intake }, Registerer: reg, Logger: hclog.New(&hclog.LoggerOptions{Output: &log}),
			})
			w.crowded = func() bool { return now().crowded }
			go func() { _ = w.Run(t.Context()) }()
			for _, step := range []struct {
				sample  int
				reached bool
			}{{samples/2 - 1, false}, {samples / 2, true}, {2*samples - samples/4 - 1, true}, {2*samples - samples/4, false}} {
				<-time.After(time.Until(began.Add(time.Duration(step.sample) * sampleEvery)))
				synctest.Wait()
				want := ""
				if step.reached {
					want = tt.limit
				}
				err := w.Check(t.Context())
				if got := reached(t, reg); got != want || (err != nil) != (want != "") || err != nil && !strings.Contains(err.Error(), tt.text) {
					t.Errorf("%+v after %d samples: reached %q, %v; want %q with %q", tt.state, step.sample, got, err, want, tt.text)
				}
			}
			if got := log.String(); tt.limit != "" && strings.Count(got, "limit="+tt.limit) != 2 || tt.limit == "" && got != "" {
				t.Errorf("%+v: logged %q, want its beginning and its end", tt.state, got)
			}
		})
	}
}

// The runtime has the metric, or reading it would panic.
func TestRunQueueLong(t *testing.T) {
	t.Parallel()
	var stop atomic.Bool
	defer stop.Store(true)
	long := false
	for n := 0; !long && n < 10_000; n++ {
		go func() {
			for !stop.Load() {
				runtime.Gosched()
			}
		}()
		long = runQueueLong()
	}
	if !long {
		t.Error("busy goroutines do not count")
	}
}

func TestLimits_nameTheMemoryLimit(t *testing.T) {
	t.Parallel()
	for of, want := range map[MemoryLimit]string{
		OfMachine: "add memory", OfCgroup: "MemoryMax=", OfMemoryHigh: "MemoryHigh=", OfRuntime: "GOMEMLIMIT",
	} {
		var naming []string
		for _, l := range limitsOf(Sizes{SlotsBy: ByMemory, ConnectionsBy: ByMemory, MemoryOf: of}) {
			if strings.Contains(l.text, want) {
				naming = append(naming, l.name)
			}
		}
		if got := strings.Join(naming, " "); got != "slots bodies connections" {
			t.Errorf("%s is named by %q", want, got)
		}
	}
}
