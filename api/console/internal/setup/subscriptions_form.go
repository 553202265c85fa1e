package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// subscriptionForm is the page that creates or edits a subscription. Its single form includes a new
// profile and that profile's authentication setting.
type subscriptionForm struct {
	place
	Form *web.Form
	// Edit reports whether the subscription exists, in which case its channel and ID cannot be changed.
	Edit        bool
	Channel, ID string
	// Known reports whether a channel is chosen, so that its event types can be offered.
	Known       bool
	FormatAware bool
	Channels    []web.Option
	Events      []web.Option
	// Own reports whether the platform declared the channel. Such a channel has a Tree instead of
	// Events, and accepts patterns.
	Own      bool
	Tree     []eventtree.Node
	Tuples   []tuple
	Asks     asked
	Profiles choice
	Fields   profileFields
	Preview  *matchPreview
	CanMatch bool
	// Best reports whether the subscription competes if the form names no group.
	Best     bool
	Warnings []string
}

// tuple is one row of criteria as it was typed.
type tuple struct{ Application, Entity, Calls string }

// tuplesMore is the number of empty criteria rows that the form adds.
const tuplesMore = 1

// matchPreview shows where an event that matches the form would be delivered now.
type matchPreview struct {
	Event string
	With  []chip
	rivalsOutcome
	// New names the form's subscription, which may not exist yet.
	New   string
	Error string
}

// Modes returns the choices for the profile: an existing one or a new one.
func (*subscriptionForm) Modes() []web.Option {
	return []web.Option{{Value: modeExisting, Label: "Existing"}, {Value: modeNew, Label: "New"}}
}

// Notices reports whether the chosen channel is that of the notices.
func (s *subscriptionForm) Notices() bool { return s.Channel == model.ChannelNotices }

// The field names of the criteria rows.
const (
	nameApplication = "criteria.applicationId"
	nameEntity      = "criteria.entityId"
	nameCalls       = "criteria.callsConfigurationId"
	// nameEmptyRow is a checkbox that stands for a criterion without values, which would otherwise
	// look like a spare row.
	nameEmptyRow = "criteria.emptyRow"
)

// subscriptionFields returns the fields at which the API's errors can be shown.
func subscriptionFields() []string {
	return append([]string{"channel", "subscriptionId", "name", "events", "patterns", "formats", "criteria", "resources", "users", "keywords", "subscriptionGroupId", "filter", "allAccounts", "useProfile"}, profileFieldNames("profile.")...)
}

// subscriptionPage builds the form's view with the values in f.
func subscriptionPage(v *web.Visit, f *web.Form, edit bool) (*subscriptionForm, error) {
	view := &subscriptionForm{
		place: subscriptionPlace(v), Form: f, Edit: edit, ID: v.Param("id"), Channel: f.Text("channel"), Channels: []web.Option{{Value: "", Label: "Choose a channel"}}, CanMatch: v.Can(model.ScopeEventsRead),
		Fields: profileFields{Form: f, Prefix: "profile.", Inline: true, CanTry: v.Can(model.ScopeEventsRead)}, Best: v.Caller.Routing == model.RoutingBest,
	}
	if edit {
		view.Channel = v.Param("channel")
	}
	if groupsByEndpoint(v) && (!edit || f.Text("subscriptionGroupId") != "") { // see grouped
		view.Best = false
	}
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	view.offer(cat)
	view.ask(v, web.ChannelOf(cat, view.Channel))
	view.Tuples = tuplesOf(f)
	r := newReading(v)
	ps, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{}, r.part(0, web.MaxChoices))
	if err != nil {
		return nil, err
	}
	view.Profiles = choiceOf(ps, f.Text("useProfile"), web.ProfileOption)
	if len(view.Profiles.Options) == 0 && f.Text("profileMode") == "" {
		f.Set("profileMode", modeNew)
	} else if f.Text("profileMode") == "" {
		f.Set("profileMode", modeExisting)
	}
	if edit || view.OfEndpoint {
		return view, nil
	}
	return view, r.offered(&view.Fields)
}

// tuplesOf returns the criteria rows that have values, followed by tuplesMore empty ones.
func tuplesOf(f *web.Form) []tuple {
	return append(slices.DeleteFunc(criteriaRows(f), func(t tuple) bool { return t == tuple{} }), make([]tuple, tuplesMore)...)
}

