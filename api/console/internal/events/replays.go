package events

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func replayScreens() []web.Screen {
	return []web.Screen{
		{Path: "/replays", File: "replays.html", Title: "Replays", Scope: model.ScopeEventsRead, ForOperators: true, Get: listReplays},
		{Path: "/new-replay", File: "new_replay.html", Title: "New replay", Scope: model.ScopeEventsResend, ForOperators: true, Get: newReplay, Post: startReplay},
		{
			Path: "/subscriptions/{channel}/{id}/catch-up", File: "catch_up.html", Title: "Catch up",
			Scope: model.ScopeEventsRead, PostScope: model.ScopeEventsResend, Get: countCatchUp, Post: startCatchUp,
		},
		{Path: "/replays/{id}", File: "replay.html", Title: "Replay", Scope: model.ScopeEventsRead, Get: showReplay},
		{Path: "/replays/{id}/cancel", File: "confirm.html", Title: "Cancel", Scope: model.ScopeEventsResend, Get: askCancelReplay, Post: cancelReplay},
	}
}

// replayRow is a replay with its progress.
type replayRow struct {
	event.ReplayJob
	// What describes the replay's filter, and Percent is its progress.
	What    string
	Percent int
	Tone    string
	Running bool
	// Left is the remaining time estimated from the rate, or empty if there is no estimate.
	Left string
	// Stopped and Waits are the job's Reason and WaitReason as sentences.
	Stopped, Waits string
	Lacks          replayLacks
}

// replayLacks holds the warnings about a replay or its count: gaps in the history, skipped deliveries
// and possible duplicates.
type replayLacks struct {
	History History
	// Skipped is the number skipped with its unit and verb, as in "3 events are". Why gives the
	// reasons. Both are empty if nothing is skipped.
	Skipped, Why string
	// InHistory reports whether a replay with another status may still send some of the skipped
	// deliveries.
	InHistory bool
	MayRepeat bool
}

func lacksOf(f *event.DeadFilter, c event.Coverage, skipped event.Skipped, mayRepeat bool) replayLacks {
	l := replayLacks{History: HistoryOf(c.Besides(skipped), nil), Why: skipped.Why(), InHistory: skipped.NotKept > 0 && !f.Walks(), MayRepeat: mayRepeat}
	switch n := skipped.Total(); {
	case n == 0:
	case f.CatchesUp() || f.Recover:
		l.Skipped = format.Plural(n, "event is", "events are")
	default:
		l.Skipped = format.Plural(n, "delivery is", "deliveries are")
	}
	return l
}

func replayRowOf(j event.ReplayJob) replayRow {
	r := replayRow{ReplayJob: j, What: filterWords(j.Filter), Percent: 100, Running: j.State == event.ReplayRunning, Tone: "ok"}
	r.Stopped, r.Waits, r.Lacks = format.Sentence(j.Reason), format.Sentence(j.WaitReason), lacksOf(&j.Filter, j.Coverage(), j.Skipped, j.MayRepeat)
	switch {
	case j.Counting:
		r.Percent = 0
	case j.Total > 0:
		r.Percent = min(100, j.Replayed*100/j.Total)
	case r.Running:
		r.Percent = 0
	}
	switch j.State {
	case event.ReplayRunning:
		r.Tone = "info"
		if left := j.Total - j.Replayed; left > 0 && j.Rate > 0 && !r.AtFullSpeed() && !j.Counting && j.WaitReason == "" {
			r.Left = format.Duration(time.Duration(left) * time.Second / time.Duration(j.Rate))
		}
	case event.ReplayCancelled:
		r.Tone = "warn"
	case event.ReplayDone:
	}
	return r
}

// AtFullSpeed reports whether only its endpoint limits the job.
func (r replayRow) AtFullSpeed() bool { return r.Filter.Matching() && r.Rate == event.MaxReplayRate }

