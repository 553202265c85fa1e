package importer

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// copySubscriptions imports the subscriptions and the routing mode. It reads all channels before it writes,
// because the mode applies to the whole account. Existing subscriptions are updated before the mode is set,
// since the update may give them their group. New ones are created afterwards.
func (m *importer) copySubscriptions(ctx context.Context) error {
	lists, err := m.readSubscriptions(ctx)
	if err != nil {
		return err
	}
	m.router.begin(m.from, m.to, m.report.Foreign)
	m.router.plan(m.mergeChannels(lists, m.overwrite))
	for _, l := range lists {
		if err := m.copyList(ctx, l, func(exists bool) bool { return exists }); err != nil {
			return err
		}
	}
	if m.overwrite { // some changes may have been rejected
		m.router.plan(m.mergeChannels(lists, false))
	}
	if err := m.router.apply(ctx, m.report); err != nil {
		return err
	}
	for _, l := range lists {
		if err := m.copyList(ctx, l, func(exists bool) bool { return !exists }); err != nil {
			return err
		}
		if err := m.finishList(ctx, l); err != nil {
			return err
		}
	}
	return nil
}

// readSubscriptions reads the subscriptions of both servers channel by channel, because the published API
// has no list of all subscriptions.
func (m *importer) readSubscriptions(ctx context.Context) (lists []*list, _ error) {
	found := false
	for _, c := range m.catalogues.channels() {
		path := subscriptions.path + c.Name
		source, err := m.from.all(ctx, path, subscriptions.id)
		if !isUnknownPath(err) {
			found = true
			if source, err = m.readable(source, err, "subscriptions of "+c.Name); err != nil {
				return nil, err
			}
		} else {
			source = []map[string]any{} // so all of the target's are only there
			if !c.Reserved && !c.Own {  // which only belfry has
				m.report.ChannelsNotThere = append(m.report.ChannelsNotThere, c.Name)
			}
		}
		if c.Reserved && m.report.Foreign {
			m.report.ignore(subscriptions, slices.Repeat([]string{"channel " + c.Name}, len(source)))
			continue
		}
		if _, known := m.catalogues.target.Channel(c.Name); !known {
			m.refuseAll(subscriptions, c.Name, source, "the target has no such channel: declare it first, for example with belfry export and belfry apply")
			continue
		}
		l, err := m.newList(ctx, subscriptions, c.Name, source)
		if err != nil {
			return nil, err
		}
		lists = append(lists, l)
	}
	if !found {
		m.report.Unread = append(m.report.Unread, UnreadList{subscriptions.plural, "the source server has none of belfry's channels"})
	}
	return lists, nil
}

// mergeChannels returns, for each channel, the subscriptions that the target would have after the import.
func (m *importer) mergeChannels(lists []*list, overwrite bool) (all []mergedChannel) {
	for _, l := range lists {
		c := mergedChannel{channel: l.channel, imported: map[string]importedSub{}}
		changed := map[string]map[string]any{}
		var added []model.Subscription
		for i, source := range slices.Backward(l.source) {
			id := subscriptions.idOf(source)
			wanted, _ := subscriptions.flatten(source)
			current, _ := subscriptions.flatten(l.current[id])
			unknownEvents(m.catalogues.target, l.channel, wanted)
			m.clearExtensions(wanted, current)
			if m.report.Foreign {
				subscriptions.forContract(wanted, current)
			}
			e := importedSub{age: i}
			state, _ := m.blocked(subscriptions, wanted)
			switch {
			case m.temporary[fmt.Sprint(wanted["profile.profileId"])]:
				continue
			case l.current[id] == nil:
				e.blocked, added = state != "", append(added, parseSubscription(l.channel, subscriptions.body(wanted)))
			case overwrite, l.written[id] != nil:
				changed[id] = subscriptions.whole(wanted, current)
			case slices.ContainsFunc(subscriptions.differences(wanted, current), func(name string) bool { return name != "name" }):
				continue // it differs from the source's, so it counts as local
			}
			c.imported[id] = e
		}
		for _, object := range slices.Backward(l.target) {
			if now := changed[subscriptions.idOf(object)]; now != nil {
				object = now
			}
			c.subs = append(c.subs, parseSubscription(l.channel, object))
		}
		c.subs = append(c.subs, added...)
		all = append(all, c)
	}
	return all
}

// parseSubscription converts the JSON object of a subscription to the model, so that it can be checked for
// overlaps. It trims the spaces that belfry would trim.
func parseSubscription(channel string, object map[string]any) model.Subscription {
	in := client.ChannelSubscription{Channel: channel}
	b, _ := json.Marshal(object)            // it came from JSON
	_ = json.Unmarshal(b, &in.Subscription) // the target rejects a field of the wrong type
	s := in.Model()
	s.ID, s.GroupID = subscriptions.idOf(object), canonical(s.GroupID, false)
	for _, values := range [][]string{s.Resources, s.Users} {
		for i, v := range values {
			values[i] = canonical(v, false)
		}
	}
	return s
}

// unsupportedReason says why a subscription would match other events on the target than on the source, or
// returns "". unknown names its fields that belfry does not know.
func (m *importer) unsupportedReason(unknown []string) string {
	unknown = slices.DeleteFunc(slices.Clone(unknown), func(name string) bool {
		inner, ok := strings.CutPrefix(name, "profile.") // a copy of what the profile says
		_, _, known := profiles.find(inner)
		return ok && (known || profiles.holds(inner+"."))
	})
	if len(unknown) > 0 && !m.acceptUnknown {
		return "belfry does not know " + strings.Join(unknown, ", ") + ", so more events might match: pass --accept-unknown to import the subscription anyway"
	}
	return ""
}

// knownItems returns the items of the JSON array at the path at, without empty fields and fields that
// belfry does not know. An item that has only an event is reduced to the event's name.
func (k *kind) knownItems(at string, items []any) (out []any) {
	for _, item := range items {
		if o, ok := item.(map[string]any); ok {
			o = maps.Clone(o)
			maps.DeleteFunc(o, func(name string, value any) bool {
				_, known := k.fields[at+"[]."+name]
				return !known || isEmpty(value)
			})
			item = o
			if len(o) == 1 && o["event"] != nil {
				item = o["event"]
			}
		}
		out = append(out, item)
	}
	return out
}
