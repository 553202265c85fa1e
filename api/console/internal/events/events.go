package events

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// eventScreens are the screens of the area Events.
func eventScreens() []web.Screen {
	return slices.Concat([]web.Screen{
		{
			Path: "/events", File: "events.html", Title: "Events", Scope: model.ScopeEventsRead,
			Nav: &web.NavItem{Group: web.NavEvents, Label: "Events", Icon: "events", Key: 'e', Order: 1, Front: 2}, Get: searchEvents,
		},
		{Path: "/events/{id}", File: "event.html", Title: "Event", Scope: model.ScopeEventsRead, Get: showEvent},
		{Path: "/events/{id}/deliveries/{delivery}/{attempt}", File: "attempt.html", Title: "Attempt", Scope: model.ScopeEventsRead, Scripts: signatureScripts, Get: showAttempt},
		{
			Path: "/signature", File: "signature.html", Title: "Verify signature", Scope: model.ScopeEventsRead, Scripts: signatureScripts, Form: true,
			Nav: &web.NavItem{Group: web.NavEvents, Label: "Verify signature", Icon: "shield", Order: 7}, Get: showSignature,
		},
	}, tailScreens(), exportScreens(), deadLetterScreens(), replayScreens(), testEventScreens(), matchScreens(), expressionScreens())
}

// searchNames are the filters of the list of events: the names of the API's
// parameters, q for search, and a range of time up to now.
var searchNames = []string{"q", "channel", "event", "status", "within", "profileId", "subscriptionId", "applicationId", "entityId", "resource", "user", "orderingKey", "from", "to"}

// moreFilters are those that are folded away until one of them is set.
var moreFilters = []string{"profileId", "subscriptionId", "applicationId", "entityId", "resource", "user", "orderingKey", "from", "to"}

// searchView is the list of events.
type searchView struct {
	Form             *web.Form
	Statuses, Within []web.Option
	Events           []EventRow
	Pager            web.Pager
	History          history
	// More: one of the folded filters is set. Filtered: any filter is.
	More, Filtered bool
	// Export writes what fits into a file.
	Export []web.ExportLink
	// Also is what the search has found besides Events.
	Also []Result
}

// history is what an answer from the history says about itself.
type history struct {
	event.Coverage
	// Needed are the unreachable nodes, if something may be missing because of them.
	Needed []string
}

func HistoryOf(c event.Coverage, unreachable []string) history {
	h := history{Coverage: c.Given(unreachable)}
	if h.Away() {
		h.Needed = unreachable
	}
	return h
}

// Reason is why results may be incomplete, as a sentence.
func (h history) Reason() string { return format.Sentence(h.Why()) + "." }

// statusUnknown is shown for a delivery whose outcome is missing from the history.
const statusUnknown event.Status = "UNKNOWN"

func shownStatus(s event.Status, outcomeUnknown bool) event.Status {
	if outcomeUnknown {
		return statusUnknown
	}
	return s
}

// EventRow is one event of the list.
type EventRow struct {
	client.EventSummary
	At time.Time
	// Counts are its deliveries by status, those that need a look first.
	Counts []statusCount
}

// Without says why the event has no deliveries.
func (r EventRow) Without() string {
	if r.Suppressed() {
		return "no delivery requested"
	}
	return "no subscription matched"
}

// deliveriesShown is how many deliveries the row of an event has in the portal.
const deliveriesShown = 3

// Shown are its first deliveries, those that need a look first.
func (r EventRow) Shown() []client.DeliverySummary {
	return slices.SortedStableFunc(slices.Values(r.Deliveries), func(a, b client.DeliverySummary) int {
		return slices.Index(statuses, a.Status) - slices.Index(statuses, b.Status)
	})[:len(r.Deliveries)-r.More()]
}

// More counts the deliveries that Shown omits.
func (r EventRow) More() int { return max(0, len(r.Deliveries)-deliveriesShown) }

type statusCount struct {
	Status event.Status
	N      int
}

func searchEvents(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(searchNames...)
	view := searchView{
		Form: f, Statuses: append(statusOptions(), web.Option{Value: event.OnlyUnmatched, Label: "Unmatched"}), Within: web.WithinOptions,
		More: anySet(f, moreFilters...), Filtered: anySet(f, searchNames...),
	}
	filter := eventFilter(v, f)
	if f.Failed() {
		return v.Show(&view).With(http.StatusUnprocessableEntity), nil
	}
	list, err := v.API.SearchEvents(v.Ctx(), filter, v.ListPart())
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), searchNames...)
	}
	view.Pager, view.History = v.CursorPager(list.NextCursor), HistoryOf(list.Coverage, list.Unreachable)
	for _, e := range list.Events {
		view.Events = append(view.Events, EventRowOf(e))
	}
	view.Export = web.ExportLinks("events", f, searchNames)
	if filter.Search != "" && !view.Pager.HasFirst {
		if view.Also, err = alsoFound(v, filter.Search, &list); err != nil {
			return nil, err
		}
	}
	return v.Show(&view), nil
}

