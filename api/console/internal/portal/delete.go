package portal

import (
	"cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func deleteQuestion(v *web.Visit, e endpoint.Endpoint) web.Confirmation {
	row := rowOf(v, e)
	return web.Confirmation{Question: "Delete this endpoint?", Verb: "Delete endpoint", Cancel: row.Href, Effects: []string{
		row.Title + " receives no more events.",
		"Its settings and signing secret are deleted. This cannot be undone.",
	}}
}

func askDeleteEndpoint(v *web.Visit) (*web.Answer, error) {
	e, err := endpoint.Read(v.Ctx(), v.API, v.Param("id"))
	if err = cmp.Or(err, e.Whole()); err != nil {
		return nil, err
	}
	k := deleteQuestion(v, e)
	switch drops, err := e.Deletion().Drops(v.Ctx(), v.API); {
	case err != nil: // deleting reports what is wrong
		k.Effects = append(k.Effects, "Pending deliveries are dropped. They could not be counted.")
	case drops.Any():
		k.Effects = append(k.Effects, counted(drops, "pending delivery is", "pending deliveries are")+" dropped, and never sent.")
	default:
		k.Effects = append(k.Effects, "No pending deliveries are dropped.")
	}
	if failed := failedOf(v, e.Profile.ProfileID, nil); failed.N > 0 {
		k.Effects = append(k.Effects, counted(failed, "failed delivery", "failed deliveries")+" can no longer be resent.")
	}
	return v.Confirm(k), nil
}

// losses says what is not sent if a change deletes some subscriptions of an endpoint.
func losses(pending, failed endpoint.Count) (out []string) {
	if pending.Any() {
		out = append(out, counted(pending, "pending delivery fails", "pending deliveries fail")+", and can be recovered only if you add the events again.")
	}
	if failed.N > 0 {
		out = append(out, counted(failed, "failed delivery", "failed deliveries")+" can be resent only while the endpoint receives such events.")
	}
	return out
}

// counted is [format.Plural] for a count that may have stopped early. It begins a sentence.
func counted(c endpoint.Count, one, many string) string {
	switch {
	case !c.More:
		return format.Plural(c.N, one, many)
	case c.N == 0:
		return "Any " + many
	}
	return "At least " + format.Plural(c.N, one, many)
}

func deleteEndpoint(v *web.Visit) (*web.Answer, error) {
	e, err := endpoint.Read(v.Ctx(), v.API, v.Param("id"))
	if err = cmp.Or(err, e.Whole()); err != nil {
		return nil, err
	}
	if err := e.Deletion().Make(v.Ctx(), v.API); err != nil {
		return v.Refused(deleteQuestion(v, e), err)
	}
	return v.Done(web.At("/endpoints"), "The endpoint was deleted."), nil
}

// removal reads the subscription that the request's address names, and asks whether to delete it.
func removal(v *web.Visit) (s client.ChannelSubscription, k web.Confirmation, err error) {
	s.Channel = v.Param("channel")
	s.Subscription, err = v.API.Subscription(v.Ctx(), s.Channel, v.Param("subscription"), client.Read{})
	if err == nil && s.Profile.ProfileID != v.Param("id") {
		err = model.Errorf(model.CodeNotFound, "this endpoint no longer has these conditions")
	}
	return s, web.Confirmation{
		Question: "Remove these " + web.ChannelTitle(s.Channel) + " events from the endpoint?", Verb: "Remove events", Cancel: setup.ChannelSubscription(s).ConditionsHref(),
		Effects: []string{"The endpoint no longer receives the events that these conditions select. To receive them without conditions, cancel and clear the fields instead."},
	}, err
}

func askRemoveEvents(v *web.Visit) (*web.Answer, error) {
	s, k, err := removal(v)
	if err != nil {
		return nil, err
	}
	e, err := endpoint.Read(v.Ctx(), v.API, v.Param("id"))
	if err != nil {
		return nil, err
	}
	plan := endpoint.Plan{Delete: []client.ChannelSubscription{s}}
	pending, err := e.Change(e.URL(), e.Profile.Description, plan).Drops(v.Ctx(), v.API)
	pending.More = pending.More || err != nil // deleting reports what is wrong
	k.Effects = append(k.Effects, losses(pending, failedOf(v, e.Profile.ProfileID, plan.Delete))...)
	return web.UnderWebhook(v, v.Confirm(k), e.Profile), nil
}

func removeEvents(v *web.Visit) (*web.Answer, error) {
	s, k, err := removal(v)
	if err != nil {
		return nil, err
	}
	if err := v.API.DeleteSubscription(v.Ctx(), s.Channel, s.SubscriptionID); err != nil {
		return v.Refused(k, err)
	}
	return v.Done(web.SettingsHref(v, s.Profile.ProfileID), "The events were removed from the endpoint."), nil
}
