package routing

import (
	"math"
	"slices"

	"example.com/belfry/fsm/model"
)

// field is a condition of subscriptions by which a Set indexes them.
type field int

const (
	fieldEntity field = iota
	fieldApplication
	fieldCalls
	fieldResource
	fieldUser
	fieldKeyword
	fieldEvent
	fieldFilter
	fieldRank

	fields = 9
)

// Special index keys of fieldKeyword. They cannot collide with a keyword, since none is empty or
// begins with a space.
const (
	// notInbound is the keyword key of the events that keywords do not apply to.
	notInbound = ""
	// shortened begins the key of a keyword's ShortWord.
	shortened = " "
	// anyEmoji is the key of keywords that are emoji, after which a message's next word is its
	// ShortWord. afterEmoji is the key of the keywords that can be that next word.
	anyEmoji, afterEmoji = "  emoji", "  word"
)

// search is a query of the index. For a field it returns the whole keys and the key prefixes to look
// up. If it returns no keys, the field rules no subscription out.
type search func(field) (keys, prefixes []string)

// keys returns the index keys of r in a field, or none if r may match any value there.
func (r *candidate) keys(f field) (keys []string) {
	switch f {
	case fieldEntity, fieldApplication, fieldCalls:
		for _, c := range r.Criteria {
			keys = append(keys, Probe{Criterion: c}.key(f, ""))
		}
		if slices.Contains(keys, "") {
			return nil
		}
	case fieldResource:
		for _, resource := range r.Resources {
			keys = append(keys, model.ResourceKey(resource))
		}
	case fieldUser:
		keys = slices.Clone(r.Users)
	case fieldKeyword:
		keys, _ = r.wordKeys()
	case fieldEvent:
		for _, e := range r.Events {
			keys = append(keys, eventKey(e.Event))
		}
	case fieldFilter:
		if r.Filter != "" {
			keys = []string{r.Filter}
		}
	case fieldRank:
		for _, rank := range r.ranks() {
			keys = append(keys, rank.key())
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func (r Rank) key() string { return string([]byte{byte(r)}) }

// ranks returns every rank with which r can match, and perhaps more.
func (r *candidate) ranks() (ranks []Rank) {
	always := ByResource.If(len(r.Resources) > 0) | ByUser.If(len(r.Users) > 0) | ByFilter.If(r.Filter != "")
	for _, e := range orDefault(r.Events, model.EventRef{Event: "*"}) {
		_, isPattern := model.EventPrefix(e.Event)
		byWord := ByKeyword.If(len(r.words) > 0 && (isPattern || e.Event == InboundMessage))
		for _, c := range orDefault(r.Criteria, model.Criterion{}) {
			rank := always | OfCriterion(c) | ByEventName.If(!isPattern)
			ranks = append(ranks, rank|byWord, rank|byWord.If(!isPattern))
		}
	}
	slices.Sort(ranks)
	return slices.Compact(ranks)
}

// wordKeys returns the index keys of r's keywords, and the keys to look up to find the subscriptions
// whose keywords may match the same message.
func (r *candidate) wordKeys() (own, sought []string) {
	for _, word := range r.words {
		// STOP overlaps with STOP.1 and STOP.2, which do not overlap with each other.
		own, sought = append(own, word), append(sought, word, shortened+word)
		switch short := ShortWord([]byte(word + " A")); {
		case short != ShortWord([]byte(word+" B")):
			own, sought = append(own, anyEmoji), append(sought, afterEmoji)
		case short != "":
			own, sought = append(own, shortened+short), append(sought, short)
		}
		if ShortWord([]byte("👍 "+word)) == word {
			own, sought = append(own, afterEmoji), append(sought, anyEmoji)
		}
	}
	if len(own) > 0 && !slices.Equal(r.keys(fieldEvent), []string{eventKey(InboundMessage)}) {
		own, sought = append(own, notInbound), append(sought, notInbound)
	}
	return own, sought
}

// eventKey returns the index key of an event name or pattern. It is a prefix of the key of every name
// and pattern that the event covers.
func eventKey(event string) string {
	if prefix, isPattern := model.EventPrefix(event); isPattern {
		return prefix
	}
	return event + " "
}

// covering appends the keys of the names and patterns that cover an event name or pattern.
func covering(keys []string, event string) []string {
	key := eventKey(event)
	for n := range len(key) + 1 {
		keys = append(keys, key[:n])
	}
	return keys
}

// search is the index query for the subscriptions that r may overlap with.
func (r *candidate) search(f field) (keys, prefixes []string) {
	switch f {
	case fieldEntity, fieldApplication, fieldCalls, fieldResource, fieldUser:
		keys = r.keys(f)
	case fieldKeyword:
		_, keys = r.wordKeys()
	case fieldEvent:
		for _, e := range r.Events {
			keys = covering(keys, e.Event)
			if prefix, isPattern := model.EventPrefix(e.Event); isPattern {
				keys, prefixes = keys[:len(keys)-1], append(prefixes, prefix) // the prefix finds the last key too
			}
		}
	case fieldFilter, fieldRank: // different ones can match the same event
	}
	slices.Sort(keys)
	return slices.Compact(keys), prefixes
}

// searchIf returns the query of candidate.search, narrowed to the subscriptions that can match with a
// rank for which wanted is true.
func (r *candidate) searchIf(wanted func(own, other Rank) bool) search {
	return func(f field) (keys, prefixes []string) {
		if f != fieldRank {
			return r.search(f)
		}
		keys = []string{""} // which nothing has, in case no rank is wanted
		ranks := r.ranks()
		for n := range math.MaxUint8 + 1 {
			other := Rank(n & math.MaxUint8)
			if slices.ContainsFunc(ranks, func(own Rank) bool { return wanted(own, other) }) {
				keys = append(keys, other.key())
			}
		}
		return keys, nil
	}
}

// search returns the index query for the subscriptions that may match p, which must have no Short word
// and passes only the filter given.
func (p Probe) search(filter string) search {
	return func(f field) (keys, _ []string) {
		if f == fieldRank {
			return nil, nil
		}
		if f == fieldEvent {
			return covering(nil, p.Event), nil
		}
		return []string{p.key(f, filter)}, nil
	}
}

// key returns the index key of p's value in a field.
func (p Probe) key(f field, filter string) string {
	if p.Event != InboundMessage {
		p.Word = notInbound
	}
	return [fields]string{p.EntityID, p.ApplicationID, p.CallsConfigurationID, model.ResourceKey(p.Resource), p.User, p.Word, p.Event, filter}[f]
}
