package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// MaxErase is how many deliveries one Erase names. It is part of the replicated rules.
	MaxErase = 1000
	// A step of Covered ends after coveredEvents events or coveredBytes of payload.
	coveredEvents = 1000
	coveredBytes  = 4 << 20
)

// Erase is the command that drops pending deliveries and removes dead letters, whoever owns them. Their
// event ids stay known. Without IDs it begins an erasure, see Resend.Erasures. It needs feature
// level 3. Its answer is one verdict per id: Settled, or Superseded for one that is not there.
type Erase struct {
	At  time.Time // the proposer's clock; Apply forces it monotonic
	IDs []string  // of deliveries
	// Accounts are those whose erasures begin, at most MaxErase; none: all. They need feature level 4.
	Accounts []string
}

func (*Erase) command() {}

func appendErase(b []byte, c *Erase) []byte {
	b = appendNames(codec.AppendTime(b, c.At), c.IDs)
	if len(c.Accounts) > 0 {
		b = appendNames(b, c.Accounts)
	}
	return b
}

func appendNames(b []byte, names []string) []byte {
	b = codec.AppendCount(b, len(names))
	for _, name := range names {
		b = codec.AppendString(b, name)
	}
	return b
}

func readNames(r *codec.Reader, limit int) (names []string) {
	for range r.Int(limit) {
		names = append(names, r.String(maxString))
	}
	return names
}

func readErase(r *codec.Reader) *Erase {
	c := &Erase{At: r.Time(), IDs: readNames(r, MaxErase)}
	if r.More() {
		if c.Accounts = readNames(r, MaxErase); len(c.Accounts) == 0 {
			r.Fail()
		}
	}
	return c
}

func (c *Erase) apply(st *state) ([]Verdict, *model.Error) {
	if st.level < model.LevelThree || len(c.Accounts) > 0 && st.level < model.LevelFour {
		return nil, model.Errorf(model.CodeConflict, "events can be erased once all servers run this version")
	}
	now := st.clock(c.At)
	if len(c.IDs) == 0 {
		st.erasures.Begin(c.Accounts)
		st.dirtyErasures = true
	}
	vs := make([]Verdict, len(c.IDs))
	for i, name := range c.IDs {
		id := deliveryKey(name)
		if place, parked := st.depot.place(id); parked {
			st.unpark(place)
		}
		switch r := st.row(id); {
		case r == nil:
			vs[i] = Superseded
		case r.status == deadNo:
			journalEnd(st, r, name, r.when.deadAt())
			st.discard(r) // one that was kept is no longer owed
		default:
			st.resolve(r, name, droppedNo, now)
		}
	}
	return vs, nil
}

// errErasedMeanwhile is the answer to a Resend whose events were read before an erasure began.
func errErasedMeanwhile() *model.Error {
	return &model.Error{Code: model.CodeUnavailable, Message: "an erasure began while the events were being read: try again", RetryAfter: 1}
}

// Erasures are how many erasures each event group has seen begin, see Resend.Erasures.
type Erasures [model.MaxEventGroups]uint64

// Erasures returns them as this node has applied them.
func (set *Set) Erasures() (n Erasures) {
	for g, s := range set.list() {
		n[g] = s.erasures.Load()
	}
	return n
}

// ErasuresOf is like Erasures, but does not change when another account begins one.
func (set *Set) ErasuresOf(account string) (n Erasures) {
	for g, s := range set.list() {
		s.mu.Lock()
		n[g] = s.st.erasures.Last(account)
		s.mu.Unlock()
	}
	return n
}

// Running reports whether a running erasure selects an event. An error says that this node
// cannot tell yet. It is called for every delivery.
type Running func(e *event.Event, acceptedAt time.Time) (bool, error)

// erasing is what a Set has for erasures.
type erasing struct {
	running atomic.Pointer[Running]
	walker  *model.Turns // one step of Covered at a time, by account
}

// Hide makes known the erasures whose events have yet to be removed.
func (set *Set) Hide(r Running) { set.erasing.running.Store(&r) }

// Hidden asks what Hide was given. Such an event must be neither shown nor sent.
func (set *Set) Hidden(e *event.Event, acceptedAt time.Time) (bool, error) {
	//mutant:erased-only-when-dropped
	if r := set.erasing.running.Load(); r != nil {
		return (*r)(e, acceptedAt)
	}
	return false, nil
}

