package console

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// eventScreens are the screens of the area Events.
func eventScreens() []screen {
	return slices.Concat([]screen{
		{
			path: "/events", file: "events.html", title: "Events", scope: model.ScopeEventsRead,
			nav: &navItem{group: navEvents, label: "Events", icon: "events", key: 'e', order: 1, front: 2}, get: searchEvents,
		},
		{path: "/events/{id}", file: "event.html", title: "Event", scope: model.ScopeEventsRead, get: showEvent},
		{path: "/events/{id}/deliveries/{delivery}/{attempt}", file: "attempt.html", title: "Attempt", scope: model.ScopeEventsRead, scripts: signatureScripts, get: showAttempt},
		{
			path: "/signature", file: "signature.html", title: "Verify signature", scope: model.ScopeEventsRead, scripts: signatureScripts, form: true,
			nav: &navItem{group: navEvents, label: "Verify signature", icon: "shield", order: 7}, get: showSignature,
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
	Form             *form
	Statuses, Within []option
	Events           []eventRow
	Pager            pager
	History          history
	// More: one of the folded filters is set. Filtered: any filter is.
	More, Filtered bool
	// Export writes what fits into a file.
	Export []exportLink
	// Also is what the search has found besides Events.
	Also []result
}

// history is what an answer from the history says about itself.
type history struct {
	event.Coverage
	// Needed are the unreachable nodes, if something may be missing because of them.
	Needed []string
}

func historyOf(c event.Coverage, unreachable []string) history {
	h := history{Coverage: c.Given(unreachable)}
	if h.Away() {
		h.Needed = unreachable
	}
	return h
}

// Reason is why results may be incomplete, as a sentence.
func (h history) Reason() string { return sentence(h.Why()) + "." }

// statusUnknown is shown for a delivery whose outcome is missing from the history.
const statusUnknown event.Status = "UNKNOWN"

func shownStatus(s event.Status, outcomeUnknown bool) event.Status {
	if outcomeUnknown {
		return statusUnknown
	}
	return s
}

// eventRow is one event of the list.
type eventRow struct {
	client.EventSummary
	At time.Time
	// Counts are its deliveries by status, those that need a look first.
	Counts []statusCount
}

// Without says why the event has no deliveries.
func (r eventRow) Without() string {
	if r.Suppressed() {
		return "no delivery requested"
	}
	return "no subscription matched"
}

// deliveriesShown is how many deliveries the row of an event has in the portal.
const deliveriesShown = 3

// Shown are its first deliveries, those that need a look first.
func (r eventRow) Shown() []client.DeliverySummary {
	return slices.SortedStableFunc(slices.Values(r.Deliveries), func(a, b client.DeliverySummary) int {
		return slices.Index(statuses, a.Status) - slices.Index(statuses, b.Status)
	})[:len(r.Deliveries)-r.More()]
}

// More counts the deliveries that Shown omits.
func (r eventRow) More() int { return max(0, len(r.Deliveries)-deliveriesShown) }

type statusCount struct {
	Status event.Status
	N      int
}

func searchEvents(v *visit) (*answer, error) {
	f := v.filters(searchNames...)
	view := searchView{
		Form: f, Statuses: append(statusOptions(), option{event.OnlyUnmatched, "Unmatched"}), Within: withinOptions,
		More: anySet(f, moreFilters...), Filtered: anySet(f, searchNames...),
	}
	filter := v.eventFilter(f)
	if f.Failed() {
		return v.show(&view).with(problems[model.CodeInvalid].status), nil
	}
	list, err := v.api.SearchEvents(v.ctx(), filter, v.part())
	if err != nil {
		return v.badFilter(&view, f, moved(err, "search", "q"), searchNames...)
	}
	view.Pager, view.History = v.cursorPager(list.NextCursor), historyOf(list.Coverage, list.Unreachable)
	for _, e := range list.Events {
		view.Events = append(view.Events, eventRowOf(e))
	}
	view.Export = exportLinks("events", f, searchNames)
	if filter.Search != "" && !view.Pager.HasFirst {
		if view.Also, err = v.alsoFound(filter.Search, &list); err != nil {
			return nil, err
		}
	}
	return v.show(&view), nil
}

// eventFilter reads the filters of the form and notes at its
// fields what is wrong.
func (v *visit) eventFilter(f *form) event.Filter {
	filter := event.Filter{
		Channel: f.Text("channel"), Name: f.Text("event"), Resource: f.Text("resource"), ApplicationID: f.Text("applicationId"), EntityID: f.Text("entityId"),
		User: f.Text("user"), OrderingKey: f.Text("orderingKey"), Search: f.Text("q"),
		Status: event.Status(f.Text("status")), ProfileID: f.Text("profileId"), SubscriptionID: f.Text("subscriptionId"),
	}
	filter.From, filter.To = v.timeRange(f, "from", "to")
	return filter
}

// statuses are the states of deliveries, those that need a look first.
var statuses = []event.Status{event.StatusDead, event.StatusRetrying, event.StatusPending, statusUnknown, event.StatusDropped, event.StatusDelivered}

func eventRowOf(e client.EventSummary) eventRow {
	row := eventRow{EventSummary: e, At: acceptedAt(&e.Event, e.AcceptedAt)}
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

// filters is a form with what the address says about names.
func (v *visit) filters(names ...string) *form {
	f := v.blank()
	q := v.r.URL.Query()
	for _, n := range names {
		if q.Has(n) {
			f.set(n, q.Get(n))
		}
	}
	return f
}

func anySet(f *form, names ...string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return f.Text(n) != "" })
}

// badFilter answers a filter that the API refuses with the page again, and
// gives back every other error.
func (v *visit) badFilter(view any, f *form, err error, fields ...string) (*answer, error) {
	if model.CodeOf(err) != model.CodeInvalid {
		return nil, err
	}
	return v.invalid(view, f, err, fields...)
}

// timeRange reads two fields with times and, where both are empty, the field
// "within" with a length of time up to now. What is shown again has the form
// that the browser's field takes.
func (v *visit) timeRange(f *form, from, to string) (begin, end time.Time) {
	begin, end = timeField(f, from), timeField(f, to)
	if !begin.IsZero() || !end.IsZero() {
		return begin, end
	}
	if d, err := time.ParseDuration(f.Text("within")); err == nil && d > 0 {
		begin = v.c.now().UTC().Add(-d)
	}
	return begin, end
}

// fieldTime is how a field of the type datetime-local writes a time.
const fieldTime = "2006-01-02T15:04"

// timeField reads a time in UTC: as a browser's field gives it, or RFC 3339.
func timeField(f *form, name string) time.Time {
	s := f.Text(name)
	if s == "" {
		return time.Time{}
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05", fieldTime, "2006-01-02 15:04:05", "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil && t.UTC().Year() > 0 {
			f.set(name, t.UTC().Format(fieldTime))
			return t.UTC()
		}
	}
	f.bad(name, "Enter a time in UTC, such as 2026-01-31 12:00.")
	return time.Time{}
}

// withinOptions are the ranges of time of a list.
var withinOptions = []option{
	{"", "Any time"}, {"15m", "Last 15 minutes"}, {"1h", "Last hour"}, {"24h", "Last 24 hours"}, {"168h", "Last 7 days"},
}

func statusOptions() []option {
	out := []option{{"", "All statuses"}}
	for _, s := range statuses {
		if s != statusUnknown {
			out = append(out, option{string(s), human(s)})
		}
	}
	return out
}

// outcomes are the classes of attempts in words.
var outcomes = map[string]struct{ words, tone string }{
	"ok":        {"Delivered", "ok"},
	"temporary": {"Failed", "warn"},
	"throttled": {"Throttled by endpoint", "warn"},
	"gone":      {"Endpoint returned 410 Gone", "bad"},
	"auth":      {"Credentials error", "bad"},
	"blocked":   {"Address not allowed", "bad"},
	"expired":   {"Expired", "bad"},
	"disabled":  {"Profile disabled", "warn"},
}

// outcome gives the words and the tone of an attempt's class.
func outcome(class string) (words, tone string) {
	if o, ok := outcomes[class]; ok {
		return o.words, o.tone
	}
	return human(class), ""
}

// attemptOutcome is outcome for the i-th attempt of a delivery. Only the delivery knows
// whether another one follows.
func attemptOutcome(d *event.Delivery, i int) (words, tone string) {
	class := d.Attempts[i].Outcome
	words, tone = outcome(class)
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
