package console

import (
	"cmp"
	"context"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func profileScreens() []screen {
	const read, manage = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage
	return append(switchScreens(), []screen{
		{
			path: "/profiles", file: "profiles.html", title: "Notification profiles", scope: read,
			nav: &navItem{group: navSubscriptions, label: "Notification profiles", icon: "hook", key: 'p', order: 2}, get: listProfiles,
		},
		{path: "/new-profile", file: "profile_form.html", title: "New notification profile", scope: manage, get: newProfile, post: createProfile},
		{path: "/profiles/{id}", file: "profile.html", title: "Notification profile", scope: read, get: showProfile},
		{path: "/profiles/{id}/edit", file: "profile_form.html", title: "Edit profile", scope: manage, get: editProfile, post: changeProfile},
		{path: "/profiles/{id}/test", file: "profile_test.html", title: "Send test event", scope: model.ScopeEventsTest, get: askProfileTest, post: sendProfileTest, anytime: true},
		{path: "/profiles/{id}/delete", file: "setup_delete.html", title: "Delete", scope: manage, get: askDeleteProfile, post: deleteProfile},
	}...)
}

// profilesView is the list of profiles.
type profilesView struct {
	Pager    pager
	Tabs     []tab
	Filter   *form
	Rows     []client.Profile
	Webhooks map[string]rowWebhook // by profile
}

// profileFilters are the parameters of the list, by the API's names. Only the
// first has a field.
var profileFilters = []string{"q", "authId", "clientCertificateId"}

func listProfiles(v *visit) (*answer, error) {
	f := v.filters(profileFilters...)
	view := profilesView{Tabs: setupTabs("/profiles"), Filter: f}
	p, err := v.api.Profiles(v.ctx(), client.ProfileFilter{Search: f.Text("q"), AuthID: f.Text("authId"), ClientCertificateID: f.Text("clientCertificateId")}, v.sorted())
	if err != nil {
		return v.badFilter(&view, f, moved(err, "search", "q"), profileFilters[:1]...)
	}
	view.Rows, view.Pager, view.Webhooks = p.Results, pagerOf(p), v.webhooksOf(p.Results)
	return v.show(&view), nil
}

// profileView is the page of a profile.
type profileView struct {
	client.Profile
	YAML       string // for files
	Signing    signingCard
	On         bool
	Halt       haltCard
	Uses       []knob
	Users      []channelSubscription
	UsersTotal int
	Picture    *picture
	Stats      *event.ProfileStats
	Tone       string
	Figures    statistics
	StatsError string
	Incidents  incidentList
	CanTest    bool
	CAs        []authorityRow
}

// knob is a setting with what it is set to.
type knob struct{ Label, Value, Note string }

// usersShown is how many users of an object its page lists.
const usersShown = 20

func showProfile(v *visit) (*answer, error) {
	r := v.reading()
	p, err := v.api.Profile(v.ctx(), v.param("id"), r.part(0, 0))
	if err != nil {
		return nil, err
	}
	users, err := r.usersOf(p.ProfileID, usersShown)
	if err != nil {
		return nil, err
	}
	view := profileView{
		Profile: p, YAML: v.yaml(configfile.Objects{Profiles: []client.Profile{p}}), On: enabled(p), Uses: knobsOf(p, v.inPortal()), Users: users.Rows, UsersTotal: users.Total,
		Picture: pictureOf(p, users, focus{kindProfile, p.ProfileID}), CanTest: v.can(model.ScopeEventsTest) && !p.Pulls(),
		Signing: v.signingCard(at("/profiles/{}", p.ProfileID), model.ScopeSubscriptionsManage),
		CAs:     v.authoritiesOf(p), Halt: v.haltCard(p),
	}
	if v.can(model.ScopeEventsRead) {
		view.addStats(v)
		view.Incidents = v.incidentList(p.ProfileID)
	}
	return v.show(view).titled("%s", p.ProfileID).under("Notification profiles", at("/profiles")), nil
}

// addStats has the figures of the chosen period; a page without them is a page.
func (p *profileView) addStats(v *visit) {
	p.Figures.Period = v.period("5m")
	st, err := v.api.Stats(v.ctx(), p.Figures.Period.length, client.StatsFilter{ProfileID: p.ProfileID})
	if err != nil {
		p.StatsError = err.Error()
		return
	}
	if len(st.Unreachable) > 0 {
		p.StatsError = v.unreached("statistics", len(st.Unreachable))
	}
	p.Stats = new(p.Figures.addProfile(v, st, p.ProfileID))
	p.Tone = rateTone(p.Stats.SuccessRate)
}

// knobsOf are the settings of how a profile delivers.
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
		rate = number(p.RateLimit) + " requests/s"
	}
	batch := "up to " + plural(p.MaxBucketSize, "event", "events") + " per request"
	if (model.Profile{Envelope: p.Envelope, ComputedHeaders: p.ComputedHeaders, ContentType: p.Webhook.ContentType}).SendsAlone() {
		batch = "1 event per request"
	}
	knobs := []knob{
		{"Content type", or(p.Webhook.ContentType, model.DefaultContentType), ""},
		{"Window size", plural(p.WindowSize, "concurrent request", "concurrent requests"), ""},
		{"Rate limit", rate, ""},
		{"Batch size", batch, ""},
		{"Connect timeout", milliseconds(float64(p.ConnectTimeout)), ""},
		{"Read timeout", milliseconds(float64(p.ReadTimeout)), ""},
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
		notes = append(notes, "at most "+plural(r.MaxAttempts, "attempt", "attempts"))
	}
	if r.MaxAge > 0 {
		notes = append(notes, "for "+duration(time.Duration(r.MaxAge)*time.Second))
	}
	k.Note = strings.Join(notes, "; ")
	return k
}

