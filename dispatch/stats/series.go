package stats

import (
	"time"

	"example.com/belfry/dispatch/event"
)

// Minutes are figures by the minute in which their step begins, from one node or
// several. Nodes exchange them as JSON.
type Minutes struct {
	// Minutes since the Unix epoch; those without figures are missing.
	Minutes map[int64]*Minute `json:"minutes,omitempty"`
}

// Minute is the figures of one step.
type Minute struct {
	Profile
	Accepted int64 `json:"accepted,omitempty"`
}

func (m *Minutes) minute(at int64) *Minute {
	x := m.Minutes[at]
	if x == nil {
		if m.Minutes == nil {
			m.Minutes = map[int64]*Minute{}
		}
		x = &Minute{Profile: Profile{Outcomes: map[string]int64{}, Took: map[int]int64{}}}
		m.Minutes[at] = x
	}
	return x
}

// Merge adds the minutes of another node.
func (m *Minutes) Merge(o Minutes) {
	for at, x := range o.Minutes {
		if x != nil {
			own := m.minute(at)
			own.add(&x.Profile)
			own.Accepted += x.Accepted
		}
	}
}

// Series is Snapshot step by step: of one profile, of the whole account for "", or of
// all accounts for event.AnyAccount.
func (r *Recorder) Series(account, profileID string, window time.Duration) Minutes {
	within, sums := spanOf(r.opts.Now(), window), map[int64]*sum{}
	add := func(p *pair) {
		r.each(p, within, func(c cell) {
			if sums[c.period] == nil {
				sums[c.period] = &sum{}
			}
			p.addTo(sums[c.period], c)
		})
	}
	r.t.visit(account, func(h *held) {
		if profileID == "" {
			for _, p := range h.pairs {
				add(p)
			}
		} else if p := h.pairs[profileID]; p != nil {
			add(p)
		}
	})
	m := Minutes{Minutes: make(map[int64]*Minute, len(sums))}
	for at, s := range sums {
		m.Minutes[byMinute.period(within.start(at))] = &Minute{Profile: *s.profile(), Accepted: s.accepted()}
	}
	return m
}

// addTo adds a cell to the sum of its account, without the usage that repeats the profiles.
func (p *pair) addTo(s *sum, c cell) {
	if p.profile != ofAccount || p.of.name == event.AnyAccount {
		s.add(c.figures)
		return
	}
	var used sum
	used.add(c.figures)
	s[atAccepted] += used[atAccepted] + used[atBilled]
}

// Series returns one point for every step of a window, empty ones included.
// The last step is incomplete.
func (m *Minutes) Series(from, to time.Time) event.Series {
	within := spanOf(to, to.Sub(from))
	s := event.Series{From: within.start(within.first), To: to, StepSeconds: int(within.step() / time.Second)}
	for at := within.first; at <= within.last; at++ {
		p := event.SeriesPoint{At: within.start(at)}
		if x := m.Minutes[byMinute.period(p.At)]; x != nil {
			st := x.stats("", within.step())
			p.Accepted, p.Attempts, p.Failed = x.Accepted, st.Attempts, st.Attempts-x.Outcomes[classOK]
			p.Delivered, p.Retried, p.Dead, p.LatencyMs = st.Delivered, st.Retried, st.Dead, st.LatencyMs
		}
		s.Points = append(s.Points, p)
	}
	return s
}
