package routing

import (
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// field is a condition by which a Set tells subscriptions apart.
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

	fields = 8
)

// No keyword is empty or begins with a space.
const (
	// notInbound is the keyword key of the events that keywords do not apply to.
	notInbound = ""
	// shortened begins the key of a keyword's ShortWord.
	shortened = " "
)

// keys returns the keys under which r is found, or none if it may match whatever the field has.
func (r *rival) keys(f field) (keys []string) {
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
		keys = r.wordKeys()
	case fieldEvent:
		for _, e := range r.Events {
			if _, isPattern := model.EventPrefix(e.Event); isPattern {
				return nil
			}
			keys = append(keys, e.Event)
		}
	case fieldFilter:
		if r.Filter != "" {
			keys = []string{r.Filter}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func (r *rival) wordKeys() []string {
	keys := slices.Clone(r.words)
	for _, word := range r.words {
		switch short := ShortWord([]byte(word + " A")); {
		case short != ShortWord([]byte(word+" B")): // an emoji, which any keyword can follow
			return nil
		case short != "":
			keys = append(keys, shortened+short)
		}
	}
	if len(keys) > 0 && !slices.Equal(r.keys(fieldEvent), []string{InboundMessage}) {
		keys = append(keys, notInbound)
	}
	return keys
}

// sought returns the keys of the subscriptions that r may overlap with, or none if any may.
func (r *rival) sought(f field) []string {
	if f == fieldFilter { // different filters can both pass
		return nil
	}
	keys := r.keys(f)
	if f == fieldKeyword { // STOP meets STOP.1 and STOP.2, which do not meet each other
		for i, key := range keys {
			keys[i] = strings.TrimPrefix(key, shortened)
			keys = append(keys, shortened+key)
		}
	}
	return keys
}

// key returns the key of the subscriptions that may match p, which has no short word and passes one filter.
func (p Probe) key(f field, filter string) string {
	if p.Event != InboundMessage {
		p.Word = notInbound
	}
	return [fields]string{p.EntityID, p.ApplicationID, p.CallsConfigurationID, model.ResourceKey(p.Resource), p.User, p.Word, p.Event, filter}[f]
}