// typedTuples returns the criteria rows that have values. It trims the values of new and changed
// rows, and leaves stored rows as they are.
func typedTuples(f *web.Form) (out []tuple) {
	var stored []tuple
	if f.Opened != nil {
		stored = criteriaRows(f.Opened)
	}
	for _, t := range criteriaRows(f) {
		if !slices.Contains(stored, t) {
			t = tuple{strings.TrimSpace(t.Application), strings.TrimSpace(t.Entity), strings.TrimSpace(t.Calls)}
		}
		if t != (tuple{}) {
			out = append(out, t)
		}
	}
	return out
}

// criteriaRows returns all criteria rows of the form, including empty ones.
func criteriaRows(f *web.Form) []tuple {
	out := make([]tuple, max(len(f.Fields[nameApplication]), len(f.Fields[nameEntity]), len(f.Fields[nameCalls])))
	column := func(name string, i int) string {
		if i < len(f.Fields[name]) {
			return f.Fields[name][i]
		}
		return ""
	}
	for i := range out {
		out[i] = tuple{column(nameApplication, i), column(nameEntity, i), column(nameCalls, i)}
	}
	return out
}

// criteriaOf returns the form's criteria, with an empty one if the checkbox nameEmptyRow is checked.
func criteriaOf(f *web.Form) (out []client.Criterion) {
	for _, t := range typedTuples(f) {
		out = append(out, client.Criterion{ApplicationID: t.Application, EntityID: t.Entity, CallsConfigurationID: t.Calls})
	}
	if f.Has(nameEmptyRow, "true") {
		out = append(out, client.Criterion{})
	}
	return out
}

// subscriptionOf returns the subscription entered in the form, with its profile.
func subscriptionOf(f *web.Form, cat *model.Catalogue, edit bool) client.Subscription {
	s := client.Subscription{
		SubscriptionID: f.Text("subscriptionId"), Name: f.Text("name"), Events: eventsOf(f, web.ChannelOf(cat, f.Text("channel"))), Criteria: criteriaOf(f), Resources: f.Lines("resources"), Users: f.Lines("users"),
		Filter: web.Expression(f, "filter"), Keywords: f.Lines("keywords"), SubscriptionGroupID: f.Text("subscriptionGroupId"), AllAccounts: f.Has("allAccounts", "true"),
	}
	if !edit && f.Text("profileMode") == modeNew {
		s.Profile = profileOf(f, "profile.")
		return s
	}
	if s.Profile.ProfileID = f.Text("useProfile"); s.Profile.ProfileID == "" && edit {
		f.AddError("useProfile", "Choose where the events go.")
	} else if s.Profile.ProfileID == "" {
		f.AddError("useProfile", "Choose a notification profile or create a new one.")
	}
	return s
}

// fillSubscription fills the form from a subscription.
func fillSubscription(f *web.Form, cat *model.Catalogue, s ChannelSubscription) {
	f.Set("channel", s.Channel)
	f.Set("subscriptionId", s.SubscriptionID)
	f.Set("name", s.Name)
	var names []string
	var formats []web.Entry
	for _, e := range s.Events {
		if e.Format == "" {
			names = append(names, e.Event)
		} else {
			formats = append(formats, web.Entry{Line: e.Event + " " + e.Format, Name: e.Event, Value: e.Format})
		}
	}
	if len(s.Events) == 0 && web.ChannelOf(cat, s.Channel).Own {
		names = []string{eventtree.All}
	}
	f.Set("events", names...)
	f.SetEntries("formats", formats)
	f.Set(nameApplication)
	f.Set(nameEntity)
	f.Set(nameCalls)
	f.Set(nameEmptyRow, strconv.FormatBool(slices.Contains(s.Criteria, client.Criterion{})))
	for _, c := range s.Criteria {
		f.Set(nameApplication, append(f.Fields[nameApplication], c.ApplicationID)...)
		f.Set(nameEntity, append(f.Fields[nameEntity], c.EntityID)...)
		f.Set(nameCalls, append(f.Fields[nameCalls], c.CallsConfigurationID)...)
	}
	f.SetLines("resources", s.Resources)
	f.Set("filter", s.Filter)
	f.Set("allAccounts", strconv.FormatBool(s.AllAccounts))
	f.SetLines("users", s.Users)
	f.SetLines("keywords", s.Keywords)
	f.Set("subscriptionGroupId", s.SubscriptionGroupID)
	f.Set("profileMode", modeExisting)
	f.Set("useProfile", s.Profile.ProfileID)
}

