package api

import (
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/internal/wire"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

const (
	headerIgnored   = "Belfry-Ignored-Events"
	maxIgnoredNames = 20 // names in this header and the next
	// headerIgnoredMembers names members of the body that the contract does not have.
	headerIgnoredMembers = "Belfry-Ignored-Members"
	maxCallsConfigID     = 128
)

func (s *Server) subscriptionRoutes() []route {
	const all = contractPrefix + "/subscription"
	const list, one = all + "/{channel}", all + "/{channel}/{subscriptionId}"
	row := func(method, path string, handle func(*request) error) route {
		r := route{method: method, path: path, scope: model.ScopeSubscriptionsManage, surface: surfaceContract, handle: handle}
		if method == http.MethodGet {
			r.scope, r.read = model.ScopeSubscriptionsRead, true
		}
		return r
	}
	return []route{
		row(http.MethodGet, all, s.listAllSubscriptions), // an addition of ours
		row(http.MethodGet, list, s.listSubscriptions),
		row(http.MethodPost, list, s.createSubscription),
		row(http.MethodGet, one, s.getSubscription),
		row(http.MethodPut, one, s.updateSubscription),
		row(http.MethodDelete, one, s.deleteSubscription),
	}
}

// channel is the channel of the path. One that is not in the catalogue is a
// malformed request: the contract publishes the list as an enum.
func (r *request) channel() (model.Channel, error) {
	c, ok := model.ChannelByName(r.param("channel"))
	if !ok {
		return c, model.Invalid("channel", "is not a known channel")
	}
	return c, nil
}

func (s *Server) listSubscriptions(r *request) error {
	c, err := r.channel()
	if err != nil {
		return err
	}
	l, err := r.listing()
	if err != nil {
		return err
	}
	var v model.Violations
	f := r.subscriptionFilter(c.Name, &v)
	if err := v.Err(); err != nil {
		return err
	}
	return listedSubscriptions(r, l, c.Name, f, s.subscriptionWire)
}

// listAllSubscriptions lists those of all channels. Unlike the published lists
// it knows all of its parameters: one with a typo must not select everything.
func (s *Server) listAllSubscriptions(r *request) error {
	l, err := r.listing()
	if err != nil {
		return err
	}
	q := r.strictQuery()
	q.knows("page", "size", "cursor", "sortBy", "direction", "consistency", "search", "profileId", "event", "applicationId", "entityId", "callsConfigurationId", "resource", "user")
	f := r.subscriptionFilter("", &q.v)
	if err := q.err(); err != nil {
		return err
	}
	return listedSubscriptions(r, l, "", f, func(sub model.Subscription) channelSubscriptionOut {
		return channelSubscriptionOut{Channel: sub.Channel, subscriptionOut: s.subscriptionWire(sub)}
	})
}

func listedSubscriptions[W any](r *request, l listing, channel string, f model.SubscriptionFilter, toWire func(model.Subscription) W) error {
	if r.sorts() {
		return answerSorted(r, l, toWire, func(lists SortedLists, o model.Order) (model.Page[model.Subscription], error) {
			return lists.SortedSubscriptions(r.caller.account, channel, f, o)
		}, model.SortChannel, model.SortURL, model.SortHealth, model.SortLastDelivery)
	}
	return answerList(r, l, toWire, func(page, size int) (model.Page[model.Subscription], error) {
		return r.s.o.Reader.ListSubscriptions(r.caller.account, channel, f, page, size)
	}, func(o OlderLists, before uint64, size int) (model.Part[model.Subscription], error) {
		return o.SubscriptionsBefore(r.caller.account, channel, f, before, size)
	})
}

// subscriptionFilter reads the filters of a list of one channel, or of all
// when channel is empty.
func (r *request) subscriptionFilter(channel string, v *model.Violations) model.SubscriptionFilter {
	f := model.SubscriptionFilter{
		Search: r.search(v), ProfileID: r.idFilter("profileId", v),
		Event:                 r.filter("event", func(s string) string { return model.CheckText(s, 1, model.MaxIDLength) }, v),
		ApplicationIDs:        r.textParams("applicationId", model.MaxIDLength, v),
		EntityIDs:             r.textParams("entityId", model.MaxIDLength, v),
		CallsConfigurationIDs: r.textParams("callsConfigurationId", maxCallsConfigID, v),
		Resources:             r.textParams("resource", model.MaxIDLength, v),
		Users:                 r.textParams("user", model.MaxIDLength, v),
	}
	if f.Event != "" {
		checkCatalogue(channel, f.Event, "", v)
	}
	return f
}

func (s *Server) getSubscription(r *request) error {
	c, err := r.channel()
	if err != nil {
		return err
	}
	sub, err := s.o.Reader.Subscription(r.caller.account, c.Name, r.param("subscriptionId"))
	if err != nil {
		return err
	}
	return r.object(sub, s.subscriptionWire(sub))
}

func (s *Server) subscriptionWire(sub model.Subscription) subscriptionOut {
	return subscriptionWith(sub, s.authOf(sub.Account, sub.ProfileID))
}

// subscriptionWith is a subscription whose profile has the security setting authID.
func subscriptionWith(sub model.Subscription, authID string) subscriptionOut {
	out := subscriptionOut{
		SubscriptionID: sub.ID, Name: sub.Name, Profile: profileRef(sub.ProfileID, authID),
		Events: make([]eventWire, len(sub.Events)), Criteria: make([]wire.Criterion, len(sub.Criteria)),
		Resources: listOf(sub.Resources), Users: listOf(sub.Users), Filter: sub.Filter,
	}
	for i, e := range sub.Events {
		out.Events[i] = eventWire{event: e.Event, format: e.Format}
	}
	for i, c := range sub.Criteria {
		out.Criteria[i] = wire.Criterion(c)
	}
	return out
}

// authOf is the security setting of a profile, or empty.
func (s *Server) authOf(account, profileID string) string {
	p, err := s.o.Reader.Profile(account, profileID)
	if err != nil {
		return "" // deleted since the subscription was read
	}
	return p.SecurityID
}

func (s *Server) createSubscription(r *request) error {
	c, err := r.channel()
	if err != nil {
		return err
	}
	var in subscriptionIn
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	d := model.SubscriptionDraft{Subscription: r.subscription(c, in.subscriptionMembers, in.SubscriptionID, model.Subscription{}, &v)}
	if in.Profile.reuse() {
		checkNewID(&v, "profile.profileId", in.Profile.ProfileID)
		d.ProfileID = in.Profile.ProfileID
	} else {
		p := s.profileDraft(r, in.Profile, "profile.", &v)
		d.Profile = &p
	}
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	refs, err := s.o.Writer.CreateSubscription(ctx, r.caller.actor, d)
	if err != nil {
		return err
	}
	r.warnOfCertificate(refs.ProfileID)
	r.header().Set("Location", contractPrefix+"/subscription/"+c.Name+"/"+refs.SubscriptionID)
	return r.json(http.StatusCreated, subscriptionRefs(refs))
}

func (s *Server) updateSubscription(r *request) error {
	c, err := r.channel()
	if err != nil {
		return err
	}
	var in subscriptionUpdateIn
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	old, err := s.o.Reader.Subscription(r.caller.account, c.Name, r.param("subscriptionId"))
	if err != nil {
		old = model.Subscription{} // the writer says so, after the body was checked
	}
	sub := r.subscription(c, in.subscriptionMembers, r.param("subscriptionId"), old, &v)
	checkNewID(&v, "profile.profileId", in.Profile.ProfileID)
	sub.ProfileID = in.Profile.ProfileID
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel, err := editCtx(r, func() (model.Subscription, error) { return s.o.Reader.Subscription(r.caller.account, c.Name, sub.ID) })
	if err != nil {
		return err
	}
	defer cancel()
	refs, err := s.o.Writer.ReplaceSubscription(ctx, r.caller.actor, sub)
	if err != nil {
		return err
	}
	r.tellRemoved(old, sub)
	return r.json(http.StatusOK, subscriptionRefs(refs))
}

func (s *Server) deleteSubscription(r *request) error {
	c, err := r.channel()
	if err != nil {
		return err
	}
	ctx, cancel, err := editCtx(r, func() (model.Subscription, error) {
		return s.o.Reader.Subscription(r.caller.account, c.Name, r.param("subscriptionId"))
	})
	if err != nil {
		return err
	}
	defer cancel()
	refs, err := s.o.Writer.DeleteSubscription(ctx, r.caller.actor, r.caller.account, c.Name, r.param("subscriptionId"))
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, subscriptionRefs(refs))
}