// filterWords describes a filter. It omits the times, which the browser shows in its own time zone.
func filterWords(f event.DeadFilter) string {
	var parts []string
	add := func(label, value string) {
		if value != "" {
			parts = append(parts, label+" "+value)
		}
	}
	add("catch-up of subscription", f.SubscriptionID)
	add("status", strings.ToLower(string(f.Status)))
	if f.Recover {
		add("recovery of profile", f.ProfileID)
	} else {
		add("profile", f.ProfileID)
	}
	add("channel", web.ChannelName(f.Channel))
	add("event", f.Name)
	add("event ID", f.EventID)
	if len(parts) == 0 {
		return "all dead letters"
	}
	return strings.Join(parts, ", ")
}

// replaysView lists the replays that the cluster still has records of.
type replaysView struct {
	Replays []replayRow
	Running int
}

func listReplays(v *web.Visit) (*web.Answer, error) {
	jobs, err := v.API.Replays(v.Ctx())
	if err != nil {
		return nil, err
	}
	var view replaysView
	for _, j := range jobs {
		row := replayRowOf(j)
		if row.Running {
			view.Running++
		}
		view.Replays = append(view.Replays, row)
	}
	return v.Show(view), nil
}

func showReplay(v *web.Visit) (*web.Answer, error) {
	j, err := v.API.Replay(v.Ctx(), v.Param("id"))
	if err != nil {
		return nil, err
	}
	return v.Show(replayRowOf(j)).Titled("Replay %s", j.ID).Under("Replays", web.At("/replays")), nil
}

// newReplayView is the form that starts a replay.
type newReplayView struct {
	Form     *web.Form
	Statuses []web.Option
	// Count says how many dead letters match the filter now. It is empty if they were not counted or
	// the count failed.
	Count string
	// Lacks is set together with Count, and when a submitted replay may repeat events.
	Lacks replayLacks
}

// replayStatuses are the delivery statuses that a replay can select.
var replayStatuses = []web.Option{
	{Value: "", Label: "Dead letters"},
	{Value: event.StatusUndelivered, Label: "Pending or dead letters"},
	{Value: string(event.StatusRetrying), Label: "Retrying"},
	{Value: string(event.StatusDelivered), Label: "Delivered"},
	{Value: event.StatusAny, Label: "Any"},
}

// replayFields are the fields of the form.
var replayFields = []string{"filter.status", "filter.profileId", "filter.channel", "filter.event", "filter.eventId", "filter.from", "filter.to", "rate", "all"}

func newReplay(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(replayFields...)
	if f.Text("rate") == "" {
		f.Set("rate", strconv.Itoa(event.DefaultReplayRate))
	}
	view := replayForm(f)
	req := replayRequest(v, f)
	if !f.Failed() && req.Filter != (event.DeadFilter{}) && !req.Filter.Walks() && v.Can(model.ScopeEventsRead) {
		view.Count, view.Lacks = countDead(v, req.Filter), foresee(v, req)
	}
	return underReplays(v, v.Show(view)), nil
}

// underReplays puts a page below the list of replays, if the caller may see that: starting one needs no
// events:read.
func underReplays(v *web.Visit, a *web.Answer) *web.Answer {
	if !v.Can(model.ScopeEventsRead) {
		return a
	}
	return a.Under("Replays", web.At("/replays"))
}

// foresee returns the warnings that a replay would have. It returns none if the count fails, because
// starting the replay reports the error.
func foresee(v *web.Visit, req client.ReplayRequest) replayLacks {
	n, _ := v.API.CountReplay(v.Ctx(), req)
	return lacksOf(&req.Filter, n.Coverage, n.Skipped, n.MayRepeat)
}

func replayForm(f *web.Form) *newReplayView {
	return &newReplayView{Form: f, Statuses: replayStatuses}
}

// countMost is how many dead letters are counted for a preview.
const countMost = 200

// countDead returns a sentence with the number of matching dead letters, or "" if they cannot be
// loaded.
func countDead(v *web.Visit, filter event.DeadFilter) string {
	list, err := v.API.DeadLetters(v.Ctx(), filter, client.Part{Limit: countMost})
	switch {
	case err != nil:
		return ""
	case list.NextCursor != "", list.Incomplete:
		return "At least " + format.Plural(len(list.DeadLetters), "matching dead letter", "matching dead letters") + "."
	case len(list.DeadLetters) == 0:
		return "No matching dead letters."
	}
	return format.Plural(len(list.DeadLetters), "matching dead letter", "matching dead letters") + "."
}

