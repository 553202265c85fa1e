package console

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/rivals"
	"example.com/belfry/fsm/model"
)

// subscriptionForm is the page to make or change a subscription: one form with
// everything it needs, the profile and its authentication included.
type subscriptionForm struct {
	Form *form
	// Edit: the channel and the id stay.
	Edit        bool
	Channel, ID string
	// Known: a channel is chosen, so that there are Events.
	Known       bool
	FormatAware bool
	Channels    []option
	Events      []option
	// Own channels have a Tree in the place of Events, and take patterns.
	Own      bool
	Tree     []eventtree.Node
	Tuples   []tuple
	Profiles choice
	Fields   profileFields
	Preview  *matchPreview
	CanMatch bool
	// Best reports whether subscriptions without a group compete in this account.
	Best     bool
	Warnings []string
	Cancel   string
}

// tuple is one row of criteria as it was typed.
type tuple struct{ Application, Entity, Calls string }

// tuplesMore is how many empty rows there are to type into.
const tuplesMore = 1

// matchPreview says what an event that fits the form would go to now.
type matchPreview struct {
	Event string
	With  []chip
	rivals.Outcome
	// New is the subscription of the form, that does not exist yet.
	New   string
	Error string
}

// Modes are the ways to a profile.
func (*subscriptionForm) Modes() []option {
	return []option{{modeExisting, "Existing"}, {modeNew, "New"}}
}

// The names of the rows of criteria.
const (
	nameApplication = "criteria.applicationId"
	nameEntity      = "criteria.entityId"
	nameCalls       = "criteria.callsConfigurationId"
	// nameEmptyRow is a box that stands for a row without values, which a spare row would look like.
	nameEmptyRow = "criteria.emptyRow"
)

// subscriptionFields are the fields for the API's errors.
func subscriptionFields() []string {
	return append([]string{"channel", "subscriptionId", "name", "events", "patterns", "formats", "criteria", "resources", "users", "keywords", "subscriptionGroupId", "filter", "useProfile"}, profileFieldNames("profile.")...)
}

// subscriptionPage makes the page with what was typed.
func (v *visit) subscriptionPage(f *form, edit bool) (*subscriptionForm, error) {
	view := &subscriptionForm{
		Form: f, Edit: edit, ID: v.param("id"), Channel: f.Text("channel"), Channels: []option{{"", "Choose a channel"}}, Cancel: at("/subscriptions"), CanMatch: v.can(model.ScopeEventsRead),
		Fields: profileFields{Form: f, Prefix: "profile.", Inline: true, CanTry: v.can(model.ScopeEventsRead)}, Best: v.caller.Routing == model.RoutingBest,
	}
	if edit {
		view.Channel, view.Cancel = v.param("channel"), at("/subscriptions/{}/{}", v.param("channel"), view.ID)
	}
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	view.offer(cat)
	view.Tuples = tuplesOf(f)
	r := v.reading()
	ps, err := v.api.Profiles(v.ctx(), client.ProfileFilter{}, r.part(0, pickedMost))
	if err != nil {
		return nil, err
	}
	view.Profiles = choiceOf(ps, f.Text("useProfile"), profileOption)
	if len(view.Profiles.Options) == 0 && f.Text("profileMode") == "" {
		f.set("profileMode", modeNew)
	} else if f.Text("profileMode") == "" {
		f.set("profileMode", modeExisting)
	}
	if edit {
		return view, nil
	}
	return view, r.offered(&view.Fields)
}

// tuplesOf are the rows that were typed, and some more.
func tuplesOf(f *form) []tuple {
	return append(slices.DeleteFunc(f.rows(), func(t tuple) bool { return t == tuple{} }), make([]tuple, tuplesMore)...)
}

