package outbox

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

// shared is what the stores of a node have in common.
type shared struct {
	stores   atomic.Pointer[[]*Store] // by the number of their group
	followed followedCommands
	work     chan struct{}
	metrics  *metrics
}

func (sh *shared) list() []*Store { return *sh.stores.Load() }

// partOf is one store's part of a limit on the memory of the node.
func (sh *shared) partOf(limit int) int { return max(1, limit/len(sh.list())) }

// IDWindow is the shortest Store.IDWindow of all groups.
func (sh *shared) IDWindow(now time.Time) Window {
	stores := sh.list()
	w := stores[0].IDWindow(now)
	for _, s := range stores[1:] {
		if x := s.IDWindow(now); x.Short() {
			w.Now = min(w.Now, x.Now)
		}
	}
	return w
}

func sum[N int | float64](stores []*Store, of func(*Store) N) (total N) {
	for _, s := range stores {
		total += of(s)
	}
	return total
}

// Proposer appends a command to the log of an event group, and returns the answer once
// this node has applied it. The error is a *model.Error: CodeUnavailable means that nothing was appended;
// CodeUnknownOutcome that the command may still be applied or, with an index, that it was committed but has
// not been applied here yet.
type Proposer interface {
	Propose(ctx context.Context, cmd []byte) (index uint64, resp []byte, err error)
}

// Set is the outboxes of all event groups on a node. It says which group accepts the
// events of an account, and reads them as one outbox. Groups are numbered from 0 and
// never removed. It is safe for concurrent use.
type Set struct {
	*shared
	Levels  Levels
	added   chan struct{}              // for Run
	swept   [model.MaxEventGroups]bool // for GiveBack
	erasing erasureState
}

// NewSet returns the set that begins with the store of group 0. proposer may be asked
// for a group that this node is about to open; nil: nothing is proposed.
func NewSet(first *Store, proposer func(group int) Proposer) *Set {
	return &Set{
		shared: first.shared, Levels: Levels{stores: first.shared, proposer: proposer},
		added: make(chan struct{}, 1), erasing: erasureState{turns: model.NewTurns(1)},
	}
}

// Single returns a set that stays at one group.
func Single(s *Store, p Proposer) *Set { return NewSet(s, func(int) Proposer { return p }) }

// Add opens the store of the next group at its GroupPath, with the options of the first.
// All stores share its memory budget and metrics. Calls must not overlap.
func (set *Set) Add() (*Store, error) {
	before := set.list()
	group, o := len(before), before[0].opts
	if group == model.MaxEventGroups {
		return nil, fmt.Errorf("outbox: there are %d event groups, which is the limit", group)
	}
	o.Path, o.Logger = GroupPath(o.Path, group), o.Logger.Named(model.EventGroupName(group))
	s, err := open(o, set.shared)
	if err != nil {
		return nil, err
	}
	if f := s.st.fence; f.Count > 0 && f.Group != group {
		err = fmt.Errorf("outbox: %s is the file of event group %d; %s", o.Path, f.Group, datafile.AdviceDamaged)
	} else if !o.NoSync {
		err = datafile.SyncDir(filepath.Dir(o.Path))
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	stores := append(slices.Clone(before), s)
	set.stores.Store(&stores)
	signal(set.added)
	signal(set.work)
	return s, nil
}

// Stores returns the open stores by the number of their group. The slice must not be
// changed.
func (set *Set) Stores() []*Store { return set.list() }

// Store returns the store of an open group.
func (set *Set) Store(group int) *Store { return set.list()[group] }

// Proposer returns the proposer of a group, which first raises a group that is below model.MinLevel.
func (set *Set) Proposer(group int) Proposer { return raisingProposer{&set.Levels, group} }

// Work returns a channel that gets a value when Store.Fresh of a group has something to return, and when a
// group is added. It has a capacity of one and is never closed.
func (set *Set) Work() <-chan struct{} { return set.work }

// Of yields the open groups that may hold something of an account, oldest first.
func (set *Set) Of(account string) iter.Seq2[int, *Store] {
	return func(yield func(int, *Store) bool) {
		stores := set.list()
		if !yield(0, stores[0]) || len(stores) == 1 {
			return
		}
		for r := routeOf(account).next(); r.group < len(stores); r = r.next() {
			if !yield(r.group, stores[r.group]) {
				return
			}
		}
	}
}

// Home is the group to propose the events of an account to; it may not be open yet. If
// it answers Moved, this node has applied its fence, and Home is a higher one.
//
// INV outbox-home-behind-fences: this node has the fence of every group that the account has left
// for its home. The configuration plays no part, so it may be of any age.
func (set *Set) Home(account string) int {
	stores := set.list()
	if stores[0].Fenced() == 0 {
		return 0
	}
	r := routeOf(account)
	for next := r.next(); r.group < len(stores) && next.group < stores[r.group].Fenced(); next = r.next() {
		r = next
	}
	return r.group
}

// Run is Store.Run for all stores, including those added later. The first error ends it.
func (set *Set) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	var errs [model.MaxEventGroups]error
	for running := 0; ctx.Err() == nil; {
		for _, s := range set.list()[running:] {
			err := &errs[running]
			running++
			wg.Go(func() {
				defer cancel()
				*err = s.Run(ctx)
			})
		}
		select {
		case <-set.added:
		case <-ctx.Done():
		}
	}
	wg.Wait()
	return errors.Join(errs[:]...)
}

// each calls f for every store, and joins the errors.
func (set *Set) each(f func(*Store) error) (err error) {
	for _, s := range set.list() {
		err = errors.Join(err, f(s))
	}
	return err
}

// Close closes all stores. It is idempotent.
func (set *Set) Close() error { return set.each((*Store).Close) }

// Flush flushes all stores.
func (set *Set) Flush() error { return set.each((*Store).Flush) }

// FileUsage is the sum over all files.
func (set *Set) FileUsage() (total boltfile.Usage, err error) {
	err = set.each(func(s *Store) error {
		u, err := s.FileUsage()
		total.Allocated += u.Allocated
		total.Spare += u.Spare
		return err
	})
	return total, err
}

// GiveBack is Store.GiveBack for the files that have not been swept to their end since it
// last reported true. Calls must not overlap.
func (set *Set) GiveBack() (all bool, err error) {
	all = true
	for g, s := range set.list() {
		if !set.swept[g] {
			done, failed := s.GiveBack()
			set.swept[g], all, err = done, all && done, errors.Join(err, failed)
		}
	}
	if all || err != nil { // a file that is busy must not keep the others waiting
		clear(set.swept[:])
	}
	return all, err
}
