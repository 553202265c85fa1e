package books

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file is docs/reference/routing.md as a model. It shares no code with belfry's matching.

const (
	report  = "DELIVERY"
	inbound = "INBOUND_MESSAGE"
	// defaultGroup is that of subscriptions without a group, with the routing BEST.
	defaultGroup = "(default)"
)

// message is an event of an editor. Several may have one id.
type message struct {
	id, mark                    string // mark is in its payload, and in no other
	name, application, resource string
	word                        string // the first of its text
	amount                      int
	ownURL                      bool
	accepted                    time.Time
	parcels                     []*parcel
}

// body is the event without its id, as a preview takes it.
func (m *message) body() object {
	return object{
		"channel": "SMS", "event": m.name, "applicationId": m.application, "resource": m.resource,
		"payload": object{"mark": m.mark, "text": m.word + " please", "amount": m.amount},
	}
}

// endpoint is a profile from its creation to its deletion. One that is made again is another endpoint.
type endpoint struct {
	id, path                  string // path is that of its webhook, which no other endpoint has
	paused, disabled, deleted bool
	down                      bool      // its webhook refuses events
	brittle                   bool      // a delivery has one attempt
	ages                      bool      // it has maxAge
	pulls                     bool      // it is polled, unless it is down
	stamp                     int       // what its transform adds to payloads; it only rises
	switched                  time.Time // when it was last enabled or disabled
}

func (p *endpoint) halted() bool { return p.paused || p.disabled }

// route is the path of one of its operations in the API.
func (p *endpoint) route(operation string) string {
	return "/events/1/profiles/" + p.id + "/" + operation
}

// conditions are what an edit of a subscription can change. Zero values take everything.
type conditions struct {
	group, name, application, resource, keyword string
	above                                       int // the filter takes greater amounts
}

// subscription is one from its creation to its deletion.
type subscription struct {
	conditions

	id      string
	to      *endpoint
	made    time.Time
	edited  time.Time // or made
	deleted bool
}

func (s *subscription) body() object {
	o := object{"events": []string{}, "profile": object{"profileId": s.to.id}}
	for field, value := range map[string]string{"events": s.name, "resources": s.resource, "keywords": s.keyword} {
		if value != "" {
			o[field] = []string{value}
		}
	}
	if s.group != "" {
		o["subscriptionGroupId"] = s.group
	}
	if s.application != "" {
		o["criteria"] = []object{{"applicationId": s.application}}
	}
	if s.above > 0 {
		o["filter"] = fmt.Sprintf("payload.amount > %d", s.above)
	}
	return o
}

func (s *subscription) matches(m *message) bool { return !s.to.disabled && s.asksFor(m) }

// asksFor is matches, whatever the state of the endpoint.
func (s *subscription) asksFor(m *message) bool {
	fits := func(want, got string) bool { return want == "" || want == got }
	return !m.ownURL && m.amount > s.above &&
		fits(s.name, m.name) && fits(s.application, m.application) && fits(s.resource, m.resource) &&
		(m.name != inbound || fits(s.keyword, strings.ToUpper(strings.Trim(m.word, "!,"))))
}

// rank is higher for the better of two subscriptions that match.
func (s *subscription) rank(m *message) (rank int) {
	for _, by := range []bool{s.keyword != "" && m.name == inbound, s.resource != "", s.application != "", s.above > 0, s.name != ""} {
		rank *= 2
		if by {
			rank++
		}
	}
	return rank
}

// routing is the configuration of an account.
type routing struct {
	best          bool
	endpoints     []*endpoint
	subscriptions []*subscription // oldest first
}

// groupOf is empty for a subscription that competes with none.
func (r *routing) groupOf(s *subscription) string {
	if s.group == "" && r.best {
		return defaultGroup
	}
	return s.group
}

func (r *routing) matching(m *message) []*subscription {
	return only(r.subscriptions, func(s *subscription) bool { return s.matches(m) })
}

// winners returns the subscriptions that get an event.
func (r *routing) winners(m *message) []*subscription {
	matching, leading := r.matching(m), map[string]*subscription{}
	for _, s := range matching {
		if rival := leading[r.groupOf(s)]; rival == nil || s.rank(m) > rival.rank(m) {
			leading[r.groupOf(s)] = s
		}
	}
	return only(matching, func(s *subscription) bool { return r.groupOf(s) == "" || leading[r.groupOf(s)] == s })
}

// route returns the delivery that an endpoint would get of an event now, or nil.
func (r *routing) route(m *message, to *endpoint) *parcel {
	own := func(s *subscription) bool { return s.to == to }
	d := &parcel{of: m, to: to, in: r, won: map[*subscription]string{}, status: pending}
	for _, s := range only(r.winners(m), own) {
		d.matched = latest(d.matched, s.edited)
		if d.won[s] = r.groupOf(s); d.won[s] != "" {
			d.rivals = append(d.rivals, only(r.matching(m), func(x *subscription) bool { return r.groupOf(x) == d.won[s] })...)
		}
	}
	if len(d.won) == 0 {
		return nil
	}
	return d
}

