package index

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// maxExplained is how many values a reason lists; the rest is counted.
const maxExplained = 5

// Explain says why e does not go to s: one sentence for each part that does not
// match, in the order of the members, with what the part wants and what the
// event has. It ignores whether the profile is disabled. A filter runs as a part of f.Work.
//
// It reads the subscription itself, not the packed record, so that tests can
// compare the two.
//
// INV index-explain-agrees: there are no reasons exactly when a table of s
// matches e.
func (f *Filters) Explain(s *model.Subscription, e *event.Event) (reasons []string) {
	if s.Account != e.Account {
		return []string{"account: belongs to another account"} // do not reveal anything about it
	}
	if s.Channel != e.Channel {
		reasons = append(reasons, "channel: expected "+s.Channel+"; got "+e.Channel)
	}
	for _, r := range []string{
		explainPlatform(s, e), explainEvents(s, e.Name), explainCriteria(s.Criteria, e),
		explainResources(s.Resources, e.Resource), explainList("users", s.Users, e.User), explainKeywords(s, e),
	} {
		if r != "" {
			reasons = append(reasons, r)
		}
	}
	if len(reasons) == 0 && s.Filter != "" { // as in a table, only after all else has matched
		if why := expr.NewFilter(s.Filter).Explain(f.Work.Input(e)); why != "" {
			reasons = append(reasons, "filter: "+why)
		}
	}
	return reasons
}

func explainEvents(s *model.Subscription, name string) string {
	if len(s.Events) == 0 || slices.ContainsFunc(s.Events, func(r model.EventRef) bool { return selectorOf(s.Channel, r.Event).covers(name) }) {
		return ""
	}
	var names []string
	seen := map[string]bool{}
	for _, r := range s.Events {
		if !seen[r.Event] { // two formats of one event are one entry
			names, seen[r.Event] = append(names, r.Event), true
		}
	}
	return "events: expected " + several(names, ", ") + "; got " + name
}

func explainCriteria(cs []model.Criterion, e *event.Event) string {
	if len(cs) == 0 {
		return ""
	}
	wants := make([]string, len(cs))
	for i, c := range cs {
		if (c.ApplicationID == "" || c.ApplicationID == e.ApplicationID) &&
			(c.EntityID == "" || c.EntityID == e.EntityID) &&
			(c.CallsConfigurationID == "" || c.CallsConfigurationID == e.CallsConfigurationID) {
			return ""
		}
		wants[i] = tuple(c)
	}
	has := tuple(model.Criterion{ApplicationID: e.ApplicationID, EntityID: e.EntityID, CallsConfigurationID: e.CallsConfigurationID})
	if has == "" {
		has = "none of them"
	}
	return "criteria: expected " + several(wants, " or ") + "; got " + has
}

// tuple names the members of c that are set.
func tuple(c model.Criterion) string {
	var parts []string
	for _, m := range []struct{ name, value string }{
		{"applicationId", c.ApplicationID}, {"entityId", c.EntityID}, {"callsConfigurationId", c.CallsConfigurationID},
	} {
		if m.value != "" {
			parts = append(parts, m.name+" "+strconv.Quote(m.value))
		}
	}
	return strings.Join(parts, " with ")
}

func explainKeywords(s *model.Subscription, e *event.Event) string {
	keywords := routing.Keywords(s)
	if len(keywords) == 0 || e.Name != routing.InboundMessage {
		return ""
	}
	var got []string
	for _, word := range []string{routing.FirstWord(e.Text()), routing.ShortWord(e.Text())} {
		if slices.Contains(keywords, word) {
			return ""
		}
		if word != "" {
			got = append(got, strconv.Quote(word))
		}
	}
	const none = "no word in text, message.text, content[].text or message[].value"
	return "keywords: expected " + several(s.Keywords, ", ") + "; got " + cmp.Or(strings.Join(slices.Compact(got), " or "), none)
}

func explainResources(wanted []string, resource string) string {
	if slices.ContainsFunc(wanted, func(w string) bool { return model.SameResource(w, resource) }) {
		return ""
	}
	return explainList("resources", wanted, resource)
}

func explainList(part string, wanted []string, value string) string {
	if len(wanted) == 0 || slices.Contains(wanted, value) {
		return ""
	}
	quoted := make([]string, len(wanted))
	for i, w := range wanted {
		quoted[i] = orNone(w)
	}
	return part + ": expected " + several(quoted, ", ") + "; got " + orNone(value)
}

// orNone quotes a value; an empty one stands for an event without one.
func orNone(v string) string {
	if v == "" {
		return "none"
	}
	return strconv.Quote(v)
}

// several lists the first values and counts the rest.
func several(values []string, between string) string {
	if len(values) <= maxExplained {
		return strings.Join(values, between)
	}
	return strings.Join(values[:maxExplained], between) + " and " + strconv.Itoa(len(values)-maxExplained) + " more"
}
