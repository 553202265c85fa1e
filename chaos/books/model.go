package books

import (
	"maps"
	"net/http"
	"slices"
	"time"
)

// model is what the customer of one account and its webhooks saw. This file takes that in;
// judge.go and audit.go compare belfry's answers with it.
type model struct {
	*world

	account       string
	subscriptions map[string]bool
	deleted       map[string]bool // profiles
	events        map[string]*known
	erasures      []*erasure
	catchUps      map[string]time.Time // when each job was asked for
	recoveries    map[string]recovery
	retained      bool // it has had a payload retention
	got410        bool
	last          *audit
}

// known is an event that was posted, or a system event that was seen.
type known struct {
	event

	system   bool
	accepted time.Time // of the first receipt; zero: none came
	// unknown counts its first posts without a known outcome. Any of them may take effect later.
	unknown  int
	posting  bool // its first post is under way
	owed     map[string]*owed
	erasure  *erasure  // the first that is sure to cover it
	answered time.Time // when a webhook last answered a request with it
	hidden   time.Time // when it was first shown as erased
}

// owed is the delivery of an event to a profile.
type owed struct {
	sure   bool        // else it may not exist
	taken  []time.Time // when it was answered with 2xx, or polled to be confirmed
	failed bool        // it was answered otherwise
	// resent counts how often it was made pending again after an end, but for replay jobs.
	resent bounds
}

// bounds is a number that is known to lie between two others.
type bounds struct{ least, most int }

func (b *bounds) add(least, most int) { b.least, b.most = b.least+least, b.most+most }
func (b *bounds) has(n int) bool      { return b.least <= n && n <= b.most }

// erasure is a request to erase.
type erasure struct {
	covers map[string]bool // the events that it selected when it was asked for
	// selects is set while it may yet select later events, which after an unknown outcome is for ever.
	selects        func(event) bool
	node           string
	accepted, done time.Time
}

// arrival is a request to a webhook, or a polled page.
type arrival struct {
	at       time.Time
	profile  string
	status   int           // of the answer
	after    time.Duration // which takes so long
	payloads []payload
	notice   string   // the id of a system event
	ownOf    string   // the event whose own URL it has
	quotes   []string // the events whose texts are anywhere in it
}

func newModel(w *world, account string) *model {
	return &model{
		world: w, account: account, subscriptions: map[string]bool{ownURL: true}, deleted: map[string]bool{},
		events: map[string]*known{}, catchUps: map[string]time.Time{}, recoveries: map[string]recovery{},
	}
}

func (m *model) eventIDs() []string {
	defer m.lock()()
	return slices.Sorted(maps.Keys(m.events))
}

func (m *model) subscribed(profile string, on bool) {
	defer m.lock()()
	m.subscriptions[profile] = on
}

// deleting comes before a profile is deleted.
func (m *model) deleting(profile string) {
	defer m.lock()()
	m.deleted[profile] = true
}

func (m *model) retaining() {
	defer m.lock()()
	m.retained = true
}

// matching returns the profiles whose subscriptions match an event now. It needs the lock.
func (m *model) matching(e event) []string {
	return only(slices.Collect(maps.Keys(m.subscriptions)), func(profile string) bool { return m.subscriptions[profile] && e.matches(profile) })
}

// posting comes before a post, because its deliveries may arrive before its receipt.
func (m *model) posting(events []event) {
	defer m.lock()()
	for _, e := range events {
		if m.events[e.EventID] != nil {
			continue
		}
		k := &known{event: e, posting: true, owed: map[string]*owed{}}
		for _, profile := range m.matching(e) {
			k.owed[profile] = &owed{}
		}
		m.events[e.EventID] = k
	}
}

// posted takes the receipts of a post, or none if it was refused, after tries with an unknown outcome.
// It reports whether an event got no delivery for gone, which no longer collects any.
func (m *model) posted(a answer, events []event, receipts []receipt, unknown int) (skipped bool) {
	defer m.lock()()
	m.judged++
	for i, e := range events {
		k := m.events[e.EventID]
		switch {
		case !k.posting:
			m.postedAgain(k, receipts, unknown)
		case i < len(receipts):
			k.accepted, k.unknown = a.answered, unknown
			for _, o := range k.owed {
				o.sure = true
			}
			switch n := receipts[i].Deliveries; { //nolint:gosec // the case has checked i
			case n == len(k.owed)-1 && k.owed[gone] != nil && m.got410 && m.limited:
				k.owed[gone].sure, skipped = false, true // a recovery may make it
			case n != len(k.owed):
				m.find(Found, e.EventID, "its receipt has %d deliveries, want %v", n, slices.Sorted(maps.Keys(k.owed)))
			}
		case unknown > 0:
			k.unknown = unknown
		default:
			delete(m.events, e.EventID)
		}
		k.posting = false
		if k.inDoubt() && e.matches(late) && k.owed[late] == nil {
			k.owed[late] = &owed{}
		}
		if o := k.owed[gone]; o != nil && k.unknown > 0 { // the repetition may have found it kept
			o.resent.add(0, k.unknown)
		}
	}
	return skipped
}

