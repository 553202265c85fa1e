package index

import (
	"cmp"
	"slices"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// Loss says why a subscription that matches an event does not get it.
type Loss struct {
	// Winner is the subscription that does, and Why the rule, as in routing.Rank.Why.
	Winner, Why string
}

// Preview is MatchWith that also returns, by id, the subscriptions that rank below the winner of their
// group. Their filters are not evaluated.
func (t *Table) Preview(e *event.Event, f *Filters) ([]Target, map[string]Loss) {
	q := search{table: t, event: e, filters: f, lost: map[string]Loss{}}
	return q.targets(nil), q.lost
}

// Gives reports whether a subscription gets an event, assuming that its own profile is enabled. It
// evaluates only the filters of that subscription's group.
func (t *Table) Gives(subscriptionID string, e *event.Event, f *Filters) bool {
	q := search{table: t, event: e, filters: f, only: subscriptionID}
	return slices.ContainsFunc(q.decide(nil), func(r record) bool { return r.id() == subscriptionID })
}

// ReadsPayload reports whether the result of Gives may depend on the event's payload.
func (t *Table) ReadsPayload(subscriptionID string, e *event.Event) bool {
	f := Filters{asking: true}
	t.Gives(subscriptionID, e, &f)
	s, _ := t.shard(model.AccountOf(e.Account), e.Channel)
	return f.found || s != nil && s.readsWord(e)
}

// search decides which subscriptions get one event.
type search struct {
	table   *Table
	event   *event.Event
	filters *Filters
	only    string          // see Gives; empty: all subscriptions
	lost    map[string]Loss // see Preview; nil: not wanted

	account string
}

// candidate is a subscription that matches an event if its filter passes.
type candidate struct {
	filtered
	group string
	rank  routing.Rank
	step  uint16 // model.Meta.CreatedStep
}

// targets appends the result of decide to dst, by profile.
func (q *search) targets(dst []Target) []Target {
	var buf [16]record
	found := q.decide(buf[:0])
	if len(found) == 0 {
		return dst
	}
	if len(found) > 1 {
		sortRecords(found)
	}
	return q.table.targets(dst, q.account, found)
}

// decide appends the subscriptions that get the event, some possibly more than once.
//
// INV index-one-decision: posting, catching up and the preview all decide here.
func (q *search) decide(found []record) []record {
	q.account = model.AccountOf(q.event.Account)
	s, _ := q.table.shard(q.account, q.event.Channel)
	if s == nil {
		return found
	}
	rivals := make([]candidate, 0, 4)
	s.candidates(q.table.hash, q.event, func(c candidate) {
		switch {
		case c.group != "" || s.best:
			rivals = append(rivals, c)
		case (q.only == "" || q.only == c.id()) && q.passes(c.filtered):
			found = append(found, c.record)
		}
	})
	if len(rivals) > 1 {
		slices.SortFunc(rivals, compareCandidates)
		rivals = slices.Compact(rivals)
	}
	for len(rivals) > 0 {
		n := 1
		for n < len(rivals) && rivals[n].group == rivals[0].group {
			n++
		}
		found, rivals = q.winner(found, rivals[:n]), rivals[n:]
	}
	return found
}

// winner appends the winner of a sorted group, if it has one.
//
// INV index-winner-keeps: the state of a profile never passes an event to a rival, unless a person
// has disabled that profile.
func (q *search) winner(found []record, group []candidate) []record {
	if q.only != "" {
		group = group[:slices.IndexFunc(group, func(c candidate) bool { return c.id() == q.only })+1]
	}
	for i, c := range group {
		profile, id := c.target()
		if id != q.only && q.table.intake(q.account, profile) == model.IntakeSkip || !q.passes(c.filtered) {
			continue
		}
		if q.lost != nil {
			for _, loser := range group[i+1:] {
				q.lost[loser.id()] = Loss{id, c.rank.Why(loser.rank)}
			}
		}
		return append(found, c.record)
	}
	return found
}

func (q *search) passes(r filtered) bool { return r.filter == nil || q.filters.pass(r, q.event) }

// compareCandidates orders by group, and then from the best match to the worst.
func compareCandidates(a, b candidate) int {
	if c := cmp.Or(strings.Compare(a.group, b.group), cmp.Compare(b.rank, a.rank)); c != 0 {
		return c
	}
	if c := cmp.Or(cmp.Compare(a.created(), b.created()), cmp.Compare(a.step, b.step)); c != 0 {
		return c
	}
	return strings.Compare(a.id(), b.id())
}