// Held is an event.Held. What cannot be read counts as gone.
func (set *Set) Held(account, deliveryID string) (event.Event, bool) {
	d, ok, err := set.Delivery(account, deliveryID)
	return d.Event, ok && err == nil
}

// Erased reports whether one of ds, which are of one Take, has been erased since, or may be
// Hidden. It takes no lock before the first erasure.
func (set *Set) Erased(ds []Delivery) bool {
	for i := range ds { // first: when they are no longer hidden, they are gone
		if hidden, err := set.Hidden(&ds[i].Event, ds[i].AcceptedAt); hidden || err != nil {
			return true
		}
	}
	s := set.Store(ds[0].Group)
	if s.erasures.Load() == 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range ds {
		if !s.st.known(deliveryKey(ds[i].ID)) {
			return true
		}
	}
	return false
}

// LogTime returns the latest log time of all groups. From feature level 3, every event was accepted before it.
func (set *Set) LogTime() time.Time {
	var at int64
	for _, s := range set.list() {
		s.mu.Lock()
		at = max(at, s.st.lastAt)
		s.mu.Unlock()
	}
	return fromNano(at)
}

// Begin proposes the Erase that begins erasures of an account in a group.
func (set *Set) Begin(ctx context.Context, group int, account string, at time.Time) error {
	level, err := set.Levels.Raise(ctx, group)
	if err != nil {
		return err
	}
	c := &Erase{At: at}
	if level >= model.LevelFour {
		c.Accounts = []string{account}
	}
	_, _, err = set.Proposer(group).Propose(ctx, Encode(c))
	return err
}