// tuples are the rows of criteria that are not empty; those that were typed without space around their values.
func (f *form) tuples() (out []tuple) {
	var stored []tuple
	if f.opened != nil {
		stored = f.opened.rows()
	}
	for _, t := range f.rows() {
		if !slices.Contains(stored, t) {
			t = tuple{strings.TrimSpace(t.Application), strings.TrimSpace(t.Entity), strings.TrimSpace(t.Calls)}
		}
		if t != (tuple{}) {
			out = append(out, t)
		}
	}
	return out
}

// rows are all rows of criteria.
func (f *form) rows() []tuple {
	out := make([]tuple, max(len(f.values[nameApplication]), len(f.values[nameEntity]), len(f.values[nameCalls])))
	column := func(name string, i int) string {
		if i < len(f.values[name]) {
			return f.values[name][i]
		}
		return ""
	}
	for i := range out {
		out[i] = tuple{column(nameApplication, i), column(nameEntity, i), column(nameCalls, i)}
	}
	return out
}

// criteriaOf are the rows of criteria, with an empty one if its box is checked.
func criteriaOf(f *form) (out []client.Criterion) {
	for _, t := range f.tuples() {
		out = append(out, client.Criterion{ApplicationID: t.Application, EntityID: t.Entity, CallsConfigurationID: t.Calls})
	}
	if f.Has(nameEmptyRow, "true") {
		out = append(out, client.Criterion{})
	}
	return out
}

// subscriptionOf is what was typed, with the profile it goes through.
func subscriptionOf(f *form, cat *model.Catalogue, edit bool) client.Subscription {
	s := client.Subscription{
		SubscriptionID: f.Text("subscriptionId"), Name: f.Text("name"), Events: eventsOf(f, channelOf(cat, f.Text("channel"))), Criteria: criteriaOf(f), Resources: f.Lines("resources"), Users: f.Lines("users"),
		Filter: expression(f, "filter"), Keywords: f.Lines("keywords"), SubscriptionGroupID: f.Text("subscriptionGroupId"),
	}
	if !edit && f.Text("profileMode") == modeNew {
		s.Profile = profileOf(f, "profile.")
		return s
	}
	if s.Profile.ProfileID = f.Text("useProfile"); s.Profile.ProfileID == "" {
		f.bad("useProfile", "Choose a notification profile or create a new one.")
	}
	return s
}

// fillSubscription sets the fields to a subscription.
func fillSubscription(f *form, cat *model.Catalogue, s channelSubscription) {
	f.set("channel", s.Channel)
	f.set("subscriptionId", s.SubscriptionID)
	f.set("name", s.Name)
	var names []string
	var formats []entry
	for _, e := range s.Events {
		if e.Format == "" {
			names = append(names, e.Event)
		} else {
			formats = append(formats, entry{e.Event + " " + e.Format, e.Event, e.Format})
		}
	}
	if len(s.Events) == 0 && channelOf(cat, s.Channel).Own {
		names = []string{eventtree.All}
	}
	f.set("events", names...)
	f.setEntries("formats", formats)
	f.set(nameApplication)
	f.set(nameEntity)
	f.set(nameCalls)
	f.set(nameEmptyRow, strconv.FormatBool(slices.Contains(s.Criteria, client.Criterion{})))
	for _, c := range s.Criteria {
		f.set(nameApplication, append(f.values[nameApplication], c.ApplicationID)...)
		f.set(nameEntity, append(f.values[nameEntity], c.EntityID)...)
		f.set(nameCalls, append(f.values[nameCalls], c.CallsConfigurationID)...)
	}
	f.setLines("resources", s.Resources)
	f.set("filter", s.Filter)
	f.setLines("users", s.Users)
	f.setLines("keywords", s.Keywords)
	f.set("subscriptionGroupId", s.SubscriptionGroupID)
	f.set("profileMode", modeExisting)
	f.set("useProfile", s.Profile.ProfileID)
}

// newSubscription shows the form; the address can say what is chosen already.
func newSubscription(v *visit) (*answer, error) {
	f := v.filters("channel", "useProfile", "name", "subscriptionId")
	if err := v.defaultProfile(f, "profile."); err != nil {
		return nil, err
	}
	view, err := v.subscriptionPage(f, false)
	if err != nil {
		return nil, err
	}
	return v.show(view).under("Subscriptions", at("/subscriptions")), nil
}

