package index

import (
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// Matching returns the sorted ids of a profile's subscriptions that match an event, whatever their rank in a group
// and the state of the profile. A filter that fails does not match. With a nil f, all filters pass.
func (t *Table) Matching(profileID string, e *event.Event, f *Filters) (ids []string) {
	s, _ := t.shard(model.AccountOf(e.Account), shardOf(e))
	if s == nil {
		return nil
	}
	word, short := notInbound, ""
	if s.readsWord(e) {
		message := e.Text()
		word, short = routing.FirstWord(message), routing.ShortWord(message)
	}
	refs := s.candidates(nil, t.hash, e, word, short)
	slices.Sort(refs)
	q := search{event: e, filters: f}
	for _, ref := range slices.Compact(refs) {
		c := candidate{filtered: s.records.at(ref)}
		if profile, id := c.target(); profile == profileID && c.matches(e, word, short) && (f == nil || q.passes(c.filtered)) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Wants reports whether Matching finds a subscription. With a nil f it does not read the payload, and reports whether
// one may match.
func (t *Table) Wants(profileID string, e *event.Event, f *Filters) bool {
	if s, _ := t.shard(model.AccountOf(e.Account), shardOf(e)); f == nil && s != nil && s.readsWord(e) {
		return true
	}
	return len(t.Matching(profileID, e, f)) > 0
}

// Planned is a table with changes of one account's subscriptions that have not been made yet.
type Planned struct {
	now, put *Table
	replaced map[[2]string]bool // by channel and id
}

// Planned returns the table with the changes, of which only those of subscriptions count.
func (t *Table) Planned(changes []model.ObjectOutcome) *Planned {
	u := New().update(nil) // only the Index of t may edit a copy of t
	p := &Planned{now: t, put: &u.t, replaced: map[[2]string]bool{}}
	for _, c := range changes {
		if s, ok := c.Before.(model.Subscription); ok {
			p.replaced[[2]string{s.Channel, s.ID}] = true
		}
		if s, ok := c.After.(model.Subscription); ok {
			u.put(&s)
		}
	}
	return p
}

// Matching returns the result of Table.Matching before the changes, and whether any subscription matches after them.
func (p *Planned) Matching(profileID string, e *event.Event, f *Filters) (before []string, after bool) {
	before = p.now.Matching(profileID, e, f)
	stays := func(id string) bool { return !p.replaced[[2]string{e.Channel, id}] }
	return before, slices.ContainsFunc(before, stays) || p.put.Wants(profileID, e, f)
}
