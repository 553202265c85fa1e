package areas

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// paletteArea returns the palette's screen.
func paletteArea() web.Area {
	return web.Area{Screens: []web.Screen{{Path: "/palette.json", Get: showPalette}}}
}

// paletteAnswer is the JSON response for the palette's script.
type paletteAnswer struct {
	Results []events.SearchResult `json:"results"`
	// Note explains why the results may be incomplete.
	Note string `json:"note,omitempty"`
	// Reach says how far back the history reaches, if nothing was found.
	Reach string `json:"reach,omitempty"`
}

// showPalette responds with the search results for the parameter q, or with the screens if q is empty.
func showPalette(v *web.Visit) (*web.Answer, error) {
	var out paletteAnswer
	if text := strings.Join(strings.Fields(v.Query("q")), " "); text == "" {
		out.Results = screenResults(v)
	} else {
		found, err := v.API.Search(v.Ctx(), client.Search{Text: text, Only: v.Query("only"), Limit: events.MaxResults})
		if err != nil {
			return nil, err
		}
		out = paletteOf(v, text, &found)
		if v.Query("only") == "" || v.Query("only") == client.OnlyObjects {
			out.Results = append(accountResults(v, text, out.Results), out.Results...)
			out.Results = append(out.Results, declaredResults(v, text)...)
		}
	}
	b, err := json.Marshal(out)
	if err != nil {
		return nil, err
	}
	return v.Fragment("application/json", b), nil
}

func paletteOf(v *web.Visit, text string, found *client.SearchResults) paletteAnswer {
	out := paletteAnswer{Results: events.SearchResults(v, found)}
	for _, kind := range found.More {
		if kind == "event" {
			out.Results = append(out.Results, events.MoreEvents(v, text, found.Events)...)
		} else {
			out.Note = "Showing top matches. Keep typing to narrow the results."
		}
	}
	if slices.Contains(found.More, "event") && len(found.Events) < events.MaxResults {
		out.Note = "Not all pending events were searched. Use the account's Events page to search the rest."
	}
	if c := found.Given(found.Unreachable); c.Incomplete {
		out.Note = "Some events may be missing: " + c.Why() + "."
	} else if len(out.Results) == 0 && !c.HistoryFrom.IsZero() {
		out.Reach = format.Sentence(c.Explain()) + "."
	}
	return out
}

// accountResults finds accounts by name for support, for whom the API's search needs the whole ID. It
// leaves out those in found, and returns none if the statistics cannot be loaded.
func accountResults(v *web.Visit, text string, found []events.SearchResult) (out []events.SearchResult) {
	if !v.Can(model.ScopeAdminEvents) || !v.Can(model.ScopeEventsRead) || v.Can(model.ScopeAdminAccounts) {
		return nil
	}
	accounts, _ := health.FindAccounts(v, text, events.MaxResults)
	for _, a := range accounts {
		href := web.InAccount(a.Account, web.At("/"))
		if !slices.ContainsFunc(found, func(r events.SearchResult) bool { return r.Href == href }) {
			out = append(out, events.SearchResult{Kind: "Account", Label: cmp.Or(a.AccountName, a.Account), Detail: a.Account, Href: href})
		}
	}
	return out
}

// declaredResults returns the first of the platform's channels and event types whose names contain
// text. It returns none if the catalogue cannot be loaded.
func declaredResults(v *web.Visit, text string) (out []events.SearchResult) {
	cat, _ := v.Catalogue()
	for _, c := range web.OfferedChannels(cat) {
		if c.Own && !v.InPortal() && web.ContainsFold(text, c.Name) {
			out = append(out, events.SearchResult{Kind: "Channel", Label: c.Name, Href: web.At("/channels/{}", c.Name)})
		}
		for _, t := range c.Declared.Events {
			if len(out) < events.MaxResults && !t.Archived && web.ContainsFold(text, t.Name) {
				out = append(out, events.SearchResult{Kind: "Event type", Label: t.Name, Detail: web.ChannelTitle(c.Name), Href: catalogue.TypeHref(c.Name, t.Name)})
			}
		}
	}
	return out[:min(len(out), events.MaxResults)]
}

// screenResults lists the screens that the caller may open.
func screenResults(v *web.Visit) (entries []events.SearchResult) {
	for _, it := range v.Reachable() {
		entries = append(entries, events.SearchResult{Kind: "Page", Label: it.Label, Href: it.Href, Key: it.Key})
	}
	return entries
}
