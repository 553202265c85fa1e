package setup

import (
	"cmp"
	"context"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/signing"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func profileScreens() []web.Screen {
	const read, manage = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage
	return append(switchScreens(), []web.Screen{
		{
			Path: "/profiles", File: "profiles.html", Title: "Notification profiles", Scope: read, ForOperators: true,
			Nav: &web.NavItem{Group: web.NavSubscriptions, Label: "Notification profiles", Icon: "hook", Key: 'p', Order: 2}, Get: listProfiles,
		},
		{Path: "/new-profile", File: "profile_form.html", Title: "New notification profile", Scope: manage, ForOperators: true, Get: newProfile, Post: createProfile},
		{Path: "/profiles/{id}", File: "profile.html", Title: "Notification profile", Scope: read, Get: showProfile},
		{Path: "/profiles/{id}/edit", File: "profile_form.html", Title: "Edit profile", Scope: manage, Get: editProfile, Post: changeProfile},
		{Path: "/profiles/{id}/test", File: "profile_test.html", Title: "Send test event", Scope: model.ScopeEventsTest, Get: askProfileTest, Post: sendProfileTest, Anytime: true},
		{Path: "/profiles/{id}/delete", File: "setup_delete.html", Title: "Delete", Scope: manage, Get: askDeleteProfile, Post: deleteProfile},
	}...)
}

// profilesView is the list of profiles.
type profilesView struct {
	Pager    web.Pager
	Tabs     []tab
	Filter   *web.Form
	Rows     []client.Profile
	Webhooks map[string]health.RowWebhook // by profile
}

// profileFilters are the query parameters of the list. Only the first has a form field; the others
// have the API's names.
var profileFilters = []string{"q", "authId", "clientCertificateId"}

func listProfiles(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(profileFilters...)
	view := profilesView{Tabs: setupTabs(v, "/profiles"), Filter: f}
	p, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{Search: f.Text("q"), AuthID: f.Text("authId"), ClientCertificateID: f.Text("clientCertificateId")}, v.SortedPage())
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), profileFilters[:1]...)
	}
	view.Rows, view.Pager, view.Webhooks = p.Results, web.PagerOf(p), health.WebhooksOf(v, p.Results)
	return v.Show(&view), nil
}

// profileView is the page of a profile.
type profileView struct {
	client.Profile
	YAML       string // as written in a configuration file
	Signing    signing.Card
	On         bool
	Halt       HaltCard
	Uses       []knob
	Users      []ChannelSubscription
	UsersTotal int
	Picture    *picture
	Stats      *event.ProfileStats
	Tone       string
	Figures    health.Statistics
	StatsError string
	Incidents  health.IncidentList
	CanTest    bool
	CAs        []authorityRow
}

// knob is a setting and its value, as a profile's page lists it.
type knob struct{ Label, Value, Note string }

// usersShown is how many referring objects the page of an object lists.
const usersShown = 20

func showProfile(v *web.Visit) (*web.Answer, error) {
	r := newReading(v)
	p, err := v.API.Profile(v.Ctx(), v.Param("id"), r.part(0, 0))
	if err != nil {
		return nil, err
	}
	users, err := r.usersOf(p.ProfileID, usersShown)
	if err != nil {
		return nil, err
	}
	view := profileView{
		Profile: p, YAML: v.YAML(configfile.Objects{Profiles: []client.Profile{p}}), On: web.ProfileEnabled(p), Uses: knobsOf(p, v.InPortal()), Users: users.Rows, UsersTotal: users.Total,
		Picture: pictureOf(p, users, focus{kindProfile, p.ProfileID}), CanTest: v.Can(model.ScopeEventsTest) && !p.Pulls(),
		Signing: signing.CardOf(v, web.At("/profiles/{}", p.ProfileID), model.ScopeSubscriptionsManage),
		CAs:     authoritiesOf(v, p), Halt: HaltCardOf(v, p),
	}
	if v.Can(model.ScopeEventsRead) {
		view.addStats(v)
		view.Incidents = health.IncidentsOf(v, p.ProfileID)
	}
	return v.Show(view).Titled("%s", p.ProfileID).Under("Notification profiles", web.At("/profiles")), nil
}

