package routing

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// maxComparisons bounds the work of Shadowing, in comparisons of an event with a value of a subscription.
const maxComparisons = 2_000_000

// otherValue stands, in a Probe, for every value that no subscription names.
const otherValue = "\x00"

// Overlap is a pair of subscriptions in one group that can match the same event.
type Overlap struct {
	// Group is empty for the default group.
	Group         string
	Winner, Loser *model.Subscription
	// Why is the rule that decides, as in Score.Why.
	Why string
}

// Overlaps yields the overlaps among an account's subscriptions, assuming that filters pass. A pair
// comes twice if each wins some of the events. Of equal creation indexes, the first in subs is older.
func Overlaps(subs []model.Subscription, mode model.Routing) iter.Seq[Overlap] {
	return func(yield func(Overlap) bool) {
		older := NewSet(subs, mode)
		for _, r := range candidates(subs, mode) {
			for o := range older.overlaps(r, r.search, false) {
				if !yield(o) {
					return
				}
			}
			older.Add(r.at)
		}
	}
}

// Shadowing returns, if subs[i] can never win, one overlap for each subscription that takes its
// events. events are the event types of its channel. It returns nil if subs[i] can win, or if there
// are too many combinations to tell. Of equal creation indexes, the first in subs is older.
func Shadowing(subs []model.Subscription, i int, mode model.Routing, events []string) (lost []Overlap) {
	all := NewSet(subs, mode)
	for j := range subs {
		all.Add(j)
	}
	return all.Shadowing(i, events)
}

// Shadowing is the function [Shadowing] for a member of the set.
func (s *Set) Shadowing(i int, events []string) (lost []Overlap) {
	r, compared := candidateAt(s.subs, i), 0
	// Few others have its keywords, while all may share its other events.
	inbound, _ := r.covers(InboundMessage)
	if inbound && len(r.words) > 0 && len(events) > 1 && slices.Contains(events, InboundMessage) && s.Shadowing(i, []string{InboundMessage}) == nil {
		return nil
	}
	for p := range r.minimalProbes(events) {
		var near []*candidate
		for _, list := range s.group(r).narrow(nil, 0, p.search(r.Filter)) {
			for _, m := range list {
				if m.Filter == "" || m.Filter == r.Filter { // another filter may not pass
					near = append(near, m.candidate)
					compared += 1 + len(m.Events) + len(m.Criteria) + len(m.Resources) + len(m.Users) + len(m.words)
				}
			}
		}
		slices.SortFunc(near, byAge)
		winner, rank := best(near, p)
		if winner == nil || winner == r.Subscription || compared > maxComparisons {
			return nil
		}
		if !slices.ContainsFunc(lost, func(o Overlap) bool { return o.Winner == winner }) {
			own, _ := r.match(p)
			lost = append(lost, Overlap{r.GroupID, winner, r.Subscription, rank.Why(own)})
		}
	}
	return lost
}

// Winner returns the subscription of a group that gets an event, assuming that filters pass, or nil.
// Of equal creation indexes, the first in group is older.
func Winner(group []model.Subscription, mode model.Routing, p Probe) *model.Subscription {
	winner, _ := best(candidates(group, mode), p)
	return winner
}

func best(group []*candidate, p Probe) (winner *model.Subscription, highest Score) {
	for _, r := range group {
		if rank, ok := r.match(p); ok && (winner == nil || rank > highest) {
			winner, highest = r.Subscription, rank
		}
	}
	return winner, highest
}

// candidate is a subscription that competes with others in its group, with its folded keywords.
type candidate struct {
	*model.Subscription
	words []string
	// at is its position among all subscriptions, and added its position in the order of Set.Add.
	at, added int
}

func candidateAt(subs []model.Subscription, i int) *candidate {
	return &candidate{Subscription: &subs[i], words: Keywords(&subs[i]), at: i}
}

func byAge(a, b *candidate) int {
	return cmp.Or(cmp.Compare(a.CreatedIndex, b.CreatedIndex), cmp.Compare(a.CreatedStep, b.CreatedStep), cmp.Compare(a.at, b.at))
}

// candidates returns the subscriptions that compete, oldest first.
func candidates(subs []model.Subscription, mode model.Routing) (all []*candidate) {
	for i := range subs {
		if _, competes := Group(&subs[i], mode); competes {
			all = append(all, candidateAt(subs, i))
		}
	}
	slices.SortFunc(all, byAge)
	return all
}

// Probe is a synthetic event with which subscriptions are compared.
type Probe struct {
	// Word is a result of FirstWord.
	Event, Word, Resource, User string
	model.Criterion
	// Short is the ShortWord of the same message.
	Short string
}

// match returns the score with which r matches p, if its filter passes.
func (r *candidate) match(p Probe) (Score, bool) {
	byWord := p.Event == InboundMessage && len(r.words) > 0
	whole := byWord && slices.Contains(r.words, p.Word)
	if !r.admitsResource(p.Resource) || !admits(r.Users, p.User) || byWord && !whole && !slices.Contains(r.words, p.Short) {
		return 0, false
	}
	var rank Rank
	fits := len(r.Criteria) == 0
	for _, c := range r.Criteria {
		if merged(c, p.Criterion) == p.Criterion {
			fits, rank = true, max(rank, OfCriterion(c))
		}
	}
	covered, named := r.covers(p.Event)
	rank |= ByKeyword.If(byWord) | ByResource.If(len(r.Resources) > 0) | ByUser.If(len(r.Users) > 0) | ByFilter.If(r.Filter != "") | ByEventName.If(named)
	exact := ByKeyword.If(whole) | ByResource.If(slices.Contains(r.Resources, p.Resource))
	return rank.Score(exact), fits && covered
}

