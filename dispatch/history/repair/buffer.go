// Package repair recreates the history records that a killed node had not yet written or
// copied, or reports them as lost. [New] returns the [Buffer] that holds the recent ends of
// deliveries for this. An end is a delivery's final outcome or an unmatched event, and its
// owner is the node that proposed it. See DESIGN.md.
//
// INV repair-found-or-lost: an end that the outbox has applied gets a record, or a LOST gap
// covers it.
package repair

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
)

const (
	// Span is how far back an owner's ends are kept: within it a record is synced and copied.
	Span = 5 * time.Second
	// MaxEnds is how many ends of deliveries are kept for all owners together, and how many unmatched events.
	MaxEnds = 1 << 15
	// MaxQueued is how many lists of ends may wait for a check. More are dropped, the oldest first.
	MaxQueued = 256
	// Quiet is how long a list of ends must have had no new end and no check until it is checked once more and
	// forgotten.
	Quiet = 30 * time.Second

	// batch is how many ends are looked up at a time. Records are written in order, so the check
	// ends with the first batch that lacks none.
	batch = 128
	// interval is the time between two looks for quiet owners and checks to repeat.
	interval = 10 * time.Second
	// syncTime is how long a flush of the outbox waits for the history.
	syncTime = time.Second
	// idSkew is how far the time in a delivery's id may be from the acceptance of its event.
	idSkew = 10 * time.Second
)

// History is where records go. It is history.Log.
type History interface {
	Record(ev *event.Event, e history.Entry)
	AddLosses(losses ...history.Loss)
	Sync() error
}

// Options of Connect.
type Options struct {
	History History
	// NodeID is this node's id, and Peers returns the ids of the other members.
	NodeID string
	Peers  func() []string
	// Recorded is query.Service.Recorded.
	Recorded func(ctx context.Context, ends []outbox.Delivery, away []string) (query.Recorded, error)
	Logger   hclog.Logger
}

// source identifies the owner of some ends in one event group. If owner is "", any node may have proposed them.
type source struct {
	store     *outbox.Store
	owner     string
	unmatched bool // they are unmatched events, which have a log of their own
}

// endList holds the last ends of a source, oldest first.
type endList struct {
	source
	ends    []outbox.Ended
	shed    int // so many at the front take no bytes
	bytes   int
	touched time.Time
	// checked reports that the history had all the ends, even without the nodes in away.
	checked bool
	away    []string
}

// atRisk reports whether records of the list may be unavailable while the nodes in away are unreachable. A record
// that a check has found may be on any node that the check asked.
func (r *endList) atRisk(away []string) bool {
	return slices.ContainsFunc(away, func(id string) bool {
		if r.checked {
			return !slices.Contains(r.away, id)
		}
		return r.owner == id || r.owner == ""
	})
}

// Buffer holds the last ends that each node has proposed, and checks that the history has them.
// It is safe for concurrent use.
type Buffer struct {
	maxBytes    int
	o           atomic.Pointer[Options]
	connected   chan struct{}
	connectedAt time.Time
	recovered   chan struct{} // closed by Recover
	wake        chan struct{}
	// These are locks that a caller can give up on.
	checking, syncing chan struct{}
	own               own

	mu       sync.Mutex
	lists    map[source]*endList
	queued   []*endList
	deferred []*endList // queued lists whose check needs nodes that are unreachable
	checked  time.Time  // when a list was last checked
	claims   int
}

var _ outbox.Witness = (*Buffer)(nil)

// New returns a Buffer that keeps about maxBytes of delivered events, and as much of unmatched ones. Of older
// ends it keeps only the ids.
func New(maxBytes int) *Buffer {
	return &Buffer{
		maxBytes: maxBytes, lists: map[source]*endList{},
		connected: make(chan struct{}), recovered: make(chan struct{}), wake: make(chan struct{}, 1), checking: make(chan struct{}, 1), syncing: make(chan struct{}, 1),
	}
}

// Connect sets the options. It must be called once, before Run, Repair and Recover. Until then the Buffer only
// collects ends.
func (b *Buffer) Connect(o Options) {
	b.connectedAt = time.Now()
	b.o.Store(&o)
	close(b.connected)
}

// Ended implements outbox.Witness.
func (b *Buffer) Ended(s *outbox.Store, owner string, ends []outbox.Ended) {
	b.mu.Lock()
	defer b.mu.Unlock()
	from := source{s, owner, ends[0].Status == event.OnlyUnmatched}
	if from.unmatched && b.own.log == nil {
		return
	}
	if from.unmatched && owner == b.own.nodeID {
		for i := range ends {
			b.own.events = append(b.own.events, ends[i].Event())
		}
	}
	b.add(from, ends)
}