// The steps that the form can be sent for without being saved.
const (
	stepShow    = "show"    // the events of the channel, another row, warnings
	stepSearch  = "search"  // the events that fit, without scripts
	stepPreview = "preview" // what an event would go to
)

func createSubscription(v *visit) (*answer, error) {
	f := v.form()
	if step := f.Text("step"); step != "" {
		return v.subscriptionStep(f, step, false)
	}
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	v.proposeSubscription(f)
	s := subscriptionOf(f, cat, false)
	channel := f.Text("channel")
	if _, ok := cat.Channel(channel); !ok {
		f.bad("channel", "Choose a channel.")
		if w := s.Profile.Webhook; w != nil && w.NotifyURL == "" && !s.Profile.Pulls() { // the API cannot be asked without a channel
			f.bad("profile.webhook.notifyUrl", "Enter a webhook URL.")
		}
	}
	if !f.Failed() {
		var refs client.Refs
		if refs, err = v.api.CreateSubscription(v.ctx(), channel, s); err == nil {
			return v.done(at("/subscriptions/{}/{}", channel, refs.SubscriptionID), "The subscription %s was created. It applies to events accepted from now on.%s", refs.SubscriptionID, catchUpHint(v)), nil
		}
	}
	return v.subscriptionAgain(f, false, err)
}

// subscriptionAgain shows the form again with what is wrong.
func (v *visit) subscriptionAgain(f *form, edit bool, err error) (*answer, error) {
	if edit || f.Text("profileMode") != modeNew {
		err = moved(err, "profile.profileId", "useProfile")
	}
	if f.Text("profile.securityMode") == modeExisting {
		err = moved(err, "profile.security.authId", "profile.useSecurity")
	}
	forgetSecrets(f, "profile.security.", false)
	forgetKeys(f, "profile.")
	view, failed := v.subscriptionPage(f, edit)
	if failed != nil {
		return nil, failed
	}
	a := v.show(view).with(http.StatusUnprocessableEntity)
	if err != nil {
		if a, err = v.invalid(view, f, err, subscriptionFields()...); err != nil {
			return nil, err
		}
	}
	if edit {
		a.titled("Edit %s", view.ID)
	}
	return a.under("Subscriptions", at("/subscriptions")), nil
}

// subscriptionStep shows the form with what was typed and with what the step
// adds to it. Secrets have to be typed again, so scripts take of the answer
// only what is new.
func (v *visit) subscriptionStep(f *form, step string, edit bool) (*answer, error) {
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	draft := channelSubscription{f.Text("channel"), subscriptionOf(f, cat, edit)}
	f.errors, f.order = map[string][]string{}, nil // nothing is saved, so nothing is wrong yet
	forgetSecrets(f, "profile.security.", false)
	forgetKeys(f, "profile.")
	view, err := v.subscriptionPage(f, edit)
	if err != nil {
		return nil, err
	}
	if edit {
		draft.Channel, draft.SubscriptionID = view.Channel, view.ID
	}
	var group rivals.Group
	if c, known := cat.Channel(draft.Channel); known {
		if group, err = rivals.Of(v.ctx(), v.api, v.caller.Routing, client.ChannelSubscription(draft), edit); err != nil {
			return nil, err
		}
		view.Warnings = group.Warnings(c.Events)
	}
	if step == stepPreview {
		view.Preview = v.preview(cat, draft, group)
	}
	a := v.show(view).under("Subscriptions", at("/subscriptions"))
	if edit {
		a.titled("Edit %s", view.ID)
	}
	return a, nil
}

