package events

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// FoundMost is how many results of each kind a search shows.
const FoundMost = 6

// Result is a place that a search leads to.
type Result struct {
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

func ResultsOf(v *web.Visit, found *client.SearchResults) []Result {
	out := []Result{}
	for _, o := range found.Objects {
		out = append(out, objectResult(v, o))
	}
	for _, f := range found.Events {
		row := EventRowOf(f.Event)
		out = append(out, resultIn(v, f.AccountID, Result{
			Kind: "Event", Label: web.ChannelName(row.Channel) + " " + row.Name + " · " + cmp.Or(countWords(row.Counts), row.Without()),
			Detail: row.ID, Href: web.At("/events/{}", row.ID), At: row.At,
		}))
	}
	return out
}

func objectResult(v *web.Visit, o client.FoundObject) Result {
	kind := foundKinds[o.Kind]
	r := Result{Kind: kind.label, Label: cmp.Or(o.Name, o.ID), Detail: o.URL, Href: web.At(kind.list+"/{}", o.ID)}
	if o.Name != "" {
		r.Detail = o.ID
	}
	switch o.Kind {
	case "subscription":
		r.Href, r.Detail = web.At("/subscriptions/{}/{}", o.Channel, o.ID), strings.TrimSuffix(web.ChannelName(o.Channel)+" · "+r.Detail, " · ")
	case "node":
		r.Href = web.At(kind.list)
	case "account":
		if o.ID != v.Caller.AccountID { // who looks for a customer wants to see how they are doing
			r.Href = web.InAccount(o.ID, web.At("/"))
		}
		return r
	}
	return resultIn(v, o.AccountID, r)
}

// resultIn has a result open in its account.
func resultIn(v *web.Visit, account string, r Result) Result {
	if account != "" && account != v.Caller.AccountID {
		r.Account, r.Href = account, web.InAccount(account, r.Href)
	}
	return r
}

// alsoFound is what a search of the event list finds besides its rows: objects, events of
// other accounts, and those that a list has not reached or has filtered out altogether.
func alsoFound(v *web.Visit, text string, list *client.EventList) ([]Result, error) {
	short := len(list.Events) == 0 || len(list.Events) < web.PageSize && list.NextCursor != ""
	search := client.Search{Text: text, Limit: FoundMost}
	if !short && !v.Can(model.ScopeAdminEvents) {
		search.Only = client.OnlyObjects
	}
	found, err := v.API.Search(v.Ctx(), search)
	found.Events = slices.DeleteFunc(found.Events, func(f client.FoundEvent) bool {
		listed := slices.ContainsFunc(list.Events, func(e client.EventSummary) bool { return e.ID == f.Event.ID })
		return f.AccountID == v.Caller.AccountID && (listed || !short)
	})
	return ResultsOf(v, &found), err
}

// MoreEvents leads to the event lists of the accounts in which something was found.
func MoreEvents(v *web.Visit, text string, found []client.FoundEvent) (lists []Result) {
	list := Result{Kind: "Page", Label: "All events with “" + text + "”", Href: web.Address(web.At("/events"), url.Values{"q": {text}})}
	for _, f := range found {
		if r := resultIn(v, f.AccountID, list); !slices.Contains(lists, r) {
			lists = append(lists, r)
		}
	}
	if lists == nil {
		return []Result{list}
	}
	return lists
}
