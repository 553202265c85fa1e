package subscriptions

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

const maxCallsConfigID = 128

// subscriptionHandler serves subscriptions.
type subscriptionHandler struct {
	reader   rest.ConfigReader
	writer   rest.ConfigWriter
	lists    *rest.Lister
	drafts   *drafter
	warnings *warner
}

func (h *subscriptionHandler) routes() []rest.Route {
	const all = rest.ContractPrefix + "/subscription"
	const list, one = all + "/{channel}", all + "/{channel}/{subscriptionId}"
	row := func(method, path string, handle func(*rest.Request) error) rest.Route {
		r := rest.Route{Method: method, Path: path, Scope: model.ScopeSubscriptionsManage, Surface: rest.SurfaceContract, Handle: handle}
		if method == http.MethodGet {
			r.Scope, r.Linearize = model.ScopeSubscriptionsRead, true
		} else if rest.HasBody(method) {
			r.MoreBody = roomForNames
		}
		return r
	}
	return []rest.Route{
		row(http.MethodGet, all, h.listAllSubscriptions), // an addition of ours
		row(http.MethodGet, list, h.listSubscriptions),
		row(http.MethodPost, list, h.createSubscription),
		row(http.MethodGet, one, h.getSubscription),
		row(http.MethodPut, one, h.updateSubscription),
		row(http.MethodDelete, one, h.deleteSubscription),
	}
}

// maxNamesBody is room for the longest names of all events of a channel, in indented JSON.
const maxNamesBody = 1 << 20

// roomForNames raises the limit of a body, except on channels that have only built-in events.
func roomForNames(r *rest.Request) int64 {
	if c, ok := r.Catalogue().Channel(r.Param("channel")); ok && c.MaxSubscribed() == model.MaxListItems {
		return 0
	}
	return maxNamesBody
}

// channel is the channel of the path. One that is not in the catalogue is a
// malformed request: the contract publishes the list as an enum.
func (h *subscriptionHandler) channel(r *rest.Request) (model.Channel, error) {
	c, ok := r.ChannelWith(r.Param("channel"))
	if !ok {
		return c, model.Invalid("channel", "is not a known channel")
	}
	return c, nil
}

func (h *subscriptionHandler) listSubscriptions(r *rest.Request) error {
	c, err := h.channel(r)
	if err != nil {
		return err
	}
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	var v model.Violations
	f := h.subscriptionFilter(r, c.Name, &v)
	if err := v.Err(); err != nil {
		return err
	}
	return listedSubscriptions(h, r, l, c.Name, f, h.subscriptionWire)
}

// listAllSubscriptions lists those of all channels. Unlike the published lists
// it knows all of its parameters: one with a typo must not select everything.
func (h *subscriptionHandler) listAllSubscriptions(r *rest.Request) error {
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	q := r.StrictQuery()
	q.Knows("page", "size", "cursor", "sortBy", "direction", "consistency", "search", "profileId", "event", "applicationId", "entityId", "callsConfigurationId", "resource", "user", "keyword", "subscriptionGroupId")
	f := h.subscriptionFilter(r, "", &q.Violations)
	if err := q.Err(); err != nil {
		return err
	}
	return listedSubscriptions(h, r, l, "", f, func(sub model.Subscription) channelSubscriptionOut {
		return channelSubscriptionOut{Channel: sub.Channel, subscriptionOut: h.subscriptionWire(sub)}
	})
}

func listedSubscriptions[W any](h *subscriptionHandler, r *rest.Request, l rest.Listing, channel string, f model.SubscriptionFilter, toWire func(model.Subscription) W) error {
	if r.Sorts() {
		return rest.RespondSorted(r, l, toWire, func(o model.Order) (model.Page[model.Subscription], error) {
			return h.reader.SortedSubscriptions(r.Caller.Account, channel, f, o)
		}, model.SortChannel, model.SortURL, model.SortHealth, model.SortLastDelivery)
	}
	return rest.RespondList(r, l, toWire, func(page, size int) (model.Page[model.Subscription], error) {
		return h.reader.ListSubscriptions(r.Caller.Account, channel, f, page, size)
	}, func(before uint64, size int) (model.Part[model.Subscription], error) {
		return h.reader.SubscriptionsBefore(r.Caller.Account, channel, f, before, size)
	})
}

