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

// MaxResults is how many results of each kind a search shows.
const MaxResults = 6

// SearchResult is a search result that links to a page.
type SearchResult struct {
	Kind  string `json:"kind"`
	Label string `json:"label"`
	Href  string `json:"href"`
	// Key is the shortcut key that opens the screen when pressed after g.
	Key    string `json:"key,omitempty"`
	Detail string `json:"detail,omitempty"`
	// Account is the ID of the result's account, or empty for the page's account.
	Account string    `json:"account,omitempty"`
	At      time.Time `json:"at,omitzero"`
}

// foundKinds maps each kind of the API's search results to its label and the path of its list.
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

// operatorKinds are the kinds whose pages are the operator's. Customers find their endpoints and events instead.
var operatorKinds = []string{"subscription", "replay", "dead-letter"}

// SearchResults converts the API's search results to links, objects first and then events. It never
// returns nil.
func SearchResults(v *web.Visit, found *client.SearchResults) []SearchResult {
	out := []SearchResult{}
	for _, o := range found.Objects {
		if !v.InPortal() || !slices.Contains(operatorKinds, o.Kind) {
			out = append(out, objectResult(v, o))
		}
	}
	for _, f := range found.Events {
		row := EventRowOf(f.Event)
		out = append(out, resultIn(v, f.AccountID, SearchResult{
			Kind: "Event", Label: web.ChannelName(row.Channel) + " " + row.Name + " · " + cmp.Or(countWords(v, row.Counts), row.Without()),
			Detail: row.ID, Href: row.Href(), At: row.At,
		}))
	}
	return out
}

func objectResult(v *web.Visit, o client.FoundObject) SearchResult {
	kind := foundKinds[o.Kind]
	r := SearchResult{Kind: kind.label, Label: cmp.Or(o.Name, o.ID), Detail: o.URL, Href: web.At(kind.list+"/{}", o.ID)}
	if o.Name != "" {
		r.Detail = o.ID
	}
	switch o.Kind {
	case "subscription":
		r.Href, r.Detail = web.At("/subscriptions/{}/{}", o.Channel, o.ID), strings.TrimSuffix(web.ChannelName(o.Channel)+" · "+r.Detail, " · ")
	case "profile":
		if v.InPortal() {
			r = SearchResult{Kind: "Endpoint", Label: cmp.Or(o.URL, o.ID), Detail: o.ID, Href: web.ProfileHref(v, o.ID)}
		}
	case "node":
		r.Href = web.At(kind.list)
	case "account":
		if o.ID != v.Caller.AccountID { // open a customer's overview, which shows how its deliveries are going
			r.Href = web.InAccount(o.ID, web.At("/"))
		}
		return r
	}
	return resultIn(v, o.AccountID, r)
}

// resultIn makes a result open in the given account if that is not the page's.
func resultIn(v *web.Visit, account string, r SearchResult) SearchResult {
	if account != "" && account != v.Caller.AccountID {
		r.Account, r.Href = account, web.InAccount(account, r.Href)
	}
	return r
}

// alsoFound returns the search results that the event list does not show: objects, events of other
// accounts and, if the list is empty or stopped early, events that it did not reach or filtered out.
func alsoFound(v *web.Visit, text string, list *client.EventList) ([]SearchResult, error) {
	short := len(list.Events) == 0 || len(list.Events) < web.PageSize && list.NextCursor != ""
	search := client.Search{Text: text, Limit: MaxResults}
	if !short && !v.Can(model.ScopeAdminEvents) {
		search.Only = client.OnlyObjects
	}
	found, err := v.API.Search(v.Ctx(), search)
	found.Events = slices.DeleteFunc(found.Events, func(f client.FoundEvent) bool {
		listed := slices.ContainsFunc(list.Events, func(e client.EventSummary) bool { return e.ID == f.Event.ID })
		return f.AccountID == v.Caller.AccountID && (listed || !short)
	})
	return SearchResults(v, &found), err
}

// MoreEvents returns links that search for text in the event list of each account in found. If found
// is empty, it returns the link for the page's account.
func MoreEvents(v *web.Visit, text string, found []client.FoundEvent) (lists []SearchResult) {
	list := SearchResult{Kind: "Page", Label: "All events with “" + text + "”", Href: web.Address(web.At("/events"), url.Values{"q": {text}})}
	for _, f := range found {
		if r := resultIn(v, f.AccountID, list); !slices.Contains(lists, r) {
			lists = append(lists, r)
		}
	}
	if lists == nil {
		return []SearchResult{list}
	}
	return lists
}
