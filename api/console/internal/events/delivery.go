package events

import (
	"slices"
	"strconv"

	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// DeliveryView is one delivery with one of its attempts, to be shown beside a list:
// {{template "delivery" (args $ .)}}.
type DeliveryView struct {
	fanOut
	Event   *event.Record
	History History
	// Attempt is the selected attempt, and Selected its index in Rows. Attempt is nil if there is none.
	Attempt  *attemptView
	Selected int
	// Back is the address of this page with the delivery selected.
	Back string
}

// DeliveryOf reads a delivery of an event. position selects an attempt, counted from 1; any other text
// selects the last. The attempts link to the visit's page, with the query parameters event, delivery and
// attempt.
func DeliveryOf(v *web.Visit, eventID, deliveryID, position string) (*DeliveryView, error) {
	rec, err := eventWith(v, eventID, deliveryID)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(rec.Deliveries, func(d event.Delivery) bool { return d.DeliveryID == deliveryID })
	if i < 0 {
		return nil, model.Errorf(model.CodeNotFound, "delivery not found: it may have expired or be temporarily unavailable")
	}
	d := &rec.Deliveries[i]
	view := &DeliveryView{fanOut: fanOf(eventID, *d, 1), Event: &rec, History: HistoryOf(rec.Coverage, rec.Unreachable), Selected: len(d.Attempts) - 1}
	if n, _ := strconv.Atoi(position); n >= 1 && n <= len(d.Attempts) {
		view.Selected = n - 1
	}
	path, q := v.Request.URL.EscapedPath(), v.Request.URL.Query()
	q.Set("event", eventID)
	q.Set("delivery", deliveryID)
	q.Del("attempt")
	view.Back = web.Address(path, q)
	for i := range view.Rows {
		q.Set("attempt", strconv.Itoa(i+1))
		view.Rows[i].Href = web.Address(path, q)
	}
	if view.Selected >= 0 && !d.Attempts[view.Selected].Confirmed() {
		view.Attempt = attemptOf(v, &rec, d, view.Selected)
	}
	return view, nil
}

// attemptOf returns the i-th attempt of a delivery, with its request unless the event was erased.
func attemptOf(v *web.Visit, rec *event.Record, d *event.Delivery, i int) *attemptView {
	a := &d.Attempts[i]
	view := &attemptView{EventID: rec.ID, Delivery: *d, Name: destinationOf(d.ProfileID), Report: ReportOf(*a), Remedy: health.RemedyOf(d.ProfileID, d.URL, a), Erased: rec.Erased}
	view.Report.Words, view.Report.Tone = attemptOutcome(d, i)
	if !view.Erased {
		view.addRequest(v, &rec.Event, d, a)
	}
	return view
}

// Details returns the address of the selected attempt's own page.
func (d *DeliveryView) Details() string { return attemptAddress(d.Event.ID, &d.Delivery, d.Selected) }
