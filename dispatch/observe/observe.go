// Package observe passes config commits on to the delivery side of a node. [Ownership],
// [StatsReset] and [Waker] implement fsm.Observer.
package observe

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Ownership is the partition table as this node has applied it, for the
// dispatcher and for the leader's duty.
type Ownership struct {
	table   atomic.Pointer[model.PartitionTable]
	holders atomic.Pointer[model.PartitionTable]
	changed chan struct{}
}

// NewOwnership returns an Ownership with an empty table.
func NewOwnership() *Ownership {
	o := &Ownership{changed: make(chan struct{}, 1)}
	o.table.Store(&model.PartitionTable{})
	o.holders.Store(&model.PartitionTable{})
	return o
}

// Table returns the current table.
func (o *Ownership) Table() model.PartitionTable { return *o.table.Load() }

// Slot returns the assignment of a partition in the current table.
func (o *Ownership) Slot(partition int) model.Assignment { return o.table.Load().Slots[partition] }

// Holders returns the current table, except that a revoked partition keeps its last owner if this node has seen
// that owner. The last owner may be finishing its requests until the partition is assigned again.
func (o *Ownership) Holders() model.PartitionTable { return *o.holders.Load() }

// Changed has a value whenever the table may have changed.
func (o *Ownership) Changed() <-chan struct{} { return o.changed }

// Owned reports how many partitions a node owns or is handing over.
func (o *Ownership) Owned(nodeID string) int {
	n := 0
	for _, s := range o.holders.Load().Slots {
		if s.Owner == nodeID {
			n++
		}
	}
	return n
}

// Committed takes over a new table.
func (o *Ownership) Committed(v model.View, ch model.ChangeSet) {
	for _, c := range ch.Changes {
		if c.Entity == model.EntityPartitions {
			o.Restored(v)
			return
		}
	}
}

// Restored takes over the table of the restored state.
func (o *Ownership) Restored(v model.View) {
	t := v.Partitions()
	holders := t
	for p, was := range o.holders.Load().Slots {
		if t.Slots[p] == (model.Assignment{Epoch: was.Epoch}) {
			holders.Slots[p] = was
		}
	}
	o.table.Store(&t)
	o.holders.Store(&holders)
	job.Offer(o.changed, struct{}{})
}

// StatsReset drops the statistics of a profile when it is deleted, and when it is
// created: the last attempts of an earlier one with the same id may have left some.
type StatsReset struct {
	Stats interface {
		ForgetBefore(account, profileID string, index uint64)
		Recheck()
	}

	seen uint64 // config index; observers are called one at a time
}

// Committed drops the statistics under the ids of new and deleted profiles.
func (r *StatsReset) Committed(v model.View, ch model.ChangeSet) {
	for _, c := range ch.Changes {
		if c.Entity != model.EntityProfile {
			continue
		}
		p, ok := v.Profile(c.Account, c.ID)
		if a, known := v.Account(c.Account); known && (!ok || p.CreatedIndex > r.seen) {
			r.Stats.ForgetBefore(a.EventName(), c.ID, cmp.Or(p.CreatedIndex, ch.Index))
		}
	}
	r.seen = ch.Index
}

// Restored records the config index, and has all profiles checked: which are new is not known.
func (r *StatsReset) Restored(v model.View) {
	r.seen = v.Index()
	r.Stats.Recheck()
}

// Created is stats.Options.Created. Of a profile that does not exist it gives the applied
// index: one that was created before that is deleted, and a later one is not known yet.
func Created(applied func() uint64, profile func(account, id string) (model.Profile, error), account, id string) uint64 {
	index := applied() // first, or the profile might be created in between
	p, err := profile(account, id)
	if model.CodeOf(err) == model.CodeNotFound {
		return index
	}
	return p.CreatedIndex
}

// Waker stands in for the dispatcher towards parts that are opened before it: the config
// store, which reports changes, and the cluster, which may drain the node. It must be the
// last observer, so that everything that the dispatcher reads is current.
type Waker struct {
	of atomic.Pointer[dispatch.Dispatcher]
}

// Attach sets the dispatcher once it exists.
func (w *Waker) Attach(d *dispatch.Dispatcher) { w.of.Store(d) }

// Busy returns how many requests are in flight.
func (w *Waker) Busy(ctx context.Context) (int, error) {
	if d := w.of.Load(); d != nil {
		return d.Busy(ctx)
	}
	return 0, nil
}

// Holding returns the dispatcher's unfinished work. Without a dispatcher, the result confirms no revocation.
func (w *Waker) Holding(patience time.Duration) partition.Holding {
	if d := w.of.Load(); d != nil {
		return d.Holding(patience)
	}
	return partition.Holding{}
}

// Committed wakes the dispatcher.
func (w *Waker) Committed(_ model.View, ch model.ChangeSet) {
	if d := w.of.Load(); d != nil {
		d.Committed(ch)
	}
}

// Restored wakes the dispatcher, which has to assume that anything was deleted.
func (w *Waker) Restored(model.View) {
	if d := w.of.Load(); d != nil {
		d.ConfigChanged()
	}
}