// parcel is a delivery of a message.
type parcel struct {
	of       *message
	to       *endpoint
	in       *routing
	won      map[*subscription]string // its subscriptions, with the groups that they had then
	doubtful []*subscription          // of those, the ones that a recovery may have left out
	rivals   []*subscription          // all in its groups that matched
	standIns []*subscription          // those that it has passed to until it is delivered, see passOn
	matched  time.Time                // the last edit of its subscriptions, when it was made
	original bool                     // no job has made it
	lapsed   bool                     // it was unwanted at some time since it last became pending, and so may die
	// id and status are as last listed.
	id, status string
	// Of when it last became pending: the time, the endpoint's stamp, and the requests that had come before.
	since  time.Time
	stamp  int
	before visits
}

func (d *parcel) String() string { return d.of.mark + " to " + d.to.path }

// wanted reports whether it can be sent: one of its subscriptions is left, or any of its endpoint asks for its event now.
func (d *parcel) wanted() bool {
	asks := func(s *subscription) bool { return s.to == d.to && s.asksFor(d.of) }
	return d.of.ownURL || !d.to.deleted && (d.subscribed() || slices.ContainsFunc(d.in.subscriptions, asks))
}

func (d *parcel) subscribed() bool {
	for s := range d.won {
		if !s.deleted {
			return true
		}
	}
	return d.status != delivered && slices.ContainsFunc(d.standIns, func(s *subscription) bool { return !s.deleted })
}

// passOn gives a delivery that is resent from the history to the subscriptions of its endpoint that ask for its event,
// if its own are deleted and others have their ids. They have won it in no group. The history takes those that were
// made after the delivery was matched for namesakes, so these count only while the outbox has it.
func (d *parcel) passOn() {
	d.standIns = nil
	if d.of.ownURL {
		return
	}
	for s := range d.won {
		if !s.deleted || !slices.ContainsFunc(d.in.subscriptions, func(x *subscription) bool { return x.id == s.id }) {
			return
		}
	}
	matched := d.matched
	if d.original {
		matched = d.of.accepted
	}
	for _, s := range d.in.subscriptions {
		switch {
		case s.to != d.to || !s.asksFor(d.of):
		case s.made.After(matched):
			d.standIns = append(d.standIns, s)
		default:
			d.won[s] = ""
		}
	}
}

// mortal reports whether it can die while it waits.
func (d *parcel) mortal() bool { return d.to.brittle || d.to.ages || d.lapsed }

func (d *parcel) waits() bool { return !isEnd(d.status) && d.wanted() }

// arrives reports whether it is delivered, or waits and cannot die.
func (d *parcel) arrives() bool {
	return d.status == delivered || d.waits() && !d.mortal()
}

// doomed reports whether it is about to become a dead letter, or to be dropped with its endpoint.
func (d *parcel) doomed() bool { return !isEnd(d.status) && !d.wanted() }

// standing returns the delivery that has brought an event to an endpoint or still can, or nil.
func (m *message) standing(to *endpoint) *parcel {
	for _, d := range m.parcels {
		if d.to == to && (d.status == delivered || d.wanted()) {
			return d
		}
	}
	return nil
}

// servedElsewhere reports whether each group that has a new delivery has given its event to an endpoint with
// another id.
func (r *routing) servedElsewhere(fresh *parcel) (surely, maybe bool) {
	surely, maybe = true, true
	for s := range fresh.won {
		sure, possible := r.served(fresh, s)
		surely, maybe = surely && sure, maybe && possible
	}
	return surely, maybe
}

// served is that for one of its subscriptions. It is open if the other delivery may die before the job looks, or if
// its subscription has joined the group since. A subscription that lost the event has not missed it, unless it has changed.
func (r *routing) served(fresh *parcel, s *subscription) (sure, possible bool) {
	group, steady := fresh.won[s], latest(s.edited, s.to.switched).Before(fresh.of.accepted)
	for _, d := range fresh.of.parcels {
		if d.to.id == fresh.to.id || d.status != delivered && !d.waits() {
			continue
		}
		lost := d.original && slices.Contains(d.rivals, s)
		for winner, then := range d.won {
			sure = sure || d.arrives() && !slices.Contains(d.doubtful, winner) && (group != "" && then == group || lost && steady)
			possible = possible || lost || group != "" && (then == group || !winner.deleted && r.groupOf(winner) == group)
		}
	}
	return sure, possible
}

// narrow makes a new delivery that of a recovery, which is not for subscriptions whose groups were served elsewhere.
func (r *routing) narrow(fresh *parcel) {
	for s := range fresh.won {
		switch sure, possible := r.served(fresh, s); {
		case sure:
			delete(fresh.won, s)
		case possible:
			fresh.doubtful = append(fresh.doubtful, s)
		}
	}
	if len(fresh.won) == 1 { // if it is made at all, then for that one
		fresh.doubtful = nil
	}
}

// only returns those of all that fit, in a new slice.
func only[T any](all []T, fits func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !fits(x) })
}