// subscriptionFilter reads the filters of a list of one channel, or of all
// when channel is empty.
func (h *subscriptionHandler) subscriptionFilter(r *rest.Request, channel string, v *model.Violations) model.SubscriptionFilter {
	f := model.SubscriptionFilter{
		Search: r.SearchText(v), ProfileID: r.IDFilter("profileId", v),
		Event:                 r.Filter("event", func(s string) string { return model.CheckText(s, 1, model.MaxIDLength) }, v),
		ApplicationIDs:        r.TextParams("applicationId", model.MaxIDLength, v),
		EntityIDs:             r.TextParams("entityId", model.MaxIDLength, v),
		CallsConfigurationIDs: r.TextParams("callsConfigurationId", maxCallsConfigID, v),
		Resources:             r.TextParams("resource", model.MaxIDLength, v),
		Users:                 r.TextParams("user", model.MaxIDLength, v),
		Keywords:              r.TextParams("keyword", model.MaxKeywordLength, v),
		GroupID:               r.Filter("subscriptionGroupId", func(s string) string { return model.CheckText(s, 1, model.MaxTextLength) }, v),
	}
	catalogue := r.Catalogue()
	takesPatterns := func(c model.Channel) bool { return c.Own && (channel == "" || c.Name == channel) }
	if f.Event != "" && (model.CheckEventPattern(f.Event) != "" || !slices.ContainsFunc(catalogue.Channels(), takesPatterns)) {
		rest.CheckCatalogue(catalogue, channel, f.Event, "", v)
	}
	return f
}

func (h *subscriptionHandler) getSubscription(r *rest.Request) error {
	c, err := h.channel(r)
	if err != nil {
		return err
	}
	sub, err := h.reader.Subscription(r.Caller.Account, c.Name, r.Param("subscriptionId"))
	if err != nil {
		return err
	}
	h.warnings.Review(r, model.EntitySubscription, c.Name, sub.ID)
	return r.Object(sub, h.subscriptionWire(sub))
}

func (h *subscriptionHandler) subscriptionWire(sub model.Subscription) subscriptionOut {
	return subscriptionWith(sub, authOf(h.reader, sub.Account, sub.ProfileID))
}

// subscriptionWith is a subscription whose profile has the security setting authID.
func subscriptionWith(sub model.Subscription, authID string) subscriptionOut {
	out := subscriptionOut{
		SubscriptionID: sub.ID, Name: sub.Name, Profile: profileRef(sub.ProfileID, authID),
		Events: make([]eventWire, len(sub.Events)), Criteria: make([]client.Criterion, len(sub.Criteria)),
		Resources: rest.NonNil(sub.Resources), Users: rest.NonNil(sub.Users), Filter: sub.Filter, Keywords: sub.Keywords, GroupID: sub.GroupID,
		AllAccounts: sub.AllAccounts,
	}
	for i, e := range sub.Events {
		out.Events[i] = eventWire{event: e.Event, format: e.Format}
	}
	for i, c := range sub.Criteria {
		out.Criteria[i] = client.Criterion(c)
	}
	return out
}

// authOf is the security setting of a profile, or empty.
func authOf(reader rest.ConfigReader, account, profileID string) string {
	if model.CheckID(profileID) != "" {
		return ""
	}
	p, err := reader.Profile(account, profileID)
	if err != nil {
		return "" // deleted since the subscription was read
	}
	return p.SecurityID
}

