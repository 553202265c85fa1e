package endpoint

import (
	"slices"
	"strings"

	"example.com/belfry/api/client"
)

// Conditions are what a subscription asks of an event besides its type.
type Conditions struct {
	criteria                   []client.Criterion
	resources, users, keywords []string
	// Filter is an expression over the event.
	Filter string
}

// ConditionsOf returns those of s.
func ConditionsOf(s client.ChannelSubscription) Conditions {
	return Conditions{s.Criteria, s.Resources, s.Users, s.Keywords, s.Filter}
}

// Conditions returns all that the subscriptions of e have, which a newly selected channel gets. differ
// reports that two have different ones of a kind, so that no subscription can have both.
//
// INV console-endpoint-conditions: a new channel receives nothing that a condition of the endpoint keeps out.
func (e Endpoint) Conditions() (all Conditions, differ bool) {
	for _, s := range e.Subscriptions {
		agree := []bool{
			unite(&all.criteria, s.Criteria), unite(&all.resources, s.Resources), unite(&all.users, s.Users), unite(&all.keywords, s.Keywords),
			all.Filter == "" || s.Filter == "" || all.Filter == s.Filter,
		}
		if slices.Contains(agree, false) {
			return Conditions{}, true
		}
		if s.Filter != "" {
			all.Filter = s.Filter
		}
	}
	return all, false
}

// unite takes other for an empty list, and reports whether the two do not contradict each other.
func unite[T comparable](list *[]T, other []T) bool {
	if len(*list) == 0 {
		*list = other
	}
	return implied(other, *list)
}

// implied reports whether a list is empty, which is no condition, or has the same items as another.
func implied[T comparable](list, by []T) bool {
	has := func(a, b []T) bool { return !slices.ContainsFunc(b, func(x T) bool { return !slices.Contains(a, x) }) }
	return len(list) == 0 || has(list, by) && has(by, list)
}

// within reports whether c is empty, or one of the subscriptions has all of it.
func (c Conditions) within(subs []client.ChannelSubscription) bool {
	return !c.Any() || slices.ContainsFunc(subs, func(s client.ChannelSubscription) bool {
		return implied(c.criteria, s.Criteria) && implied(c.resources, s.Resources) && implied(c.users, s.Users) && implied(c.keywords, s.Keywords) &&
			(c.Filter == "" || c.Filter == s.Filter)
	})
}

// on returns s with these conditions.
func (c Conditions) on(s client.ChannelSubscription) client.ChannelSubscription {
	s.Criteria, s.Resources, s.Users, s.Keywords, s.Filter = c.criteria, c.resources, c.users, c.keywords, c.Filter
	return s
}

// ofSender reports whether c asks for something that only the sender of an event can give it.
func (c Conditions) ofSender() bool { return len(c.criteria)+len(c.resources)+len(c.users) > 0 }

// Any reports whether there is a condition.
func (c Conditions) Any() bool { return c.ofSender() || len(c.keywords) > 0 || c.Filter != "" }

// Words returns one phrase for each kind of condition. An event must meet all of them.
func (c Conditions) Words() (out []string) {
	var criteria []string
	for _, k := range c.criteria {
		var parts []string
		for _, p := range [][2]string{{"application", k.ApplicationID}, {"entity", k.EntityID}, {"calls configuration", k.CallsConfigurationID}} {
			if p[1] != "" {
				parts = append(parts, p[0]+" "+p[1])
			}
		}
		if len(parts) == 0 {
			parts = []string{"any application"}
		}
		criteria = append(criteria, strings.Join(parts, " with "))
	}
	add := func(kind string, values ...string) {
		if text := strings.Join(values, " or "); text != "" {
			out = append(out, kind+text)
		}
	}
	add("", criteria...)
	add("resource ", c.resources...)
	add("user ", c.users...)
	add("inbound messages that begin with ", c.keywords...)
	add("filter ", c.Filter)
	return out
}
