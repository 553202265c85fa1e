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
	// Winner is the ID of the subscription that gets the event, and Why the rule that decided, as in
	// routing.Score.Why.
	Winner, Why string
}

// Preview is MatchWith that also returns, by id, the subscriptions that rank below the winner of their
// group. Their filters are not evaluated.
func (t *Table) Preview(e *event.Event, f *Filters) ([]Target, map[string]Loss) {
	q := search{event: e, filters: f, lost: map[string]Loss{}}
	return t.match(nil, &q), q.lost
}

// Gives reports whether a subscription gets an event, assuming that its own profile is enabled. It
// evaluates only the filters of that subscription's group.
func (t *Table) Gives(subscriptionID string, e *event.Event, f *Filters) bool {
	found := t.match(nil, &search{event: e, filters: f, only: subscriptionID})
	return len(found) > 0 && found[0].SubscriptionIDs[0] == subscriptionID && found[0].Undecided == nil
}

// ReadsPayload reports whether the result of Gives may depend on the event's payload.
func (t *Table) ReadsPayload(subscriptionID string, e *event.Event) bool {
	f := Filters{asking: true}
	t.Gives(subscriptionID, e, &f)
	s, _ := t.shard(model.AccountOf(e.Account), shardOf(e))
	return f.found || s != nil && s.readsWord(e)
}

// search is a query for the subscriptions that get one event.
type search struct {
	event   *event.Event
	filters *Filters
	only    string          // see Gives; empty: all subscriptions
	lost    map[string]Loss // see Preview; nil: not wanted
}

// candidate is a subscription that matches an event if its filter passes.
type candidate struct {
	filtered
	group string
	rank  routing.Rank
	exact routing.Rank // see routing.Rank.Score
	step  uint16       // model.Meta.CreatedStep
}

func (c *candidate) score() routing.Score { return c.rank.Score(c.exact) }

// match appends the targets of a search to dst.
//
// INV index-one-decision: posting, catching up and the preview all decide here.
func (t *Table) match(dst []Target, q *search) []Target {
	e := q.event
	account, word, short := model.AccountOf(e.Account), notInbound, ""
	s, _ := t.shard(account, shardOf(e))
	if s == nil {
		return dst
	}
	if s.readsWord(e) {
		message := e.Text()
		word, short = routing.FirstWord(message), routing.ShortWord(message)
	}
	refs := s.candidates(make([]uint32, 0, 16), t.hash, e, word, short)
	if len(refs) == 0 {
		return dst
	}
	found, rivals := make([]hit, 0, 8), make([]candidate, 0, 4)
	for _, ref := range refs {
		switch c := (candidate{filtered: s.records.at(ref)}); {
		case !c.matches(e, word, short), t.off > 0 && c.id() != q.only && t.skips(account, c.record):
		case len(refs) > 1 && (c.group != "" || s.best):
			rivals = append(rivals, c)
		case (q.only == "" || q.only == c.id()) && q.claims(c.filtered):
			found = append(found, hit{c.record, c.group})
		}
	}
	if found = q.winners(found, rivals); len(found) == 0 || q.filters.asking {
		return dst
	}
	if len(found) > 1 {
		slices.SortFunc(found, compareHits)
	}
	if q.filters.Failed != nil {
		found = q.filters.decided(found)
	}
	all := targets(dst, found, s.best)
	for i := len(dst); q.filters.Failed != nil && i < len(all); i++ {
		all[i].Undecided = q.filters.Failed[all[i].SubscriptionIDs[0]]
	}
	return all
}

// candidates appends the refs of the records that may match an event with these keywords.
func (s *shard) candidates(refs []uint32, h hasher, e *event.Event, word, short string) []uint32 {
	refs = s.posted(refs, h, e, word, 0)
	if short != "" {
		refs = s.posted(refs, h, e, short, byKeyword)
		slices.Sort(refs)
		refs = slices.Compact(refs) // a subscription with both words runs its filter once
	}
	return refs
}

// skips reports whether a person has disabled the profile of a subscription.
//
// INV index-winner-keeps: no other state of a profile passes an event to a rival.
func (t *Table) skips(account string, r record) bool {
	profile, _ := r.target()
	return t.intake(account, profile) == model.IntakeSkip
}

// winners appends the winner of each group.
func (q *search) winners(found []hit, rivals []candidate) []hit {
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
// INV index-failure-passes-nothing-on: a subscription whose filter fails keeps its rank, so no rival gets an event that
// may not be meant for it. It gives way only to a subscription of its own profile, which gets the event either way.
func (q *search) winner(found []hit, group []candidate) []hit {
	if q.only != "" {
		group = group[:slices.IndexFunc(group, func(c candidate) bool { return c.id() == q.only })+1]
	}
	for i, c := range group {
		if !q.claims(c.filtered) || q.filters.failed(c.record) != nil && q.staysWithProfile(c, group[i+1:]) {
			continue
		}
		for k := i + 1; q.lost != nil && k < len(group); k++ {
			q.lost[group[k].id()] = Loss{c.id(), c.score().Why(group[k].score())}
		}
		return append(found, hit{c.record, c.group})
	}
	return found
}

// staysWithProfile reports whether, without c, one of the rest of its group would deliver the event to the same profile.
func (q *search) staysWithProfile(c candidate, rest []candidate) bool {
	i := slices.IndexFunc(rest, func(next candidate) bool { return q.claims(next.filtered) })
	if i < 0 || q.filters.failed(rest[i].record) != nil {
		return false
	}
	own, _ := c.target()
	next, _ := rest[i].target()
	return own == next
}

// claims reports whether the filter of a subscription passes the event or fails.
func (q *search) claims(r filtered) bool { return q.passes(r) || q.filters.failed(r.record) != nil }

func (q *search) passes(r filtered) bool { return r.filter == nil || q.filters.pass(r, q.event) }

// compareCandidates orders by group, and then from the best match to the worst.
func compareCandidates(a, b candidate) int {
	if c := cmp.Or(strings.Compare(a.group, b.group), cmp.Compare(b.score(), a.score())); c != 0 {
		return c
	}
	if c := cmp.Or(cmp.Compare(a.created(), b.created()), cmp.Compare(a.step, b.step)); c != 0 {
		return c
	}
	return strings.Compare(a.id(), b.id())
}