func (h *subscriptionHandler) createSubscription(r *rest.Request) error {
	c, err := h.channel(r)
	if err != nil {
		return err
	}
	var in subscriptionIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	c = withEvents(r, c, in.Events)
	var v model.Violations
	d := model.SubscriptionDraft{Subscription: h.drafts.subscription(r, c, in.subscriptionMembers, in.SubscriptionID, model.Subscription{}, &v)}
	if in.Profile.reuse(authOf(h.reader, r.Caller.Account, in.Profile.ProfileID)) {
		rest.CheckNewID(&v, "profile.profileId", in.Profile.ProfileID)
		d.ProfileID = in.Profile.ProfileID
	} else {
		p := h.drafts.profileDraft(r, in.Profile, "profile.", &v)
		d.Profile = &p
	}
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	refs, err := h.writer.CreateSubscription(ctx, r.Caller.Actor, d)
	if err != nil {
		return err
	}
	h.warnings.Review(r, model.EntitySubscription, c.Name, refs.SubscriptionID)
	r.Header().Set("Location", rest.ContractPrefix+"/subscription/"+c.Name+"/"+refs.SubscriptionID)
	return r.JSON(http.StatusCreated, subscriptionRefs(refs))
}

func (h *subscriptionHandler) updateSubscription(r *rest.Request) error {
	c, err := h.channel(r)
	if err != nil {
		return err
	}
	var in subscriptionUpdateIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	c = withEvents(r, c, in.Events)
	var v model.Violations
	old, err := h.reader.Subscription(r.Caller.Account, c.Name, r.Param("subscriptionId"))
	if err != nil {
		old = model.Subscription{} // the writer says so, after the body was checked
	}
	sub := h.drafts.subscription(r, c, in.subscriptionMembers, r.Param("subscriptionId"), old, &v)
	rest.CheckNewID(&v, "profile.profileId", in.Profile.ProfileID)
	sub.ProfileID = in.Profile.ProfileID
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.Subscription, error) { return h.reader.Subscription(r.Caller.Account, c.Name, sub.ID) })
	if err != nil {
		return err
	}
	defer cancel()
	refs, err := h.writer.ReplaceSubscription(ctx, r.Caller.Actor, sub)
	if err != nil {
		return err
	}
	tellRemoved(r, old, sub)
	h.warnings.Review(r, model.EntitySubscription, c.Name, refs.SubscriptionID)
	return r.JSON(http.StatusOK, subscriptionRefs(refs))
}

func (h *subscriptionHandler) deleteSubscription(r *rest.Request) error {
	c, err := h.channel(r)
	if err != nil {
		return err
	}
	if s, err := h.reader.Subscription(r.Caller.Account, c.Name, r.Param("subscriptionId")); err == nil {
		h.warnings.warnOfDrops(r, "subscription "+c.Name+"/"+s.ID, s)
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.Subscription, error) {
		return h.reader.Subscription(r.Caller.Account, c.Name, r.Param("subscriptionId"))
	})
	if err != nil {
		return err
	}
	defer cancel()
	refs, err := h.writer.DeleteSubscription(ctx, r.Caller.Actor, r.Caller.Account, c.Name, r.Param("subscriptionId"))
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, subscriptionRefs(refs))
}

func subscriptionRefs(refs model.Refs) idOnlySubscription {
	return idOnlySubscription{SubscriptionID: refs.SubscriptionID, Profile: profileRef(refs.ProfileID, refs.SecurityID)}
}

