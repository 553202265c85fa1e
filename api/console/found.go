package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// foundMost is how many results of each kind a search shows.
const foundMost = 6

// result is a place that a search leads to.
type result struct {
	Kind  string `json:"kind"`
	Label string `json:"label"`
	Href  string `json:"href"`
	// Key opens a screen after g.
	Key    string `json:"key,omitempty"`
	Detail string `json:"detail,omitempty"`
	// Account is set where it is not that of the page.
	Account string    `json:"account,omitempty"`
	At      time.Time `json:"at,omitzero"`
}

// foundKinds are the kinds of the API's results in words, with their screens.
var foundKinds = map[string]struct{ label, list string }{
	"account":      {"Account", "/accounts"},
	"subscription": {"Subscription", "/subscriptions"},
	"profile":      {"Profile", "/profiles"},
	"security":     {"Authentication setting", "/authentication"},
	"certificate":  {"Certificate", "/certificates"},
	"key":          {"API key", "/keys"},
	"user":         {"User", "/users"},
	"replay":       {"Replay", "/replays"},
	"dead-letter":  {"Dead letter", "/dead-letters"},
	"node":         {"Node", "/cluster"},
}

func (v *visit) results(found *client.SearchResults) []result {
	out := []result{}
	for _, o := range found.Objects {
		out = append(out, v.objectResult(o))
	}
	for _, f := range found.Events {
		row := eventRowOf(f.Event)
		out = append(out, v.resultIn(f.AccountID, result{
			Kind: "Event", Label: channelName(row.Channel) + " " + row.Name + " · " + cmp.Or(countWords(row.Counts), row.Without()),
			Detail: row.ID, Href: at("/events/{}", row.ID), At: row.At,
		}))
	}
	return out
}

func (v *visit) objectResult(o client.FoundObject) result {
	kind := foundKinds[o.Kind]
	r := result{Kind: kind.label, Label: cmp.Or(o.Name, o.ID), Detail: o.URL, Href: at(kind.list+"/{}", o.ID)}
	if o.Name != "" {
		r.Detail = o.ID
	}
	switch o.Kind {
	case "subscription":
		r.Href, r.Detail = at("/subscriptions/{}/{}", o.Channel, o.ID), strings.TrimSuffix(channelName(o.Channel)+" · "+r.Detail, " · ")
	case "node":
		r.Href = at(kind.list)
	case "account":
		if o.ID != v.caller.AccountID { // who looks for a customer wants to see how they are doing
			r.Href = inAccount(o.ID, at("/"))
		}
		return r
	}
	return v.resultIn(o.AccountID, r)
}

// resultIn has a result open in its account.
func (v *visit) resultIn(account string, r result) result {
	if account != "" && account != v.caller.AccountID {
		r.Account, r.Href = account, inAccount(account, r.Href)
	}
	return r
}

// alsoFound is what a search of the event list finds besides its rows: objects, events of
// other accounts, and those that a list has not reached or has filtered out altogether.
func (v *visit) alsoFound(text string, list *client.EventList) ([]result, error) {
	short := len(list.Events) == 0 || len(list.Events) < pageSize && list.NextCursor != ""
	search := client.Search{Text: text, Limit: foundMost}
	if !short && !v.can(model.ScopeAdminEvents) {
		search.Only = client.OnlyObjects
	}
	found, err := v.api.Search(v.ctx(), search)
	found.Events = slices.DeleteFunc(found.Events, func(f client.FoundEvent) bool {
		listed := slices.ContainsFunc(list.Events, func(e client.EventSummary) bool { return e.ID == f.Event.ID })
		return f.AccountID == v.caller.AccountID && (listed || !short)
	})
	return v.results(&found), err
}

// moreEvents leads to the event lists of the accounts in which something was found.
func (v *visit) moreEvents(text string, found []client.FoundEvent) (lists []result) {
	list := result{Kind: "Page", Label: "All events with “" + text + "”", Href: address(at("/events"), url.Values{"q": {text}})}
	for _, f := range found {
		if r := v.resultIn(f.AccountID, list); !slices.Contains(lists, r) {
			lists = append(lists, r)
		}
	}
	if lists == nil {
		return []result{list}
	}
	return lists
}