// newSubscription shows the form. Query parameters can prefill some of its fields.
func newSubscription(v *web.Visit) (*web.Answer, error) {
	f := v.Filters("channel", "useProfile", "name", "subscriptionId")
	for _, name := range conditionFields {
		f.Set(name, v.Request.URL.Query()[name]...)
	}
	if id := v.Param("endpoint"); id != "" {
		if _, err := v.API.Profile(v.Ctx(), id, client.Read{}); err != nil {
			return nil, err
		}
		f.Set("useProfile", id)
	} else if err := defaultProfile(v, f, "profile."); err != nil {
		return nil, err
	}
	view, err := subscriptionPage(v, f, false)
	if err != nil {
		return nil, err
	}
	return view.put(v.Show(view)), nil
}

// The values of the field "step", which submits the form without saving it. Any other value only shows
// the channel's event types, another criteria row and warnings.
const (
	stepSearch  = "search"  // search the event types without scripts
	stepPreview = "preview" // show where an event would be delivered
)

func createSubscription(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	if step := f.Text("step"); step != "" {
		return subscriptionStep(v, f, step, false)
	}
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	proposeSubscription(v, f)
	channel := f.Text("channel")
	s := grouped(v, channel, subscriptionOf(f, cat, false), nil)
	if _, ok := cat.Channel(channel); !ok {
		f.AddError("channel", "Choose a channel.")
		if w := s.Profile.Webhook; w != nil && w.NotifyURL == "" && !s.Profile.Pulls() { // the API cannot be asked without a channel
			f.AddError("profile.webhook.notifyUrl", "Enter a webhook URL.")
		}
	}
	if !f.Failed() {
		var refs client.Refs
		if refs, err = v.API.CreateSubscription(v.Ctx(), channel, s); err == nil && ofEndpoint(v) {
			return conditionsSaved(v, s), nil
		} else if err == nil {
			return v.Done(web.At("/subscriptions/{}/{}", channel, refs.SubscriptionID), "The subscription %s was created. It applies to events accepted from now on.%s", refs.SubscriptionID, events.CatchUpHint(v)), nil
		}
	}
	return subscriptionAgain(v, f, false, err)
}

// subscriptionAgain shows the form again with its errors.
func subscriptionAgain(v *web.Visit, f *web.Form, edit bool, err error) (*web.Answer, error) {
	if edit || f.Text("profileMode") != modeNew {
		err = web.MoveErrors(err, "profile.profileId", "useProfile")
	}
	if f.Text("profile.securityMode") == modeExisting {
		err = web.MoveErrors(err, "profile.security.authId", "profile.useSecurity")
	}
	forgetSecrets(f, "profile.security.", false)
	forgetKeys(f, "profile.")
	view, failed := subscriptionPage(v, f, edit)
	if failed != nil {
		return nil, failed
	}
	a, err := v.Invalid(view, f, cmp.Or[error](err, web.ErrNotSent), subscriptionFields()...)
	return view.put(a), err
}

// subscriptionStep shows the form again with the user's input and the result of the step. Secrets
// are cleared from the response, so scripts take only the new parts from it.
func subscriptionStep(v *web.Visit, f *web.Form, step string, edit bool) (*web.Answer, error) {
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	draft := ChannelSubscription{f.Text("channel"), subscriptionOf(f, cat, edit)}
	f.ClearErrors() // nothing is saved, so nothing is wrong yet
	forgetSecrets(f, "profile.security.", false)
	forgetKeys(f, "profile.")
	view, err := subscriptionPage(v, f, edit)
	if err != nil {
		return nil, err
	}
	var stored *client.Subscription
	if edit {
		draft.Channel, draft.SubscriptionID = view.Channel, view.ID
	}
	if edit && groupsByEndpoint(v) {
		s, err := v.API.Subscription(v.Ctx(), view.Channel, view.ID, client.Read{})
		if err != nil {
			return nil, err
		}
		stored = &s
	}
	draft.Subscription = grouped(v, draft.Channel, draft.Subscription, stored)
	var group rivals
	if c, known := cat.Channel(draft.Channel); known {
		if group, err = rivalsOf(v.Ctx(), v.API, v.Caller.Routing, client.ChannelSubscription(draft), edit); err != nil {
			return nil, err
		}
		view.Warnings = group.Warnings(c.Events)
	}
	if step == stepPreview {
		view.Preview = previewMatches(v, cat, draft, group)
	}
	return view.put(v.Show(view)), nil
}

