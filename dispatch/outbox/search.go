package outbox

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/dispatch/outbox/internal/dense"
	"example.com/belfry/dispatch/outbox/internal/eventindex"
)

const (
	// MaxScan is how many events one Scan reads, not counting the rest of
	// the last instant.
	MaxScan = 2000
	// MaxLanes is how many lanes one Lanes returns.
	MaxLanes = 1000
)

// Scan returns events of an account with a pending or dead delivery, in the
// order of event.Ref. Events of one instant are returned together, so there may
// be more than limit. f's conditions on a delivery apply to its pending and
// dead ones.
func (s *Store) Scan(account string, f *event.Filter, after event.Ref, limit int) (out event.Scan, _ error) {
	c := scanning{s: s, f: f, term: timeline.Term(f.Search), status: slices.Index(listed, f.Status), after: after}
	if f.Status != "" && c.status < 0 {
		return event.Scan{Done: true}, nil
	}
	// No flush may run in between: every row is in memory's lists or in the
	// file, and moves from there to the file.
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	s.mu.Lock()
	if a := s.st.accounts[account]; a != nil {
		c.events, c.dated, c.datedList = a.events.Rest(), &a.dated, a.dated.List()
		s.eachUnwritten(account, func(r *row) { c.unwritten = append(c.unwritten, r) })
	}
	s.mu.Unlock()
	slices.SortFunc(c.unwritten, func(x, y *row) int { return cmp.Compare(x.ev.seq, y.ev.seq) })
	c.indexed = s.match(f)
	err := s.view(func(tx *bolt.Tx) (err error) {
		c.tx = tx
		out, err = c.runBoth(limit)
		return err
	})
	return out, cmp.Or(err, c.indexed.Err())
}

// eachUnwritten calls f for the rows of an account, or of event.AnyAccount, whose latest state may not
// be in the file yet; for some twice.
func (s *Store) eachUnwritten(account string, f func(*row)) {
	look := func(rows []*row) {
		for _, r := range rows {
			if !r.forgotten() && (r.lane.key.Account == account || account == event.AnyAccount) {
				f(r)
			}
		}
	}
	look(s.st.dirtyRows)
	for _, b := range s.unwritten {
		look(b.rows)
	}
}

// scanning is one Scan under way.
type scanning struct {
	s         *Store
	tx        *bolt.Tx
	f         *event.Filter
	term      event.Term // of f
	status    int        // of f, in listed; -1: any
	indexed   *eventindex.Matches
	after     event.Ref
	events    []dense.Event   // read under the lock
	unwritten []*row          // by event
	dated     *timeline.Dates // read under the lock
	datedList timeline.Dated
	byDate    bool // events has only the dated ones, in the order of their dates
}

// instant returns the time of event h by which c.events is sorted in the current pass.
func (c *scanning) instant(h *eventHot) int64 {
	if c.byDate {
		return h.firstAt
	}
	return h.acceptedAt
}

// unwrittenOf returns the rows of an event that may not be in the file yet.
func (c *scanning) unwrittenOf(seq uint64) []*row {
	from := func(seq uint64) int {
		return sort.Search(len(c.unwritten), func(i int) bool { return c.unwritten[i].ev.seq >= seq })
	}
	return c.unwritten[from(seq):from(seq+1)]
}

// get returns the i-th event; nil: it is gone.
func (c *scanning) get(i int) (h *eventHot, err error) {
	c.s.mu.Lock()
	seq, went := c.events[i].Seq(), c.events[i].Went()
	for _, r := range c.unwrittenOf(seq) {
		h = cmp.Or(h, r.ev.hot)
	}
	c.s.mu.Unlock()
	if h != nil || went {
		return h, nil
	}
	v, err := boltrow.Get(c.tx.Bucket(bucketEvents), seqKey(seq))
	if v == nil && err == nil && len(c.datedList) > 0 { // a copy of the list may still have removed events
		return nil, nil
	}
	if err == nil {
		h, err = decodeEventRow(v)
	}
	if err != nil {
		return nil, fmt.Errorf("outbox: event %d: %w", seq, err)
	}
	return h, nil
}

