package stats

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
)

const (
	// MaxKinds is for how many kinds of events a node remembers whether they match.
	MaxKinds = 50_000
	// MaxStreaks is how many streaks a node tells the others of.
	MaxStreaks = 500
	// StreakAge is how long after its first event a streak needs attention. Whoever lets
	// it go on for longer does not want these events.
	StreakAge = 24 * time.Hour

	// streakFactor is how many times as long as the usual one, plus one, a streak must be.
	streakFactor = 3
	// usualDecay is what every matching event leaves of the usual streak.
	usualDecay = 63.0 / 64
)

// Kind is the events of an account that have one channel and name.
type Kind struct {
	Account string `json:"account"`
	Channel string `json:"channel"`
	Name    string `json:"event"`
}

// Streak is the events of a kind that a node has accepted since the last one that
// matched a subscription. Nodes exchange it as JSON.
type Streak struct {
	Kind
	// MatchedAt is zero if the node knows of no match.
	MatchedAt time.Time `json:"matchedAt,omitzero"`
	Events    int       `json:"events,omitempty"`
	Since     time.Time `json:"since,omitzero"`
	LastAt    time.Time `json:"lastAt,omitzero"`
	// Usual is how long streaks get between two matches: subscriptions may want only some.
	Usual float64 `json:"usual,omitempty"`
}

// end notes a match. Usual grows by steps, so that one outage does not hide the next.
func (s *Streak) end(at time.Time) {
	s.Usual = max(s.Usual*usualDecay, min(float64(s.Events), 2*s.Usual+1))
	s.MatchedAt, s.Events, s.Since, s.LastAt = at, 0, time.Time{}, time.Time{}
}

func (s *Streak) current(now time.Time) bool { return s.Events > 0 && now.Sub(s.LastAt) <= Window }

// byWorth puts first what is forgotten last: kinds that have matched, then recent ones.
func byWorth(a, b *Streak) int {
	worth := func(s *Streak) (matched int, seen time.Time) {
		if !s.MatchedAt.IsZero() {
			matched = 1
		}
		if s.Events > 0 {
			return matched, s.LastAt
		}
		return matched, s.MatchedAt
	}
	matchedA, seenA := worth(a)
	matchedB, seenB := worth(b)
	return cmp.Or(matchedB-matchedA, seenB.Compare(seenA))
}

// Matching notices kinds of events that used to match a subscription and have stopped.
// It is safe for concurrent use, and its zero value is ready.
type Matching struct {
	mu    sync.Mutex
	kinds map[Kind]*Streak
	open  map[Kind]*Streak // those of kinds whose last event did not match
	heard []Streak         // of the other nodes
}

// Count notes which of the accepted events have matched. Events that bypass
// subscriptions, and belfry's own notices, say nothing about them.
func (m *Matching) Count(now time.Time, es []*event.Event, receipts []event.Receipt) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, r := range receipts {
		e := es[i]
		if r.Status != event.Accepted || e.Channel == event.ChannelOperator || e.Suppressed() || e.Webhook != nil && e.Webhook.URL != "" {
			continue
		}
		s := m.of(Kind{e.Account, e.Channel, e.Name})
		switch {
		case r.Deliveries > 0 && s.Events == 0:
			s.end(now)
		case r.Deliveries > 0:
			s.end(now)
			delete(m.open, s.Kind)
		default:
			if s.Events == 0 {
				s.Since = now
			}
			s.Events++
			s.LastAt, m.open[s.Kind] = now, s
		}
	}
}

// of returns the streak of a kind, and makes room for it. The caller holds mu.
func (m *Matching) of(k Kind) *Streak {
	if s := m.kinds[k]; s != nil {
		return s
	}
	if m.kinds == nil {
		m.kinds, m.open = map[Kind]*Streak{}, map[Kind]*Streak{}
	}
	if len(m.kinds) >= MaxKinds {
		for _, old := range slices.SortedFunc(maps.Values(m.kinds), byWorth)[MaxKinds-MaxKinds/8:] {
			delete(m.kinds, old.Kind)
			delete(m.open, old.Kind)
		}
	}
	s := &Streak{Kind: k}
	m.kinds[k] = s
	return s
}