// shares returns how many lists of one kind share the limits. The caller holds mu.
func (b *Buffer) shares(unmatched bool) (n int) {
	for from := range b.lists {
		if from.unmatched == unmatched {
			n++
		}
	}
	for _, r := range b.queued {
		if r.unmatched == unmatched {
			n++
		}
	}
	return n
}

// add appends ends to the list of a source, and drops the oldest ends beyond the limits. The caller holds mu.
func (b *Buffer) add(from source, ends []outbox.Ended) *endList {
	r := b.lists[from]
	if r == nil {
		r = &endList{source: from}
		b.lists[from] = r
	}
	for i := range ends {
		r.bytes += ends[i].Size()
	}
	r.ends, r.touched, r.checked = append(r.ends, ends...), time.Now(), false
	shares, since, old := b.shares(from.unmatched), ends[len(ends)-1].At.Add(-Span), 0
	for len(r.ends)-old > MaxEnds/shares || r.ends[old].At.Before(since) {
		old++
	}
	for ; r.shed < old || r.bytes > b.maxBytes/shares; r.shed++ {
		r.bytes -= r.ends[r.shed].Size()
		r.ends[r.shed].Shed()
	}
	r.ends, r.shed = r.ends[old:], r.shed-old
	return r
}

// keep puts a checked list back, in front of newer ends. The caller holds mu.
//
// INV repair-kept-until-quiet: ends are kept after a successful check until Quiet has passed, because a record
// that the check has found may be only in one node's memory.
func (b *Buffer) keep(r *endList) {
	newer := b.lists[r.source]
	delete(b.lists, r.source)
	kept := b.add(r.source, r.ends)
	kept.checked, kept.away = true, r.away
	if newer != nil {
		b.add(r.source, newer.ends)
	}
}

// Claimed implements outbox.Witness.
func (b *Buffer) Claimed(s *outbox.Store, owner string) {
	b.mu.Lock()
	b.claims++
	b.mu.Unlock()
	b.queueCheck(func(r *endList) bool { return r.store == s && r.owner == owner })
	b.wakeUp()
}

// SendingSnapshot queues a check of a node's ends, because the node is about to get a snapshot of s. It will never
// apply its own commands that the snapshot covers, and so will not record their ends.
//
// INV repair-before-snapshot: the node's ends are queued for a check before newer ends can push them out or hide
// them.
func (b *Buffer) SendingSnapshot(s *outbox.Store, node string) {
	b.queueCheck(func(r *endList) bool { return r.store == s && !r.checked && r.atRisk([]string{node}) })
	b.wakeUp()
}

func (b *Buffer) wakeUp() { job.Offer(b.wake, struct{}{}) }

// queueCheck moves the lists that match a predicate to the queue of lists to check.
func (b *Buffer) queueCheck(which func(*endList) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for from, r := range b.lists {
		if which(r) {
			delete(b.lists, from)
			b.queued = append(b.queued, r)
		}
	}
	b.queued = slices.Delete(b.queued, 0, max(0, len(b.queued)-MaxQueued))
}

// Flushing implements outbox.Witness. It syncs the history before the outbox is flushed, so that after a restart
// even a single node finds each of its ends in the history or applies it again. It waits for the log of attempts
// for syncTime at most.
func (b *Buffer) Flushing() {
	b.SaveUnmatched()
	b.mu.Lock()
	empty := len(b.lists)+len(b.queued) == 0
	b.mu.Unlock()
	if empty && b.o.Load() == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), syncTime)
	defer cancel()
	select {
	case b.syncing <- struct{}{}:
	case <-ctx.Done():
		return
	}
	go func() {
		defer cancel()
		b.sync(ctx)
		<-b.syncing
	}()
	<-ctx.Done()
}

// sync syncs the log of attempts. On a node without peers, it first records the ends of the previous process, which
// the restart has applied again.
func (b *Buffer) sync(ctx context.Context) {
	select {
	case <-b.connected:
	case <-ctx.Done():
		return
	}
	o := b.o.Load()
	if len(o.Peers()) == 0 { // or they have those ends too, and asking them may take long
		b.queueCheck(func(r *endList) bool { return !r.checked })
		b.Repair(ctx, nil)
		b.SaveUnmatched() // the check may have added some
	}
	_ = o.History.Sync() // its own next sync reports the error
}

// Run checks the queued lists until ctx ends.
func (b *Buffer) Run(ctx context.Context) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-b.wake:
		case <-tick.C:
			b.mu.Lock()
			b.queued, b.deferred = append(b.deferred, b.queued...), nil
			b.mu.Unlock()
			b.queueCheck(func(r *endList) bool { return time.Since(r.touched) >= Quiet })
		case <-ctx.Done():
			return nil
		}
		b.Repair(ctx, nil)
	}
}

