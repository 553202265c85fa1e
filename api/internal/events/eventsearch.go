package events

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// deliveryStates are the states that a filter can ask for.
var deliveryStates = []event.Status{
	event.StatusPending, event.StatusRetrying, event.StatusDelivered, event.StatusDead, event.StatusDropped,
}

// eventSearchHandler serves the list of events.
type eventSearchHandler struct {
	archive rest.Archive
	exports *rest.Exporter
}

func (h *eventSearchHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodGet, Path: eventsPath, Scope: model.ScopeEventsRead, Handle: h.searchEvents},
	}
}

type (
	eventsOut struct {
		Events      []eventSummary `json:"events"`
		NextCursor  string         `json:"nextCursor,omitempty"`
		Unreachable []string       `json:"unreachableNodes,omitempty"`
		event.Coverage
	}
	// bareEvent is an event without its payload.
	bareEvent struct {
		event.Event
		Payload *struct{} `json:"payload,omitempty"` // hides that of Event
	}
	eventSummary struct {
		bareEvent
		AcceptedAt time.Time         `json:"acceptedAt,omitzero"`
		IDReused   bool              `json:"idReused,omitempty"`
		Deliveries []deliverySummary `json:"deliveries"`
	}
	deliverySummary struct {
		DeliveryID      string       `json:"deliveryId"`
		ProfileID       string       `json:"profileId,omitempty"`
		SubscriptionIDs []string     `json:"subscriptionIds,omitempty"`
		URL             string       `json:"url"`
		Status          event.Status `json:"status"`
		Attempts        int          `json:"attempts"`
		LastStatusCode  int          `json:"lastStatusCode,omitempty"`
		LastOutcome     string       `json:"lastOutcome,omitempty"`
		NextAttemptAt   *time.Time   `json:"nextAttemptAt,omitempty"`
		OutcomeUnknown  bool         `json:"outcomeUnknown,omitempty"`
	}
)

// searchEvents lists the events of an account that fit, newest first.
func (h *eventSearchHandler) searchEvents(r *rest.Request) error {
	p := r.StrictQuery()
	f := event.Filter{
		EventID: p.Text("eventId"), Search: p.Term("search"),
		Channel: p.Text("channel"), Name: p.Text("event"), Resource: p.Text("resource"), ApplicationID: p.Text("applicationId"), EntityID: p.Text("entityId"),
		User: p.Text("user"), OrderingKey: p.Text("orderingKey"),
		Status: rest.Choice(p, "status", append(slices.Clip(deliveryStates), event.OnlyUnmatched)...), ProfileID: p.Text("profileId"), SubscriptionID: p.Text("subscriptionId"),
		From: p.Time("from"), To: p.Time("to"),
	}
	checkHistoryFilter(r.Catalogue(), f.Channel, f.Name, "", &p.Violations)
	rest.CheckRange(f.From, f.To, "", &p.Violations)
	form := r.ExportForm()
	limit, after, account := h.exports.Limit(p, form), eventCursor(p), r.Caller.Account
	if err := p.Err(); err != nil {
		return err
	}
	if form != rest.FormPage {
		return h.exports.Send(r, exportOfEvents(form, after, func(ctx context.Context, after event.Ref, limit int) (event.Page, error) {
			return h.archive.Search(ctx, account, f, after, limit)
		}))
	}
	page, err := h.archive.Search(r.Context(), account, f, after, limit)
	if err != nil {
		return err
	}
	out := eventsOut{Events: make([]eventSummary, 0, len(page.Records)), Unreachable: page.Unreachable, Coverage: page.Coverage}
	for _, rec := range page.Records {
		out.Events = append(out.Events, summaryWire(rec))
	}
	if page.Next != (event.Ref{}) {
		out.NextCursor = writeCursor(cursorEvents, page.Next.AcceptedAt, page.Next.EventID)
	}
	return r.JSON(http.StatusOK, out)
}

// exportOfEvents has a line for every delivery, and one for an event without.
func exportOfEvents(form rest.ExportForm, after event.Ref, look func(context.Context, event.Ref, int) (event.Page, error)) rest.Export {
	return rest.Export{
		Form: form, Name: "events", Columns: slices.Concat([]string{"acceptedAt"}, eventColumns, []string{
			"deliveryId", "profileId", "subscriptionIds", "url", "status", "attempts", "lastStatusCode", "lastOutcome", "nextAttemptAt",
		}),
		Next: func(ctx context.Context, limit int) (out rest.ExportPart, err error) {
			page, err := look(ctx, after, limit)
			if err != nil {
				return out, err
			}
			for _, rec := range page.Records {
				sum := summaryWire(rec)
				begin := append([]string{rest.TimeCell(sum.AcceptedAt)}, eventCells(&sum.Event)...)
				row := rest.ExportRow{JSON: sum}
				for _, d := range sum.Deliveries {
					next := ""
					if d.NextAttemptAt != nil {
						next = rest.TimeCell(*d.NextAttemptAt)
					}
					row.Lines = append(row.Lines, slices.Concat(begin, []string{
						d.DeliveryID, d.ProfileID, strings.Join(d.SubscriptionIDs, " "), d.URL, string(d.Status), strconv.Itoa(d.Attempts), rest.NumberCell(d.LastStatusCode), d.LastOutcome, next,
					}))
				}
				if len(row.Lines) == 0 {
					row.Lines = [][]string{slices.Concat(begin, make([]string, 9))}
				}
				out.Rows = append(out.Rows, row)
			}
			if page.Given(page.Unreachable).Away() {
				out.Unreachable = page.Unreachable
			}
			after, out.Gaps = page.Next, page.Gaps
			if out.More = after != (event.Ref{}); out.More {
				out.Cursor = writeCursor(cursorEvents, after.AcceptedAt, after.EventID)
			}
			return out, nil
		},
	}
}

// eventColumns are the members of an event in a line of an export.
var eventColumns = []string{
	"eventId", "channel", "event", "format", "applicationId", "entityId", "callsConfigurationId", "resource", "user", "orderingKey", "occurredAt", "receivedAt",
}

func eventCells(e *event.Event) []string {
	return []string{
		e.ID, e.Channel, e.Name, e.Format, e.ApplicationID, e.EntityID, e.CallsConfigurationID, e.Resource, e.User, e.OrderingKey, rest.TimeCell(e.OccurredAt), rest.TimeCell(e.ReceivedAt),
	}
}

func summaryWire(rec event.Record) eventSummary {
	rec = recordWire(rec)
	out := eventSummary{bareEvent: bareEvent{Event: rec.Event}, AcceptedAt: rec.AcceptedAt, IDReused: rec.IDReused, Deliveries: make([]deliverySummary, 0, len(rec.Deliveries))}
	for _, d := range rec.Deliveries {
		sum := deliverySummary{
			DeliveryID: d.DeliveryID, ProfileID: d.ProfileID, SubscriptionIDs: d.SubscriptionIDs, URL: d.URL, Status: d.Status, Attempts: len(d.Attempts),
			NextAttemptAt: d.NextAttemptAt, OutcomeUnknown: d.OutcomeUnknown,
		}
		if n := len(d.Attempts); n > 0 {
			// The number of the last one counts those of nodes that did not answer.
			last := d.Attempts[n-1]
			sum.Attempts, sum.LastStatusCode, sum.LastOutcome = max(n, last.Attempt), last.StatusCode, last.Outcome
		}
		out.Deliveries = append(out.Deliveries, sum)
	}
	return out
}
