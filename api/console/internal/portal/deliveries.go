package portal

import (
	"net/url"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// deliveriesShown is how many events one page of an endpoint's deliveries has.
	deliveriesShown = 15
	// maxFailedCounted is how many dead letters of an endpoint are looked at.
	maxFailedCounted = 200
)

// statusFilter is a choice of the query parameter "status".
type statusFilter struct {
	web.Option
	status event.Status
	// None is the text of its empty list.
	None string
}

var statusFilters = []statusFilter{
	{web.Option{Label: "All"}, "", "No deliveries yet. Tests are not listed."},
	{web.Option{Value: "failed", Label: "Failed"}, event.StatusDead, "No failed deliveries. Those that will be tried again are under Retrying."},
	{web.Option{Value: "retrying", Label: "Retrying"}, event.StatusRetrying, "No deliveries are waiting for a retry."},
	{web.Option{Value: "pending", Label: "Pending"}, event.StatusPending, "No deliveries are waiting for their first attempt."},
	{web.Option{Value: "delivered", Label: "Delivered"}, event.StatusDelivered, "No successful deliveries."},
}

// deliveries is one page of an endpoint's deliveries, with the selected one.
type deliveries struct {
	Filter  statusFilter
	Rows    []deliveryRow
	History events.History
	// Older and Newest are the addresses of other pages, or empty.
	Older, Newest string
	// Selected is nil if there is none, or if it cannot be loaded, which Unloaded then explains.
	Selected *events.DeliveryView
	Unloaded string
	// Live is the address from which the page refreshes itself. It names the selected delivery, so
	// that a newer one does not take its place while it is being read.
	Live string

	id, page string
}

// deliveryRow is one delivery to the endpoint.
type deliveryRow struct {
	client.DeliverySummary
	Event    events.EventRow
	Href     string
	Selected bool
}

// Type returns the title of the event's type.
func (r deliveryRow) Type() string { return typeTitle(r.Event.Channel, r.Event.Name) }

// Filters returns the choices of status.
func (*deliveries) Filters() []statusFilter { return statusFilters }

// FilterHref returns the address of the newest deliveries that f selects.
func (d *deliveries) FilterHref(f statusFilter) string {
	return d.address(url.Values{}, "status", f.Value)
}

// address returns that of the endpoint's page with the query q, changed by pairs of names and values.
func (d *deliveries) address(q url.Values, pairs ...string) string {
	out := url.Values{}
	for _, name := range []string{"status", "cursor", "event", "delivery", "attempt"} {
		value := q.Get(name)
		for pair := range slices.Chunk(pairs, 2) {
			if pair[0] == name {
				value = pair[1]
			}
		}
		if value != "" {
			out.Set(name, value)
		}
	}
	return web.Address(d.page, out)
}

// readDeliveries loads the deliveries that the request's query asks for. It returns nil, and the
// reason in missing, if it cannot.
func readDeliveries(v *web.Visit, id string) (d *deliveries, missing []string) {
	q := v.Request.URL.Query()
	d = &deliveries{id: id, page: web.ProfileHref(v, id)}
	d.Filter = statusFilters[max(0, slices.IndexFunc(statusFilters, func(f statusFilter) bool { return f.Value == q.Get("status") }))]
	next, err := d.search(v, event.Filter{ProfileID: id, Status: d.Filter.status}, q.Get("cursor"))
	if err != nil {
		return nil, []string{"deliveries: " + err.Error()}
	}
	if next != "" {
		d.Older = d.address(nil, "status", d.Filter.Value, "cursor", next)
	}
	if q.Get("cursor") != "" {
		d.Newest = d.FilterHref(d.Filter)
	}
	return d, nil
}

// choose selects the delivery that the request's query names. Otherwise it is the newest, or, while the
// webhook is in an incident, the newest whose last attempt has failed.
func (d *deliveries) choose(v *web.Visit, incident bool) {
	q := v.Request.URL.Query()
	eventID, deliveryID := q.Get("event"), q.Get("delivery")
	if (eventID == "" || deliveryID == "") && len(d.Rows) > 0 {
		row := d.Rows[0]
		if incident && d.Filter.status == "" && d.Newest == "" {
			row = d.newestFailure(v)
		}
		eventID, deliveryID = row.Event.ID, row.DeliveryID
	}
	for i := range d.Rows {
		row := &d.Rows[i]
		row.Href, row.Selected = d.address(q, "event", row.Event.ID, "delivery", row.DeliveryID, "attempt", ""), row.DeliveryID == deliveryID
	}
	d.Live = d.address(q, "event", eventID, "delivery", deliveryID)
	if eventID != "" && deliveryID != "" {
		d.selectOne(v, eventID, deliveryID, q.Get("attempt"))
	}
}

