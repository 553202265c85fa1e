package node

import (
	"context"
	"sync/atomic"

	"example.com/belfry/dispatch"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

var (
	_ fsm.Observer = (*ownership)(nil)
	_ fsm.Observer = (*resolved)(nil)
	_ fsm.Observer = (*waker)(nil)
	_ fsm.Observer = (*renewer)(nil)
)

// ownership is the partition table as this node has applied it, for the
// dispatcher and for the leader's duty.
type ownership struct {
	table   atomic.Pointer[model.PartitionTable]
	changed chan struct{}
}

func newOwnership() *ownership {
	o := &ownership{changed: make(chan struct{}, 1)}
	o.table.Store(&model.PartitionTable{})
	return o
}

// Table returns the current table.
func (o *ownership) Table() model.PartitionTable { return *o.table.Load() }

// Changed has a value whenever the table may have changed.
func (o *ownership) Changed() <-chan struct{} { return o.changed }

// owned reports how many partitions a node owns.
func (o *ownership) owned(nodeID string) int {
	n := 0
	for _, s := range o.table.Load().Slots {
		if s.Owner == nodeID {
			n++
		}
	}
	return n
}

// Committed takes over a new table.
func (o *ownership) Committed(v model.View, ch model.ChangeSet) {
	for _, c := range ch.Changes {
		if c.Entity == model.EntityPartitions {
			o.Restored(v)
			return
		}
	}
}

// Restored takes over the table of the restored state.
func (o *ownership) Restored(v model.View) {
	t := v.Partitions()
	o.table.Store(&t)
	select {
	case o.changed <- struct{}{}:
	default:
	}
}

// renewer lets the figures of a profile end when it is deleted, and begin when it is
// created: the last attempts of an earlier one of the same id may have left some.
type renewer struct {
	forget func(account, profileID string)
	seen   uint64 // config index; observers are called one at a time
}

// Committed drops the figures under the ids of new and deleted profiles.
func (r *renewer) Committed(v model.View, ch model.ChangeSet) {
	for _, c := range ch.Changes {
		if c.Entity != model.EntityProfile {
			continue
		}
		p, ok := v.Profile(c.Account, c.ID)
		if a, known := v.Account(c.Account); known && (!ok || p.CreatedIndex > r.seen) {
			r.forget(a.EventName(), c.ID)
		}
	}
	r.seen = ch.Index
}

// Restored records the config index: which profiles are new is not known.
func (r *renewer) Restored(v model.View) { r.seen = v.Index() }

// waker is the dispatcher for parts that run before it can be made, of what they
// open: the config store, which tells it of changes, and the cluster, which may
// drain the node. As an observer it comes last, when everything that the dispatcher
// may look at is current.
type waker struct {
	of atomic.Pointer[dispatch.Dispatcher]
}

// attach is the one step that completes a part later.
func (w *waker) attach(d *dispatch.Dispatcher) { w.of.Store(d) }

// busy is how many requests are in flight.
func (w *waker) busy(ctx context.Context) (int, error) {
	if d := w.of.Load(); d != nil {
		return d.Busy(ctx)
	}
	return 0, nil
}

// Committed wakes the dispatcher.
func (w *waker) Committed(_ model.View, ch model.ChangeSet) {
	if d := w.of.Load(); d != nil {
		d.Committed(ch)
	}
}

// Restored wakes the dispatcher, which has to assume that anything was deleted.
func (w *waker) Restored(model.View) {
	if d := w.of.Load(); d != nil {
		d.ConfigChanged()
	}
}
