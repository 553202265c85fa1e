package objects

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

const seeChannels = `; see "belfry get channels"`

// eventType names the type of a test event. An empty field is still to be chosen.
type eventType struct{ channel, name string }

// chooseEventType completes wanted with a type that the profile is subscribed to or, failing that, with one
// of the catalogue. It looks at one page of subscriptions.
func chooseEventType(ctx context.Context, c *client.Client, profileID string, wanted eventType) (eventType, error) {
	catalogue, err := c.Catalogue().Load(ctx, client.Read{})
	if err != nil {
		return wanted, err
	}
	types := typesLike(catalogue, wanted)
	if len(types) == 0 {
		return wanted, noSuchType(catalogue, wanted)
	}
	if len(types) == 1 {
		return types[0], nil
	}
	subscriptions, err := c.AllSubscriptions(ctx, client.Filter{ProfileID: profileID}, client.Read{Size: model.MaxPageSize})
	if model.CodeOf(err) == model.CodeForbidden {
		return wanted, fmt.Errorf("cannot read the profile's subscriptions: %w; specify the event type with --channel and --event", err)
	}
	if err != nil {
		return wanted, err
	}
	for _, s := range subscriptions.Results {
		if i := slices.IndexFunc(types, func(t eventType) bool { return subscribes(&s, t) }); i >= 0 {
			return types[i], nil
		}
	}
	return types[0], nil
}

// typesLike returns the event types that agree with wanted, the best for a test first: the platform's own,
// then delivery reports, beginning with SMS, then the other built-in ones, and last the archived and hidden.
func typesLike(catalogue *model.Catalogue, wanted eventType) []eventType {
	var own, sms, reports, builtIn, retired []eventType
	for _, c := range catalogue.Channels() {
		for _, name := range c.Events {
			switch t := (eventType{c.Name, name}); {
			case wanted.channel != "" && wanted.channel != c.Name, wanted.name != "" && wanted.name != name:
			case c.Archived(name), c.Declared.Hidden:
				retired = append(retired, t)
			case c.Own:
				own = append(own, t)
			case t == eventType{"SMS", "DELIVERY"}:
				sms = append(sms, t)
			case name == "DELIVERY":
				reports = append(reports, t)
			default:
				builtIn = append(builtIn, t)
			}
		}
	}
	return slices.Concat(own, sms, reports, builtIn, retired)
}

// subscribes reports whether s takes events of type t, leaving its other criteria aside.
func subscribes(s *client.ChannelSubscription, t eventType) bool {
	return s.Channel == t.channel && (len(s.Events) == 0 || slices.ContainsFunc(s.Events, func(e client.EventName) bool {
		prefix, pattern := model.EventPrefix(e.Event)
		return e.Event == t.name || pattern && strings.HasPrefix(t.name, prefix)
	}))
}

// noSuchType explains why no event type agrees with wanted.
func noSuchType(catalogue *model.Catalogue, wanted eventType) error {
	var channels, names []string
	for _, c := range catalogue.Channels() {
		channels = append(channels, c.Name)
		if wanted.channel == "" || wanted.channel == c.Name {
			names = append(names, c.Events...)
		}
	}
	switch {
	case wanted.channel != "" && !slices.Contains(channels, wanted.channel):
		return cmdutil.Usagef("--channel: there is no channel %q%s", wanted.channel, cmp.Or(cmdutil.Suggest(wanted.channel, channels), seeChannels))
	case wanted.name == "":
		return cmdutil.Usagef("--channel: %s has no event types; add one with \"belfry update channel\"", wanted.channel)
	}
	return cmdutil.Usagef("--event: there is no event type %q in %s%s", wanted.name, cmp.Or(wanted.channel, "any channel"), cmp.Or(cmdutil.Suggest(wanted.name, names), seeChannels))
}