// older returns how many events were accepted at or before the instant.
func (c *scanning) older(at int64) (int, error) {
	var err error
	n := sort.Search(len(c.events), func(i int) bool {
		// A removed event has no time: the next one that exists decides.
		for ; i < len(c.events); i++ {
			h, e := c.get(i)
			if e != nil {
				err = e
				return true
			}
			if h != nil {
				return c.instant(h) > at
			}
		}
		return true
	})
	return n, err
}

// latest returns the latest time, in Unix nanoseconds, that an event in the result may have.
func (c *scanning) latest() int64 {
	latest := int64(math.MaxInt64)
	for _, t := range [...]time.Time{c.after.AcceptedAt, c.f.To} {
		if !t.IsZero() {
			latest = min(latest, unixNano(t))
		}
	}
	return latest
}

// runBoth merges the two passes of a scan.
func (c *scanning) runBoth(limit int) (event.Scan, error) {
	logged, err := c.run(limit)
	if err != nil || len(c.datedList) == 0 {
		return logged, err
	}
	dated, err := c.runByDate(limit)
	refs, upto := timeline.Merge([]event.Scan{logged, dated}, math.MaxInt)
	return event.Scan{Refs: refs, Upto: upto, Done: logged.Done && dated.Done}, err
}

// runByDate is the second pass of a scan. It covers the events in accountState.dated, in the order of their
// dates.
//
// INV outbox-scan-complete: Scan lists every event with a pending or dead delivery, at its date.
func (c *scanning) runByDate(limit int) (event.Scan, error) {
	seqs, all := c.datedList.Between(unixNano(c.f.From), c.latest(), c.indexed.Has), c.events
	c.events, c.byDate = nil, true
	c.s.mu.Lock()
	for _, seq := range seqs {
		if i, ok := dense.Search(all, seq); ok {
			c.events = append(c.events, all[i])
		}
	}
	c.s.mu.Unlock()
	return c.run(limit)
}

// before returns the index of the last event before end that belongs to the current pass and may fit the
// filter, or -1. A dated event that has been removed does not belong to the second pass.
func (c *scanning) before(end int) int {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	for i := end - 1; i >= 0; i-- {
		e := c.events[i]
		if e.Went() || c.status >= 0 && !e.MayHave(c.status) || c.dated.Has(e.Seq()) != c.byDate {
			continue
		}
		if c.byDate {
			return i
		}
		c.s.mu.Unlock() // the index may read the disk
		match := c.indexed.AtMost(e.Seq())
		c.s.mu.Lock()
		if match == e.Seq() {
			return i
		}
		i, _ = dense.Search(c.events[:i], match+1)
	}
	return -1
}

func (c *scanning) run(limit int) (out event.Scan, err error) {
	end := len(c.events)
	if latest := c.latest(); latest < math.MaxInt64 && !c.byDate {
		if end, err = c.older(latest); err != nil {
			return out, err
		}
	}
	instant, from := int64(0), 0 // index in out.Refs where the instant begins
	sortInstant := func() {
		slices.SortFunc(out.Refs[from:], func(x, y event.Ref) int { return cmp.Compare(y.EventID, x.EventID) })
		from = len(out.Refs)
	}
	looked := 0
	for i := c.before(end); i >= 0; i = c.before(i) {
		h, err := c.get(i)
		if err != nil {
			return event.Scan{}, err
		}
		if h == nil {
			continue
		}
		if c.instant(h) != instant {
			sortInstant()
			if len(out.Refs) >= limit && limit > 0 || looked >= MaxScan {
				// Event ids are not empty, so this is the last position of the
				// instant.
				out.Upto = event.Ref{AcceptedAt: fromNano(instant)}
				return out, nil
			}
			instant = c.instant(h)
		}
		looked++
		at := fromNano(instant)
		if !c.f.From.IsZero() && at.Before(c.f.From) {
			break
		}
		ref := event.Ref{AcceptedAt: at, EventID: h.e.ID}
		if h.firstAt > 0 && !c.byDate || !ref.After(c.after) || c.f.Predates(h.configIndex) || !c.matches(&h.e, at) {
			continue
		}
		ok, err := c.delivery(i)
		if err != nil {
			return event.Scan{}, err
		}
		if ok {
			out.Refs = append(out.Refs, ref)
		}
	}
	sortInstant()
	out.Done = true
	return out, nil
}

