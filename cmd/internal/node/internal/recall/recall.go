// Package recall recreates the history records that a killed node had not yet written or
// copied, or reports them as lost. [New] returns the [Memory] of recent outcomes that this
// needs. See DESIGN.md.
//
// INV recall-found-or-lost: a delivery that the outbox has ended gets a record, or a LOST gap
// covers it.
package recall

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/attemptlog"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/query"
)

const (
	// Span is how far back an owner's ends are kept: within it a record is synced and copied.
	Span = 5 * time.Second
	// MaxEnds is how many are kept of all owners together.
	MaxEnds = 1 << 15
	// MaxDoubted is how many runs wait for their check. More are dropped, the oldest first.
	MaxDoubted = 256
	// Quiet is the time after the last end or check of a run at which it is checked and forgotten.
	Quiet = 30 * time.Second

	// batch is how many are looked up at a time. Records are written in order, so the check
	// ends with the first batch that lacks none.
	batch = 128
	// interval is the time between two looks for quiet owners and checks to repeat.
	interval = 10 * time.Second
	// syncTime is how long a flush of the outbox waits for the history.
	syncTime = time.Second
	// idSkew is how far the time in a delivery's id may be from the acceptance of its event.
	idSkew = 10 * time.Second
)

// History is where records go. It is attemptlog.Log.
type History interface {
	Record(ev *event.Event, e attemptlog.Entry)
	AddLosses(losses ...attemptlog.Loss)
	Sync() error
}

// Options of Connect.
type Options struct {
	History History
	// Unmatched nil: events without deliveries are not kept.
	Unmatched Unmatched
	// NodeID is this node's, and Peers gives those of the other members.
	NodeID string
	Peers  func() []string
	// Recorded is query.Service.Recorded.
	Recorded func(ctx context.Context, ends []outbox.Delivery, away []string) (query.Recorded, error)
	Logger   hclog.Logger
}

// source is an owner in an event group. Any node may have proposed the ends of the owner "".
type source struct {
	store *outbox.Store
	owner string
}

// run is the last ends of a source, oldest first.
type run struct {
	source
	ends    []outbox.Ended
	shed    int // so many at the front take no bytes
	bytes   int
	touched time.Time
	// checked: the history had all of them, without the nodes in away.
	checked bool
	away    []string
}

// atRisk reports whether records of the run may be out of reach with some nodes. The one that a
// check has found may be on any node.
func (r *run) atRisk(away []string) bool {
	return slices.ContainsFunc(away, func(id string) bool {
		if r.checked {
			return !slices.Contains(r.away, id)
		}
		return r.owner == id || r.owner == ""
	})
}

// Memory is an outbox.Witness. It is safe for concurrent use.
type Memory struct {
	maxBytes    int
	o           atomic.Pointer[Options]
	connected   chan struct{}
	connectedAt time.Time
	recovered   chan struct{} // closed by Recover
	wake        chan struct{}
	// These are locks that a caller can give up on.
	checking, syncing chan struct{}
	tallies           tallies

	mu      sync.Mutex
	runs    map[source]*run
	doubted []*run
	later   []*run    // doubted ones that need nodes which are away
	checked time.Time // when a run or a sender last was
	claims  int
}

var _ outbox.Witness = (*Memory)(nil)

// New makes a Memory that keeps about maxBytes of events. Of older ends it keeps the ids.
func New(maxBytes int) *Memory {
	return &Memory{
		maxBytes: maxBytes, runs: map[source]*run{}, tallies: tallies{of: map[uint64]*sender{}, begun: map[string]uint64{}},
		connected: make(chan struct{}), recovered: make(chan struct{}), wake: make(chan struct{}, 1), checking: make(chan struct{}, 1), syncing: make(chan struct{}, 1),
	}
}

// Connect must come once, before Run, Recall and Recover. Until then the Memory only remembers.
func (m *Memory) Connect(o Options) {
	m.connectedAt = time.Now()
	m.o.Store(&o)
	close(m.connected)
}

