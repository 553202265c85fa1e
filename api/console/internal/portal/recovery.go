package portal

import (
	"net/url"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// recoveryJob is a replay job that recovers the events of an endpoint.
type recoveryJob struct {
	event.ReplayJob
	// Href is the address of its page.
	Href string
}

func recoveryOf(v *web.Visit, j event.ReplayJob) recoveryJob {
	return recoveryJob{j, web.ProfileHref(v, j.Filter.ProfileID) + "/recoveries/" + url.PathEscape(j.ID)}
}

// Running reports whether it has not ended.
func (j recoveryJob) Running() bool { return j.State == event.ReplayRunning }

// Percent returns its progress.
func (j recoveryJob) Percent() int {
	if j.State == event.ReplayDone {
		return 100
	}
	if j.Counting {
		return 0
	}
	return j.Replayed * 100 / max(j.Total, j.Replayed, 1)
}

// Unlimited reports whether it reaches as far back as events are kept.
func (j recoveryJob) Unlimited() bool { return j.Filter.From.Equal(beginning) }

func runningRecoveries(v *web.Visit, id string) (running []recoveryJob, _ error) {
	jobs, err := v.API.Replays(v.Ctx())
	for _, j := range jobs {
		if j.Filter.Recover && j.Filter.ProfileID == id && j.State == event.ReplayRunning {
			running = append(running, recoveryOf(v, j))
		}
	}
	return running, err
}

// readRecovery loads the recovery that the request's address names.
func readRecovery(v *web.Visit) (recoveryJob, error) {
	j, err := v.API.Replay(v.Ctx(), v.Param("job"))
	if model.CodeOf(err) == model.CodeNotFound || err == nil && (!j.Filter.Recover || j.Filter.ProfileID != v.Param("id")) {
		err = model.Errorf(model.CodeNotFound, "this %s has no such recovery", web.ProfileWord(v))
	}
	return recoveryOf(v, j), err
}

// recoveryView is the page of a recovery's progress.
type recoveryView struct {
	endpointRow
	Job      recoveryJob
	History  events.History
	Incident *health.IncidentCard
	// Now has the endpoint's deliveries that are pending now. It is nil if they could not be counted.
	Now *event.ProfileStats
	// FailedAgain reports whether a delivery has been given up since the recovery began.
	FailedAgain bool

	// word is what the visitor calls a profile.
	word string
}

// Outcome returns the headline and its tone. A recovery is done when its events are queued, which is
// before they are delivered.
func (view *recoveryView) Outcome() web.Tile {
	switch j := view.Job; {
	case j.Running():
		return web.Tile{Label: "Recovering events", Tone: "info"}
	case j.State == event.ReplayCancelled:
		return web.Tile{Label: "The recovery was cancelled", Tone: "warn"}
	case j.Replayed == 0 && j.Skipped.Total() > 0:
		return web.Tile{Label: "No events could be recovered", Tone: "warn"}
	case view.FailedAgain:
		return web.Tile{Label: "The events were queued, but deliveries have failed since", Tone: "bad"}
	case view.State != "enabled":
		return web.Tile{Label: "The events are queued, but the " + view.word + " is " + view.State, Tone: "warn"}
	case j.Skipped.Total() > 0 || view.History.Incomplete:
		return web.Tile{Label: "All events that could be recovered are on their way", Tone: "warn"}
	}
	return web.Tile{Label: "All events are on their way", Tone: "ok"}
}

func showRecovery(v *web.Visit) (*web.Answer, error) {
	job, err := readRecovery(v)
	if err != nil {
		return nil, err
	}
	id := job.Filter.ProfileID
	row, state, err := readWithState(v)
	if err != nil {
		return nil, err
	}
	view := &recoveryView{endpointRow: row, Job: job, Incident: state().Incident, word: web.ProfileWord(v)}
	view.History = events.HistoryOf(job.Coverage().Besides(job.Skipped), nil)
	view.Now = figuresNow(v, id)
	dead, err := v.API.DeadLetters(v.Ctx(), event.DeadFilter{ProfileID: id, From: job.CreatedAt}, client.Part{Limit: 1})
	if err != nil {
		return nil, err
	}
	view.FailedAgain = len(dead.DeadLetters) > 0
	return web.UnderWebhook(v, v.Show(view), view.Profile), nil
}

// cancelRecovery does not ask first, because a recovery can be started again.
func cancelRecovery(v *web.Visit) (*web.Answer, error) {
	job, err := readRecovery(v)
	if err != nil {
		return nil, err
	}
	if job.Running() {
		if job.ReplayJob, err = v.API.CancelReplay(v.Ctx(), job.ID); err != nil {
			return nil, err
		}
	}
	if job.State == event.ReplayDone {
		return v.Warn(job.Href, "The recovery finished before it could be cancelled."), nil
	}
	return v.Redirect(job.Href), nil
}
