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
	AddLosses(losses ...attemptlog.Loss)
	Sync() error
}

// tallies has what each process has counted last of events without deliveries. No replica has these
// events, so they cannot be made up for; but each count names its last one, which can be looked for.
//
// INV recall-unmatched-found-or-gap: those that the history lacks lie in a gap while their node is
// away, and in a loss once its process has ended.
type tallies struct {
	mu sync.Mutex
	of map[uint64]*sender
}

// sender is a process.
type sender struct {
	node    string
	counts  []count // oldest first
	touched time.Time
	// ended: its node runs another process. lacking: the history lacks all of counts.
	ended, lacking bool
}

type count struct {
	outbox.Tallied
	until time.Time
}

func (c *count) gap(why event.GapReason) event.Gap {
	return event.Gap{Reason: why, From: c.At.Add(-tallySkew).UTC(), To: c.until.Add(tallySkew).UTC()}
}

var _ outbox.TallyWitness = (*Memory)(nil)

// Tallied implements outbox.TallyWitness.
func (m *Memory) Tallied(c *outbox.Tally) {
	t := &m.tallies
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(c.Entries) == 0 {
		for id, s := range t.of {
			if s.node == c.NodeID && id != c.Sender {
				s.ended, s.lacking = true, false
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
	t.of[c.Sender], s.touched, s.lacking = s, time.Now(), false
}

// Gaps returns what is missing of an account's events without deliveries while their nodes are away.
func (m *Memory) Gaps(account string) []event.Gap {
	t := &m.tallies
	t.mu.Lock()
	defer t.mu.Unlock()
	var all event.Coverage
	for _, s := range t.of {
		for i := 0; s.lacking && i < len(s.counts); i++ {
			if c := &s.counts[i]; c.Account == account || account == event.AnyAccount {
				all.Add(c.gap(event.GapUnreachable))
			}
		}
	}
	return all.Gaps
}

// due returns copies of the processes to check: those that have ended, are newly away or are back.
// With all, it adds those that are quiet.
func (t *tallies) due(away []string, all bool) (due map[uint64]sender) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range t.of {
		if s.lacking != (s.ended || slices.Contains(away, s.node)) || all && (s.lacking || time.Since(s.touched) >= Quiet) {
			if due == nil {
				due = map[uint64]sender{}
			}
			due[id] = *s
		}
	}
	return due
}

// checked leaves a process with some of its counts, unless it was heard of meanwhile.
func (t *tallies) checked(id uint64, was *sender, left []count, lacking bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch s := t.of[id]; {
	case !s.touched.Equal(was.touched) || s.ended != was.ended:
	case len(left) == 0:
		delete(t.of, id)
	default:
		s.counts, s.lacking, s.touched = left, lacking, time.Now()
	}
}

// sender notes the counts of a process that are lost, and returns those to keep: the ones that are lacking
// for now, or were so until its node came back.
func (c *check) sender(ctx context.Context, s *sender) (left []count, lacking bool, _ error) {
	if c.Unmatched == nil {
		return nil, false, nil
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
	case ended, slices.Contains(c.away, s.node):
		return missing, true, nil
	case s.lacking: // it may have them alone
		left = slices.DeleteFunc(slices.Clone(s.counts), func(n count) bool { return slices.Contains(missing, n) })
	}
	return left, false, nil // what a running process lacks belongs to requests that have failed
}
