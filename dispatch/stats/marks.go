package stats

import (
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
)

// micros is a time in microseconds since the Unix epoch; 0: never.
type micros int64

func microsOf(t time.Time) micros { return micros(t.UnixMicro()) }

func (m micros) time() time.Time {
	if m == 0 {
		return time.Time{}
	}
	return time.UnixMicro(int64(m)).UTC()
}

// marks are when something last happened to a pair, on any node. They do not expire.
type marks struct {
	delivered, ok, failed micros
}

// all returns the marks in the order of pages and files, whose last two are unused.
func (m *marks) all() [5]*micros {
	return [...]*micros{&m.delivered, &m.ok, &m.failed, new(micros), new(micros)}
}

func (m *marks) last() micros { return max(m.delivered, m.ok, m.failed) }

// merge adds what another node knows.
func (m *marks) merge(o marks) {
	*m = marks{delivered: max(m.delivered, o.delivered), ok: max(m.ok, o.ok), failed: max(m.failed, o.failed)}
}

// mark merges m into the marks of a pair. It drops marks in the future, which date from before the clocks went
// back, because they would overrule everything that happens until then.
func (t *table) mark(p *pair, m marks) {
	if t.agreed {
		p.marks.forgetFuture(t.now)
		m.forgetFuture(t.now)
	}
	p.marks.merge(m)
}

func (m *marks) forgetFuture(now time.Time) {
	limit := microsOf(now.Add(timeline.MaxLead))
	for _, at := range m.all() {
		if *at > limit {
			*at = 0
		}
	}
}

// marked is a profile with its marks.
type marked struct {
	profile string
	counted bool   // the recorder has a pair for the profile
	failing micros // see Options.FailingSince
	marks
}

// marksOf returns the marks of the given profiles, or of all pairs of the account if none is given. It
// asks Options.FailingSince without a lock.
func (r *Recorder) marksOf(account string, profileIDs []string) (out []marked) {
	for _, id := range profileIDs {
		out = append(out, marked{profile: id})
	}
	r.t.visit(account, func(h *held) {
		for i, id := range profileIDs {
			if p := h.pairs[id]; p != nil {
				out[i] = marked{profile: id, counted: true, marks: p.marks}
			}
		}
		if len(profileIDs) == 0 {
			for _, p := range h.pairs {
				out = append(out, marked{profile: p.profile, counted: true, marks: p.marks})
			}
		}
	})
	for i := range out {
		if m := &out[i]; m.isProfile() && r.opts.FailingSince != nil {
			if since := r.opts.FailingSince(account, m.profile); !since.IsZero() {
				m.failing = microsOf(since)
				m.failed = max(m.failed, m.failing)
			}
		}
	}
	return out
}

func (m *marked) isProfile() bool { return m.profile != "" && m.profile != ofAccount }

// Activity returns the last delivery and failure on any node for the given profiles, or for all profiles of the
// account if none is given. Unlike the counts, these times do not expire.
func (r *Recorder) Activity(account string, profileIDs []string) (out []event.Activity) {
	for _, m := range r.marksOf(account, profileIDs) {
		if m.isProfile() && (m.counted || m.failing != 0) {
			out = append(out, event.Activity{ProfileID: m.profile, DeliveredAt: m.delivered.time(), FailedAt: m.failed.time(), FailingSince: m.failing.time()})
		}
	}
	return out
}

// mark copies the last delivery to st if it is later than st's, and the first failure if it is earlier.
func (m *marked) mark(st *event.ProfileStats) {
	if at := m.delivered.time(); at.After(st.LastDeliveredAt) {
		st.LastDeliveredAt = at
	}
	if at := m.failing.time(); !at.IsZero() && (st.FailingSince.IsZero() || at.Before(st.FailingSince)) {
		st.FailingSince = at
	}
}

// Mark adds the last deliveries and the beginnings of failures to the figures of an account.
func (r *Recorder) Mark(account string, st *event.Stats) {
	places := make(map[string]int, len(st.Profiles))
	for i := range st.Profiles {
		places[st.Profiles[i].ProfileID] = i
	}
	for _, m := range r.marksOf(account, nil) {
		m.mark(&st.Total)
		if i, listed := places[m.profile]; listed {
			m.mark(&st.Profiles[i])
		}
	}
}