// subscription turns the body of a create or update into an entity, without
// its profile, and checks it. What old has already is taken as it is.
func (dr *drafter) subscription(r *rest.Request, c model.Channel, in subscriptionMembers, id string, old model.Subscription, v *model.Violations) model.Subscription {
	sub := model.Subscription{
		Account: r.Caller.Account, Channel: c.Name, ID: id, Name: in.Name.Value, AllAccounts: in.AllAccounts,
		Resources: typedList(in.Resources, old.Resources, "resources", v), Users: typedList(in.Users, old.Users, "users", v),
		Keywords: typedList(in.Keywords, old.Keywords, "keywords", v), GroupID: typed(in.GroupID, "subscriptionGroupId", v),
	}
	if rest.Given(in.Name) && in.Name.Value == "" {
		v.Add("name", "must not be empty")
	}
	// Whoever can read an account's events can read these notices, so a file that is applied to a
	// customer's account by mistake must not put them there.
	if in.AllAccounts && !old.AllAccounts && cmp.Or(r.Caller.SwitchedFrom, sub.Account) != sub.Account && sub.Account != model.DefaultAccount {
		v.Add("allAccounts", "would show the notices of all accounts in the account %s: subscribe in your own account or in %s", sub.Account, model.DefaultAccount)
	}
	for i, t := range in.Criteria {
		if !slices.Contains(old.Criteria, model.Criterion(t)) {
			at := rest.ItemPath("criteria", i)
			t.ApplicationID = typed(t.ApplicationID, at+".applicationId", v)
			t.EntityID = typed(t.EntityID, at+".entityId", v)
			t.CallsConfigurationID = typed(t.CallsConfigurationID, at+".callsConfigurationId", v)
		}
		sub.Criteria = append(sub.Criteria, model.Criterion(t))
	}
	sub.Events = dr.events(r, c, in.Events, v)
	if sub.Filter = in.Filter; sub.Filter != old.Filter {
		sub.Filter = rest.CheckedExpression(dr.processors, r, in.Filter, expr.NewFilter, "filter", v)
	}
	model.ValidateSubscriptionOn(c, len(c.Declared.Events), sub, "", v)
	return sub
}

// withEvents is the channel with those of the events that were declared a moment ago.
func withEvents(r *rest.Request, c model.Channel, events []eventWire) model.Channel {
	names := make([]string, len(events))
	for i, e := range events {
		names[i] = e.event
	}
	if now, ok := r.ChannelWith(c.Name, names...); ok {
		return now
	}
	return c
}

// checkSubscribable says what is wrong with a name or pattern in the events of a subscription, or "".
func checkSubscribable(c model.Channel, event string) string {
	switch {
	case c.Has(event):
		return ""
	case c.Own && strings.Contains(event, "*"):
		return model.CheckEventPattern(event)
	case c.Declared.Hidden: // its event types are not for everybody to see
		return "is not an event of this channel"
	case len(c.Events) == 0:
		return "is not an event of this channel, which has none yet"
	}
	return "is not an event of this channel; valid events: " + shortList(c.Events)
}

// events keeps what the channel knows. An own channel refuses the rest. A built-in one names it in
// a header, and refuses a list of which nothing would be left: empty means all events.
func (dr *drafter) events(r *rest.Request, c model.Channel, in []eventWire, v *model.Violations) []model.EventRef {
	if len(in) > c.MaxSubscribed() {
		v.Add("events", "must not have more than %d items", c.MaxSubscribed())
		return nil
	}
	var out []model.EventRef
	var ignored []string
	taken := map[model.EventRef]bool{}
	for i, e := range in {
		if !c.Has(e.event) {
			e.event = rest.Trimmed(e.event)
		}
		ref := model.EventRef{Event: e.event, Format: e.format}
		switch wrong := checkSubscribable(c, e.event); {
		case e.object && !c.FormatAware:
			v.Add(rest.ItemPath("events", i), "must be an event name: this channel has no formats")
		case wrong != "" && c.Own:
			v.Add(rest.ItemPath("events", i), "%s", wrong)
		case wrong != "":
			ignored = append(ignored, rest.HeaderName(e.event))
		case !taken[ref]:
			out, taken[ref] = append(out, ref), true
		}
	}
	if len(ignored) == 0 {
		return out
	}
	if len(ignored) == len(in) {
		v.Add("events", "contains no event of this channel; valid events: %s. An empty list means all events", shortList(c.Events))
		return nil
	}
	if len(ignored) > rest.MaxIgnoredNames {
		ignored = append(ignored[:rest.MaxIgnoredNames:rest.MaxIgnoredNames], "...")
	}
	r.Header().Set(rest.HeaderIgnored, strings.Join(ignored, ", "))
	return out
}

func shortList(names []string) string {
	if len(names) > rest.MaxIgnoredNames {
		return strings.Join(names[:rest.MaxIgnoredNames], ", ") + ", ..."
	}
	return strings.Join(names, ", ")
}
