package fsm

import (
	"cmp"
	"errors"
	"slices"
	"sync"
)

// A dry run has the only write transaction, and a node whose Apply waits for that falls behind and
// stops taking events. So from minGiveWayStep on it gives way and starts over, up to maxGiveWays times.
const minGiveWayStep, maxGiveWays = 500, 3

var errGaveWay = errors.New("the dry run gave way to a change")

// dryRun is a command that is only tried.
type dryRun struct {
	waiting *sync.RWMutex // of the Store
	gaveWay int
}

// givesWay reports whether the attempt ends before a step. A nil dryRun never does.
func (d *dryRun) givesWay(step int) bool {
	if d == nil || step < minGiveWayStep || d.gaveWay == maxGiveWays {
		return false
	}
	if d.waiting.TryRLock() {
		d.waiting.RUnlock()
		return false
	}
	d.gaveWay++
	return true
}

// try says whether a command would be refused, and changes nothing.
func (s *Store) try(c Command) error {
	d := &dryRun{waiting: &s.waiting}
	for {
		if err := s.tryOnce(d, c); !errors.Is(err, errGaveWay) {
			return err
		}
	}
}

func (s *Store) tryOnce(d *dryRun, c Command) (err error) {
	f, err := s.acquire()
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, s.release(f)) }()
	d.waiting.RLock() // Apply goes first
	tx, err := f.db.Begin(true)
	d.waiting.RUnlock()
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

// inKeyOrder sorts the new subscriptions of c as they are stored, which changes only their ages. It
// shortens a large dry run, because until a commit bbolt moves all later new rows to insert one.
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
