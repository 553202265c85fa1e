package books

import (
	"bytes"
	"slices"
	"time"
)

// read searches an answer for the texts of erased events and of other accounts.
func (m *model) read(a answer) {
	defer m.lock()()
	m.judged++
	for _, id := range quoted(a.text) {
		if k := m.events[id]; k == nil {
			m.find(Whole, id, "it is not an event of %s, and is in %v", m.account, a)
		} else if m.isErased(k, a.node, a.asked) {
			at := bytes.Index(a.text, []byte(k.Payload.Text))
			m.find(Erased, id, "its erasure was accepted at %v, and %s%s has its text after …%s", m.when(k.erasure.accepted), a.node, a.path, a.text[max(0, at-80):at])
		}
	}
}

// covered judges what an answer says about itself.
func (m *model) covered(c coverage, what any) {
	if c.Incomplete && m.calm() {
		m.find(Incomplete, m.account, "gaps %v without a fault in %v", c.Gaps, what)
	}
}

// acceptedBefore reports whether the event had its receipt at that time.
func (k *known) acceptedBefore(at time.Time) bool {
	return !k.accepted.IsZero() && !at.Before(k.accepted)
}

func (m *model) lookedUp(a answer, id string, r record) {
	defer m.lock()()
	m.covered(r.coverage, a)
	k := m.events[id]
	if r.EventID == "" {
		if !r.Incomplete && k.acceptedBefore(a.asked) {
			m.find(Found, id, "it was accepted at %v, and nothing is said to be missing in %v", m.when(k.accepted), a)
		}
		return
	}
	m.deliveries(a, k, r, r.Incomplete)
	switch {
	case r.Erased && !m.retained && !m.mayBeErased(k):
		m.find(Whole, id, "nobody has erased it: %v", a)
	case r.Erased:
		if k.hidden.IsZero() {
			k.hidden = a.answered
		}
	case !k.system && r.Payload != k.Payload:
		m.find(Whole, id, "its payload is %+v at %s, want %+v", r.Payload, a.node, k.Payload)
	case !k.hidden.IsZero() && !m.cutOff(k.hidden, a.asked) && !k.postedAnew():
		m.find(Erased, id, "it was shown as erased at %v, and is back in %v", m.when(k.hidden), a)
	}
}

// postedAnew reports whether the customer may have given belfry the payload again, after a 410.
func (k *known) postedAnew() bool { return k.owed[gone] != nil && k.owed[gone].resent.most > 0 }

// listed judges a list of all events, or of those with a phone number.
func (m *model) listed(a answer, number string, l listing) {
	defer m.lock()()
	m.covered(l.coverage, a)
	listed := map[string]bool{}
	for _, r := range l.Events {
		k := m.events[r.EventID]
		if r.Channel == systemChannel {
			k = m.system(r.EventID, time.Now())
		}
		switch {
		case k == nil:
			m.find(Found, r.EventID, "it was never accepted, and is in %s%s", a.node, a.path)
			continue
		case listed[r.EventID]:
			m.find(Agree, r.EventID, "it is twice in %s%s", a.node, a.path)
		case number != "" && m.isErased(k, a.node, a.asked):
			m.find(Erased, r.EventID, "its erasure was accepted at %v, and its number finds it at %s", m.when(k.erasure.accepted), a.node)
		}
		listed[r.EventID] = true
		m.deliveries(a, k, r, l.Incomplete)
	}
	for id, k := range m.events {
		wanted := number == "" || k.Payload.To == number && !m.retained && !m.mayBeErased(k)
		if wanted && !listed[id] && !l.Incomplete && k.acceptedBefore(a.asked) {
			m.find(Found, id, "it was accepted at %v, and is not in %s%s, which is not incomplete", m.when(k.accepted), a.node, a.path)
		}
	}
}

// deliveries judges those of an event in an answer.
func (m *model) deliveries(a answer, k *known, r record, incomplete bool) {
	for profile, o := range k.owed {
		if o.sure && !incomplete && !slices.ContainsFunc(r.Deliveries, func(d delivery) bool { return d.ProfileID == profile }) {
			m.find(Found, k.EventID, "its delivery to %s is not among %s in %s%s, which is not incomplete", profile, r.summary(), a.node, a.path)
		}
	}
	for _, d := range r.Deliveries {
		switch {
		case d.OutcomeUnknown && !incomplete:
			m.find(Found, k.EventID, "the end of its delivery to %s is unknown in %s%s, which is not incomplete", d.ProfileID, a.node, a.path)
		case !d.OutcomeUnknown && !m.explains(k, d):
			m.find(OneEnd, k.EventID, "nothing explains that its delivery to %s is %s in %s%s", d.ProfileID, d.Status, a.node, a.path)
		}
	}
}

// explains reports whether what was seen can have led to a delivery with that status.
func (m *model) explains(k *known, d delivery) bool {
	o := k.owed[d.ProfileID]
	switch {
	case o == nil:
		return false
	case d.Status == delivered:
		return len(o.taken) > 0
	case d.Status == dead: // under a fault, requests fail that no webhook sees
		return o.failed || !m.subscriptions[d.ProfileID] || d.ProfileID == gone && m.got410 || m.limited || !m.calm() && d.ProfileID != pull
	case d.Status == dropped:
		return m.mayBeErased(k) || m.deleted[d.ProfileID]
	}
	return !isEnd(d.Status)
}