func subscriptionRefs(refs model.Refs) idOnlySubscription {
	return idOnlySubscription{SubscriptionID: refs.SubscriptionID, Profile: profileRef(refs.ProfileID, refs.SecurityID)}
}

// subscription turns the body of a create or update into an entity, without
// its profile, and checks it. What old has already is taken as it is.
func (r *request) subscription(c model.Channel, in subscriptionMembers, id string, old model.Subscription, v *model.Violations) model.Subscription {
	sub := model.Subscription{
		Account: r.caller.account, Channel: c.Name, ID: id, Name: in.Name.Value,
		Resources: typedList(in.Resources, old.Resources, "resources", v), Users: typedList(in.Users, old.Users, "users", v),
	}
	if given(in.Name) && in.Name.Value == "" {
		v.Add("name", "must not be empty")
	}
	for i, t := range in.Criteria {
		if !slices.Contains(old.Criteria, model.Criterion(t)) {
			at := index("criteria", i)
			t.ApplicationID = typed(t.ApplicationID, at+".applicationId", v)
			t.EntityID = typed(t.EntityID, at+".entityId", v)
			t.CallsConfigurationID = typed(t.CallsConfigurationID, at+".callsConfigurationId", v)
		}
		sub.Criteria = append(sub.Criteria, model.Criterion(t))
	}
	sub.Events = r.events(c, in.Events, v)
	sub.Filter = storedExpression(r, in.Filter, expr.NewFilter, "filter", v)
	model.ValidateSubscription(sub, "", v)
	return sub
}

