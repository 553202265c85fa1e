package repair

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
)

const (
	// MaxTallied limits how many counts of unmatched events are kept for each process, within Span.
	MaxTallied = 4096
	// tallySkew is how far the time of an event may differ from the time of its count.
	tallySkew = time.Second
)

// Unmatched is the log of events without deliveries. It is history.Unmatched.
type Unmatched interface {
	Lookup(account, eventID string) (event.Record, bool, error)
	AddLosses(losses ...history.Loss)
	Sync() error
}

// tallies holds the latest counts of unmatched events from each process. No outbox has these events, so their
// records cannot be recreated. But each count names its last event, which can be looked up in the history.
//
// INV repair-unmatched-found-or-gap: unmatched events that the history lacks are covered by an UNREACHABLE gap
// while their node is unreachable, and by a LOST gap once its process has ended.
type tallies struct {
	mu    sync.Mutex
	of    map[uint64]*process
	begun map[string]uint64 // by node id, the last process that was seen to start
}

// process holds the latest counts that one process of a node has proposed.
type process struct {
	node    string
	counts  []count // oldest first
	touched time.Time
	ended   bool // its node has restarted
	// lastCheck is the result of a check that found the process unreachable or ended. It is nil without such a check,
	// and after a new count.
	lastCheck *checkResult
}

// checkResult lists the counts whose events the history lacked while the nodes in away were unreachable.
type checkResult struct {
	missing []count
	away    []string
}

// atRisk reports whether events of the process, beyond those in lastCheck, may be unavailable while the nodes in
// away are unreachable. A copy that a check has found may be on any node that the check asked.
func (p *process) atRisk(away []string) bool {
	if !p.ended && !slices.Contains(away, p.node) {
		return false
	}
	return p.lastCheck == nil || slices.ContainsFunc(away, func(id string) bool { return !slices.Contains(p.lastCheck.away, id) })
}

type count struct {
	outbox.Tallied
	until time.Time
}

func (c *count) gap(why event.GapReason) event.Gap {
	return event.Gap{Reason: why, From: c.At.Add(-tallySkew).UTC(), To: c.until.Add(tallySkew).UTC()}
}

// Tallied stores the counts of unmatched events in a command, or notes the start of a process if the command has
// none. It is the outbox.Options.OnTally of each store that reports its ends to b.
func (b *Buffer) Tallied(c *outbox.Tally) {
	t := &b.tallies
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(c.Entries) == 0 {
		t.begun[c.NodeID] = c.Sender
		for id, s := range t.of {
			if s.node == c.NodeID && id != c.Sender {
				s.ended, s.lastCheck = true, nil
				b.wakeUp()
			}
		}
		return
	}
	s := cmp.Or(t.of[c.Sender], &process{node: c.NodeID})
	for _, e := range c.Entries {
		if e.Last != "" {
			s.counts = append(s.counts, count{e, c.At})
		}
	}
	for len(s.counts) > MaxTallied || len(s.counts) > 0 && c.At.Sub(s.counts[0].until) > Span {
		s.counts = s.counts[1:]
	}
	t.of[c.Sender], s.touched, s.lastCheck = s, time.Now(), nil
}

// Gaps returns the gaps in an account's unmatched events that are due to unreachable nodes. For a node in away,
// they cover all events that no check has found elsewhere, because the node may still answer other readers and
// accept more events. The same applies to an ended process until it is checked.
func (b *Buffer) Gaps(account string, away []string) []event.Gap {
	t := &b.tallies
	t.mu.Lock()
	defer t.mu.Unlock()
	var all event.Coverage
	for _, s := range t.of {
		var counts []count
		if s.atRisk(away) {
			counts = s.counts
		} else if s.lastCheck != nil {
			counts = s.lastCheck.missing
		}
		for i := range counts {
			if c := &counts[i]; c.Account == account || account == event.AnyAccount {
				all.Add(c.gap(event.GapUnreachable))
			}
		}
	}
	return all.Gaps
}

// takeOwn removes and returns the counts of a node's ended processes. While the node is starting, its earlier
// processes may not be marked as ended yet, so all but the latest are taken.
func (t *tallies) takeOwn(node string, starting bool) (counts []count) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range t.of {
		if s.node == node && (s.ended || starting && id != t.begun[node]) {
			counts, s.counts, s.lastCheck = append(counts, s.counts...), nil, nil
		}
	}
	return counts
}

