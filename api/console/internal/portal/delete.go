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
	k.Effects = append(k.Effects, deletionEffects(v, e.Deletion(), failedOf(v, e.Profile.ProfileID, nil))...)
	return v.Confirm(k), nil
}

// deletionEffects says what becomes of pending and failed deliveries if a change deletes their subscriptions.
func deletionEffects(v *web.Visit, change endpoint.Change, failed endpoint.Count) (effects []string) {
	drops, err := change.Drops(v.Ctx(), v.API)
	switch {
	case err != nil: // deleting reports what is wrong
		effects = []string{"Pending deliveries are dropped. They could not be counted."}
	case !drops.Any():
		effects = []string{"No pending deliveries are dropped."}
	}
	return append(effects, losses(drops, failed)...)
}

// losses says what is lost with the subscriptions that a change deletes.
func losses(pending, failed endpoint.Count) (out []string) {
	if pending.Any() {
		out = append(out, counted(pending, "pending delivery is", "pending deliveries are")+" dropped, and never sent.")
	}
	if failed.N > 0 {
		out = append(out, counted(failed, "failed delivery", "failed deliveries")+" can no longer be resent.")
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
	k.Effects = append(k.Effects, deletionEffects(v, e.Change(e.URL(), e.Profile.Description, plan), failedOf(v, e.Profile.ProfileID, plan.Delete))...)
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