// Repair checks the ends of the nodes in away and all queued lists, and recreates missing records. It returns the
// time of the last check. A read that began earlier may lack records that the check found, or that this node or
// another has added to the history.
func (b *Buffer) Repair(ctx context.Context, away []string) time.Time {
	select {
	case b.checking <- struct{}{}:
		b.queueCheck(func(r *endList) bool { return r.atRisk(away) })
		b.checkAll(ctx, away)
		<-b.checking
	case <-ctx.Done():
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.checked
}

func (b *Buffer) checkAll(ctx context.Context, away []string) {
	b.mu.Lock()
	lists, claims := b.queued, b.claims
	b.queued = nil
	c := check{Options: b.o.Load(), unmatched: b.own.log, away: away}
	b.mu.Unlock()
	for _, r := range slices.Backward(lists) {
		r.checked, r.away = false, c.away
		recorded, lost, err := c.checkEnds(ctx, r)
		if err != nil && ctx.Err() == nil {
			c.Logger.Warn("cannot check whether the history has the last records of a node, will retry", "node", r.owner, "error", err)
		}
		if recorded+lost > 0 {
			what := "deliveries of a node; they were added without their attempts"
			if r.unmatched {
				what = "unmatched events of a node; they were added"
			}
			c.Logger.Warn("the history lacked the last "+what+", or noted as lost", "node", r.owner, "added", recorded, "lost", lost)
		}
		b.mu.Lock()
		b.checked = time.Now()
		switch {
		case len(r.ends) == 0, r.checked && time.Since(r.touched) >= Quiet:
		case b.claims != claims || ctx.Err() != nil: // a node may have restarted since its answer, or the reader gave up
			b.queued = slices.Insert(b.queued, 0, r)
			b.wakeUp()
		case r.checked:
			b.keep(r)
		default:
			b.deferred = append(b.deferred, r)
		}
		b.mu.Unlock()
	}
}

// check is one pass over the queued lists.
type check struct {
	*Options
	unmatched Unmatched
	away      []string
}

// checkEnds recreates the missing records of r, and marks r as checked if the history now has all its ends.
// Otherwise it leaves in r the ends that it cannot decide yet.
func (c *check) checkEnds(ctx context.Context, r *endList) (recorded, lost int, err error) {
	var missing []outbox.Ended // whose events are gone
	whole := true
	for rest, lacking := r.ends, true; lacking && len(rest) > 0; rest = rest[:max(0, len(rest)-batch)] {
		var ds []outbox.Delivery
		var gone []outbox.Ended
		for _, e := range slices.Backward(rest[max(0, len(rest)-batch):]) {
			d, ok := e.Delivery(r.store)
			if !ok {
				gone = append(gone, e)
			}
			if ok || len(gone) == 1 { // a search takes long, so the newest stands for the others
				ds = append(ds, d)
			}
		}
		found, err := c.Recorded(ctx, ds, c.away)
		if err != nil {
			r.ends = slices.Concat(rest, missing)
			return recorded, 0, err
		}
		c.away, whole, lacking = found.Away, found.Whole, false
		for i := range slices.Backward(ds) {
			switch d := &ds[i]; {
			case found.Has[d.ID]:
				continue
			case d.Event.Channel == "":
				missing = append(missing, gone...)
			case r.unmatched:
				recorded++
				c.unmatched.Keep(&d.Event)
			default:
				recorded++
				c.History.Record(&d.Event, history.Entry{
					DeliveryID: d.ID, ProfileID: d.Target.ProfileID, URL: d.Target.URL,
					SubscriptionIDs: d.Target.SubscriptionIDs, Outranked: d.Target.Outranked, Groups: d.Target.Groups,
					Status: d.Status, NextAt: d.NextAt, Reason: d.Reason(), AcceptedAt: d.AcceptedAt,
				})
			}
			lacking = true
		}
	}
	if r.checked = len(missing) == 0; r.checked {
		return recorded, 0, nil
	}
	slices.SortStableFunc(missing, func(a, b outbox.Ended) int { return a.At.Compare(b.At) })
	r.ends = missing
	if !whole { // a node that is away may have them
		return recorded, 0, nil
	}
	for i := range missing {
		e := &missing[i]
		if r.unmatched {
			d, _ := e.Delivery(r.store)
			c.unmatched.AddLosses(history.Loss{Account: e.Account, Gap: event.Gap{Reason: event.GapLost, From: d.AcceptedAt, To: d.AcceptedAt}})
		} else {
			c.History.AddLosses(lossOf(e))
		}
	}
	r.ends = nil
	return recorded, len(missing), nil
}

// lossOf covers the event of a delivery, of which only the id tells when it was accepted.
func lossOf(e *outbox.Ended) history.Loss {
	gap := event.Gap{Reason: event.GapLost, To: e.At.UTC()}
	if made, ok := query.TimeInID(e.ID); ok {
		gap.From = made.Add(-idSkew).UTC()
		if made.Add(idSkew).Before(gap.To) {
			gap.To = made.Add(idSkew).UTC()
		}
	}
	return history.Loss{Account: e.Account, Gap: gap}
}