// Ended implements outbox.Witness.
func (m *Memory) Ended(s *outbox.Store, owner string, ends []outbox.Ended) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.add(source{s, owner}, ends)
}

// add appends to the run of a source, and drops what is beyond the limits. The caller holds mu.
func (m *Memory) add(from source, ends []outbox.Ended) *run {
	r := m.runs[from]
	if r == nil {
		r = &run{source: from}
		m.runs[from] = r
	}
	for i := range ends {
		r.bytes += ends[i].Size()
	}
	r.ends, r.touched, r.checked = append(r.ends, ends...), time.Now(), false
	shares, since, old := len(m.runs)+len(m.doubted), ends[len(ends)-1].At.Add(-Span), 0
	for len(r.ends)-old > MaxEnds/shares || r.ends[old].At.Before(since) {
		old++
	}
	for ; r.shed < old || r.bytes > m.maxBytes/shares; r.shed++ {
		r.bytes -= r.ends[r.shed].Size()
		r.ends[r.shed].Shed()
	}
	r.ends, r.shed = r.ends[old:], r.shed-old
	return r
}

// keep puts a checked run back, in front of newer ends. The caller holds mu.
//
// INV recall-kept-until-quiet: a record that a check has found may be in one node's memory alone.
func (m *Memory) keep(r *run) {
	newer := m.runs[r.source]
	delete(m.runs, r.source)
	kept := m.add(r.source, r.ends)
	if kept.checked, kept.away = true, r.away; newer != nil {
		m.add(r.source, newer.ends)
	}
}

// Claimed implements outbox.Witness.
func (m *Memory) Claimed(s *outbox.Store, owner string) {
	m.mu.Lock()
	m.claims++
	m.mu.Unlock()
	m.doubt(func(r *run) bool { return r.source == source{s, owner} })
	m.wakeUp()
}

// Skipping says that a node is about to get a snapshot of s. It will not learn what its own commands in it have ended.
//
// INV recall-before-snapshot: its ends are doubted before newer ones can push them out or hide them.
func (m *Memory) Skipping(s *outbox.Store, node string) {
	m.doubt(func(r *run) bool { return r.store == s && !r.checked && r.atRisk([]string{node}) })
	m.wakeUp()
}

func (m *Memory) wakeUp() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// doubt has some runs checked.
func (m *Memory) doubt(which func(*run) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for from, r := range m.runs {
		if which(r) {
			delete(m.runs, from)
			m.doubted = append(m.doubted, r)
		}
	}
	m.doubted = slices.Delete(m.doubted, 0, max(0, len(m.doubted)-MaxDoubted))
}

// Flushing implements outbox.Witness. With the history on disk first, a node that was alone finds
// each of its ends there or applies it again. It waits for syncTime at most.
func (m *Memory) Flushing() {
	m.mu.Lock()
	empty := len(m.runs)+len(m.doubted) == 0
	m.mu.Unlock()
	if empty && m.tallies.empty() && m.o.Load() == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), syncTime)
	defer cancel()
	select {
	case m.syncing <- struct{}{}:
	case <-ctx.Done():
		return
	}
	go func() {
		defer cancel()
		m.sync(ctx)
		<-m.syncing
	}()
	<-ctx.Done()
}

// sync also records the ends of this node's previous process, which a restart has applied again.
func (m *Memory) sync(ctx context.Context) {
	select {
	case <-m.connected:
	case <-ctx.Done():
		return
	}
	o := m.o.Load()
	if len(o.Peers()) == 0 { // or they have those ends too, and asking them may take long
		m.doubt(func(r *run) bool { return !r.checked })
		m.Recall(ctx, nil)
	}
	_ = o.History.Sync() // its own next sync reports the error
	if o.Unmatched != nil {
		m.settleOwn(o)
		m.settleUnfound(o)
		_ = o.Unmatched.Sync() // likewise
	}
}

