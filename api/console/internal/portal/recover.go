package portal

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The fields of a recovery: a time, or else a span, whether it reaches back before the endpoint's
// creation, and what the page has counted for.
const (
	fieldSince   = "since"
	fieldFrom    = "from"
	fieldOlder   = "older"
	fieldCounted = "counted"
)

// span is a choice of how far back a recovery reaches. A length of zero has no limit.
type span struct {
	web.Option
	length time.Duration
}

var spans = []span{
	{web.Option{Value: "1h", Label: "Last hour"}, time.Hour},
	{web.Option{Value: "24h", Label: "Last 24 hours"}, format.Day},
	{web.Option{Value: "3d", Label: "Last 3 days"}, 3 * format.Day},
	{web.Option{Value: "7d", Label: "Last 7 days"}, 7 * format.Day},
	{web.Option{Value: "all", Label: "All kept events"}, 0},
}

// beginning is the start of a span without a limit. The API takes the zero time for a missing one.
var beginning = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

func (s span) from(now time.Time) time.Time {
	if s.length == 0 {
		return beginning
	}
	return now.UTC().Add(-s.length).Truncate(time.Minute)
}

func canRecover(v *web.Visit) bool {
	return v.Can(model.ScopeEventsRead) && v.Can(model.ScopeEventsResend)
}

// spanOfLoss returns the shortest span of at least a day before which the endpoint is not known to
// have lost anything.
func spanOfLoss(v *web.Visit, p client.Profile) string {
	for _, s := range spans[1 : len(spans)-1] {
		from := s.from(v.Now())
		if !p.DisabledAt.IsZero() && p.DisabledAt.Before(from) {
			continue
		}
		held, err := v.API.DeadLetters(v.Ctx(), event.DeadFilter{ProfileID: p.ProfileID, To: from}, client.Part{Limit: 1})
		if err != nil || len(held.DeadLetters) > 0 || held.NextCursor != "" {
			continue
		}
		// The history also has the dead letters that have expired or were discarded.
		past, err := v.API.SearchEvents(v.Ctx(), event.Filter{ProfileID: p.ProfileID, Status: event.StatusDead, To: from}, client.Part{Limit: 1})
		if err == nil && len(past.Events) == 0 {
			return s.Value
		}
	}
	return spans[len(spans)-1].Value
}

// recoverView is the page that counts what a recovery would send, and starts it.
type recoverView struct {
	endpointRow
	Form *web.Form
	// Span is the value of the chosen span, or empty for a time of the customer's own.
	Span string
	From time.Time
	// Older reports whether events from before the endpoint was added are included. FromCreation
	// reports whether they are not, although the chosen time is earlier.
	Older, FromCreation bool
	// Count is nil if the events could not be counted.
	Count   *client.RecoveryCount
	History events.History
	// Earlier is what only an earlier time would recover.
	Earlier earlier
	// Wakes reports whether the recovery first enables or resumes the endpoint.
	Wakes    bool
	Incident *health.IncidentCard
	Running  []recoveryJob

	// state asks every node, so only a page that is shown calls it.
	state func() health.Webhook
}

// Spans returns the choices of how far back to reach.
func (*recoverView) Spans() []span { return spans }

// Unlimited reports whether the recovery reaches as far back as events are kept.
func (view *recoverView) Unlimited() bool { return !view.From.After(beginning) }

// Counted names what the page has counted for.
func (view *recoverView) Counted() string {
	if view.Older {
		return view.From.Format(time.RFC3339) + " " + fieldOlder
	}
	return view.From.Format(time.RFC3339)
}

func (view *recoverView) request() client.RecoveryRequest {
	return client.RecoveryRequest{From: view.From, SinceCreation: !view.Older}
}

// recount returns the address of the page that counts for what a form has.
func (view *recoverView) recount() string {
	q := url.Values{fieldFrom: {view.Form.Value(fieldFrom)}}
	onlyTicked := view.Form.Value(fieldCounted) == view.From.Format(time.RFC3339) // the time is still that of the creation
	if view.Unlimited() || view.Older && onlyTicked {
		q = url.Values{fieldSince: {spans[len(spans)-1].Value}}
	}
	if view.Older {
		q.Set(fieldOlder, "true")
	}
	return web.Address(view.Href+"/recover", q)
}

// Verb returns the label of the button that starts the recovery, or "" if there is nothing to start.
func (view *recoverView) Verb() string {
	n := view.Count
	if n == nil || n.Count == 0 && !n.More || view.State == "disabled" && !view.Wakes {
		return ""
	}
	what := format.Plural(n.Count, "event", "events")
	if n.More {
		what = "all events"
	}
	switch {
	case !view.Wakes:
		return "Recover " + what
	case view.State == "disabled":
		return "Enable and recover " + what
	}
	return "Resume and recover " + what
}

