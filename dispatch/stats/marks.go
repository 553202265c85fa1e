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
	passed                micros // a test that ended a failure
	failing               micros // the first failure after the others; 0: there is none
}

func (m *marks) all() [5]*micros {
	return [...]*micros{&m.delivered, &m.ok, &m.failed, &m.passed, &m.failing}
}

func (m *marks) deliver(now micros) { m.delivered, m.failing = now, 0 }

func (m *marks) well() micros { return max(m.delivered, m.ok, m.passed) }

func (m *marks) last() micros { return max(m.well(), m.failed) }

// merge adds what another node knows. If that is a success amid the failures known here,
// the first failure after it is not known, and the last one stands in.
func (m *marks) merge(o marks) {
	candidates := [...]micros{m.failing, o.failing, m.failed, o.failed}
	*m = marks{delivered: max(m.delivered, o.delivered), ok: max(m.ok, o.ok), failed: max(m.failed, o.failed), passed: max(m.passed, o.passed)}
	for _, at := range candidates {
		if at > m.well() && (m.failing == 0 || at < m.failing) {
			m.failing = at
		}
	}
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
	counted bool // the recorder has a pair for the profile
	marks
}

// marksOf returns the marks of the given profiles, or of all pairs of the account if none is given. It
// corrects them by Options.FailingSince, which it asks without a lock.
func (r *Recorder) marksOf(account string, profileIDs []string) (out []marked) {
	for _, id := range profileIDs {
		out = append(out, marked{profile: id})
	}
	r.t.visit(account, func(h *held) {
		for i, id := range profileIDs {
			if p := h.pairs[id]; p != nil {
				out[i] = marked{id, true, p.marks}
			}
		}
		if len(profileIDs) == 0 {
			for _, p := range h.pairs {
				out = append(out, marked{p.profile, true, p.marks})
			}
		}
	})
	decided := r.decided()
	for i := 0; r.opts.FailingSince != nil && i < len(out); i++ {
		if m := &out[i]; m.isProfile() && decided {
			m.failing = 0
			if since, _ := r.opts.FailingSince(account, m.profile); !since.IsZero() {
				m.failing, m.failed = microsOf(since), max(m.failed, microsOf(since))
			}
		} else if m.isProfile() {
			m.correct(r.opts.FailingSince(account, m.profile))
		}
	}
	return out
}

func (r *Recorder) decided() bool { return r.opts.Decided != nil && r.opts.Decided() }

// correct sets the first failure to since, the value of Options.FailingSince, because a killed node may have lost
// that failure or the success before it. The marks stay if they have a later success, or failures from before
// keptFrom, which the outbox cannot know.
func (m *marks) correct(since, keptFrom time.Time) {
	if at := microsOf(since); !since.IsZero() && at > m.well() && (m.failing == 0 || m.failing >= microsOf(keptFrom)) {
		m.failing, m.failed = at, max(m.failed, at)
	}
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
	// The URLs that came with events are many webhooks.
	if at := m.failing.time(); m.profile != "" && !at.IsZero() && (st.FailingSince.IsZero() || at.Before(st.FailingSince)) {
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