// eventFilter reads the filters of the form and notes at its
// fields what is wrong.
func eventFilter(v *web.Visit, f *web.Form) event.Filter {
	filter := event.Filter{
		Channel: f.Text("channel"), Name: f.Text("event"), Resource: f.Text("resource"), ApplicationID: f.Text("applicationId"), EntityID: f.Text("entityId"),
		User: f.Text("user"), OrderingKey: f.Text("orderingKey"), Search: f.Text("q"),
		Status: event.Status(f.Text("status")), ProfileID: f.Text("profileId"), SubscriptionID: f.Text("subscriptionId"),
	}
	filter.From, filter.To = v.TimeRange(f, "from", "to")
	return filter
}

// statuses are the states of deliveries, those that need a look first.
var statuses = []event.Status{event.StatusDead, event.StatusRetrying, event.StatusPending, statusUnknown, event.StatusDropped, event.StatusDelivered}

func EventRowOf(e client.EventSummary) EventRow {
	row := EventRow{EventSummary: e, At: acceptedAt(&e.Event, e.AcceptedAt)}
	for i, d := range e.Deliveries {
		e.Deliveries[i].Status = shownStatus(d.Status, d.OutcomeUnknown)
	}
	for _, s := range statuses {
		n := 0
		for _, d := range e.Deliveries {
			if d.Status == s {
				n++
			}
		}
		if n > 0 {
			row.Counts = append(row.Counts, statusCount{s, n})
		}
	}
	return row
}

// acceptedAt is when an event was taken. Where nothing was owed only the node
// that took it said when.
func acceptedAt(e *event.Event, at time.Time) time.Time {
	if at.IsZero() {
		return e.ReceivedAt
	}
	return at
}

func anySet(f *web.Form, names ...string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return f.Text(n) != "" })
}

func statusOptions() []web.Option {
	out := []web.Option{{Value: "", Label: "All statuses"}}
	for _, s := range statuses {
		if s != statusUnknown {
			out = append(out, web.Option{Value: string(s), Label: format.Human(s)})
		}
	}
	return out
}

// attemptOutcome is outcome for the i-th attempt of a delivery. Only the delivery knows
// whether another one follows.
func attemptOutcome(d *event.Delivery, i int) (words, tone string) {
	class := d.Attempts[i].Outcome
	words, tone = health.Outcome(class)
	switch {
	case i < len(d.Attempts)-1 || class == "ok":
	case d.Status == event.StatusDead:
		words, tone = words+", no more retries", "bad"
	case d.Status == event.StatusRetrying && d.Reason == "" && class == "temporary":
		words += ", will retry"
	}
	return words, tone
}

// errorMeanings say what an error class means.
var errorMeanings = map[string]string{
	"dns":      "The hostname could not be resolved, or the DNS resolver did not respond.",
	"connect":  "The TCP connection was refused or timed out.",
	"tls":      "The TLS handshake failed. Check the server and client certificates.",
	"timeout":  "The endpoint did not respond in time.",
	"reset":    "The endpoint closed the connection before the response was complete.",
	"protocol": "The response is not valid HTTP, or its headers are too large.",
	"status":   "The endpoint returned an unsuccessful status code.",
	"body":     "The response body does not match the profile's regular expression.",
	"auth":     "Credentials are missing or unusable, or no access token could be obtained.",
	"blocked":  "Requests to this address are not allowed.",
	"config":   "The profile's settings cannot be used.",
	"proxy":    "The outgoing proxy of this service is unavailable. This is not a problem with the endpoint.",
	"cut":      "The attempt was interrupted on our side.",

	"transform": "The request was not sent. Fix the profile's transform. The change applies to the next attempt.",
}

// destinationOf names where a delivery goes.
func destinationOf(profileID string) string {
	if profileID == "" {
		return "Per-event URL"
	}
	return profileID
}

// countWords is "2 delivered, 1 dead" for a list of counts.
func countWords(counts []statusCount) string {
	var parts []string
	for _, c := range counts {
		parts = append(parts, fmt.Sprintf("%d %s", c.N, strings.ToLower(string(c.Status))))
	}
	return strings.Join(parts, ", ")
}
