package books

import (
	"bytes"
	"slices"
	"strconv"
)

// This file judges belfry's first promise: limits refuse events, and what got 202 is kept.

// outstanding returns the profiles that must still get an event.
func (m *model) outstanding(k *known) (profiles []string) {
	for profile, o := range k.owed {
		if o.sure && len(o.taken) == 0 && !m.deleted[profile] && !m.mayBeErased(k) {
			profiles = append(profiles, profile)
		}
	}
	slices.Sort(profiles)
	return profiles
}

// kept: a delivery that has not arrived is pending or a dead letter. No fault, gap or limit excuses anything else.
func (m *model) kept(a *audit, k *known) {
	r := a.record(k.EventID)
	for _, profile := range m.outstanding(k) {
		if !slices.ContainsFunc(r.Deliveries, func(d delivery) bool { return d.ProfileID == profile && (!isEnd(d.Status) || a.hasLetter(d)) }) {
			m.find(Kept, k.EventID, "it has not reached %q, and is neither pending nor a dead letter: %s", profile, r.summary())
		}
	}
}

// allReplayed says that late has caught up, that the dead letters were replayed to working webhooks, and that
// nothing is pending.
func (m *model) allReplayed() {
	defer m.lock()()
	for id, k := range m.events {
		for _, profile := range m.outstanding(k) {
			if m.subscriptions[profile] {
				m.find(Kept, id, "it has not reached %q, although all dead letters were replayed", profile)
			}
		}
		waited := !k.accepted.IsZero() && k.unmatched() && k.matches(late) && !m.retained && !m.mayBeErased(k)
		if o := k.owed[late]; waited && (o == nil || len(o.taken) == 0) {
			m.find(Kept, id, "it was unmatched, and no catch-up has sent it to the subscription that came later")
		}
	}
}

// refused judges the 429 for a post. A repeat counts by what it matches now, because limits come before ids.
func (m *model) refused(a answer, events []event) {
	defer m.lock()()
	hasDeliveries := func(e event) bool { return len(m.matching(e)) > 0 }
	switch {
	case !slices.ContainsFunc(events, hasDeliveries):
		m.find(Refused, m.account, "a post without deliveries got %v", a)
	case a.retryAfter == "" || !slices.ContainsFunc(profiles, a.names) && !a.names(ownURL):
		m.find(Refused, m.account, "want Retry-After and the name of a profile: %q, %v", a.retryAfter, a)
	}
}

// names reports whether the text of an error names a profile, or with ownURL the own URLs of events.
func (a answer) names(profile string) bool {
	if profile == ownURL {
		return bytes.Contains(a.text, []byte("webhook.url"))
	}
	inJSON := strconv.Quote(strconv.Quote(profile))
	return bytes.Contains(a.text, []byte(inJSON[1:len(inJSON)-1]))
}

// skippedGone judges the profile gone after an event got no delivery for it.
func (m *model) skippedGone(p profileState) {
	defer m.lock()()
	if p.KeptUntil.IsZero() {
		m.find(Kept, m.account+" "+gone, "it no longer collects events, and has no keptUntil: %+v", p)
	}
}
