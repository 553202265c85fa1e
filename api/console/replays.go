package console

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func replayScreens() []screen {
	return []screen{
		{
			path: "/replays", file: "replays.html", title: "Replays", scope: model.ScopeEventsRead,
			nav: &navItem{group: navEvents, label: "Replays", icon: "replay", key: 'r', order: 4}, get: listReplays,
		},
		{path: "/new-replay", file: "new_replay.html", title: "New replay", scope: model.ScopeEventsResend, get: newReplay, post: startReplay},
		{
			path: "/subscriptions/{channel}/{id}/catch-up", file: "catch_up.html", title: "Catch up",
			scope: model.ScopeEventsRead, postScope: model.ScopeEventsResend, get: countCatchUp, post: startCatchUp,
		},
		{path: "/replays/{id}", file: "replay.html", title: "Replay", scope: model.ScopeEventsRead, get: showReplay},
		{path: "/replays/{id}/cancel", file: "confirm.html", title: "Cancel", scope: model.ScopeEventsResend, get: askCancelReplay, post: cancelReplay},
	}
}

// replayRow is a replay with its progress.
type replayRow struct {
	event.ReplayJob
	// What it replays, in words; Percent of it is done.
	What    string
	Percent int
	Tone    string
	Running bool
	// Left is an estimate from the rate; empty: none.
	Left string
	// Stopped is the Reason, and Waits the WaitReason, as a sentence.
	Stopped, Waits string
	Lacks          replayLacks
}

// replayLacks is what a replay or its count leaves out, or cannot tell.
type replayLacks struct {
	History history
	// Skipped is how many, with their unit and verb, and Why has the reasons. Empty: none.
	Skipped, Why string
	// InHistory: a replay with another status may still send some of them.
	InHistory bool
	MayRepeat bool
}

func lacksOf(f *event.DeadFilter, c event.Coverage, skipped event.Skipped, mayRepeat bool) replayLacks {
	l := replayLacks{History: historyOf(c.Besides(skipped), nil), Why: skipped.Why(), InHistory: skipped.NotKept > 0 && !f.Walks(), MayRepeat: mayRepeat}
	switch n := skipped.Total(); {
	case n == 0:
	case f.CatchesUp():
		l.Skipped = plural(n, "event is", "events are")
	default:
		l.Skipped = plural(n, "delivery is", "deliveries are")
	}
	return l
}

func replayRowOf(j event.ReplayJob) replayRow {
	r := replayRow{ReplayJob: j, What: filterWords(j.Filter), Percent: 100, Running: j.State == event.ReplayRunning, Tone: "ok"}
	r.Stopped, r.Waits, r.Lacks = sentence(j.Reason), sentence(j.WaitReason), lacksOf(&j.Filter, j.Coverage(), j.Skipped, j.MayRepeat)
	switch {
	case j.Total > 0:
		r.Percent = min(100, j.Replayed*100/j.Total)
	case r.Running:
		r.Percent = 0
	}
	switch j.State {
	case event.ReplayRunning:
		r.Tone = "info"
		if left := j.Total - j.Replayed; left > 0 && j.Rate > 0 && j.WaitReason == "" {
			r.Left = duration(time.Duration(left) * time.Second / time.Duration(j.Rate))
		}
	case event.ReplayCancelled:
		r.Tone = "warn"
	case event.ReplayDone:
	}
	return r
}

// filterWords says what a filter selects, but for its times, which the browser shows in its zone.
func filterWords(f event.DeadFilter) string {
	var parts []string
	add := func(label, value string) {
		if value != "" {
			parts = append(parts, label+" "+value)
		}
	}
	add("catch-up of subscription", f.SubscriptionID)
	add("status", strings.ToLower(string(f.Status)))
	add("profile", f.ProfileID)
	add("channel", channelName(f.Channel))
	add("event", f.Name)
	add("event ID", f.EventID)
	if len(parts) == 0 {
		return "all dead letters"
	}
	return strings.Join(parts, ", ")
}

// replaysView lists the replays that are remembered.
type replaysView struct {
	Replays []replayRow
	Running int
}

func listReplays(v *visit) (*answer, error) {
	jobs, err := v.api.Replays(v.ctx())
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
	return v.show(view), nil
}

func showReplay(v *visit) (*answer, error) {
	j, err := v.api.Replay(v.ctx(), v.param("id"))
	if err != nil {
		return nil, err
	}
	return v.show(replayRowOf(j)).titled("Replay %s", j.ID).under("Replays", at("/replays")), nil
}

// newReplayView is the form that starts a replay.
type newReplayView struct {
	Form     *form
	Statuses []option
	// Count says how many dead letters the filter selects now; empty: it was
	// not asked, or could not be known.
	Count string
	// Lacks is known where Count is, and after a start that may repeat events.
	Lacks replayLacks
}

// replayStatuses are what a replay can select.
var replayStatuses = []option{
	{"", "Dead letters"},
	{event.StatusUndelivered, "Pending or dead letters"},
	{string(event.StatusRetrying), "Retrying"},
	{string(event.StatusDelivered), "Delivered"},
	{event.StatusAny, "Any"},
}

// replayFields are the fields of the form.
var replayFields = []string{"filter.status", "filter.profileId", "filter.channel", "filter.event", "filter.eventId", "filter.from", "filter.to", "rate", "all"}