func openRecovery(v *web.Visit, f *web.Form) (*recoverView, error) {
	row, state, err := readWithState(v)
	if err != nil {
		return nil, err
	}
	view := &recoverView{endpointRow: row, state: state, Form: f, Span: f.Text(fieldSince), Older: f.Has(fieldOlder, "true")}
	view.Wakes = view.State != "enabled" && v.Can(model.ScopeSubscriptionsManage)
	view.From = web.TimeField(f, fieldFrom).Truncate(time.Minute)
	if f.Text(fieldFrom) != "" {
		return view, nil
	}
	find := func(s span) bool { return s.Value == view.Span }
	if !slices.ContainsFunc(spans, find) {
		view.Span = spanOfLoss(v, row.Profile)
	}
	view.From = spans[slices.IndexFunc(spans, find)].from(v.Now())
	f.Set(fieldFrom, view.From.Format(web.TimeLayout))
	return view, nil
}

// earlierWait limits the count of the events before the chosen time, which the page can do without.
const earlierWait = 3 * time.Second

// earlier counts the missed events before the chosen time. With Unchecked, there may be more.
type earlier struct {
	Failed, NeverSent int
	Unchecked         bool
}

// countEarlier also finds what no dead letter tells of, such as events that were skipped while the
// endpoint was disabled.
func (view *recoverView) countEarlier(v *web.Visit) earlier {
	if view.Unlimited() || view.FromCreation || view.Count.More {
		return earlier{Failed: view.Count.Earlier}
	}
	ctx, cancel := context.WithTimeout(v.Ctx(), earlierWait)
	defer cancel()
	n, err := v.API.CountRecovery(ctx, view.Profile.ProfileID, client.RecoveryRequest{From: beginning, To: view.From, SinceCreation: !view.Older})
	// An event that was accepted before the time and given up after it is in both counts.
	return earlier{Failed: max(view.Count.Earlier, n.Failed-view.Count.Failed), NeverSent: n.NeverSent, Unchecked: err != nil || n.More}
}

// show counts the events and shows the page, with refused if starting has failed.
func (view *recoverView) show(v *web.Visit, refused error) (*web.Answer, error) {
	view.Incident = view.state().Incident
	if view.Form.Failed() {
		return web.UnderWebhook(v, v.Show(view).With(http.StatusUnprocessableEntity), view.Profile), nil
	}
	id := view.Profile.ProfileID
	n, err := v.API.CountRecovery(v.Ctx(), id, view.request())
	if err == nil {
		view.Count, view.History = &n, events.HistoryOf(n.Besides(n.Skipped), nil)
		if view.FromCreation = n.From.After(view.From); view.FromCreation {
			view.From = n.From.Truncate(time.Minute)
			view.Form.Set(fieldFrom, view.From.Format(web.TimeLayout))
		}
		view.Earlier = view.countEarlier(v)
	} else if code := model.CodeOf(err); refused == nil && code != model.CodeInvalid && code != model.CodeConflict {
		return nil, err
	} else if refused == nil {
		refused = err
	}
	if view.Unlimited() {
		view.Form.Forget(fieldFrom)
	}
	view.Running, _ = runningRecoveries(v, id) // starting another one sends nothing twice
	a := v.Show(view)
	if refused != nil {
		if a, err = v.Invalid(view, view.Form, refused, fieldFrom); err != nil {
			return nil, err
		}
	}
	return web.UnderWebhook(v, a, view.Profile), nil
}

func askRecovery(v *web.Visit) (*web.Answer, error) {
	view, err := openRecovery(v, v.Filters(fieldSince, fieldFrom, fieldOlder))
	if err != nil {
		return nil, err
	}
	return view.show(v, nil)
}

func startRecovery(v *web.Visit) (*web.Answer, error) {
	view, err := openRecovery(v, v.Form())
	if err != nil {
		return nil, err
	}
	if view.Form.Failed() {
		return view.show(v, nil)
	}
	// Nothing starts for another time than the one whose counts the customer has seen.
	if counted := view.Form.Value(fieldCounted); view.Form.Has("step", "count") || counted != "" && counted != view.Counted() {
		return v.Redirect(view.recount()), nil
	}
	id := view.Profile.ProfileID
	// Only a button that has said so wakes the endpoint: it may have been paused since the page was shown.
	// It stays paused until the job has started, or waiting deliveries would go out uncounted.
	wake := view.Wakes && view.Form.Has("wake", "true")
	// A closed tab must not leave it paused. The API bounds each of these calls.
	ctx := context.WithoutCancel(v.Ctx())
	if wake && view.State == "disabled" {
		if _, err := v.API.UpdateProfile(ctx, id, client.ProfileUpdate{Enabled: model.Some(true), Paused: model.Some(true)}); err != nil {
			return view.show(v, err)
		}
		view.State = "paused"
	}
	job, err := v.API.Recover(ctx, id, view.request())
	if wake {
		if _, err := v.API.UpdateProfile(ctx, id, client.ProfileUpdate{Paused: model.Some(false)}); err != nil {
			return view.show(v, err)
		}
		view.State, view.Wakes = "enabled", false
	}
	if err != nil {
		return view.show(v, err)
	}
	return v.Redirect(recoveryOf(v, job).Href), nil
}
