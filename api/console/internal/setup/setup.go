package setup

import (
	"net/url"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
)

// reading lets a page make several reads with one round trip to the leader. The first read is
// linearizable. The later ones are stale reads from the same node, which are at least as new.
type reading struct {
	v     *web.Visit
	asked bool
}

func newReading(v *web.Visit) *reading { return &reading{v: v} }

// part returns the options for the next read, of the given page of a list.
func (r *reading) part(page, size int) client.Read {
	part := client.Read{Page: page, Size: size, Stale: r.asked}
	r.asked = true
	return part
}

// beginning holds the first rows of a list and the list's total length.
type beginning[T any] struct {
	Rows  []T
	Total int
}

// first returns at most n rows.
func (b beginning[T]) first(n int) []T { return b.Rows[:min(len(b.Rows), n)] }

// ChannelSubscription is a subscription with its channel, which the API takes from the URL path.
type ChannelSubscription struct {
	Channel string
	client.Subscription
}

// Href returns the URL of the subscription's page.
func (s ChannelSubscription) Href() string {
	return web.At("/subscriptions/{}/{}", s.Channel, s.SubscriptionID)
}

// TestHref returns the URL of the page that sends a matching test event to the subscription's webhook.
func (s ChannelSubscription) TestHref() string {
	return web.Address(web.At("/profiles/{}/test", s.Profile.ProfileID), url.Values{"event": {s.testEvent()}})
}

// testEvent returns the channel and the subscription's first event type or pattern. The test page
// resolves a pattern, because that needs the catalogue for the platform's channels.
func (s ChannelSubscription) testEvent() string {
	return s.Channel + " " + sampleOf(nil, s).Get("event")
}

// eventList returns the event type names and patterns of the subscription.
func (s ChannelSubscription) eventList() []string {
	names := make([]string, len(s.Events))
	for i, e := range s.Events {
		names[i] = e.Event
	}
	return names
}

// subscriptions returns one page of a channel's subscriptions, or of all subscriptions if channel is empty.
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

// usersOf returns the first n subscriptions that use a profile.
func (r *reading) usersOf(profileID string, n int) (beginning[ChannelSubscription], error) {
	p, err := r.subscriptions("", client.Filter{ProfileID: profileID}, r.part(0, n))
	return beginning[ChannelSubscription]{p.Results, p.Paging.TotalResults}, err
}

// profilesWith returns the first profiles that match f, as many as a picture shows.
func (r *reading) profilesWith(f client.ProfileFilter) (beginning[client.Profile], error) {
	p, err := r.v.API.Profiles(r.v.Ctx(), f, r.part(0, drawnMost))
	return beginning[client.Profile]{p.Results, p.Paging.TotalResults}, err
}

// authOf returns the ID of a profile's authentication setting, or "" if it has none.
func authOf(p client.Profile) string {
	if p.Security == nil {
		return ""
	}
	return p.Security.AuthID
}

// askView is the confirmation of a deletion, with a picture of the connected objects.
type askView struct {
	web.Confirmation
	Picture *picture
}

// askDeletion is like [web.Visit.Confirm], but adds a picture.
func askDeletion(v *web.Visit, k web.Confirmation, p *picture) *web.Answer {
	a := v.Confirm(k)
	c, _ := a.View.(web.Confirmation)
	a.View, a.File = askView{c, p}, "setup_delete.html"
	return a
}

// confirmDeletion handles the form of askDeletion. It calls del, deletes the leftovers if the user
// chose to, and redirects to the URL to with the message done.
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

// waitText formats seconds in a form that secondsOf parses, such as 5m or 1h30m.
func waitText(seconds int64) string {
	s := (time.Duration(seconds) * time.Second).String()
	for _, zero := range []string{"m0s", "h0m"} {
		if strings.HasSuffix(s, zero) {
			s = s[:len(s)-2]
		}
	}
	return s
}
