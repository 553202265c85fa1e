package autobackup

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
)

// nodes are schedules in virtual time, which begins at midnight. A backup takes a minute.
type nodes struct {
	t   *testing.T
	dir string

	mu      sync.Mutex
	running map[string]*node
	taken   []string // node and time of each good backup
	failing map[string]bool
}

type node struct {
	*Schedule
	reg  *prometheus.Registry
	stop func()
}

func newNodes(t *testing.T, ids ...string) *nodes {
	t.Helper()
	c := &nodes{t: t, dir: t.TempDir(), running: map[string]*node{}, failing: map[string]bool{}}
	for _, id := range ids {
		c.start(id, "s3://b/")
	}
	return c
}

func (c *nodes) Call(ctx context.Context, id, method string, body []byte) ([]byte, error) {
	c.mu.Lock()
	n := c.running[id]
	c.mu.Unlock()
	if n == nil {
		return nil, errors.New("down")
	}
	return n.Handlers()[method](ctx, "", body)
}

func (c *nodes) start(id, to string) {
	n := &node{reg: prometheus.NewRegistry()}
	n.Schedule = New(Options{
		NodeID: id, Path: filepath.Join(c.dir, id), To: to, Interval: 24 * time.Hour, Caller: c, Logger: hclog.NewNullLogger(), Registerer: n.reg,
		Ready: func(context.Context) error { return nil },
		Peers: func() []string {
			return slices.DeleteFunc([]string{"a", "b", "c"}, func(p string) bool { return p == id })
		},
		Take: func(ctx context.Context) (string, error) {
			name := id + time.Now().UTC().Format(" 2 15:04")
			select {
			case <-time.After(time.Minute):
			case <-ctx.Done():
				return "", ctx.Err()
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			if c.failing[id] {
				return "", errors.New("no such bucket")
			}
			c.taken = append(c.taken, name)
			return name, nil
		},
	})
	ctx, cancel := context.WithCancel(c.t.Context())
	var wg sync.WaitGroup
	n.stop = func() { cancel(); wg.Wait() }
	c.t.Cleanup(n.stop)
	c.mu.Lock()
	c.running[id] = n
	c.mu.Unlock()
	wg.Go(func() { _ = n.Run(ctx) })
	synctest.Wait()
}

func (c *nodes) stop(id string) {
	c.running[id].stop()
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.running, id)
}

func (c *nodes) fail(ids ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.failing)
	for _, id := range ids {
		c.failing[id] = true
	}
}

// after lets time pass, and compares the backups that were taken meanwhile.
func (c *nodes) after(d time.Duration, want ...string) {
	c.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Equal(c.taken, want) {
		c.t.Fatalf("taken: %q, want %q", c.taken, want)
	}
	c.taken = nil
}

func (c *nodes) metric(id, name string) float64 {
	c.t.Helper()
	families, err := c.running[id].reg.Gather()
	for _, f := range families {
		m := f.GetMetric()[0]
		if f.GetName() == "belfry_backup_"+name {
			return m.GetGauge().GetValue() + m.GetCounter().GetValue()
		}
	}
	c.t.Fatalf("no metric %s: %v", name, err)
	return 0
}

// expectLast checks the metric of every node.
func (c *nodes) expectLast(want int64) {
	c.t.Helper()
	for id := range maps.Keys(c.running) {
		if got := c.metric(id, "last_success_timestamp_seconds"); int64(got) != want {
			c.t.Errorf("%s has its last backup at %.0f, want %d", id, got, want)
		}
	}
}

func TestSchedule_onePerPeriod(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(9 * time.Hour)
		c := newNodes(t, "c", "b", "a") // c has begun when the others start
		c.after(16*time.Hour, "c 1 09:00", "a 2 00:00")
		c.expectLast(time.Now().Add(-time.Hour).Unix())
		c.stop("a")
		c.after(24*time.Hour, "b 3 00:00")

		c.stop("b")
		c.stop("c")
		c.start("c", "s3://b/")
		c.start("a", "s3://b/") // its file is a day old
		c.expectLast(time.Now().Add(-time.Hour).Unix())
		c.after(23*time.Hour + 30*time.Second)
		c.stop("a") // in the middle of a backup
		c.after(time.Hour, "c 4 00:00")

		c.stop("c")
		c.start("c", "s3://other/")
		c.expectLast(0)
		c.after(time.Hour, "c 4 01:00")
	})
}

// INV autobackup-good-only.
func TestSchedule_failures(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newNodes(t, "a", "b")
		c.fail("a", "b")
		c.after(4 * time.Hour)
		c.expectLast(0)
		if err := c.running["b"].Check(t.Context()); err == nil || !strings.Contains(err.Error(), "backup failed: no such bucket") {
			t.Errorf("the warning is %v", err)
		}
		before := c.metric("a", "failures_total")
		c.after(10 * (maxBackoff + time.Minute))
		if n := c.metric("a", "failures_total") - before; n < 9 || n > 10 {
			t.Errorf("%v tries in the time of 10 rests", n)
		}
		c.fail("a")
		time.Sleep(maxBackoff + 3*time.Minute)
		for id, n := range c.running {
			if err := n.Check(t.Context()); err != nil || n.lastGood().IsZero() {
				t.Errorf("%s: %v after the backup of b", id, err)
			}
		}
	})
}

func TestSchedule_clockAhead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newNodes(t, "a")
		c.running["a"].learn(status{To: "s3://b/", Last: time.Now().Add(maxAhead + 1)})
		c.expectLast(0)
		c.running["a"].learn(status{To: "s3://b/", Last: time.Now().Add(maxAhead)})
		c.expectLast(time.Now().Add(maxAhead).Unix())
	})
}

func TestSchedule_timeLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := New(Options{Logger: hclog.NewNullLogger(), Registerer: prometheus.NewRegistry(), Take: func(ctx context.Context) (string, error) {
			<-ctx.Done()
			return "", context.Cause(ctx)
		}})
		began := time.Now()
		s.take(t.Context())
		if err := s.Check(t.Context()); time.Since(began) != maxDuration || err == nil || !strings.Contains(err.Error(), "took more than 1h") {
			t.Errorf("after %s: %v", time.Since(began), err)
		}
	})
}

func TestSchedule_restsAfterCrash(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := New(Options{Crashed: true, Interval: time.Hour, Registerer: prometheus.NewRegistry(), Ready: func(context.Context) error { return nil }})
		time.Sleep(maxBackoff - time.Nanosecond)
		early := s.status(t.Context()).Willing
		time.Sleep(time.Nanosecond)
		if late := s.status(t.Context()).Willing; early || !late {
			t.Errorf("willing before the end of the rest: %t, after it: %t", early, late)
		}
	})
}

func TestSchedule_overdue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := New(Options{Path: filepath.Join(t.TempDir(), "a"), Interval: 24 * time.Hour, Registerer: prometheus.NewRegistry()})
		overdueAfter := func(d time.Duration, last time.Time) {
			time.Sleep(d)
			early := s.Health()
			time.Sleep(time.Nanosecond)
			if late := s.Health(); early.Overdue || !late.Overdue || !late.LastAt.Equal(last) {
				t.Errorf("after %s: %+v, then %+v", d, early, late)
			}
		}
		overdueAfter(time.Hour, time.Time{})
		s.learn(status{Last: time.Now()})
		overdueAfter(24*time.Hour-1, time.Now()) // an hour past midnight
	})
}