func (r *candidate) admitsResource(resource string) bool {
	return len(r.Resources) == 0 || slices.ContainsFunc(r.Resources, func(own string) bool { return model.SameResource(own, resource) })
}

// covers reports whether r subscribes to an event, and whether it does so by name instead of by a
// pattern.
func (r *candidate) covers(event string) (covered, named bool) {
	for _, e := range r.Events {
		if prefix, isPattern := model.EventPrefix(e.Event); isPattern {
			covered = covered || strings.HasPrefix(event, prefix)
		} else if e.Event == event {
			return true, true
		}
	}
	return covered || len(r.Events) == 0, false
}

// minimalProbes yields the events that r matches and that have no field which r does not require. More
// fields, or a less exact spelling, could only help the other subscriptions.
func (r *candidate) minimalProbes(events []string) iter.Seq[Probe] {
	resources, users, criteria := orDefault(r.Resources, otherValue), orDefault(r.Users, otherValue), orDefault(r.Criteria, model.Criterion{})
	return func(yield func(Probe) bool) {
		for _, event := range events {
			words := []string{otherValue}
			if covered, _ := r.covers(event); !covered {
				continue
			} else if event == InboundMessage {
				words = orDefault(r.words, otherValue)
			}
			for _, c := range criteria {
				for _, word := range words {
					for n := range len(resources) * len(users) {
						if !yield(Probe{event, word, resources[n/len(users)], users[n%len(users)], c, ""}) {
							return
						}
					}
				}
			}
		}
	}
}

// overlaps returns the overlaps of r with a younger subscription: at most one that r wins, and one
// that the younger one wins.
func (r *candidate) overlaps(younger *candidate) (found []Overlap) {
	for p := range r.sharedProbes(younger) {
		// A pattern, read as a name, stands for the events that it alone covers.
		for _, e := range slices.Concat(r.Events, younger.Events, []model.EventRef{{Event: InboundMessage}, {Event: otherValue}}) {
			p.Event = e.Event
			a, matchesA := r.match(p)
			b, matchesB := younger.match(p)
			o := Overlap{r.GroupID, r.Subscription, younger.Subscription, a.Why(b)}
			if b > a {
				o.Winner, o.Loser = o.Loser, o.Winner
			}
			if matchesA && matchesB && !slices.ContainsFunc(found, func(f Overlap) bool { return f.Winner == o.Winner }) {
				found = append(found, o)
			}
		}
	}
	return found
}

// sharedProbes yields probes, without an event name, that both subscriptions may match: first the
// probes that they match equally exactly, and then the probes that one of them matches more exactly.
func (r *candidate) sharedProbes(other *candidate) iter.Seq[Probe] {
	return func(yield func(Probe) bool) {
		resources := slices.Concat(r.exactResource(other), other.exactResource(r))
		if resource, same := shared(r.Resources, other.Resources); same {
			resources = slices.Insert(resources, 0, resource)
		}
		user, sameUser := shared(r.Users, other.Users)
		if len(resources) == 0 || !sameUser {
			return
		}
		word, _ := shared(r.words, other.words)
		for _, message := range slices.Concat([]Probe{{Word: word}}, r.exactWord(other), other.exactWord(r)) {
			for _, resource := range resources {
				for c := range sharedCriteria(r.Criteria, other.Criteria) {
					if !yield(Probe{Word: message.Word, Short: message.Short, Resource: resource, User: user, Criterion: c}) {
						return
					}
				}
			}
		}
	}
}

// exactResource returns at most one resource of r that the other has only in another spelling.
func (r *candidate) exactResource(other *candidate) []string {
	for _, resource := range r.Resources {
		if other.admitsResource(resource) && !admits(other.Resources, resource) {
			return []string{resource}
		}
	}
	return nil
}

// exactWord returns at most one message whose FirstWord is a keyword of r, while only its ShortWord is
// a keyword of the other.
func (r *candidate) exactWord(other *candidate) []Probe {
	for _, word := range r.words {
		// A second word is the short one if the first is an emoji.
		if ShortWord([]byte(word+" A")) == "" || admits(other.words, word) {
			continue
		}
		for _, short := range other.words {
			if ShortWord([]byte(word+" "+short)) == short {
				return []Probe{{Word: word, Short: short}}
			}
		}
	}
	return nil
}

// shared returns a value that both lists allow. An empty list allows every value.
func shared(a, b []string) (string, bool) {
	if len(a) == 0 {
		return orDefault(b, otherValue)[0], true
	}
	if i := slices.IndexFunc(a, func(v string) bool { return admits(b, v) }); i >= 0 {
		return a[i], true
	}
	return otherValue, false
}

// sharedCriteria yields the smallest sets of field values that satisfy a criterion of each list.
func sharedCriteria(as, bs []model.Criterion) iter.Seq[model.Criterion] {
	return func(yield func(model.Criterion) bool) {
		for _, a := range orDefault(as, model.Criterion{}) {
			for _, b := range orDefault(bs, model.Criterion{}) {
				if c := merged(a, b); c == merged(b, a) && !yield(c) {
					return
				}
			}
		}
	}
}

// merged returns a with its empty fields filled from b.
func merged(a, b model.Criterion) model.Criterion {
	return model.Criterion{
		ApplicationID: cmp.Or(a.ApplicationID, b.ApplicationID), EntityID: cmp.Or(a.EntityID, b.EntityID),
		CallsConfigurationID: cmp.Or(a.CallsConfigurationID, b.CallsConfigurationID),
	}
}

func admits(list []string, v string) bool { return len(list) == 0 || slices.Contains(list, v) }

// orDefault returns list or, if that is empty, a list of v alone.
func orDefault[T any](list []T, v T) []T {
	if len(list) == 0 {
		return []T{v}
	}
	return list
}