// News returns what other nodes should hear: this node's streaks, and its matches of
// the kinds of which they have one.
func (m *Matching) News(now time.Time) (news []Streak) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.open, func(_ Kind, s *Streak) bool { return !s.current(now) })
	told := map[Kind]bool{}
	for _, s := range slices.SortedFunc(maps.Values(m.open), byWorth)[:min(len(m.open), MaxStreaks)] {
		news, told[s.Kind] = append(news, *s), true
	}
	for _, theirs := range m.heard {
		if s := m.kinds[theirs.Kind]; s != nil && theirs.Events > 0 && !told[s.Kind] {
			news, told[s.Kind] = append(news, *s), true
		}
	}
	return news
}

// Hear replaces what is known of the other nodes with their News. A match there ends
// a streak here that began before it.
func (m *Matching) Hear(news []Streak) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.heard = news
	for _, theirs := range news {
		switch s := m.kinds[theirs.Kind]; {
		case s == nil || !theirs.MatchedAt.After(s.MatchedAt):
		case s.Events > 0 && s.Since.Before(theirs.MatchedAt):
			s.end(theirs.MatchedAt)
			delete(m.open, s.Kind)
		default:
			s.MatchedAt = theirs.MatchedAt
		}
	}
}

// Stopped returns the kinds of an account, or of all for "", whose streak on all nodes
// together is unusually long; the longest first.
func (m *Matching) Stopped(now time.Time, account string) (stopped []event.Unmatching) {
	byKind := map[Kind][]Streak{}
	add := func(s *Streak) {
		if account == "" || s.Account == account {
			byKind[s.Kind] = append(byKind[s.Kind], *s)
		}
	}
	m.mu.Lock()
	for _, s := range m.open {
		if !s.MatchedAt.IsZero() { // else nobody has told of a match either
			add(s)
		}
	}
	for i := range m.heard {
		k := m.heard[i].Kind
		if s := m.kinds[k]; s != nil && byKind[k] == nil {
			add(s)
		}
		add(&m.heard[i])
	}
	m.mu.Unlock()
	for _, streaks := range byKind {
		if u, ok := together(now, streaks); ok {
			stopped = append(stopped, u)
		}
	}
	slices.SortFunc(stopped, func(a, b event.Unmatching) int {
		return cmp.Or(b.Events-a.Events, cmp.Compare(a.Account, b.Account), cmp.Compare(a.Channel, b.Channel), cmp.Compare(a.Event, b.Event))
	})
	return stopped
}

// together sums up the streaks that the nodes have of one kind since its last match.
func together(now time.Time, streaks []Streak) (u event.Unmatching, stopped bool) {
	last := slices.MaxFunc(streaks, func(a, b Streak) int { return a.MatchedAt.Compare(b.MatchedAt) })
	u = event.Unmatching{Account: last.Account, Channel: last.Channel, Event: last.Name, LastMatchAt: last.MatchedAt.UTC()}
	usual := 0.0
	for _, s := range streaks {
		usual += s.Usual
		if s.Events == 0 || s.Since.Before(last.MatchedAt) {
			continue
		}
		if u.Events == 0 || s.Since.Before(u.Since) {
			u.Since = s.Since.UTC()
		}
		u.Events += s.Events
		if s.LastAt.After(u.LastAt) {
			u.LastAt = s.LastAt.UTC()
		}
	}
	unusual := u.Events >= streakFactor*(int(usual+0.5)+1)
	return u, unusual && !u.LastMatchAt.IsZero() && now.Sub(u.LastAt) <= Window && now.Sub(u.Since) <= StreakAge
}