// events keeps what the channel knows, names the rest in a header, and refuses
// a list of which nothing would be left: empty means all events.
func (r *request) events(c model.Channel, in []eventWire, v *model.Violations) []model.EventRef {
	if len(in) > maxListItems {
		v.Add("events", "must not have more than %d items", maxListItems)
		return nil
	}
	var out []model.EventRef
	var ignored []string
	for i, e := range in {
		if !c.Has(e.event) {
			e.event = trimmed(e.event)
		}
		ref := model.EventRef{Event: e.event, Format: e.format}
		switch {
		case e.object && !c.FormatAware:
			v.Add(index("events", i), "must be an event name: channel %s has no formats", c.Name)
		case !c.Has(e.event):
			ignored = append(ignored, headerName(e.event))
		case !slices.Contains(out, ref):
			out = append(out, ref)
		}
	}
	if len(ignored) == 0 {
		return out
	}
	if len(ignored) == len(in) {
		v.Add("events", "contains no event of channel %s, which has %s. An empty list means all events", c.Name, shortList(c.Events))
		return nil
	}
	if len(ignored) > maxIgnoredNames {
		ignored = append(ignored[:maxIgnoredNames:maxIgnoredNames], "...")
	}
	r.header().Set(headerIgnored, strings.Join(ignored, ", "))
	return out
}

// maxListItems is the contract's limit of every list of a subscription.
const maxListItems = 255

// headerName makes a name that a client sent fit for a response header.
func headerName(s string) string {
	if len(s) > maxShownName {
		s = s[:maxShownName]
	}
	return strings.NewReplacer(",", "?", " ", "?").Replace(safeName(s))
}

func shortList(names []string) string {
	if len(names) > maxIgnoredNames {
		return strings.Join(names[:maxIgnoredNames], ", ") + ", ..."
	}
	return strings.Join(names, ", ")
}

// checkNewID checks an id that the body must carry.
func checkNewID(v *model.Violations, at, id string) {
	if msg := model.CheckID(id); msg != "" {
		v.Add(at, "%s", msg)
	}
}