// postedAgain: a duplicate does nothing, but for an event that was kept after a 410, which is sent.
func (m *model) postedAgain(k *known, receipts []receipt, unknown int) {
	o := k.owed[gone]
	accepted := len(receipts) > 0 && receipts[0].Status != "DUPLICATE"
	switch {
	case o != nil && m.got410:
		o.resent.add(0, unknown)
		if accepted {
			o.resent.add(1, 1)
		} else if !m.calm() { // a node that repeats its proposal answers DUPLICATE
			o.resent.add(0, 1)
		}
	case accepted:
		m.find(Counted, k.EventID, "it was accepted again")
	}
}

// unmatched reports whether the event had no deliveries when it was accepted.
func (k *known) unmatched() bool {
	for _, o := range k.owed {
		if o.sure {
			return false
		}
	}
	return true
}

// inDoubt reports whether the event has no receipt, and a post of it may yet be accepted.
func (k *known) inDoubt() bool { return k.unknown > 0 && k.accepted.IsZero() }

// system returns the system event with an id. It exists from at on.
func (m *model) system(id string, at time.Time) *known {
	if m.events[id] == nil {
		m.events[id] = &known{event: event{EventID: id}, system: true, accepted: at, owed: map[string]*owed{notices: {sure: true}}}
	}
	return m.events[id]
}

func (m *model) arrived(in arrival) {
	defer m.lock()()
	m.judged++
	m.got410 = m.got410 || in.status == http.StatusGone && in.profile == gone
	for _, id := range in.quotes {
		if k := m.events[id]; k != nil && m.isErased(k, "", in.at.Add(-m.transit)) {
			m.find(Erased, id, "a request to %s had it at %v; its erasure was accepted at %v", in.profile, m.when(in.at), m.when(k.erasure.accepted))
		}
	}
	if in.notice != "" {
		m.system(in.notice, in.at).owed[notices].answered(in)
	} else if len(in.payloads) == 0 {
		m.find(Whole, m.account, "a request to %s has no event", in.profile)
	}
	for _, p := range in.payloads {
		var k *known
		if ids := quoted([]byte(p.Text)); len(ids) == 1 {
			k = m.events[ids[0]]
		}
		switch {
		case k == nil || k.Payload != p:
			m.find(Whole, m.account, "%s got %+v, which was not posted", in.profile, p)
		case k.owed[in.profile] == nil:
			m.find(OneEnd, k.EventID, "it went to %s, which it does not match", in.profile)
		case in.profile == ownURL && in.ownOf != k.EventID:
			m.find(Routed, k.EventID, "it went to the URL of %q", in.ownOf)
		default:
			k.owed[in.profile].answered(in)
			if in.profile != pull { // a confirmation can take any time
				k.answered = latest(k.answered, in.at.Add(in.after))
			}
		}
	}
}

func (o *owed) answered(in arrival) {
	if in.status == http.StatusOK {
		o.taken = append(o.taken, in.at)
	} else {
		o.failed = true
	}
}

// resent takes the answer to the resend of one delivery; previous is empty if it was refused.
func (m *model) resent(id, profile, previous string, unknown bool) {
	defer m.lock()()
	switch o := m.events[id].owed[profile]; {
	case o == nil: // reported by the look-up
	case previous != "" && isEnd(previous):
		o.resent.add(1, 1)
	case unknown:
		o.resent.add(0, 1)
	}
}

// catchingUp comes before a catch-up is asked for.
func (m *model) catchingUp() {
	defer m.lock()()
	for _, k := range m.events {
		if k.matches(late) && k.owed[late] == nil {
			k.owed[late] = &owed{}
		}
	}
}

func (m *model) startedCatchUp(a answer, id string) {
	defer m.lock()()
	m.catchUps[id] = a.asked
}

// erasing comes before an erasure is asked for.
func (m *model) erasing(selects func(event) bool) *erasure {
	defer m.lock()()
	x := &erasure{selects: selects, covers: map[string]bool{}}
	for id, k := range m.events {
		x.covers[id] = !k.system && selects(k.event)
	}
	m.erasures = append(m.erasures, x)
	return x
}

// erased takes the answer to an erasure, after tries with an unknown outcome.
func (m *model) erased(x *erasure, a answer, unknown int) {
	defer m.lock()()
	if unknown == 0 {
		x.selects = nil
	}
	if !a.ok() {
		x.covers = nil
		m.find(Served, m.account+" erasure", "%v", a)
		return
	}
	x.node, x.accepted = a.node, a.answered
	for id, covered := range x.covers {
		if k := m.events[id]; covered && k.erasure == nil && !k.inDoubt() {
			k.erasure = x
		}
	}
}

// erasuresDone says that all erasures were DONE at that time.
func (m *model) erasuresDone(at time.Time) {
	defer m.lock()()
	for _, x := range m.erasures {
		if x.done.IsZero() {
			x.done = at
		}
	}
}

// isErased reports whether a node, or any if it is empty, must treat the event as erased at that time.
func (m *model) isErased(k *known, node string, at time.Time) bool {
	x := k.erasure
	if x == nil || at.Before(x.accepted) {
		return false
	}
	return node == x.node || !x.done.IsZero() && at.After(x.done) || !m.cutOff(x.accepted, at)
}

// mayBeErased reports whether an erasure may have taken the event. Any may take a system event,
// which can derive from a selected one.
func (m *model) mayBeErased(k *known) bool {
	return slices.ContainsFunc(m.erasures, func(x *erasure) bool {
		return k.system || x.covers[k.EventID] || x.selects != nil && x.selects(k.event)
	})
}
