package recall

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/attemptlog"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

const (
	// MaxTallied is how many of a process's last counts are kept, within Span.
	MaxTallied = 4096
	// tallySkew is how far the clock of an event may be from that of its count.
	tallySkew = time.Second
)

// Unmatched is the log of events without deliveries. It is attemptlog.Unmatched.
type Unmatched interface {
	Lookup(account, eventID string) (event.Record, bool, error)
	AddLosses(losses ...attemptlog.Loss)
	Sync() error
}

// tallies has what each process has counted last of events without deliveries. No replica has these
// events, so they cannot be made up for; but each count names its last one, which can be looked for.
//
// INV recall-unmatched-found-or-gap: those that the history lacks lie in a gap while their node is
// away, and in a loss once its process has ended.
type tallies struct {
	mu    sync.Mutex
	of    map[uint64]*sender
	begun map[string]uint64 // by node, the last process that was seen to begin
}

// sender is a process.
type sender struct {
	node    string
	counts  []count // oldest first
	touched time.Time
	ended   bool // its node runs another process
	// lack is nil unless its node was away or it had ended at a check, and nothing was heard of it since.
	lack *lack
}

// lack is the counts that the history lacks without some nodes.
type lack struct {
	missing []count
	away    []string
}

// atRisk reports whether the events of s may be out of reach with some nodes, beyond its lack. The
// copy that a check has found may be on any node.
func (s *sender) atRisk(away []string) bool {
	if !s.ended && !slices.Contains(away, s.node) {
		return false
	}
	return s.lack == nil || slices.ContainsFunc(away, func(id string) bool { return !slices.Contains(s.lack.away, id) })
}

type count struct {
	outbox.Tallied
	until time.Time
}

func (c *count) gap(why event.GapReason) event.Gap {
	return event.Gap{Reason: why, From: c.At.Add(-tallySkew).UTC(), To: c.until.Add(tallySkew).UTC()}
}

// Tallied is the outbox.Options.OnTally of a store whose Witness is m.
func (m *Memory) Tallied(c *outbox.Tally) {
	t := &m.tallies
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(c.Entries) == 0 {
		t.begun[c.NodeID] = c.Sender
		for id, s := range t.of {
			if s.node == c.NodeID && id != c.Sender {
				s.ended, s.lack = true, nil
				m.wakeUp()
			}
		}
		return
	}
	s := cmp.Or(t.of[c.Sender], &sender{node: c.NodeID})
	for _, e := range c.Entries {
		if e.Last != "" {
			s.counts = append(s.counts, count{e, c.At})
		}
	}
	for len(s.counts) > MaxTallied || len(s.counts) > 0 && c.At.Sub(s.counts[0].until) > Span {
		s.counts = s.counts[1:]
	}
	t.of[c.Sender], s.touched, s.lack = s, time.Now(), nil
}

// Gaps returns what is missing of an account's events without deliveries while their nodes are away. Of the
// nodes in away that is all which no check has found elsewhere: they may answer other readers, and go on counting.
// The same holds for a process that has ended, until it is checked.
func (m *Memory) Gaps(account string, away []string) []event.Gap {
	t := &m.tallies
	t.mu.Lock()
	defer t.mu.Unlock()
	var all event.Coverage
	for _, s := range t.of {
		var counts []count
		if s.atRisk(away) {
			counts = s.counts
		} else if s.lack != nil {
			counts = s.lack.missing
		}
		for i := range counts {
			if c := &counts[i]; c.Account == account || account == event.AnyAccount {
				all.Add(c.gap(event.GapUnreachable))
			}
		}
	}
	return all.Gaps
}

// own takes the counts of a node's processes that have ended. While it is starting, they may not be marked yet.
func (t *tallies) own(node string, starting bool) (counts []count) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range t.of {
		if s.node == node && (s.ended || starting && id != t.begun[node]) {
			counts, s.counts, s.lack = append(counts, s.counts...), nil, nil
		}
	}
	return counts
}

// unfound returns the counts of ended processes that a check could not find while nodes were away.
func (t *tallies) unfound() (counts []count) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.of {
		if s.ended && s.lack != nil {
			counts = append(counts, s.lack.missing...)
		}
	}
	return counts
}

// settleOwn notes as lost what this node's log lacks of its previous processes, unless a check has settled
// that. It asks nobody, so another node may have a copy.
//
// INV recall-own-before-flush: after a flush no restart applies those counts again, and the others may restart too.
func (m *Memory) settleOwn(o *Options) {
	for _, c := range m.tallies.own(o.NodeID, !m.hasRecovered()) {
		if _, found, _ := o.Unmatched.Lookup(c.Account, c.Last); !found { // unreadable is as good as lost
			o.Unmatched.AddLosses(attemptlog.Loss{Account: c.Account, Gap: c.gap(event.GapLost)})
		}
	}
}

// settleUnfound notes these as lost, although a node that is away may have a copy. Their own node does
// not know them if it has come back through a snapshot, and after a flush this one's restart forgets them.
func (m *Memory) settleUnfound(o *Options) {
	for _, c := range m.tallies.unfound() {
		o.Unmatched.AddLosses(attemptlog.Loss{Account: c.Account, Gap: c.gap(event.GapLost)})
	}
}

func (t *tallies) empty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.of) == 0
}

// due returns copies of the processes to check: those that are at risk, or are back.
// With all, it adds those that are quiet.
func (t *tallies) due(away []string, all bool) (due map[uint64]sender) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range t.of {
		back := s.lack != nil && !s.ended && !slices.Contains(away, s.node)
		if s.atRisk(away) || back || all && (s.lack != nil || time.Since(s.touched) >= Quiet) {
			if due == nil {
				due = map[uint64]sender{}
			}
			due[id] = *s
		}
	}
	return due
}

// checked notes what a check has found of a process, unless it was heard of meanwhile.
//
// INV recall-kept-until-quiet: also what a running process lacks, whose requests may still be under way.
func (t *tallies) checked(id uint64, was *sender, found *lack, settled bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.of[id]
	if !s.touched.Equal(was.touched) || s.ended != was.ended {
		return
	}
	if (found == nil) != (s.lack == nil) {
		s.touched = time.Now()
	}
	switch quiet := time.Since(s.touched) >= Quiet; {
	case settled, quiet && (found == nil || len(found.missing) == 0):
		delete(t.of, id)
	case quiet:
		s.counts = found.missing
	}
	s.lack = found
}

// sender returns what the history lacks of a process that is away; nil: it is not. Of one that has
// ended it notes that as lost, if no node is needed that is away: then it is settled.
func (c *check) sender(ctx context.Context, s *sender) (_ *lack, settled bool, _ error) {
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
			c.Unmatched.AddLosses(attemptlog.Loss{Account: missing[i].Account, Gap: missing[i].gap(event.GapLost)})
		}
		return nil, true, nil
	case ended, slices.Contains(c.away, s.node):
		return &lack{missing, c.away}, false, nil
	}
	return nil, false, nil
}
