package setup

import (
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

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
