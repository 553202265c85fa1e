package events

import (
	"net/http"
	"net/url"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func deadLetterScreens() []web.Screen {
	return []web.Screen{
		{Path: "/dead-letters", File: "deadletters.html", Title: "Dead letters", Scope: model.ScopeEventsRead, ForOperators: true, Get: listDeadLetters},
		{Path: "/discard-dead-letters", File: "confirm.html", Title: "Discard dead letters", Scope: model.ScopeEventsErase, Only: web.Operators, Get: askDiscard, Post: discardDeadLetters},
		{Path: "/dead-letters/{id}", File: "deadletter.html", Title: "Dead letter", Scope: model.ScopeEventsRead, Get: showDeadLetter},
		{Path: "/dead-letters/{id}/replay", Scope: model.ScopeEventsRead, PostScope: model.ScopeEventsResend, Get: backToDeadLetter, Post: replayDeadLetter},
	}
}

// deadNames are the filters of the dead letter list: the API's parameters, and "within" for a time
// range that ends now.
var deadNames = []string{"eventId", "channel", "event", "profileId", "within", "from", "to"}

// deadLettersView is the list of dead letters.
type deadLettersView struct {
	Form           *web.Form
	Within         []web.Option
	Letters        []deadRow
	Pager          web.Pager
	History        History
	More, Filtered bool
	// Bulk is the URL of the form that replays all matching dead letters.
	Bulk string
	// Discard is the URL of the page that discards them, if the filters allow that.
	Discard string
	// Export has the links that download the matching dead letters.
	Export []web.ExportLink
}

type deadRow struct {
	client.DeadLetter
	Name, Words string
}

func deadRowOf(d client.DeadLetter) deadRow {
	words, _ := health.Outcome(d.Failure.Outcome)
	if d.Failure.Outcome == "temporary" {
		words = "Retries exhausted"
	}
	return deadRow{DeadLetter: d, Name: destinationOf(d.ProfileID), Words: words}
}

func listDeadLetters(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(deadNames...)
	view := deadLettersView{
		Form: f, Within: web.WithinOptions,
		More: anySet(f, "from", "to"), Filtered: anySet(f, deadNames...),
	}
	filter := deadFilterOf(v, f)
	if f.Failed() {
		return v.Show(&view).With(http.StatusUnprocessableEntity), nil
	}
	list, err := v.API.DeadLetters(v.Ctx(), filter, v.ListPart())
	if err != nil {
		return v.BadFilter(&view, f, err, deadNames...)
	}
	for _, d := range list.DeadLetters {
		view.Letters = append(view.Letters, deadRowOf(d))
	}
	view.History, view.Discard = HistoryOf(list.Coverage, nil), discardAddress(filter)
	view.Pager, view.Bulk, view.Export = v.CursorPager(list.NextCursor), bulkAddress(filter), web.ExportLinks("dead-letters", f, deadNames)
	return v.Show(&view), nil
}

// deadFilterOf reads the filters of the list and adds an error to each invalid field.
func deadFilterOf(v *web.Visit, f *web.Form) event.DeadFilter {
	filter := deadFilter(f, "")
	filter.From, filter.To = v.TimeRange(f, "from", "to")
	return filter
}

// deadFilter reads a filter, except for its times, from the fields whose names begin with prefix.
func deadFilter(f *web.Form, prefix string) event.DeadFilter {
	return event.DeadFilter{
		ProfileID: f.Text(prefix + "profileId"), Channel: f.Text(prefix + "channel"), Name: f.Text(prefix + "event"), EventID: f.Text(prefix + "eventId"),
	}
}

// bulkAddress returns the URL of the form that replays the dead letters matching f.
func bulkAddress(f event.DeadFilter) string {
	q := url.Values{}
	for name, value := range map[string]string{"profileId": f.ProfileID, "channel": f.Channel, "event": f.Name, "eventId": f.EventID} {
		if value != "" {
			q.Set("filter."+name, value)
		}
	}
	for name, t := range map[string]time.Time{"from": f.From, "to": f.To} {
		if !t.IsZero() {
			q.Set("filter."+name, t.UTC().Format(time.RFC3339))
		}
	}
	return web.Address(web.At("/new-replay"), q)
}

func showDeadLetter(v *web.Visit) (*web.Answer, error) {
	d, err := v.API.DeadLetter(v.Ctx(), v.Param("id"))
	if err != nil {
		return nil, err
	}
	return v.Show(deadRowOf(d)).Titled("Dead letter %s", d.DeliveryID).Under("Dead letters", web.At("/dead-letters")), nil
}

// backToDeadLetter redirects a GET of the replay URL, such as a reload, to the dead letter.
func backToDeadLetter(v *web.Visit) (*web.Answer, error) {
	return v.Redirect(web.At("/dead-letters/{}", v.Param("id"))), nil
}

// replayDeadLetter replays one dead letter and returns to the page that the form was on.
func replayDeadLetter(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	if err := v.API.ReplayDeadLetter(v.Ctx(), id); err != nil {
		return nil, err
	}
	back := web.At("/dead-letters")
	if s := v.Form().Value("back"); s != "" {
		back = web.LocalPath(s)
	}
	return v.Done(back, "The delivery %s was queued for resending.", id), nil
}
