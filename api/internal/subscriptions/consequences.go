package subscriptions

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// planned is the answer about changes that are not made yet, with what they drop.
func (h *configurationHandler) planned(ctx context.Context, r *rest.Request, changes []model.ObjectOutcome) []client.ConfigurationChange {
	out := outcomesWire(changes)
	for _, c := range out {
		if slices.ContainsFunc(c.Members, func(m client.MemberChange) bool { return m.Member == memberSigningSecret }) {
			r.WarnOfProfile(c.ID, "the signing secret is replaced without an overlap, so receivers that verify with the current one will reject requests")
		}
	}
	for _, o := range changes {
		old, _ := o.Before.(model.Profile)
		now, _ := o.After.(model.Profile)
		warnOfFormStyle(r, old, now)
	}
	if !slices.ContainsFunc(changes, func(o model.ObjectOutcome) bool { return o.After == nil }) {
		return out
	}
	each, all := h.drops.Drops(ctx, r.Caller.Account, changes)
	for i, o := range changes {
		out[i].DroppedDeliveries, out[i].DroppedMore = each[i], !all && o.After == nil && o.Entity == model.EntitySubscription
	}
	return out
}

// review warns of all objects of a request, also of those that it leaves as they are.
func (h *configurationHandler) review(r *rest.Request, wanted []model.ObjectChange, outcomes []model.ObjectOutcome, dry bool) {
	var named []advice.Ref
	var channels []model.ChannelChange
	for _, c := range wanted {
		named = append(named, advice.Ref{Entity: c.Entity, Channel: c.Channel, ID: c.ID})
		if dry && c.ChannelChange != nil {
			channels = append(channels, *c.ChannelChange)
		}
	}
	catalogue := r.Catalogue()
	if len(channels) > 0 {
		catalogue = catalogue.With(channels...)
	}
	h.warnings.ReviewChanges(r, outcomes, named, catalogue)
}

// formStyle returns the style of the forms that p sends, or "" if it sends none.
func formStyle(p model.Profile) string {
	if !model.IsForm(p.ContentType) {
		return ""
	}
	return cmp.Or(p.Effective().FormStyle, scheme.FormBrackets)
}

// warnOfFormStyle warns if a new signing scheme or transform changes the style in which a profile's payloads
// are sent as forms.
func warnOfFormStyle(r *rest.Request, old, now model.Profile) {
	if before, after := formStyle(old), formStyle(now); old.FormStyle == now.FormStyle && before != "" && after != "" && before != after {
		r.WarnOfProfile(now.ID, "its forms get the style "+after+": set formStyle to "+before+" to keep them as they were")
	}
}

// warnOfNewForms warns of profiles that begin to send forms and take their style from the signing scheme. An
// export of release 0.3 looks the same, but its receivers expect brackets.
func warnOfNewForms(r *rest.Request, changes []model.ObjectOutcome) {
	for _, o := range changes {
		old, _ := o.Before.(model.Profile)
		now, _ := o.After.(model.Profile)
		if style := formStyle(now); formStyle(old) == "" && now.FormStyle == "" && style != "" && style != scheme.FormBrackets {
			r.WarnOfProfile(now.ID, "its forms get the style "+style+" from the signing scheme: to keep those of release 0.3, set formStyle to "+scheme.FormBrackets)
		}
	}
}

// tellRemoved says in a header that a change has removed the filter, the keywords, the group or
// allAccounts of a subscription.
func tellRemoved(r *rest.Request, before, after any) {
	old, _ := before.(model.Subscription)
	now, stays := after.(model.Subscription)
	tell := func(field string, was, is bool) {
		if told := r.Header().Get(rest.HeaderRemoved); stays && was && !is && !strings.Contains(told, field) {
			r.Header().Set(rest.HeaderRemoved, strings.TrimPrefix(told+", "+field, ", "))
		}
	}
	tell("filter", old.Filter != "", now.Filter != "")
	tell("keywords", len(old.Keywords) > 0, len(now.Keywords) > 0)
	tell("subscriptionGroupId", old.GroupID != "", now.GroupID != "")
	tell("allAccounts", old.AllAccounts, now.AllAccounts)
}