// addStats adds the statistics of the chosen period. If they cannot be read, the page is still
// shown, with StatsError.
func (p *profileView) addStats(v *web.Visit) {
	p.Figures.Period = health.PeriodOf(v, "5m")
	st, err := v.API.Stats(v.Ctx(), p.Figures.Period.Length, client.StatsFilter{ProfileID: p.ProfileID})
	if err != nil {
		p.StatsError = err.Error()
		return
	}
	if len(st.Unreachable) > 0 {
		p.StatsError = v.Unreached("statistics", len(st.Unreachable))
	}
	p.Stats = new(p.Figures.AddProfile(v, st, p.ProfileID))
	p.Tone = health.RateTone(p.Stats.SuccessRate)
}

// knobsOf returns the delivery settings of a profile.
func knobsOf(p client.Profile, inPortal bool) []knob {
	if p.Pulls() {
		return pullKnobs(p)
	}
	or := func(s, none string) string {
		if s == "" {
			return none
		}
		return s
	}
	rate := "none"
	if p.RateLimit > 0 {
		rate = format.Number(p.RateLimit) + " requests/s"
	}
	batch := "up to " + format.Plural(p.MaxBucketSize, "event", "events") + " per request"
	if (model.Profile{Envelope: p.Envelope, ComputedHeaders: p.ComputedHeaders, ContentType: p.Webhook.ContentType}).SendsAlone() {
		batch = "1 event per request"
	}
	knobs := []knob{
		{"Content type", or(p.Webhook.ContentType, model.DefaultContentType), ""},
		{"Window size", format.Plural(p.WindowSize, "concurrent request", "concurrent requests"), ""},
		{"Rate limit", rate, ""},
		{"Batch size", batch, ""},
		{"Connect timeout", format.Milliseconds(float64(p.ConnectTimeout)), ""},
		{"Read timeout", format.Milliseconds(float64(p.ReadTimeout)), ""},
		{"TLS versions", or(strings.Join(p.EnabledSSLProtocols, ", "), "TLSv1.2, TLSv1.3"), ""},
		{"Ordering", or(strings.ToLower(p.Ordering), "none"), ""},
		retryKnob(p.Retry, inPortal),
	}
	if p.ResponseRegex != "" {
		knobs = append(knobs, knob{"Status must match", p.ResponseRegex, ""})
	}
	if p.ResponseBodyRegex != "" {
		knobs = append(knobs, knob{"Body must match", p.ResponseBodyRegex, ""})
	}
	return append(knobs, requestKnobs(p)...)
}

func retryKnob(r *client.RetryPolicy, inPortal bool) knob {
	r = cmp.Or(r, &client.RetryPolicy{Policy: string(model.RetryInfobip)})
	k := knob{"Retry policy", r.Policy, ""}
	if inPortal && r.Policy == string(model.RetryInfobip) {
		k.Value = builtInRetries
	}
	var notes []string
	for _, s := range r.Schedule {
		notes = append(notes, waitText(s))
	}
	if len(notes) > 0 {
		notes = []string{"after " + strings.Join(notes, ", ")}
	}
	if r.MaxAttempts > 0 {
		notes = append(notes, "at most "+format.Plural(r.MaxAttempts, "attempt", "attempts"))
	}
	if r.MaxAge > 0 {
		notes = append(notes, "for "+format.Duration(time.Duration(r.MaxAge)*time.Second))
	}
	k.Note = strings.Join(notes, "; ")
	return k
}

// profileFormView is the page that creates or edits a profile.
type profileFormView struct {
	place
	Form   *web.Form
	Fields profileFields
}

// profilePage builds the form's view with the values in f.
func profilePage(v *web.Visit, f *web.Form, edit bool) (profileFormView, error) {
	view := profileFormView{place: profilePlace(v), Form: f, Fields: profileFields{Form: f, Edit: edit, CanTry: v.Can(model.ScopeEventsRead)}}
	return view, newReading(v).offered(&view.Fields)
}

func newProfile(v *web.Visit) (*web.Answer, error) {
	f := web.NewForm()
	if err := defaultProfile(v, f, ""); err != nil {
		return nil, err
	}
	if ofEndpoint(v) {
		f.Set("delivery", string(model.DeliveryPull))
	}
	view, err := profilePage(v, f, false)
	if err != nil {
		return nil, err
	}
	return view.put(v.Show(view)), nil
}

func createProfile(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	if err := takeAuthorities(v, f); err != nil {
		return nil, err
	}
	proposeProfile(v, f, "")
	p := profileOf(f, "")
	var err error
	if !f.Failed() {
		if p, err = v.API.CreateProfile(v.Ctx(), p); err == nil && ofEndpoint(v) {
			return v.Done(web.At("/endpoints/{}/edit", p.ProfileID), "The endpoint was added. Now select its events."), nil
		} else if err == nil {
			return v.Done(web.At("/profiles/{}", p.ProfileID), "The profile %s was created.", p.ProfileID), nil
		}
	}
	return profileAgain(v, f, false, err)
}

