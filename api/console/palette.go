package console

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/client"
)

func paletteScreens() []screen {
	return []screen{{path: "/palette.json", get: showPalette}}
}

// paletteAnswer is what the palette's script gets.
type paletteAnswer struct {
	Results []result `json:"results"`
	// Note says what may be missing.
	Note string `json:"note,omitempty"`
	// Reach says how far back the history reaches, if nothing was found.
	Reach string `json:"reach,omitempty"`
}

// showPalette answers with what the API finds for q, and without q with the screens.
func showPalette(v *visit) (*answer, error) {
	var out paletteAnswer
	if text := strings.Join(strings.Fields(v.query("q")), " "); text == "" {
		out.Results = v.screenResults()
	} else {
		found, err := v.api.Search(v.ctx(), client.Search{Text: text, Only: v.query("only"), Limit: foundMost})
		if err != nil {
			return nil, err
		}
		out = v.paletteOf(text, &found)
		if v.query("only") == "" || v.query("only") == client.OnlyObjects {
			out.Results = append(out.Results, declaredResults(v, text)...)
		}
	}
	b, err := json.Marshal(out)
	if err != nil {
		return nil, err
	}
	return v.fragment("application/json", b), nil
}

func (v *visit) paletteOf(text string, found *client.SearchResults) paletteAnswer {
	out := paletteAnswer{Results: v.results(found)}
	for _, kind := range found.More {
		if kind == "event" {
			out.Results = append(out.Results, v.moreEvents(text, found.Events)...)
		} else {
			out.Note = "Showing top matches. Keep typing to narrow the results."
		}
	}
	if slices.Contains(found.More, "event") && len(found.Events) < foundMost {
		out.Note = "Not all pending events were searched. Use the account's Events page to search the rest."
	}
	if c := found.Given(found.Unreachable); c.Incomplete {
		out.Note = "Some events may be missing: " + c.Why() + "."
	} else if len(out.Results) == 0 && !c.HistoryFrom.IsZero() {
		out.Reach = sentence(c.Explain()) + "."
	}
	return out
}

// declaredResults are the first of the platform's channels and event types whose names contain text.
// The palette does without them if the catalogue cannot be read.
func declaredResults(v *visit, text string) (out []result) {
	cat, _ := v.catalogue()
	for _, c := range offeredChannels(cat) {
		if c.Own && !v.inPortal() && contains(text, c.Name) {
			out = append(out, result{Kind: "Channel", Label: c.Name, Href: at("/channels/{}", c.Name)})
		}
		for _, t := range c.Declared.Events {
			if len(out) < foundMost && !t.Archived && contains(text, t.Name) {
				out = append(out, result{Kind: "Event type", Label: t.Name, Detail: channelTitle(c.Name), Href: typeHref(c.Name, t.Name)})
			}
		}
	}
	return out[:min(len(out), foundMost)]
}

// screenResults are the screens that the caller may see.
func (v *visit) screenResults() (entries []result) {
	for _, g := range v.c.menu(v.caller.Scopes, "", v.inPortal()) {
		for _, it := range g.Items {
			entries = append(entries, result{Kind: "Page", Label: it.Label, Href: it.Href, Key: it.Key})
		}
	}
	for _, s := range v.c.screens {
		if s.nav == nil && s.file != "" && !s.public && v.finds(&s) && !strings.Contains(s.path, "{") && s.allows(v.caller.Scopes) {
			entries = append(entries, result{Kind: "Page", Label: s.title, Href: Prefix + s.path})
		}
	}
	return entries
}

// fragment answers with what a script of a page has asked for, which is no page.
func (v *visit) fragment(contentType string, b []byte) *answer {
	v.w.Header().Set("Content-Type", contentType)
	v.w.WriteHeader(http.StatusOK)
	_, _ = v.w.Write(v.outwardAll(b)) // the browser is gone: there is nobody to tell
	return &answer{written: true}
}