// unfound returns the counts of ended processes whose events a check could not find while nodes were unreachable.
func (t *tallies) unfound() (counts []count) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.of {
		if s.ended && s.lastCheck != nil {
			counts = append(counts, s.lastCheck.missing...)
		}
	}
	return counts
}

// recordOwnLosses reports as lost the unmatched events of this node's previous processes that its log lacks,
// unless a check has already decided on them. It asks no other node, although one may have a copy.
//
// INV repair-own-before-flush: a node records these losses before a flush of the outbox. After the flush a restart
// does not apply the counts again, and the other nodes may restart too.
func (b *Buffer) recordOwnLosses(o *Options) {
	for _, c := range b.tallies.takeOwn(o.NodeID, !b.hasRecovered()) {
		if _, found, _ := o.Unmatched.Lookup(c.Account, c.Last); !found { // unreadable is as good as lost
			o.Unmatched.AddLosses(history.Loss{Account: c.Account, Gap: c.gap(event.GapLost)})
		}
	}
}

// recordUnfoundLosses reports as lost the events that tallies.unfound returns, although an unreachable node may
// have a copy. The node that accepted them does not know the counts if it has caught up from a snapshot, and after
// a flush this node would forget them in a restart.
func (b *Buffer) recordUnfoundLosses(o *Options) {
	for _, c := range b.tallies.unfound() {
		o.Unmatched.AddLosses(history.Loss{Account: c.Account, Gap: c.gap(event.GapLost)})
	}
}

func (t *tallies) empty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.of) == 0
}

// due returns copies of the processes to check: those that are at risk, and those whose node is reachable again.
// With all, it adds those that have a lastCheck or have been idle for Quiet.
func (t *tallies) due(away []string, all bool) (due map[uint64]process) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range t.of {
		back := s.lastCheck != nil && !s.ended && !slices.Contains(away, s.node)
		if s.atRisk(away) || back || all && (s.lastCheck != nil || time.Since(s.touched) >= Quiet) {
			if due == nil {
				due = map[uint64]process{}
			}
			due[id] = *s
		}
	}
	return due
}

// storeResult stores the result of a check of a process, unless the process has changed in the meantime. was is
// the copy that was checked.
//
// INV repair-kept-until-quiet: counts are kept until Quiet has passed. That includes the missing counts of a
// running process, whose requests may still be in progress.
func (t *tallies) storeResult(id uint64, was *process, found *checkResult, settled bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.of[id]
	if !s.touched.Equal(was.touched) || s.ended != was.ended {
		return
	}
	if (found == nil) != (s.lastCheck == nil) {
		s.touched = time.Now()
	}
	switch quiet := time.Since(s.touched) >= Quiet; {
	case settled, quiet && (found == nil || len(found.missing) == 0):
		delete(t.of, id)
	case quiet:
		s.counts = found.missing
	}
	s.lastCheck = found
}

// checkProcess looks up the last events of a process in the history. It returns the missing counts if the process
// is unreachable or has ended, and otherwise nil. If the process has ended and no unreachable node can have the
// events, it reports them as lost instead, and settled is true.
func (c *check) checkProcess(ctx context.Context, s *process) (_ *checkResult, settled bool, _ error) {
	if c.Unmatched == nil {
		return nil, true, nil
	}
	var missing []count
	whole := true
	for rest, before := s.counts, -1; len(rest) > 0 && len(missing) > before; rest = rest[:max(0, len(rest)-batch)] {
		last := rest[max(0, len(rest)-batch):]
		ds := make([]outbox.Delivery, len(last))
		for i := range last {
			ds[i] = outbox.Delivery{ID: last[i].Account + "/" + last[i].Last, Event: event.Event{Account: last[i].Account, ID: last[i].Last}, Status: event.OnlyUnmatched}
		}
		found, err := c.Recorded(ctx, ds, c.away)
		if err != nil {
			return nil, false, err
		}
		c.away, whole, before = found.Away, found.Whole, len(missing)
		for i := range slices.Backward(last) {
			if !found.Has[ds[i].ID] {
				missing = append(missing, last[i])
			}
		}
	}
	slices.Reverse(missing)
	switch ended := s.ended || s.node != c.NodeID && !slices.Contains(c.Peers(), s.node); {
	case ended && whole:
		for i := range missing {
			c.Unmatched.AddLosses(history.Loss{Account: missing[i].Account, Gap: missing[i].gap(event.GapLost)})
		}
		return nil, true, nil
	case ended, slices.Contains(c.away, s.node):
		return &checkResult{missing, c.away}, false, nil
	}
	return nil, false, nil
}
