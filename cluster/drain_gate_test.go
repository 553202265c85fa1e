package cluster

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

type validLease struct{}

func (validLease) Lease() (bool, time.Time) { return true, time.Time{} }

// quietNode is a DrainGate whose work and partitions a test decides.
type quietNode struct {
	*DrainGate

	busy, owned atomic.Int64
	fail        atomic.Bool
}

func newQuietNode() *quietNode {
	q := &quietNode{}
	q.DrainGate = &DrainGate{
		Owned: func() int { return int(q.owned.Load()) }, Timeout: 10 * time.Second, Logger: hclog.NewNullLogger(),
		InFlight: func(context.Context) (int, error) {
			if q.fail.Load() {
				return 0, errors.New("nobody answers")
			}
			return int(q.busy.Load()), nil
		},
	}
	q.owned.Store(64)
	return q
}

func (q *quietNode) open() bool { ok, _ := q.Guard(validLease{}).Lease(); return ok }

// A drained node starts nothing from the first moment on, waits for what is in
// flight, and delivers again when its partitions are gone.
func TestDrainGate_waitsForWork(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		q := newQuietNode()
		q.busy.Store(3)
		time.AfterFunc(2*time.Second, func() { q.busy.Store(0) })
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		begin := time.Now()
		time.AfterFunc(time.Millisecond, func() {
			if q.open() {
				t.Error("something may start while the rest ends")
			}
		})
		q.Quiesce(ctx)
		if took := time.Since(begin); took < 2*time.Second || took > 2*time.Second+2*quietCheck {
			t.Errorf("it took %s", took)
		}
		time.Sleep(5 * time.Second)
		if q.open() {
			t.Error("something may start before the partitions have moved")
		}
		q.owned.Store(0)
		time.Sleep(2 * quietCheck)
		if !q.open() {
			t.Error("the gate stays closed")
		}
	})
}

// What does not end, and partitions that nobody takes, are waited for no longer
// than is said.
func TestDrainGate_limits(t *testing.T) {
	t.Parallel()
	for name, set := range map[string]func(q *quietNode){
		"requests that hang":         func(q *quietNode) { q.busy.Store(1) },
		"a dispatcher that is ended": func(q *quietNode) { q.fail.Store(true) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				q := newQuietNode()
				set(q)
				begin := time.Now()
				q.Quiesce(t.Context())
				if took := time.Since(begin); took != q.Timeout {
					t.Errorf("it took %s, want %s", took, q.Timeout)
				}
				time.Sleep(movingTimeout - time.Millisecond)
				if q.open() {
					t.Error("the gate is open before its time")
				}
				time.Sleep(2 * time.Millisecond)
				if !q.open() {
					t.Error("the gate stays closed though the partitions stay")
				}
			})
		})
	}
}

// A drain that is ended opens the gate, but not that of the next one.
func TestDrainGate_ended(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		q := newQuietNode()
		q.busy.Store(1)
		first, end := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, end)
		begin := time.Now()
		q.Quiesce(first)
		if took := time.Since(begin); took != time.Second {
			t.Errorf("after the end it went on for %s", took-time.Second)
		}
		second, end := context.WithCancel(t.Context())
		defer end()
		go q.Quiesce(second)
		time.Sleep(time.Second)
		if q.open() {
			t.Error("the end of the first drain has opened the gate of the second")
		}
		end()
		synctest.Wait()
		time.Sleep(time.Millisecond)
		if !q.open() {
			t.Error("the gate stays closed")
		}
	})
}