// profileFormView is the page to make or change a profile.
type profileFormView struct {
	Form   *form
	Fields profileFields
	Cancel string
}

// profilePage makes the page with what was typed.
func (v *visit) profilePage(f *form, edit bool) (profileFormView, error) {
	view := profileFormView{Form: f, Fields: profileFields{Form: f, Edit: edit, CanTry: v.can(model.ScopeEventsRead)}, Cancel: at("/profiles")}
	if edit {
		view.Cancel = at("/profiles/{}", v.param("id"))
	}
	return view, v.reading().offered(&view.Fields)
}

func newProfile(v *visit) (*answer, error) {
	f := v.blank()
	if err := v.defaultProfile(f, ""); err != nil {
		return nil, err
	}
	view, err := v.profilePage(f, false)
	if err != nil {
		return nil, err
	}
	return v.show(view).under("Notification profiles", at("/profiles")), nil
}

func createProfile(v *visit) (*answer, error) {
	f := v.form()
	if err := v.takeAuthorities(f); err != nil {
		return nil, err
	}
	v.proposeProfile(f, "")
	p := profileOf(f, "")
	var err error
	if !f.Failed() {
		if p, err = v.api.CreateProfile(v.ctx(), p); err == nil {
			return v.done(at("/profiles/{}", p.ProfileID), "The profile %s was created.", p.ProfileID), nil
		}
	}
	return v.profileAgain(f, false, err)
}

// profileAgain shows the form again with what is wrong.
func (v *visit) profileAgain(f *form, edit bool, err error) (*answer, error) {
	if f.Text("securityMode") == modeExisting {
		err = moved(err, "security.authId", "useSecurity")
	}
	forgetSecrets(f, "security.", false)
	forgetKeys(f, "")
	view, failed := v.profilePage(f, edit)
	if failed != nil {
		return nil, failed
	}
	if err == nil {
		return v.show(view).with(422).under("Notification profiles", at("/profiles")), nil
	}
	a, err := v.invalid(view, f, err, profileFieldNames("")...)
	if err != nil {
		return nil, err
	}
	return a.under("Notification profiles", at("/profiles")), nil
}