func newReplay(v *visit) (*answer, error) {
	f := v.filters(replayFields...)
	if f.Text("rate") == "" {
		f.set("rate", strconv.Itoa(event.DefaultReplayRate))
	}
	view := v.replayForm(f)
	req := v.replayRequest(f)
	if !f.Failed() && req.Filter != (event.DeadFilter{}) && !req.Filter.Walks() && v.can(model.ScopeEventsRead) {
		view.Count, view.Lacks = v.countDead(req.Filter), foresee(v, req)
	}
	return v.show(view).under("Replays", at("/replays")), nil
}

// foresee returns what a replay would lack; nothing if that cannot be counted. The start reports errors.
func foresee(v *visit, req client.ReplayRequest) replayLacks {
	n, _ := v.api.CountReplay(v.ctx(), req)
	return lacksOf(&req.Filter, n.Coverage, n.Skipped, n.MayRepeat)
}

func (v *visit) replayForm(f *form) *newReplayView {
	return &newReplayView{Form: f, Statuses: replayStatuses}
}

// countMost is how many dead letters are counted for a preview.
const countMost = 200

// countDead says how many dead letters fit now.
func (v *visit) countDead(filter event.DeadFilter) string {
	list, err := v.api.DeadLetters(v.ctx(), filter, client.Part{Limit: countMost})
	switch {
	case err != nil:
		return ""
	case list.NextCursor != "":
		return "At least " + plural(len(list.DeadLetters), "matching dead letter", "matching dead letters") + "."
	case len(list.DeadLetters) == 0:
		return "No matching dead letters."
	}
	return plural(len(list.DeadLetters), "matching dead letter", "matching dead letters") + "."
}

// replayRequest reads the form and notes at its fields what is wrong.
func (v *visit) replayRequest(f *form) client.ReplayRequest {
	req := client.ReplayRequest{Filter: deadFilter(f, "filter."), All: f.Has("all", "true")}
	req.Filter.From, req.Filter.To = v.timeRange(f, "filter.from", "filter.to")
	if s := event.Status(f.Text("filter.status")); s != event.StatusDead {
		req.Filter.Status = s
	}
	if s := f.Text("rate"); s != "" {
		n, err := strconv.Atoi(s)
		if err != nil || n < 1 || n > event.MaxReplayRate {
			f.bad("rate", fmt.Sprintf("Enter a whole number between 1 and %d.", event.MaxReplayRate))
		}
		req.Rate = n
	}
	return req
}

func startReplay(v *visit) (*answer, error) {
	f := v.form()
	view := v.replayForm(f)
	req := v.replayRequest(f)
	switch empty := req.Filter == (event.DeadFilter{Status: req.Filter.Status}); {
	case empty && !req.All:
		f.bad("all", "Set a filter above, or check this box to include the whole account.")
	case !empty && req.All:
		f.bad("all", "Cannot be combined with filters. Clear the filters or uncheck this box.")
	}
	if f.Failed() {
		return v.show(view).with(http.StatusUnprocessableEntity).under("Replays", at("/replays")), nil
	}
	req.All = req.All && req.Filter.Status == ""
	if req.Filter.ProfileID != "" && req.Filter.Status == "" {
		req.Filter.Status = event.StatusDead // so that a misspelt profile is refused
	}
	if !req.Filter.Status.Includes(event.StatusDelivered) && !f.Has("repeat", "true") && v.can(model.ScopeEventsRead) {
		if view.Lacks = foresee(v, req); view.Lacks.MayRepeat {
			return v.show(view).with(http.StatusUnprocessableEntity).under("Replays", at("/replays")), nil
		}
	}
	job, err := v.api.StartReplay(v.ctx(), req)
	if err != nil {
		return v.invalid(view, f, err, replayFields...)
	}
	if job.Total == 0 && job.Skipped.Total() == 0 {
		return v.warn(at("/replays/{}", job.ID), "No matching deliveries found yet. If you expected some, check the status and the time range."), nil
	}
	return v.done(at("/replays/{}", job.ID), "The replay has started."), nil
}

func (v *visit) cancelQuestion() confirmation {
	id := v.param("id")
	return confirmation{
		Question: "Cancel replay " + id + "?", Verb: "Cancel replay", Cancel: at("/replays/{}", id),
		Effects: []string{"Deliveries that were already replayed are not affected.", "The remaining deliveries are unchanged. You can replay them later."},
	}
}

func askCancelReplay(v *visit) (*answer, error) {
	j, err := v.api.Replay(v.ctx(), v.param("id"))
	if err != nil {
		return nil, err
	}
	k := v.cancelQuestion()
	if j.State != event.ReplayRunning {
		k.Refused = "The replay has already ended."
	}
	return v.confirm(k).under("Replays", at("/replays")), nil
}

func cancelReplay(v *visit) (*answer, error) {
	k := v.cancelQuestion()
	if again, yes := v.confirmed(k); !yes {
		return again, nil
	}
	j, err := v.api.CancelReplay(v.ctx(), v.param("id"))
	if err != nil {
		return v.refused(k, err)
	}
	if j.State == event.ReplayDone {
		return v.done(at("/replays/{}", j.ID), "The replay finished before it could be cancelled."), nil
	}
	return v.done(at("/replays/{}", j.ID), "The replay was cancelled."), nil
}
