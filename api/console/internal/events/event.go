package events

import (
	"net/url"
	"strconv"
	"time"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// eventView is the page of one event and its deliveries.
type eventView struct {
	event.Record
	At  time.Time
	Fan []fanOut
	// Summary counts the deliveries by status, as in "1 dead, 2 delivered".
	Summary string
	// Moving reports whether a delivery may still change, so that the page keeps refreshing.
	Moving bool
	// Why is the URL of the page that explains which subscriptions match the event.
	Why string
	// Suppressed reports whether the event was published with a request not to deliver it.
	Suppressed bool
	// Mixed reports whether the deliveries are those of several events with this id.
	Mixed     bool
	Incidents health.IncidentList
	History   History
}

// fanOut is one delivery of an event.
type fanOut struct {
	event.Delivery
	Name string
	Tone string
	Rows []attemptRow
	// Status is the status to show. It is statusUnknown if the history lacks the outcome.
	Status event.Status
}

// attemptRow is one attempt in the timeline of a delivery.
type attemptRow struct {
	event.Attempt
	Words, Tone, Href string
	// Gap is the time since the previous attempt, or empty for the first.
	Gap string
	// Share is the duration in percent of the slowest attempt of the event.
	Share int
}

func showEvent(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	rec, err := addressedEvent(v)
	if err != nil {
		return nil, err
	}
	view := eventView{Record: rec, At: acceptedAt(&rec.Event, rec.AcceptedAt), Why: matchAddress(&rec.Event), Suppressed: rec.Suppressed()}
	view.Mixed = rec.IDReused && v.Query(paramAccepted) == ""
	view.History = HistoryOf(rec.Coverage, rec.Unreachable)
	slowest := int64(1)
	counts := map[event.Status]int{}
	for _, d := range rec.Deliveries {
		counts[shownStatus(d.Status, d.OutcomeUnknown)]++
		// A dead letter may be replayed, from this page or by a replay job.
		view.Moving = view.Moving || !d.Status.Final() || d.Status == event.StatusDead
		for _, a := range d.Attempts {
			slowest = max(slowest, a.DurationMs)
		}
	}
	var undelivered []string
	for _, d := range rec.Deliveries {
		view.Fan = append(view.Fan, fanOf(id, d, slowest))
		if d.Status != event.StatusDelivered && d.Status != event.StatusDropped {
			undelivered = append(undelivered, d.ProfileID)
		}
	}
	view.Incidents = health.IncidentsOf(v, undelivered...)
	var list []statusCount
	for _, s := range statuses {
		if counts[s] > 0 {
			list = append(list, statusCount{s, counts[s]})
		}
	}
	view.Summary = countWords(v, list)
	return v.Show(view).Titled("%s", id).Under("Events", web.At("/events")), nil
}

func fanOf(id string, d event.Delivery, slowest int64) fanOut {
	out := fanOut{Delivery: d, Name: destinationOf(d.ProfileID), Tone: statusTone(d.Status)}
	out.Status = shownStatus(d.Status, d.OutcomeUnknown)
	var before time.Time
	for i, a := range d.Attempts {
		row := attemptRow{Attempt: a, Href: attemptAddress(id, &d, i), Share: int(max(1, a.DurationMs*100/slowest))}
		row.Words, row.Tone = attemptOutcome(&d, i)
		if !before.IsZero() {
			row.Gap = format.Duration(a.At.Sub(before))
		}
		before = a.At
		out.Rows = append(out.Rows, row)
	}
	return out
}

// attemptAddress returns the URL of the i-th attempt of a delivery. The requests into which a rejected
// batch was split share an attempt number and differ by webhook-id.
func attemptAddress(id string, d *event.Delivery, i int) string {
	a := &d.Attempts[i]
	q := url.Values{}
	if i > 0 && d.Attempts[i-1].Attempt == a.Attempt {
		q.Set("webhookId", a.WebhookID)
	}
	return web.Address(web.At("/events/{}/deliveries/{}/{}", id, d.DeliveryID, strconv.Itoa(a.Attempt)), q)
}

func statusTone(s event.Status) string {
	switch s {
	case event.StatusDelivered:
		return "ok"
	case event.StatusRetrying:
		return "warn"
	case event.StatusDead:
		return "bad"
	case event.StatusPending:
		return "info"
	case event.StatusDropped:
	}
	return ""
}

// matchAddress returns the URL of the page that shows which subscriptions match an event.
func matchAddress(e *event.Event) string {
	q := url.Values{}
	for name, value := range map[string]string{
		"channel": e.Channel, "event": e.Name, "applicationId": e.ApplicationID, "entityId": e.EntityID,
		"callsConfigurationId": e.CallsConfigurationID, "resource": e.Resource, "user": e.User,
	} {
		if value != "" {
			q.Set(name, value)
		}
	}
	return web.Address(web.At("/match"), q)
}

// findAttempt returns a delivery of an event and the index of one of its attempts. If webhookID is
// empty, it picks the first attempt with that number.
func findAttempt(rec *event.Record, delivery, number, webhookID string) (*event.Delivery, int, error) {
	n, err := strconv.Atoi(number)
	for i := range rec.Deliveries {
		d := &rec.Deliveries[i]
		if d.DeliveryID != delivery || err != nil {
			continue
		}
		for j := range d.Attempts {
			if a := &d.Attempts[j]; a.Attempt == n && (webhookID == "" || a.WebhookID == webhookID) {
				return d, j, nil
			}
		}
	}
	return nil, 0, model.Errorf(model.CodeNotFound, "attempt not found: it may have expired or be temporarily unavailable")
}