// replayRequest reads the form and adds an error to each invalid field.
func replayRequest(v *web.Visit, f *web.Form) client.ReplayRequest {
	req := client.ReplayRequest{Filter: deadFilter(f, "filter."), All: f.Has("all", "true")}
	req.Filter.From, req.Filter.To = v.TimeRange(f, "filter.from", "filter.to")
	if s := event.Status(f.Text("filter.status")); s != event.StatusDead {
		req.Filter.Status = s
	}
	if s := f.Text("rate"); s != "" {
		n, err := strconv.Atoi(s)
		if err != nil || n < 1 || n > event.MaxReplayRate {
			f.AddError("rate", fmt.Sprintf("Enter a whole number between 1 and %d.", event.MaxReplayRate))
		}
		req.Rate = n
	}
	return req
}

func startReplay(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view := replayForm(f)
	req := replayRequest(v, f)
	switch empty := req.Filter == (event.DeadFilter{Status: req.Filter.Status}); {
	case req.Filter.Status.Includes(event.StatusDelivered) && req.Filter.From.IsZero() && req.Filter.EventID == "":
		f.AddError("filter.from", "To send delivered events again, set the time to begin at, or an event ID.")
	case empty && !req.All:
		f.AddError("all", "Set a filter above, or check this box to include the whole account.")
	case !empty && req.All:
		f.AddError("all", "Cannot be combined with filters. Clear the filters or uncheck this box.")
	}
	if f.Failed() {
		return underReplays(v, v.Show(view).With(http.StatusUnprocessableEntity)), nil
	}
	req.All = req.All && req.Filter.Status == ""
	if req.Filter.ProfileID != "" && req.Filter.Status == "" {
		req.Filter.Status = event.StatusDead // so that a misspelt profile is refused
	}
	if !req.Filter.Status.Includes(event.StatusDelivered) && !f.Has("repeat", "true") && v.Can(model.ScopeEventsRead) {
		if view.Lacks = foresee(v, req); view.Lacks.MayRepeat {
			return underReplays(v, v.Show(view).With(http.StatusUnprocessableEntity)), nil
		}
	}
	job, err := v.API.StartReplay(v.Ctx(), req)
	if err != nil {
		return v.Invalid(view, f, err, replayFields...)
	}
	if !v.Can(model.ScopeEventsRead) {
		return v.Done(web.At("/new-replay"), "The replay %s has started.", job.ID), nil
	}
	if job.Total == 0 && !job.Counting && job.Skipped.Total() == 0 {
		return v.Warn(web.At("/replays/{}", job.ID), "No matching deliveries found yet. If you expected some, check the status and the time range."), nil
	}
	return v.Done(web.At("/replays/{}", job.ID), "The replay has started."), nil
}

func cancelQuestion(v *web.Visit) web.Confirmation {
	id := v.Param("id")
	return web.Confirmation{
		Question: "Cancel replay " + id + "?", Verb: "Cancel replay", Cancel: web.At("/replays/{}", id),
		Effects: []string{"Deliveries that were already replayed are not affected.", "The remaining deliveries are unchanged. You can replay them later."},
	}
}

func askCancelReplay(v *web.Visit) (*web.Answer, error) {
	j, err := v.API.Replay(v.Ctx(), v.Param("id"))
	if err != nil {
		return nil, err
	}
	k := cancelQuestion(v)
	if j.State != event.ReplayRunning {
		k.Refused = "The replay has already ended."
	}
	return v.Confirm(k).Under("Replays", web.At("/replays")), nil
}

func cancelReplay(v *web.Visit) (*web.Answer, error) {
	k := cancelQuestion(v)
	if again, yes := v.Confirmed(k); !yes {
		return again, nil
	}
	j, err := v.API.CancelReplay(v.Ctx(), v.Param("id"))
	if err != nil {
		return v.Refused(k, err)
	}
	if j.State == event.ReplayDone {
		return v.Done(web.At("/replays/{}", j.ID), "The replay finished before it could be cancelled."), nil
	}
	return v.Done(web.At("/replays/{}", j.ID), "The replay was cancelled."), nil
}
