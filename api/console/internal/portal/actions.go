package portal

import (
	"net/url"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// action is a button on a webhook's page, or an entry of its menu.
type action struct {
	Label, Icon, Href string
	// Post makes it a form, which sends To in the field "to". Dialog makes it a question.
	Post, Dialog bool
	To           string
}

// actions returns what the caller can do with the webhook: the most likely thing, and the rest. While
// the page shows an incident, that has Recover events and Edit, and only waking the webhook gets a button.
//
// INV console-one-main-action: beside the title stands one button at most, and no action is offered twice.
func (view *webhookView) actions(v *web.Visit) (main *action, more []action) {
	offer := func(may bool, a action) {
		if may {
			more = append(more, a)
		}
	}
	manage, active, calm := v.Can(model.ScopeSubscriptionsManage), view.State == "enabled", !view.Trouble()
	operator := !v.InPortal()
	resends := operator && v.Can(model.ScopeEventsResend)
	waiting := view.Now.Incident != nil && view.Now.Incident.Waiting > 0
	state := view.Href + "/state"

	offer(manage && view.State == "disabled", action{Label: "Enable", Icon: "check", Href: state, Post: true, To: "enabled"})
	offer(manage && view.State == "paused", action{Label: "Resume", Icon: "play", Href: state, Post: true, To: "resumed"})
	wakes := len(more) > 0
	offer(manage && calm, action{Label: "Edit", Icon: "edit", Href: view.Href + "/edit"})
	offer(view.canTest(v) && view.Tab != tabSecret, action{Label: "Send test event", Icon: "send", Href: view.Href + "/test"})
	offer(canRecover(v) && calm && (manage || view.State != "disabled"), action{Label: "Recover events", Icon: "replay", Href: view.Href + "/recover"})
	promote := wakes || calm && len(more) > 0
	offer(resends && waiting && active, action{Label: "Retry now", Icon: "play", Href: view.Href + "/retry", Post: true})
	offer(resends, action{Label: "Replay deliveries", Icon: "replay", Href: replayHref(view.Profile.ProfileID, waiting)})
	offer(manage && active, action{Label: "Pause", Icon: "pause", Href: state, Post: true, To: "paused"})
	offer(manage && operator && view.State != "disabled", action{Label: "Disable", Icon: "warn", Href: view.Href + "/disable", Dialog: true})
	offer(manage, action{Label: "Delete", Icon: "trash", Href: view.Href + "/delete", Dialog: true})
	if promote {
		return &more[0], more[1:]
	}
	return nil, more
}

// replayHref returns the address of the form that replays a profile's dead letters, and its pending
// deliveries too if some are waiting.
func replayHref(id string, waiting bool) string {
	status := event.StatusDead
	if waiting {
		status = event.StatusUndelivered
	}
	return web.Address(web.At("/new-replay"), url.Values{"filter.profileId": {id}, "filter.status": {string(status)}})
}

// endpointSwitches are the changes of state, by the value of their button.
var endpointSwitches = map[string]client.ProfileUpdate{
	"paused": {Paused: model.Some(true)}, "resumed": {Paused: model.Some(false)}, "enabled": {Enabled: model.Some(true)},
}

func switchWebhook(v *web.Visit) (*web.Answer, error) {
	id, to := v.Param("id"), v.Form().Value("to")
	u, known := endpointSwitches[to]
	if !known {
		return nil, model.Errorf(model.CodeInvalid, "select Pause, Resume or Enable")
	}
	next := web.ProfileHref(v, id)
	if to == "enabled" && canRecover(v) {
		// Enabling forgets since when the endpoint was disabled, so the recovery is offered now.
		if p, err := v.API.Profile(v.Ctx(), id, client.Read{}); err == nil && !p.DisabledAt.IsZero() {
			next += "/recover?" + fieldSince + "=" + spanOfLoss(v, p)
		}
	}
	if _, err := v.API.UpdateProfile(v.Ctx(), id, u); err != nil {
		return nil, err
	}
	return v.Done(next, "The %s was %s.", web.ProfileWord(v), to), nil
}