// previewMatches asks the API which existing subscriptions match an event that matches the draft.
func previewMatches(v *web.Visit, cat *model.Catalogue, draft ChannelSubscription, group rivals) *matchPreview {
	p := &matchPreview{New: cmp.Or(draft.SubscriptionID, "the new subscription")}
	c, ok := cat.Channel(draft.Channel)
	if !ok {
		p.Error = "Choose a channel first."
		return p
	}
	if web.FirstEvent(c, draft.eventList()...) == "" {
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
	rep, err := v.API.Match(v.Ctx(), e)
	if err != nil {
		p.Error = format.Sentence(err.Error())
		return p
	}
	p.rivalsOutcome = group.Outcome(e, rep)
	return p
}

func editSubscription(v *web.Visit) (*web.Answer, error) {
	f, tag := web.NewForm(), ""
	s, err := v.API.Subscription(client.KeepETag(v.Ctx(), &tag), v.Param("channel"), v.Param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	if ofEndpoint(v) && s.Profile.ProfileID != v.Param("endpoint") { // it was moved
		return v.Redirect(ChannelSubscription{v.Param("channel"), s}.ConditionsHref()), nil
	}
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	fillSubscription(f, cat, ChannelSubscription{v.Param("channel"), s})
	f.Set(web.FieldVersion, tag)
	view, err := subscriptionPage(v, f, true)
	if err != nil {
		return nil, err
	}
	if view.Warnings, err = routingWarnings(v, ChannelSubscription{view.Channel, s}); err != nil {
		return nil, err
	}
	return view.put(v.Show(view)), nil
}

// editedSubscription returns the stored subscription with the user's changes applied.
func editedSubscription(v *web.Visit, f *web.Form, channel, id string) (client.Subscription, error) {
	s, err := v.API.Subscription(v.Ctx(), channel, id, client.Read{})
	if err != nil {
		return s, err
	}
	cat, err := v.Catalogue()
	if err != nil {
		return s, err
	}
	s.SubscriptionID, s.Profile = "", client.Profile{ProfileID: s.Profile.ProfileID}
	f.Set("channel", channel)
	f.Forget("subscriptionId")
	edited := web.Edited(f, s, func(f *web.Form) { fillSubscription(f, cat, ChannelSubscription{channel, s}) }, func(f *web.Form) client.Subscription { return subscriptionOf(f, cat, true) })
	return grouped(v, channel, edited, &s), nil
}

func changeSubscription(v *web.Visit) (*web.Answer, error) {
	f, channel, id := v.Form(), v.Param("channel"), v.Param("id")
	if step := f.Text("step"); step != "" {
		return subscriptionStep(v, f, step, true)
	}
	s, err := editedSubscription(v, f, channel, id)
	if err == nil && !f.Failed() {
		err = v.Save(f, func(ctx context.Context) error {
			_, err := v.API.ReplaceSubscription(ctx, channel, id, s)
			return err
		}, func(ctx context.Context, now *web.Form) error {
			s, err := v.API.Subscription(ctx, channel, id, client.Read{})
			cat, _ := v.Catalogue() // editedSubscription has read it
			fillSubscription(now, cat, ChannelSubscription{channel, s})
			now.Forget("channel", "subscriptionId", "profileMode") // this form does not send them
			return err
		})
		if err == nil && ofEndpoint(v) {
			return conditionsSaved(v, s), nil
		} else if err == nil {
			return v.Done(web.At("/subscriptions/{}/{}", channel, id), "The subscription %s was saved.%s", id, events.CatchUpHint(v)), nil
		}
	}
	return subscriptionAgain(v, f, true, err)
}