// Reach moves the log time of all groups to the end of an erasure. So no event that is accepted
// later gets a time that it covers, whatever the clock of its node says.
func (set *Set) Reach(ctx context.Context, account string, before time.Time) error {
	for g := 0; g < len(set.list()); g++ { // also one that was added meanwhile, and has inherited an earlier time
		s := set.Store(g)
		s.mu.Lock()
		behind := s.st.lastAt < unixNano(before)
		s.mu.Unlock()
		if !behind {
			continue
		}
		level, err := set.Levels.Raise(ctx, g)
		switch {
		case err != nil:
		case level < model.LevelFour:
			err = set.Begin(ctx, g, account, before)
		default: // a leader would refuse the stamp of a time that the clocks have gone back from
			_, _, err = set.Proposer(g).Propose(ctx, Encode(&Inherit{LogTime: before}))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CoveredEvent is an event that erasures select.
type CoveredEvent struct {
	By         []int      // indexes of the erasures; none for a notice that quotes one of their events
	Deliveries []Delivery // pending and dead ones; at least one
}

// Covered calls found with the events that erasures select, a step at a time. It looks at all that
// this replica has when it is called. Accounts take turns, in half of one processor's time at most.
func (set *Set) Covered(ctx context.Context, group int, xs []*event.Erasure, found func([]CoveredEvent) error) error {
	c := covering{s: set.Store(group), selection: event.NewSelection(xs, set.Held), turns: set.erasing.walker}
	c.s.mu.Lock()
	c.end = c.s.st.nextSeq
	c.s.mu.Unlock()
	done := map[string]bool{}
	for _, x := range xs {
		if done[x.Account] {
			continue
		}
		done[x.Account] = true
		if err := c.account(ctx, x.Account, found); err != nil {
			return err
		}
	}
	return nil
}

// covering is one Covered under way.
type covering struct {
	s         *Store
	selection *event.Selection
	turns     *model.Turns
	next, end uint64 // sequence numbers of the events that are left
}

func (c *covering) account(ctx context.Context, name string, found func([]CoveredEvent) error) error {
	if c.next = 0; len(c.page(name)) == 0 {
		return nil
	}
	if err := c.s.Flush(); err != nil { // so the file has them all
		return err
	}
	for seqs := c.page(name); len(seqs) > 0; seqs = c.page(name) {
		events, err := c.step(ctx, name, seqs)
		if err == nil && len(events) > 0 {
			err = paced(ctx, func() error { return found(events) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// paced works, and then pauses for as long as that took.
func paced(ctx context.Context, work func() error) error {
	began := time.Now()
	if err := work(); err != nil {
		return err
	}
	select {
	case <-time.After(time.Since(began)):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// step returns those that are selected of the first of some events.
func (c *covering) step(ctx context.Context, account string, seqs []uint64) (events []CoveredEvent, _ error) {
	if c.turns.Take(ctx, account) != nil {
		return nil, context.Cause(ctx)
	}
	defer c.turns.Give()
	err := paced(ctx, func() error {
		read, err := c.read(seqs)
		if err != nil {
			return err
		}
		var selected []walked
		for _, w := range read { // outside a transaction, since the selection may read the outbox too
			var ok bool
			if w.by, ok = c.selection.Selects(&w.hot.e, fromNano(cmp.Or(w.hot.firstAt, w.hot.acceptedAt))); ok {
				selected = append(selected, w)
			}
		}
		events, err = c.complete(selected)
		return err
	})
	return events, err
}

// walked is an event that a step has read.
type walked struct {
	seq uint64
	hot *eventHot
	by  []int
}

// page returns the next events of an account.
func (c *covering) page(name string) (seqs []uint64) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	a := c.s.st.accounts[name]
	if a == nil {
		return nil
	}
	all := a.events.rest()
	from, _ := slices.BinarySearchFunc(all, c.next, func(e, seq uint64) int { return cmp.Compare(e&^wentBit, seq) })
	for _, seq := range all[from:] {
		if seq&^wentBit >= c.end || len(seqs) == coveredEvents {
			break
		}
		if !went(seq) {
			seqs = append(seqs, seq)
		}
	}
	return seqs
}

func (c *covering) read(seqs []uint64) (read []walked, err error) {
	err = c.s.view(func(tx *bolt.Tx) error {
		for size := 0; len(seqs) > 0 && size < coveredBytes; seqs = seqs[1:] {
			c.next = seqs[0] + 1
			v, err := getRow(tx.Bucket(bucketEvents), seqKey(seqs[0]))
			if v == nil && err == nil {
				continue // its deliveries have ended meanwhile
			}
			var h *eventHot
			if size += len(v); err == nil {
				h, err = decodeEventRow(v)
			}
			if err != nil {
				return fmt.Errorf("outbox: event %d: %w", seqs[0], err)
			}
			read = append(read, walked{seq: seqs[0], hot: h})
		}
		return nil
	})
	return read, err
}

// complete adds their deliveries to events, and leaves out those that have none any more.
func (c *covering) complete(selected []walked) (events []CoveredEvent, err error) {
	err = c.s.view(func(tx *bolt.Tx) error {
		for _, w := range selected {
			ds, err := c.deliveries(tx, w.seq, w.hot)
			if err != nil {
				return err
			}
			if len(ds) > 0 {
				events = append(events, CoveredEvent{w.by, ds})
			}
		}
		return nil
	})
	return events, err
}

// deliveries returns those of an event that memory still has.
func (c *covering) deliveries(tx *bolt.Tx, eventSeq uint64, h *eventHot) (ds []Delivery, _ error) {
	var copies []rowCopy
	if err := deliveriesOf(tx, eventSeq, func(seq uint64, d *deliveryDisk) bool {
		c.s.mu.Lock()
		defer c.s.mu.Unlock()
		if x, ok := c.s.st.look(deliveryKey(d.id)); ok && x.seq == seq {
			x.event = h
			copies = append(copies, x)
		}
		return true
	}); err != nil {
		return nil, err
	}
	for i := range copies {
		d, ok, err := copies[i].complete(tx)
		if err != nil {
			return nil, err
		}
		if ok {
			ds = append(ds, d)
		}
	}
	return ds, nil
}

// Wipe returns when the file of a group holds nothing of the deliveries that had ended before the call.
func (set *Set) Wipe(ctx context.Context, group int) error {
	s := set.Store(group)
	if err := s.Flush(); err != nil {
		return err
	}
	return boltfile.Wipe(ctx, s.opts.Path, func(step func() error) error {
		s.flushMu.Lock() // see GiveBack
		defer s.flushMu.Unlock()
		s.dbMu.Lock()
		defer s.dbMu.Unlock()
		switch {
		case s.closed:
			return errors.New("outbox: it is closed")
		case len(s.unwritten) > 0:
			return errors.New("outbox: the last flush has failed") // and may or may not be on disk
		case s.db.Stats().OpenTxN > 0:
			return nil // a snapshot is being written
		}
		return step()
	})
}