func (c *scanning) matches(e *event.Event, acceptedAt time.Time) bool {
	return c.f.MatchesEvent(e, acceptedAt) && timeline.HasKeys(c.f, e) && (c.f.Search == "" || c.term.InEvent(e))
}

// delivery reports whether a delivery of the event matches the filter.
func (c *scanning) delivery(i int) (bool, error) {
	if c.f.Status == "" && c.f.ProfileID == "" && c.f.SubscriptionID == "" {
		return true, nil
	}
	c.s.mu.Lock()
	event := c.events[i].Seq()
	for _, r := range c.unwrittenOf(event) {
		if h := r.hot; r.flags&gone == 0 && h != nil && h.full && c.fits(r.status, &h.target) {
			c.s.mu.Unlock()
			return true, nil
		}
	}
	c.s.mu.Unlock()
	found := false
	err := deliveriesOf(c.tx, event, func(seq uint64, d *deliveryDisk) bool {
		c.s.mu.Lock()
		x, ok := c.s.st.look(deliveryKey(d.id))
		c.s.mu.Unlock()
		// The file may still have a resolved delivery whose id a later one has.
		found = ok && x.seq == seq && c.fits(x.p.status, &d.target)
		return !found
	})
	return found, err
}

func (c *scanning) fits(status uint8, t *Target) bool {
	return c.f.MatchesDelivery(statuses[status], t.ProfileID, t.SubscriptionIDs)
}

// Backlog is how many deliveries of the account are pending.
func (s *Store) Backlog(account string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.st.accounts[account]; a != nil {
		return a.pending
	}
	return 0
}

// Pending is how many deliveries of all accounts are pending.
func (s *Store) Pending() int { return int(s.pending.Load()) }

// PendingIn returns how many destinations of an account have pending
// deliveries, and how many deliveries are pending for each of the keys. Its
// cost depends on the number of keys only.
func (s *Store) PendingIn(account string, keys []LaneKey) (destinations int, pending []int) {
	pending = make([]int, len(keys))
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.st.accounts[account]; a != nil {
		destinations = len(a.lanes)
	}
	for i, k := range keys {
		if l := s.st.lanes[k.Partition][laneName{k.Account, k.Destination}]; l != nil {
			pending[i] = l.live()
		}
	}
	return destinations, pending
}

// LaneBacklog is what is pending for one destination.
type LaneBacklog struct {
	LaneKey
	Pending int
	// Oldest is when the first delivery of the lane was accepted. Replayed ones
	// are behind those that were pending at the time.
	Oldest time.Time
}

// Lanes returns the backlog of each destination of an account, sorted by
// destination, MaxLanes at most.
func (s *Store) Lanes(account string) ([]LaneBacklog, error) {
	s.mu.Lock()
	var out []LaneBacklog
	var copies []rowCopy
	if a := s.st.accounts[account]; a != nil {
		lanes := slices.SortedFunc(maps.Keys(a.lanes), func(x, y *lane) int {
			return cmp.Or(cmp.Compare(x.key.Destination, y.key.Destination), cmp.Compare(x.key.Partition, y.key.Partition))
		})
		for _, l := range lanes[:min(len(lanes), MaxLanes)] {
			out = append(out, LaneBacklog{LaneKey: l.key, Pending: l.live()})
			copies = append(copies, s.st.oldest(l))
		}
	}
	s.mu.Unlock()
	if len(copies) == 0 {
		return nil, nil
	}
	err := s.view(func(tx *bolt.Tx) error {
		for i := range copies {
			d, ok, err := copies[i].complete(tx)
			if err != nil {
				return err
			}
			if ok { // else it was resolved meanwhile
				out[i].Oldest = d.AcceptedAt
			}
		}
		return nil
	})
	return out, err
}