// Run checks doubted runs until ctx ends.
func (m *Memory) Run(ctx context.Context) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		all := false
		select {
		case <-m.wake:
		case <-tick.C:
			all = true
			m.mu.Lock()
			m.doubted, m.later = append(m.later, m.doubted...), nil
			m.mu.Unlock()
			m.doubt(func(r *run) bool { return time.Since(r.touched) >= Quiet })
		case <-ctx.Done():
			return nil
		}
		m.recall(ctx, nil, all)
	}
}

// Recall checks the runs of nodes that are away, and others that wait for it. It returns when the
// last check was: an earlier read may lack what that found, or what this node or another has added to the history.
func (m *Memory) Recall(ctx context.Context, away []string) time.Time {
	return m.recall(ctx, away, false)
}

func (m *Memory) recall(ctx context.Context, away []string, all bool) time.Time {
	select {
	case m.checking <- struct{}{}:
		m.doubt(func(r *run) bool { return r.atRisk(away) })
		m.checkAll(ctx, away, all)
		<-m.checking
	case <-ctx.Done():
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.checked
}

func (m *Memory) checkAll(ctx context.Context, away []string, all bool) {
	m.mu.Lock()
	runs, claims := m.doubted, m.claims
	m.doubted = nil
	m.mu.Unlock()
	c := check{Options: m.o.Load(), away: away}
	for _, r := range slices.Backward(runs) {
		r.checked, r.away = false, c.away
		recorded, lost, err := c.run(ctx, r)
		if err != nil && ctx.Err() == nil {
			c.Logger.Warn("cannot check whether the history has the last deliveries of a node, will retry", "node", r.owner, "error", err)
		}
		if recorded+lost > 0 {
			c.Logger.Warn("the history lacked the last deliveries of a node; they were added without their attempts, or noted as lost",
				"node", r.owner, "added", recorded, "lost", lost)
		}
		m.mu.Lock()
		switch m.checked = time.Now(); {
		case len(r.ends) == 0, r.checked && time.Since(r.touched) >= Quiet:
		case m.claims != claims || ctx.Err() != nil: // a node may have restarted since its answer, or the reader gave up
			m.doubted = slices.Insert(m.doubted, 0, r)
			m.wakeUp()
		case r.checked:
			m.keep(r)
		default:
			m.later = append(m.later, r)
		}
		m.mu.Unlock()
	}
	for id, s := range m.tallies.due(away, all) {
		if found, settled, err := c.sender(ctx, &s); err == nil {
			m.mu.Lock()
			m.checked = time.Now()
			m.mu.Unlock()
			m.tallies.checked(id, &s, found, settled)
		} else if ctx.Err() == nil {
			c.Logger.Warn("cannot check whether the history has the last unmatched events of a node, will retry", "node", s.node, "error", err)
		}
	}
}

// check is one pass over doubted runs.
type check struct {
	*Options
	away []string
}

// run marks r as checked if the history has all its ends now. Otherwise it leaves there what it cannot decide yet.
func (c *check) run(ctx context.Context, r *run) (recorded, lost int, err error) {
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
			case d.Event.ID == "":
				missing = append(missing, gone...)
			default:
				recorded++
				c.History.Record(&d.Event, attemptlog.Entry{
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
	if r.ends = missing; !whole { // a node that is away may have them
		return recorded, 0, nil
	}
	for i := range missing {
		c.History.AddLosses(lossOf(&missing[i]))
	}
	r.ends = nil
	return recorded, len(missing), nil
}

// lossOf covers the event of a delivery, of which only the id tells when it was accepted.
func lossOf(e *outbox.Ended) attemptlog.Loss {
	gap := event.Gap{Reason: event.GapLost, To: e.At.UTC()}
	if id, err := uuid.Parse(e.ID); err == nil && (id.Version() == 7 || id.Version() == 8) { // 8 is of a catch-up
		made := time.UnixMilli(int64(binary.BigEndian.Uint64(id[:]) >> 16)).UTC()
		if gap.From = made.Add(-idSkew); made.Add(idSkew).Before(gap.To) {
			gap.To = made.Add(idSkew)
		}
	}
	return attemptlog.Loss{Account: e.Account, Gap: gap}
}
