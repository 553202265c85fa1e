package fsm

import (
	"cmp"
	"errors"
	"slices"
	"sync"
)

// A dry run holds the only write transaction, and a node whose Apply waits for that falls behind and
// stops taking events. So from step minYieldStep on, a dry run yields to a waiting Apply and starts
// over, up to maxYields times.
const minYieldStep, maxYields = 500, 3

var errYielded = errors.New("the dry run gave way to a change")

// dryRun is the state of a command that is applied only to see whether it is refused, and then rolled
// back.
type dryRun struct {
	applyWaiting *sync.RWMutex // of the Store
	yielded      int
}

// yields reports whether the dry run must stop before a step because Apply is waiting, and counts
// that. It returns false for a nil dryRun.
func (d *dryRun) yields(step int) bool {
	if d == nil || step < minYieldStep || d.yielded == maxYields {
		return false
	}
	if d.applyWaiting.TryRLock() {
		d.applyWaiting.RUnlock()
		return false
	}
	d.yielded++
	return true
}

// try returns the error with which a command would be refused, and changes nothing.
func (s *Store) try(c Command) error {
	d := &dryRun{applyWaiting: &s.applyWaiting}
	for {
		if err := s.tryOnce(d, c); !errors.Is(err, errYielded) {
			return err
		}
	}
}

// tryOnce applies a command in a transaction that it rolls back.
func (s *Store) tryOnce(d *dryRun, c Command) (err error) {
	f, err := s.acquire()
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, s.release(f)) }()
	d.applyWaiting.RLock() // Apply goes first
	tx, err := f.db.Begin(true)
	d.applyWaiting.RUnlock()
	if err != nil {
		return err
	}
	defer func() { must(tx.Rollback()) }() // also after a panic: Apply waits for it
	t := &txn{tx: tx, limits: s.limits, index: readUint(tx.Bucket(bMeta).Get(kApplied)) + 1, head: c.header(), dry: d}
	if err = t.permit(t.head.By); err == nil {
		_, err = c.apply(t)
	}
	return err
}

// inKeyOrder sorts the new subscriptions of c by their storage keys, which changes only which of them
// counts as older. It shortens a large dry run, because until a commit bbolt moves all later new rows
// to insert one.
func inKeyOrder(c Together, steps []preparedStep) Together {
	c.Steps = nil
	for _, s := range slices.SortedStableFunc(slices.Values(steps), func(a, b preparedStep) int {
		if a.tag() != tagCreateSubscription || b.tag() != tagCreateSubscription {
			return cmp.Compare(stepOrder[a.tag()], stepOrder[b.tag()])
		}
		return cmp.Or(cmp.Compare(a.outcome.Channel, b.outcome.Channel), cmp.Compare(a.outcome.ID, b.outcome.ID))
	}) {
		c.Steps = append(c.Steps, Step{s.Command})
	}
	return c
}
