package identity

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/fsm"
)

type granted struct{}

func (granted) Lease() (bool, time.Time) { return true, time.Time{} }

// INV node-drill-sends-nothing, on a node that joins.
func TestCluster_joins(t *testing.T) {
	t.Parallel()
	for drill, lines := range map[bool]int{false: 0, true: 1} {
		synctest.Test(t, func(t *testing.T) {
			var state atomic.Pointer[fsm.Identity]
			var ran atomic.Bool
			var log strings.Builder
			state.Store(&fsm.Identity{})
			c := &Cluster{Read: func() (fsm.Identity, error) { return *state.Load(), nil }, Logger: hclog.New(&hclog.LoggerOptions{Output: &log})}
			go c.UnlessDrill(func(context.Context) error { ran.Store(true); return nil })(t.Context())
			expect := func(sends bool) {
				time.Sleep(pollInterval)
				synctest.Wait()
				if valid, _ := (Lease{granted{}, c}).Lease(); valid != sends || ran.Load() != sends {
					t.Errorf("%+v: the lease is %t, the part ran: %t", state.Load(), valid, ran.Load())
				}
			}
			reg := prometheus.NewRegistry()
			c.MetricsUnlessDrill(reg).MustRegister(prometheus.NewGauge(prometheus.GaugeOpts{Name: "lag"}))
			expect(false)
			state.Store(&fsm.Identity{ID: "a", Drill: drill})
			expect(!drill)
			if metrics, err := reg.Gather(); err != nil || (len(metrics) == 0) != drill {
				t.Errorf("drill is %t: the part has the metrics %v, %v", drill, metrics, err)
			}
			if err := c.Check(t.Context()); (err != nil) != drill || strings.Count(log.String(), "is a drill") != lines {
				t.Errorf("drill is %t: health says %v, the log %q", drill, err, log.String())
			}
		})
	}
}