// profileAgain shows the form again with its errors.
func profileAgain(v *web.Visit, f *web.Form, edit bool, err error) (*web.Answer, error) {
	if f.Text("securityMode") == modeExisting {
		err = web.MoveErrors(err, "security.authId", "useSecurity")
	}
	forgetSecrets(f, "security.", false)
	forgetKeys(f, "")
	view, failed := profilePage(v, f, edit)
	if failed != nil {
		return nil, failed
	}
	if err == nil {
		return view.put(v.Show(view).With(422)), nil
	}
	a, err := v.Invalid(view, f, err, profileFieldNames("")...)
	if err != nil {
		return nil, err
	}
	return view.put(a), nil
}

func editProfile(v *web.Visit) (*web.Answer, error) {
	f, tag := web.NewForm(), ""
	p, err := v.API.Profile(client.KeepETag(v.Ctx(), &tag), v.Param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	fillProfile(f, p)
	f.Set(web.FieldVersion, tag)
	view, err := profilePage(v, f, true)
	if err != nil {
		return nil, err
	}
	return view.put(v.Show(view)), nil
}

func changeProfile(v *web.Visit) (*web.Answer, error) {
	f, id := v.Form(), v.Param("id")
	if err := takeAuthorities(v, f); err != nil {
		return nil, err
	}
	u, err := editedProfile(v, f, id)
	if err == nil && !f.Failed() {
		err = v.Save(f, func(ctx context.Context) error {
			_, err := v.API.UpdateProfile(ctx, id, u)
			return err
		}, func(ctx context.Context, now *web.Form) error {
			p, err := v.API.Profile(ctx, id, client.Read{})
			fillProfile(now, p)
			return err
		})
		if err == nil && ofEndpoint(v) {
			return v.Done(web.At("/endpoints/{}", id), "The settings were saved."), nil
		} else if err == nil {
			return v.Done(web.At("/profiles/{}", id), "The profile %s was saved.", id), nil
		}
	}
	return profileAgain(v, f, true, err)
}

// profileQuestion returns the confirmation and the picture shown before a profile is deleted.
func profileQuestion(v *web.Visit) (web.Confirmation, *picture, error) {
	r := newReading(v)
	p, err := v.API.Profile(v.Ctx(), v.Param("id"), r.part(0, 0))
	if err != nil {
		return web.Confirmation{}, nil, err
	}
	users, err := r.usersOf(p.ProfileID, usersShown)
	if err != nil {
		return web.Confirmation{}, nil, err
	}
	k := web.Confirmation{
		Question: "Delete profile " + p.ProfileID + "?", Name: p.ProfileID, Verb: "Delete profile", Cancel: web.At("/profiles/{}", p.ProfileID),
		Effects: []string{"Its pending deliveries are dropped."},
	}
	auth, err := r.lastUse(p)
	if err != nil {
		return web.Confirmation{}, nil, err
	}
	k.Unused = leftovers{auth: auth}.offer()
	if id := authOf(p); id != auth {
		k.Effects = append(k.Effects, "The authentication setting "+id+" is kept for other profiles.")
	}
	if p.ClientCertificateID != "" {
		k.Effects = append(k.Effects, "The certificate "+p.ClientCertificateID+" is kept.")
	}
	if users.Total > 0 {
		k.Effects = nil
		k.Refused = "This profile is used by " + format.Plural(users.Total, "subscription", "subscriptions") + ". Move them to another profile or delete them first:"
	}
	for _, s := range users.Rows {
		k.Referrers = append(k.Referrers, web.Link{Label: web.ChannelName(s.Channel) + " · " + s.SubscriptionID, Href: s.Href()})
	}
	if users.Total > len(users.Rows) {
		k.Referrers = append(k.Referrers, web.Link{Label: "View all " + format.Number(users.Total), Href: web.ListAddress("/subscriptions", "profileId", p.ProfileID)})
	}
	return k, pictureOf(p, users, focus{kindProfile, p.ProfileID}), nil
}

func askDeleteProfile(v *web.Visit) (*web.Answer, error) {
	k, picture, err := profileQuestion(v)
	if err != nil {
		return nil, err
	}
	return askDeletion(v, k, picture), nil
}

func deleteProfile(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	k := web.Confirmation{Question: "Delete profile " + id + "?", Name: id, Verb: "Delete profile", Cancel: web.At("/profiles/{}", id)}
	return confirmDeletion(v, k, web.At("/profiles"), "The profile "+id+" was deleted.", func() error { return v.API.DeleteProfile(v.Ctx(), id) })
}

// profileTestView is the page of a test event.
type profileTestView struct {
	Form   *web.Form
	ID     string
	URL    string
	Events []web.Option
	Report *event.TestReport
	OK     bool
	// Sent and Answer are the bodies of Report.
	Sent, Answer events.ShownBody
	Remedy       health.Remedy
}

// profileTestPage offers the event types of the channels that the profile's subscriptions are in,
// or of all channels if it has none. It preselects a type that a subscription matches.
func profileTestPage(v *web.Visit, f *web.Form) (profileTestView, error) {
	r := newReading(v)
	p, err := v.API.Profile(v.Ctx(), v.Param("id"), r.part(0, 0))
	if err != nil {
		return profileTestView{}, err
	}
	users, err := r.usersOf(p.ProfileID, model.MaxPageSize)
	if err != nil {
		return profileTestView{}, err
	}
	cat, err := v.Catalogue()
	if err != nil {
		return profileTestView{}, err
	}
	channel, name, _ := strings.Cut(f.Text("event"), " ")
	taken := strings.Fields(name)
	if channel == "" && len(users.Rows) > 0 {
		channel, taken = users.Rows[0].Channel, users.Rows[0].eventList()
	}
	if c, ok := cat.Channel(channel); ok && web.FirstEvent(c, taken...) != "" {
		f.Set("event", channel+" "+web.FirstEvent(c, taken...))
	}
	used, err := r.channelsOf(cat, p.ProfileID, users)
	if err != nil {
		return profileTestView{}, err
	}
	view := profileTestView{Form: f, ID: p.ProfileID, URL: web.WebhookURL(p)}
	for _, c := range web.OfferedChannels(cat, web.SortedKeys(used)...) {
		if !used[c.Name] && (c.Reserved || len(used) > 0) {
			continue
		}
		for _, e := range web.OfferedEvents(c) {
			view.Events = append(view.Events, web.Option{Value: c.Name + " " + e, Label: web.ChannelTitle(c.Name) + " · " + web.EventTitle(c.Name, e)})
		}
	}
	return view, nil
}

// channelsOf returns the set of channels in which a profile has subscriptions. users are the first
// of these subscriptions.
func (r *reading) channelsOf(cat *model.Catalogue, profileID string, users beginning[ChannelSubscription]) (map[string]bool, error) {
	used := map[string]bool{}
	for _, s := range users.Rows {
		used[s.Channel] = true
	}
	if users.Total == len(users.Rows) {
		return used, nil
	}
	for _, c := range cat.Channels() {
		ch := c.Name
		if used[ch] {
			continue
		}
		p, err := r.subscriptions(ch, client.Filter{ProfileID: profileID}, r.part(0, 1))
		if err != nil {
			return nil, err
		}
		if len(p.Results) > 0 {
			used[ch] = true
		}
	}
	return used, nil
}

func askProfileTest(v *web.Visit) (*web.Answer, error) {
	view, err := profileTestPage(v, v.Filters("event"))
	if err != nil {
		return nil, err
	}
	return profileTestAnswer(v, v.Show(view)), nil
}

func profileTestAnswer(v *web.Visit, a *web.Answer) *web.Answer {
	id := v.Param("id")
	return a.Titled("Send test event to %s", id).Under("Notification profiles", web.At("/profiles")).Under(id, web.At("/profiles/{}", id))
}

func sendProfileTest(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view, err := profileTestPage(v, f)
	if err != nil {
		return nil, err
	}
	channel, name, _ := strings.Cut(f.Text("event"), " ")
	report, err := v.API.TestProfile(v.Ctx(), view.ID, channel, name)
	if err != nil {
		a, err := v.Invalid(view, f, web.MoveErrors(err, "channel", "event"), "event")
		if err != nil {
			return nil, err
		}
		return profileTestAnswer(v, a), nil
	}
	view.Report, view.OK = &report, report.Attempt.Outcome == "ok"
	view.Remedy = health.RemedyOf(view.ID, report.URL, &report.Attempt)
	view.Sent, view.Answer = events.BodyOfTest(channel, name, report), events.ReportOf(report.Attempt).Answer()
	return profileTestAnswer(v, v.Show(view)), nil
}
