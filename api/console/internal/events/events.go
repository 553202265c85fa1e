package events

import (
	"cmp"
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

// eventScreens returns all screens of this area except those for erasures.
func eventScreens() []web.Screen {
	return slices.Concat([]web.Screen{
		{Path: "/events", File: "events.html", Title: "Events", Scope: model.ScopeEventsRead, Get: searchEvents},
		{Path: "/events/{id}", File: "event.html", Title: "Event", Scope: model.ScopeEventsRead, Get: showEvent},
		{Path: "/events/{id}/deliveries/{delivery}/{attempt}", File: "attempt.html", Title: "Attempt", Scope: model.ScopeEventsRead, Scripts: signatureScripts, Get: showAttempt},
		{Path: "/signature", File: "signature.html", Title: "Verify signature", Scope: model.ScopeEventsRead, Scripts: signatureScripts, Get: showSignature},
	}, tailScreens(), exportScreens(), deadLetterScreens(), replayScreens(), testEventScreens(), matchScreens(), expressionScreens())
}

// searchNames are the filters of the event list: the API's parameters, "q" for the search text, and
// "within" for a time range that ends now.
var searchNames = []string{"q", "channel", "event", "status", "within", "profileId", "subscriptionId", "applicationId", "entityId", "resource", "user", "orderingKey", "from", "to"}

// moreFilters are the filters that stay collapsed until one of them is set.
var moreFilters = []string{"profileId", "subscriptionId", "applicationId", "entityId", "resource", "user", "orderingKey", "from", "to"}

// searchView is the list of events.
type searchView struct {
	Form             *web.Form
	Statuses, Within []web.Option
	Events           []EventRow
	Pager            web.Pager
	History          History
	// More reports whether one of moreFilters is set, and Filtered whether any filter is.
	More, Filtered bool
	// Export has the links that download the matching events.
	Export []web.ExportLink
	// Also lists the search results that are not in Events.
	Also []SearchResult
}

// History describes how complete a response from the event history is.
type History struct {
	event.Coverage
	// Needed lists the unreachable nodes if results may be missing because of them.
	Needed []string
}

// HistoryOf describes how complete a response from the event history is, given its coverage and the
// nodes that did not respond.
func HistoryOf(c event.Coverage, unreachable []string) History {
	h := History{Coverage: c.Given(unreachable)}
	if h.Away() {
		h.Needed = unreachable
	}
	return h
}

// Reason returns a sentence that explains why results may be incomplete.
func (h History) Reason() string { return format.Sentence(h.Why()) + "." }

// statusUnknown is shown for a delivery whose outcome is missing from the history.
const statusUnknown event.Status = "UNKNOWN"

func shownStatus(s event.Status, outcomeUnknown bool) event.Status {
	if outcomeUnknown {
		return statusUnknown
	}
	return s
}

// EventRow is one row of an event list.
type EventRow struct {
	client.EventSummary
	// At is when the event was accepted.
	At time.Time
	// Counts has the number of deliveries for each status, most urgent first.
	Counts []statusCount
}

// Without returns the reason why the event has no deliveries.
func (r EventRow) Without() string {
	if r.Suppressed() {
		return "no delivery requested"
	}
	return "no subscription matched"
}

// deliveriesShown is how many deliveries the row of an event has in the portal.
const deliveriesShown = 3

// Shown returns at most deliveriesShown of the event's deliveries, most urgent first.
func (r EventRow) Shown() []client.DeliverySummary {
	return slices.SortedStableFunc(slices.Values(r.Deliveries), func(a, b client.DeliverySummary) int {
		return slices.Index(statuses, a.Status) - slices.Index(statuses, b.Status)
	})[:len(r.Deliveries)-r.More()]
}

// More returns the number of deliveries that Shown omits.
func (r EventRow) More() int { return max(0, len(r.Deliveries)-deliveriesShown) }

type statusCount struct {
	Status event.Status
	N      int
}

func searchEvents(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(searchNames...)
	view := searchView{
		Form: f, Statuses: append(statusOptions(v), web.Option{Value: event.OnlyUnmatched, Label: "Unmatched"}), Within: web.WithinOptions,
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
		// In the list of a profile or a subscription, the statuses of other deliveries would pass for its own.
		e.Deliveries = slices.DeleteFunc(e.Deliveries, func(d client.DeliverySummary) bool {
			return !filter.MatchesDelivery(filter.Status, d.ProfileID, d.SubscriptionIDs)
		})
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

// eventFilter reads the filters of the form and adds an error to each invalid field.
func eventFilter(v *web.Visit, f *web.Form) event.Filter {
	filter := event.Filter{
		Channel: f.Text("channel"), Name: f.Text("event"), Resource: f.Text("resource"), ApplicationID: f.Text("applicationId"), EntityID: f.Text("entityId"),
		User: f.Text("user"), OrderingKey: f.Text("orderingKey"),
		Status: event.Status(f.Text("status")), ProfileID: f.Text("profileId"), SubscriptionID: f.Text("subscriptionId"),
	}
	if f.Text("q") != "" {
		filter.Search = f.Verbatim("q") // history of release 0.3 is indexed with its white space
	}
	filter.From, filter.To = v.TimeRange(f, "from", "to")
	return filter
}

// statuses lists the delivery statuses, most urgent first.
var statuses = []event.Status{event.StatusDead, event.StatusRetrying, event.StatusPending, statusUnknown, event.StatusDropped, event.StatusDelivered}

// EventRowOf returns the row for an event. It changes e.Deliveries in place: a delivery whose outcome
// is missing from the history gets the status UNKNOWN.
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

// acceptedAt returns when an event was accepted. If at is zero, as for an event without deliveries, it
// returns the time at which a node received the event.
func acceptedAt(e *event.Event, at time.Time) time.Time {
	if at.IsZero() {
		return e.ReceivedAt
	}
	return at
}

func anySet(f *web.Form, names ...string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return f.Text(n) != "" })
}

// statusWord returns the label of a status. Customers have no dead letters, only failed deliveries.
func statusWord(s event.Status, inPortal bool) string {
	if inPortal && s == event.StatusDead {
		return "Failed"
	}
	return format.Human(s)
}

func statusOptions(v *web.Visit) []web.Option {
	out := []web.Option{{Value: "", Label: "All statuses"}}
	for _, s := range statuses {
		if s != statusUnknown {
			out = append(out, web.Option{Value: string(s), Label: statusWord(s, v.InPortal())})
		}
	}
	return out
}

// attemptOutcome is [health.Outcome] for the i-th attempt of a delivery. For a last attempt that
// failed, it adds whether a retry follows, which only the delivery records.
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

// errorMeanings explains each error class.
var errorMeanings = map[string]string{
	"dns":      "The hostname could not be resolved, or the DNS resolver did not respond.",
	"connect":  "The TCP connection was refused or timed out.",
	"tls":      "The TLS handshake failed. Check the server and client certificates.",
	"timeout":  "The endpoint did not respond in time.",
	"reset":    "The endpoint closed the connection before the response was complete.",
	"protocol": "The response is not valid HTTP, or its headers are too large.",
	"status":   "The endpoint returned an unsuccessful status code.",
	"body":     "The response body does not match the configured regular expression.",
	"auth":     "Credentials are missing or unusable, or no access token could be obtained.",
	"blocked":  "Requests to this address are not allowed.",
	"config":   "The settings cannot be used.",
	"proxy":    "The outgoing proxy of this service is unavailable. This is not a problem with the endpoint.",
	"cut":      "The attempt was interrupted on our side.",

	"transform": "The request was not sent. Fix the transform. The change applies to the next attempt.",
}

// destinationOf returns the name to show for a delivery's destination.
func destinationOf(profileID string) string { return cmp.Or(profileID, "Per-event URL") }

// countWords formats counts as in "1 dead, 2 delivered".
func countWords(v *web.Visit, counts []statusCount) string {
	var parts []string
	for _, c := range counts {
		parts = append(parts, fmt.Sprintf("%d %s", c.N, strings.ToLower(statusWord(c.Status, v.InPortal()))))
	}
	return strings.Join(parts, ", ")
}