// newestFailure also looks beyond the rows, which an open breaker fills with deliveries that were never
// tried. If it finds no failure, it returns the first row.
func (d *deliveries) newestFailure(v *web.Visit) deliveryRow {
	if i := slices.IndexFunc(d.Rows, func(r deliveryRow) bool { return r.Status == event.StatusRetrying || r.Status == event.StatusDead }); i >= 0 {
		return d.Rows[i]
	}
	var retrying deliveries
	if _, err := retrying.search(v, event.Filter{ProfileID: d.id, Status: event.StatusRetrying}, ""); err == nil && len(retrying.Rows) > 0 {
		return retrying.Rows[0]
	}
	return d.Rows[0]
}

// search fills the rows, and returns the cursor of older ones.
func (d *deliveries) search(v *web.Visit, f event.Filter, cursor string) (string, error) {
	list, err := v.API.SearchEvents(v.Ctx(), f, client.Part{Limit: deliveriesShown, Cursor: cursor})
	if err != nil {
		return "", err
	}
	d.History = events.HistoryOf(list.Coverage, list.Unreachable)
	for _, e := range list.Events {
		// An event also lists its deliveries to other endpoints.
		e.Deliveries = slices.DeleteFunc(e.Deliveries, func(s client.DeliverySummary) bool { return !f.MatchesDelivery(s.Status, s.ProfileID, nil) })
		row := events.EventRowOf(e)
		for _, s := range slices.Backward(row.Deliveries) {
			d.Rows = append(d.Rows, deliveryRow{DeliverySummary: s, Event: row})
		}
	}
	return list.NextCursor, nil
}

func (d *deliveries) selectOne(v *web.Visit, eventID, deliveryID, attempt string) {
	switch one, err := events.DeliveryOf(v, eventID, deliveryID, attempt); {
	case err != nil:
		d.Unloaded = err.Error()
	case one.Delivery.ProfileID != d.id:
		d.Unloaded = "it belongs to another " + web.ProfileWord(v)
	default:
		d.Selected = one
		for i := range one.Rows { // on a narrow page it is below the list
			one.Rows[i].Href += "#delivery"
		}
	}
}

// failedOf counts the dead letters of an endpoint that can still be sent: those that only the given
// subscriptions matched, or all for nil. It counts none if they cannot be read, which the list of
// deliveries reports.
func failedOf(v *web.Visit, id string, of []client.ChannelSubscription) (c endpoint.Count) {
	if !v.Can(model.ScopeEventsRead) {
		return c
	}
	list, _ := v.API.DeadLetters(v.Ctx(), event.DeadFilter{ProfileID: id}, client.Part{Limit: maxFailedCounted})
	for _, dead := range list.DeadLetters {
		if dead.Unwanted == "" && (of == nil || onlyOf(of, &dead)) {
			c.N++
		}
	}
	if c.More = list.NextCursor != ""; c.More && of == nil {
		if now := figuresNow(v, id); now != nil && now.DeadLetters >= c.N {
			return endpoint.Count{N: now.DeadLetters}
		}
	}
	return c
}

// onlyOf reports whether no subscription besides subs has matched a dead letter.
func onlyOf(subs []client.ChannelSubscription, dead *client.DeadLetter) bool {
	var ids []string
	for _, s := range subs {
		if s.Channel == dead.Event.Channel {
			ids = append(ids, s.SubscriptionID)
		}
	}
	return ids != nil && !slices.ContainsFunc(dead.SubscriptionIDs, func(id string) bool { return !slices.Contains(ids, id) })
}

// figuresNow returns what an endpoint has pending and holds as dead letters, or nil if that cannot be read.
func figuresNow(v *web.Visit, id string) *event.ProfileStats {
	st, err := v.API.Stats(v.Ctx(), time.Minute, client.StatsFilter{ProfileID: id})
	switch {
	case err != nil:
		return nil
	case len(st.Profiles) == 0: // it has nothing
		return &event.ProfileStats{}
	}
	return &st.Profiles[0]
}
