package outbox

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/dispatch/outbox/internal/dense"
	"example.com/belfry/dispatch/outbox/internal/eventindex"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// A step of Covered ends after coveredEvents events or coveredBytes of payload.
const (
	coveredEvents = 1000
	coveredBytes  = 4 << 20
)

// CoveredEvent is an event that erasures select.
type CoveredEvent struct {
	By         []int      // indexes of the erasures; none for a notice that quotes one of their events
	Deliveries []Delivery // pending and dead ones; at least one
}

// Covered scans an event group for the events that the erasures xs select, and calls found with those of each
// step. It looks at all events that this replica has when it is called. Accounts take turns, and use half of
// one processor's time at most.
func (set *Set) Covered(ctx context.Context, group int, xs []*event.Erasure, found func([]CoveredEvent) error) error {
	c := covering{s: set.Store(group), selection: event.NewSelection(xs, set.Held), turns: set.erasing.turns}
	c.s.mu.Lock()
	c.end = c.s.st.nextSeq
	c.s.mu.Unlock()
	done := map[string]bool{}
	for _, x := range xs {
		if done[x.Account] {
			continue
		}
		done[x.Account], c.indexed = true, c.s.matchKeys(namedBy(xs, x.Account))
		if err := cmp.Or(c.account(ctx, x.Account, found), c.indexed.Err()); err != nil {
			return err
		}
	}
	return nil
}

// namedBy returns the keys of the events that an account's erasures select, if all name an event. That includes
// its notices, which may quote one.
func namedBy(xs []*event.Erasure, account string) event.Keys {
	group := timeline.EventKeysOf(&event.Filter{Channel: event.ChannelOperator})[0]
	for _, x := range xs {
		if x.Account == account && x.EventID == "" {
			return nil
		}
		group = append(group, event.ValueHash([]byte(x.EventID)), event.ValueHash([]byte(strings.TrimSpace(x.EventID))))
	}
	return event.Keys{group}
}

// covering is one Covered under way.
type covering struct {
	s         *Store
	selection *event.Selection
	turns     *model.Turns
	indexed   *eventindex.Matches
	next, end uint64 // sequence numbers of the events that are left
}

func (c *covering) account(ctx context.Context, name string, found func([]CoveredEvent) error) error {
	c.next = 0
	if len(c.page(name)) == 0 {
		return nil
	}
	if err := c.s.Flush(); err != nil { // so that the file has all events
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

// paced calls work, and then sleeps for as long as work took.
func paced(ctx context.Context, work func() error) error {
	began := time.Now()
	if err := work(); err != nil {
		return err
	}
	if !job.Sleep(ctx, time.Since(began)) {
		return context.Cause(ctx)
	}
	return nil
}

// step reads the events seqs, up to coveredBytes, and returns those that the erasures select.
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
		var selected []scannedEvent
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

// scannedEvent is an event that a step has read from the file.
type scannedEvent struct {
	seq uint64
	hot *eventHot
	by  []int // see CoveredEvent.By
}

// page returns the next events of an account.
func (c *covering) page(name string) (seqs []uint64) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	a := c.s.st.accounts[name]
	if a == nil {
		return nil
	}
	all := a.events.Rest()
	from, _ := dense.Search(all, c.next)
	for _, e := range all[from:] {
		if e.Seq() >= c.end || len(seqs) == coveredEvents {
			break
		}
		if !e.Went() {
			seqs = append(seqs, e.Seq())
		}
	}
	return seqs
}

// read reads the events seqs from the file, up to coveredBytes, and advances c.next past them.
func (c *covering) read(seqs []uint64) (read []scannedEvent, err error) {
	err = c.s.view(func(tx *bolt.Tx) error {
		for size := 0; len(seqs) > 0 && size < coveredBytes; seqs = seqs[1:] {
			c.next = seqs[0] + 1
			if !c.indexed.Has(seqs[0]) {
				continue
			}
			v, err := boltrow.Get(tx.Bucket(bucketEvents), seqKey(seqs[0]))
			if v == nil && err == nil {
				continue // its deliveries have ended meanwhile
			}
			var h *eventHot
			size += len(v)
			if err == nil {
				h, err = decodeEventRow(v)
			}
			if err != nil {
				return fmt.Errorf("outbox: event %d: %w", seqs[0], err)
			}
			read = append(read, scannedEvent{seq: seqs[0], hot: h})
		}
		return nil
	})
	return read, err
}

// complete looks up the deliveries of the selected events, and leaves out the events that no longer have any.
func (c *covering) complete(selected []scannedEvent) (events []CoveredEvent, err error) {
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
