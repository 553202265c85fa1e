package console

import (
	"net/http"
	"strconv"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// catchUpSpan is how far back the form of a catch-up begins, unless its address says.
const catchUpSpan = time.Hour

// catchUpFields are the fields that a count depends on.
var catchUpFields = []string{"filter.from", "filter.to"}

// catchUpView is the form of a catch-up, with the count to confirm.
type catchUpView struct {
	Form                    *form
	Channel, SubscriptionID string
	// Count is nil if the form has errors.
	Count *event.ReplayCount
	Lacks replayLacks
}

// catchUpRequest reads the form. Its times are whole minutes, so that the count is of what the fields show.
func catchUpRequest(v *visit, f *form) (*catchUpView, client.ReplayRequest) {
	view := &catchUpView{Form: f, Channel: v.param("channel"), SubscriptionID: v.param("id")}
	req := v.replayRequest(f)
	return view, client.ReplayRequest{Rate: req.Rate, Filter: event.DeadFilter{
		Channel: view.Channel, SubscriptionID: view.SubscriptionID, From: req.Filter.From.Truncate(time.Minute), To: req.Filter.To.Truncate(time.Minute),
	}}
}

func countCatchUp(v *visit) (*answer, error) {
	f := v.filters(catchUpFields...)
	if f.Text("filter.from") == "" {
		f.set("filter.from", v.c.now().UTC().Add(-catchUpSpan).Format(fieldTime))
	}
	f.set("rate", strconv.Itoa(event.DefaultReplayRate))
	view, req := catchUpRequest(v, f)
	if f.Failed() {
		return v.show(view).with(http.StatusUnprocessableEntity), nil
	}
	n, err := v.api.CountReplay(v.ctx(), req)
	if code := model.CodeOf(err); code == model.CodeInvalid || code == model.CodeConflict {
		return v.invalid(view, f, err, catchUpFields...)
	} else if err != nil {
		return nil, err
	}
	view.Count, view.Lacks = &n, lacksOf(&req.Filter, n.Coverage, n.Skipped, n.MayRepeat)
	return v.show(view), nil
}

func startCatchUp(v *visit) (*answer, error) {
	f := v.form()
	view, req := catchUpRequest(v, f)
	if f.Failed() {
		return v.show(view).with(http.StatusUnprocessableEntity), nil
	}
	job, err := v.api.StartReplay(v.ctx(), req)
	if err != nil {
		return v.invalid(view, f, err, catchUpFields...)
	}
	return v.done(at("/replays/{}", job.ID), "The catch-up has started."), nil
}

// catchUpHint follows the news that a subscription was created or saved.
func catchUpHint(v *visit) string {
	if v.can(model.ScopeEventsRead) && v.can(model.ScopeEventsResend) {
		return " To send it earlier events, use Catch up."
	}
	return ""
}
