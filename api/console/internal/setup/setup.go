package setup

import (
	"net/url"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
)

// reading reads several lists of one page with one question to the leader: the
// first read is linearizable, and what the same node answers after it is at
// least as new.
type reading struct {
	v     *web.Visit
	asked bool
}

func newReading(v *web.Visit) *reading { return &reading{v: v} }

// part is one page of a list.
func (r *reading) part(page, size int) client.Read {
	part := client.Read{Page: page, Size: size, Stale: r.asked}
	r.asked = true
	return part
}

// beginning is the first rows of a list, and how many it has.
type beginning[T any] struct {
	Rows  []T
	Total int
}

// first are the rows up to n.
func (b beginning[T]) first(n int) []T { return b.Rows[:min(len(b.Rows), n)] }

// ChannelSubscription is a subscription with its channel, which the API has in
// the path.
type ChannelSubscription struct {
	Channel string
	client.Subscription
}

// Href is the page of the subscription.
func (s ChannelSubscription) Href() string {
	return web.At("/subscriptions/{}/{}", s.Channel, s.SubscriptionID)
}

// TestHref is the page that sends its webhook an event that it takes.
func (s ChannelSubscription) TestHref() string {
	return web.Address(web.At("/profiles/{}/test", s.Profile.ProfileID), url.Values{"event": {s.testEvent()}})
}

// testEvent is the channel with the first event or pattern of the subscription, which the test page
// resolves. The platform's channels need its catalogue for that.
func (s ChannelSubscription) testEvent() string {
	return s.Channel + " " + sampleOf(nil, s).Get("event")
}

// eventList are the names and patterns of the subscription's events.
func (s ChannelSubscription) eventList() []string {
	names := make([]string, len(s.Events))
	for i, e := range s.Events {
		names[i] = e.Event
	}
	return names
}

// subscriptions is one page of those of a channel, or of all when channel is
// empty.
func (r *reading) subscriptions(channel string, f client.Filter, part client.Read) (client.Page[ChannelSubscription], error) {
	var out client.Page[ChannelSubscription]
	if channel == "" {
		p, err := r.v.API.AllSubscriptions(r.v.Ctx(), f, part)
		for _, s := range p.Results {
			out.Results = append(out.Results, ChannelSubscription(s))
		}
		out.Paging = p.Paging
		return out, err
	}
	p, err := r.v.API.Subscriptions(r.v.Ctx(), channel, f, part)
	for _, s := range p.Results {
		out.Results = append(out.Results, ChannelSubscription{channel, s})
	}
	out.Paging = p.Paging
	return out, err
}

// usersOf are the first n subscriptions that go through a profile.
func (r *reading) usersOf(profileID string, n int) (beginning[ChannelSubscription], error) {
	p, err := r.subscriptions("", client.Filter{ProfileID: profileID}, r.part(0, n))
	return beginning[ChannelSubscription]{p.Results, p.Paging.TotalResults}, err
}

// profilesWith are the first profiles that fit, as many as a picture shows.
func (r *reading) profilesWith(f client.ProfileFilter) (beginning[client.Profile], error) {
	p, err := r.v.API.Profiles(r.v.Ctx(), f, r.part(0, drawnMost))
	return beginning[client.Profile]{p.Results, p.Paging.TotalResults}, err
}

// authOf is the id of a profile's authentication setting, or empty.
func authOf(p client.Profile) string {
	if p.Security == nil {
		return ""
	}
	return p.Security.AuthID
}

// tab is one of the tabs above the lists.
type tab struct {
	Label, Href string
	Current     bool
}

// setupTabs are those of the product page, with certificates and the picture.
func setupTabs(current string) []tab {
	tabs := []tab{
		{Label: "Subscriptions", Href: web.At("/subscriptions")},
		{Label: "Notification profiles", Href: web.At("/profiles")},
		{Label: "Authentication settings", Href: web.At("/authentication")},
		{Label: "Certificates", Href: web.At("/certificates")},
		{Label: "Hierarchy", Href: web.At("/hierarchy")},
	}
	for i := range tabs {
		tabs[i].Current = tabs[i].Href == web.At(current)
	}
	return tabs
}

// askView is the question before something of this area is deleted, with a
// picture of the objects that it is connected with.
type askView struct {
	web.Confirmation
	Picture *picture
}

// askDeletion is confirm with a picture.
func askDeletion(v *web.Visit, k web.Confirmation, p *picture) *web.Answer {
	a := v.Confirm(k)
	c, _ := a.View.(web.Confirmation)
	a.View, a.File = askView{c, p}, "setup_delete.html"
	return a
}

// confirmDeletion is the answer to a question of ask: it deletes what k names.
func confirmDeletion(v *web.Visit, k web.Confirmation, to, done string, del func() error) (*web.Answer, error) {
	unused := leftoversOf(v.Form())
	k.Unused = unused.offer()
	if again, yes := v.Confirmed(k); !yes {
		return again, nil
	}
	if err := del(); err != nil {
		return v.Refused(k, err)
	}
	if kept, err := sweep(v, unused); err != nil {
		done += " The " + kept.String() + " could not be deleted: " + err.Error()
	} else if unused != (leftovers{}) {
		done += " Also deleted: the " + unused.String() + "."
	}
	return v.Done(v.KeepQuery(to), "%s", done), nil
}

// waitText is a length of whole seconds as form.seconds reads it: 5m, 1h30m.
func waitText(seconds int64) string {
	s := (time.Duration(seconds) * time.Second).String()
	for _, zero := range []string{"m0s", "h0m"} {
		if strings.HasSuffix(s, zero) {
			s = s[:len(s)-2]
		}
	}
	return s
}