// preview asks what an event that fits the draft goes to already.
func (v *visit) preview(cat *model.Catalogue, draft channelSubscription, group rivals.Group) *matchPreview {
	p := &matchPreview{New: draft.SubscriptionID}
	if p.New == "" {
		p.New = "the new subscription"
	}
	c, ok := cat.Channel(draft.Channel)
	if !ok {
		p.Error = "Choose a channel first."
		return p
	}
	if firstEvent(c, draft.eventList()...) == "" {
		p.Error = "No event type in this channel matches the selected events yet."
		return p
	}
	q := sampleOf(cat, draft)
	p.Event = q.Get("event")
	for _, c := range []chip{{"application", "applicationId"}, {"entity", "entityId"}, {"calls configuration", "callsConfigurationId"}, {"sender", "resource"}, {"user", "user"}} {
		if value := q.Get(c.Value); value != "" {
			p.With = append(p.With, chip{c.Name, value})
		}
	}
	e := client.Event{
		Channel: draft.Channel, Event: p.Event, ApplicationID: q.Get("applicationId"), EntityID: q.Get("entityId"), CallsConfigurationID: q.Get("callsConfigurationId"), Resource: q.Get("resource"), User: q.Get("user"),
	}
	if q.Has("payload") {
		e.Payload, p.With = json.RawMessage(q.Get("payload")), append(p.With, chip{"keyword", draft.Keywords[0]})
	}
	rep, err := v.api.Match(v.ctx(), e)
	if err != nil {
		p.Error = sentence(err.Error())
		return p
	}
	p.Outcome = group.Outcome(e, rep)
	return p
}

func editSubscription(v *visit) (*answer, error) {
	f, tag := v.blank(), ""
	s, err := v.api.Subscription(client.KeepETag(v.ctx(), &tag), v.param("channel"), v.param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	fillSubscription(f, cat, channelSubscription{v.param("channel"), s})
	f.set(fieldVersion, tag)
	view, err := v.subscriptionPage(f, true)
	if err != nil {
		return nil, err
	}
	if view.Warnings, err = routingWarnings(v, channelSubscription{view.Channel, s}); err != nil {
		return nil, err
	}
	return v.show(view).titled("Edit %s", s.SubscriptionID).under("Subscriptions", at("/subscriptions")).under(s.SubscriptionID, view.Cancel), nil
}

// editedSubscription is a subscription with what the form changes of it.
func (v *visit) editedSubscription(f *form, channel, id string) (client.Subscription, error) {
	s, err := v.api.Subscription(v.ctx(), channel, id, client.Read{})
	if err != nil {
		return s, err
	}
	cat, err := v.catalogue()
	if err != nil {
		return s, err
	}
	s.SubscriptionID, s.Profile = "", client.Profile{ProfileID: s.Profile.ProfileID}
	f.set("channel", channel)
	f.forget("subscriptionId")
	return edited(f, s, func(f *form) { fillSubscription(f, cat, channelSubscription{channel, s}) }, func(f *form) client.Subscription { return subscriptionOf(f, cat, true) }), nil
}

func changeSubscription(v *visit) (*answer, error) {
	f, channel, id := v.form(), v.param("channel"), v.param("id")
	if step := f.Text("step"); step != "" {
		return v.subscriptionStep(f, step, true)
	}
	s, err := v.editedSubscription(f, channel, id)
	if err == nil && !f.Failed() {
		err = v.save(f, func(ctx context.Context) error {
			_, err := v.api.ReplaceSubscription(ctx, channel, id, s)
			return err
		}, func(ctx context.Context, now *form) error {
			s, err := v.api.Subscription(ctx, channel, id, client.Read{})
			cat, _ := v.catalogue() // editedSubscription has read it
			fillSubscription(now, cat, channelSubscription{channel, s})
			now.forget("channel", "subscriptionId", "profileMode") // this form does not send them
			return err
		})
		if err == nil {
			return v.done(at("/subscriptions/{}/{}", channel, id), "The subscription %s was saved.%s", id, catchUpHint(v)), nil
		}
	}
	return v.subscriptionAgain(f, true, err)
}