func editProfile(v *visit) (*answer, error) {
	f, tag := v.blank(), ""
	p, err := v.api.Profile(client.KeepETag(v.ctx(), &tag), v.param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	fillProfile(f, p)
	f.set(fieldVersion, tag)
	view, err := v.profilePage(f, true)
	if err != nil {
		return nil, err
	}
	return v.show(view).titled("Edit %s", p.ProfileID).under("Notification profiles", at("/profiles")).under(p.ProfileID, view.Cancel), nil
}

func changeProfile(v *visit) (*answer, error) {
	f, id := v.form(), v.param("id")
	if err := v.takeAuthorities(f); err != nil {
		return nil, err
	}
	u, err := v.editedProfile(f, id)
	if err == nil && !f.Failed() {
		err = v.save(f, func(ctx context.Context) error {
			_, err := v.api.UpdateProfile(ctx, id, u)
			return err
		}, func(ctx context.Context, now *form) error {
			p, err := v.api.Profile(ctx, id, client.Read{})
			fillProfile(now, p)
			return err
		})
		if err == nil {
			return v.done(at("/profiles/{}", id), "The profile %s was saved.", id), nil
		}
	}
	a, err := v.profileAgain(f, true, err)
	if err != nil {
		return nil, err
	}
	return a.titled("Edit %s", id), nil
}

// profileQuestion asks before a profile is deleted.
func profileQuestion(v *visit) (confirmation, *picture, error) {
	r := v.reading()
	p, err := v.api.Profile(v.ctx(), v.param("id"), r.part(0, 0))
	if err != nil {
		return confirmation{}, nil, err
	}
	users, err := r.usersOf(p.ProfileID, usersShown)
	if err != nil {
		return confirmation{}, nil, err
	}
	k := confirmation{
		Question: "Delete profile " + p.ProfileID + "?", Name: p.ProfileID, Verb: "Delete profile", Cancel: at("/profiles/{}", p.ProfileID),
		Effects: []string{"Its pending deliveries are dropped."},
	}
	auth, err := r.lastUse(p)
	if err != nil {
		return confirmation{}, nil, err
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
		k.Refused = "This profile is used by " + plural(users.Total, "subscription", "subscriptions") + ". Move them to another profile or delete them first:"
	}
	for _, s := range users.Rows {
		k.Referrers = append(k.Referrers, link{channelName(s.Channel) + " · " + s.SubscriptionID, s.Href()})
	}
	if users.Total > len(users.Rows) {
		k.Referrers = append(k.Referrers, link{"View all " + number(users.Total), list("/subscriptions", "profileId", p.ProfileID)})
	}
	return k, pictureOf(p, users, focus{kindProfile, p.ProfileID}), nil
}

func askDeleteProfile(v *visit) (*answer, error) {
	k, picture, err := profileQuestion(v)
	if err != nil {
		return nil, err
	}
	return v.ask(k, picture), nil
}

func deleteProfile(v *visit) (*answer, error) {
	id := v.param("id")
	k := confirmation{Question: "Delete profile " + id + "?", Name: id, Verb: "Delete profile", Cancel: at("/profiles/{}", id)}
	return v.erase(k, at("/profiles"), "The profile "+id+" was deleted.", func() error { return v.api.DeleteProfile(v.ctx(), id) })
}

// profileTestView is the page of a test event.
type profileTestView struct {
	Form   *form
	ID     string
	URL    string
	Events []option
	Report *event.TestReport
	OK     bool
	// Sent and Answer are the bodies of Report.
	Sent, Answer shownBody
	Remedy       remedy
}

// profileTestPage offers the events of the channels that go through the profile, or
// of all channels. It preselects one that a subscription takes.
func (v *visit) profileTestPage(f *form) (profileTestView, error) {
	r := v.reading()
	p, err := v.api.Profile(v.ctx(), v.param("id"), r.part(0, 0))
	if err != nil {
		return profileTestView{}, err
	}
	users, err := r.usersOf(p.ProfileID, model.MaxPageSize)
	if err != nil {
		return profileTestView{}, err
	}
	cat, err := v.catalogue()
	if err != nil {
		return profileTestView{}, err
	}
	channel, name, _ := strings.Cut(f.Text("event"), " ")
	taken := strings.Fields(name)
	if channel == "" && len(users.Rows) > 0 {
		channel, taken = users.Rows[0].Channel, users.Rows[0].eventList()
	}
	if c, ok := cat.Channel(channel); ok && firstEvent(c, taken...) != "" {
		f.set("event", channel+" "+firstEvent(c, taken...))
	}
	used, err := r.channelsOf(cat, p.ProfileID, users)
	if err != nil {
		return profileTestView{}, err
	}
	view := profileTestView{Form: f, ID: p.ProfileID, URL: urlOf(p)}
	for _, c := range offeredChannels(cat, sortedKeys(used)...) {
		if !used[c.Name] && (c.Reserved || len(used) > 0) {
			continue
		}
		for _, e := range offeredEvents(c) {
			view.Events = append(view.Events, option{c.Name + " " + e, channelTitle(c.Name) + " · " + eventTitle(c.Name, e)})
		}
	}
	return view, nil
}

// channelsOf are the channels of the subscriptions that go through a profile; users
// are the first of them.
func (r *reading) channelsOf(cat *model.Catalogue, profileID string, users beginning[channelSubscription]) (map[string]bool, error) {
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

func askProfileTest(v *visit) (*answer, error) {
	view, err := v.profileTestPage(v.filters("event"))
	if err != nil {
		return nil, err
	}
	return v.profileTestAnswer(v.show(view)), nil
}

func (v *visit) profileTestAnswer(a *answer) *answer {
	id := v.param("id")
	return a.titled("Send test event to %s", id).under("Notification profiles", at("/profiles")).under(id, at("/profiles/{}", id))
}

func sendProfileTest(v *visit) (*answer, error) {
	f := v.form()
	view, err := v.profileTestPage(f)
	if err != nil {
		return nil, err
	}
	channel, name, _ := strings.Cut(f.Text("event"), " ")
	report, err := v.api.TestProfile(v.ctx(), view.ID, channel, name)
	if err != nil {
		a, err := v.invalid(view, f, moved(err, "channel", "event"), "event")
		if err != nil {
			return nil, err
		}
		return v.profileTestAnswer(a), nil
	}
	view.Report, view.OK = &report, report.Attempt.Outcome == "ok"
	view.Remedy = remedyOf(view.ID, report.URL, &report.Attempt)
	view.Sent, view.Answer = testBody(channel, name, report), reportOf(report.Attempt).Answer()
	return v.profileTestAnswer(v.show(view)), nil
}
