package events

import (
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// catchUpSpan is how far back a catch-up begins if the URL gives no start time.
const catchUpSpan = time.Hour

// catchUpFields are the fields that a count depends on.
var catchUpFields = []string{"filter.from", "filter.to"}

// catchUpView is the form of a catch-up, with the count to confirm.
type catchUpView struct {
	Form                    *web.Form
	Channel, SubscriptionID string
	// Count is nil if the form has errors.
	Count *event.ReplayCount
	Lacks replayLacks
}

// catchUpRequest reads the form. It truncates the times to whole minutes, so that the count covers the
// range that the fields show.
func catchUpRequest(v *web.Visit, f *web.Form) (*catchUpView, client.ReplayRequest) {
	view := &catchUpView{Form: f, Channel: v.Param("channel"), SubscriptionID: v.Param("id")}
	req := replayRequest(v, f)
	return view, client.ReplayRequest{Rate: req.Rate, Filter: event.DeadFilter{
		Channel: view.Channel, SubscriptionID: view.SubscriptionID, From: req.Filter.From.Truncate(time.Minute), To: req.Filter.To.Truncate(time.Minute),
	}}
}

func countCatchUp(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(catchUpFields...)
	if f.Text("filter.from") == "" {
		f.Set("filter.from", v.Now().UTC().Add(-catchUpSpan).Format(web.TimeLayout))
	}
	view, req := catchUpRequest(v, f)
	if f.Failed() {
		return v.Show(view).With(http.StatusUnprocessableEntity), nil
	}
	n, err := v.API.CountReplay(v.Ctx(), req)
	if code := model.CodeOf(err); code == model.CodeInvalid || code == model.CodeConflict {
		return v.Invalid(view, f, err, catchUpFields...)
	} else if err != nil {
		return nil, err
	}
	view.Count, view.Lacks = &n, lacksOf(&req.Filter, n.Coverage, n.Skipped, n.MayRepeat)
	return v.Show(view), nil
}

func startCatchUp(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view, req := catchUpRequest(v, f)
	if f.Failed() {
		return v.Show(view).With(http.StatusUnprocessableEntity), nil
	}
	job, err := v.API.StartReplay(v.Ctx(), req)
	if err != nil {
		return v.Invalid(view, f, err, catchUpFields...)
	}
	return v.Done(web.At("/replays/{}", job.ID), "The catch-up has started."), nil
}

// CatchUpHint returns a sentence about catch-ups to append to the message that a subscription was
// created or saved. It returns "" if the caller may not start a catch-up.
func CatchUpHint(v *web.Visit) string {
	if v.Can(model.ScopeEventsRead) && v.Can(model.ScopeEventsResend) {
		return " To send it earlier events, use Catch up."
	}
	return ""
}
