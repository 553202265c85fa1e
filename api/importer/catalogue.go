package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// maxTypesSize limits the event types in one request, in bytes. A larger type is sent alone.
const maxTypesSize = 1 << 20

// catalogues holds the channel catalogues of the source and the target. A nil catalogue means that the
// server keeps none and has only the built-in channels.
type catalogues struct {
	from, to       *server
	report         *Report
	source, target *model.Catalogue
	// defaults are the target's profile defaults.
	defaults client.ProfileDefaults
	// planned has the channel changes that a dry run would make, by channel name, in the format of a
	// configuration.
	planned map[string]any
}

func readCatalogue(ctx context.Context, s *server) (c *model.Catalogue, d client.ProfileDefaults, _ error) {
	err := s.read(ctx, func() (err error) {
		if c, err = s.c.Catalogue().Load(ctx, client.Read{}); c != nil {
			d, err = s.c.Catalogue().Defaults(ctx, client.Read{})
		}
		return err
	})
	if isUnknownPath(err) {
		err = nil
	}
	return c, d, err
}

// copy adds the channels and event types that the target lacks. It changes nothing that the target has
// declared, because all accounts share the catalogue, and warns about differences instead.
func (c *catalogues) copy(ctx context.Context, fromBelfry bool) (err error) {
	var defaults client.ProfileDefaults
	if fromBelfry {
		if c.source, defaults, err = readCatalogue(ctx, c.from); err != nil {
			return fmt.Errorf("cannot read the channels from the source server: %w", err)
		}
	}
	if c.report.Foreign {
		return nil
	}
	if c.target, c.defaults, err = readCatalogue(ctx, c.to); err != nil {
		return err
	}
	if fromBelfry && !reflect.DeepEqual(defaults, c.defaults) {
		c.report.warnf("the platform's defaults differ, which affects later profiles and events with their own webhook.url: %s", exportAdvice)
	}
	var hidden []string
	for _, ch := range c.source.Channels() {
		if ch.Own || len(ch.Declared.Events) > 0 {
			if err := c.copyChannel(ctx, ch); err != nil {
				return fmt.Errorf("channel %s: %w", ch.Name, err)
			}
		}
		if has, ok := c.target.Channel(ch.Name); ok && ch.Declared.Hidden && !has.Declared.Hidden {
			hidden = append(hidden, ch.Name)
		}
	}
	if fromBelfry {
		c.reportOnlyHere()
	}
	if c.source.HidesBuiltIn() && !c.target.HidesBuiltIn() {
		hidden = slices.Insert(hidden, 0, "the built-in channels of later releases")
	}
	if len(hidden) > 0 {
		c.report.warnf("the catalogue will differ: only the source hides %s: %s", joinNames(hidden), exportAdvice)
	}
	return nil
}

// reportOnlyHere adds to the report the channels and event types that only the target has declared.
func (c *catalogues) reportOnlyHere() {
	for _, ch := range c.target.Channels() {
		source, shared := c.source.Channel(ch.Name)
		if !shared && ch.Own {
			c.report.Objects = append(c.report.Objects, Object{Kind: "channel", ID: ch.Name, State: StateOnlyHere})
			continue
		}
		for _, t := range ch.Declared.Events {
			if !source.Has(t.Name) {
				c.report.Objects = append(c.report.Objects, Object{Kind: "eventType", Channel: ch.Name, ID: t.Name, State: StateOnlyHere})
			}
		}
	}
}

const exportAdvice = "an operator can copy them with belfry export and belfry apply"

// readChannelSpec reads the declaration of a channel, including its examples and schemas.
func readChannelSpec(ctx context.Context, s *server, name string) (spec model.ChannelSpec, _ error) {
	err := s.read(ctx, func() error {
		ch, err := s.c.Catalogue().Channel(ctx, name, client.Read{})
		spec = ch.Spec()
		return err
	})
	return spec, err
}

func (c *catalogues) copyChannel(ctx context.Context, ch model.Channel) error {
	want, err := readChannelSpec(ctx, c.from, ch.Name)
	has, exists := c.target.Channel(ch.Name)
	if err == nil && len(has.Declared.Events) > 0 {
		has.Declared, err = readChannelSpec(ctx, c.to, ch.Name)
	}
	if err != nil {
		return err
	}
	change := model.ChannelChange{Name: ch.Name}
	var different, added []string
	if exists && has.Replaceable() { // its name was free before release 0.4
		change.BuiltIn = model.Some(!ch.Own)
		if ch.Own {
			has, exists = model.Channel{}, false
		}
	}
	if !exists {
		change.Description, change.Hidden, change.Archived = model.Some(want.Description), model.Some(want.Hidden), model.Some(want.Archived)
	} else if has.Own != ch.Own || has.Declared.Archived != want.Archived {
		c.report.warnf("the catalogue will differ: channel %s is built in or archived on only one of the servers", ch.Name)
	}
	for _, t := range want.Events {
		old, _ := has.Type(t.Name)
		if !has.Has(t.Name) || has.BuiltIn(t.Name) && model.AddedAtLevelFour(ch.Name, t.Name) {
			change.Events, added = append(change.Events, t), append(added, t.Name)
		} else if !reflect.DeepEqual(old, t) {
			different = append(different, t.Name)
		}
	}
	if len(different) > 0 {
		c.report.warnf("the catalogue will differ: channel %s keeps the target's event types %s: %s", ch.Name, joinNames(different), exportAdvice)
	}
	if exists && len(added) == 0 {
		return nil
	}
	reason, err := c.declare(ctx, change)
	if reason != "" {
		c.report.warnf("the catalogue will differ: the event types of channel %s were not copied: %s", ch.Name, reason)
	} else if err == nil {
		c.target = c.target.With(change)
		c.report.Channels = append(c.report.Channels, CopiedChannel{ch.Name, len(added)})
	}
	return err
}

// declare applies a channel change to the target, or only plans it in a dry run. It returns a reason if the
// target cannot accept the change.
func (c *catalogues) declare(ctx context.Context, change model.ChannelChange) (reason string, _ error) {
	switch {
	case !model.ScopeAdminAccounts.Allows(c.to.me.Scopes):
		return "that requires the " + string(model.ScopeAdminAccounts) + " scope; " + exportAdvice, nil
	case c.report.DryRun:
		names := []model.EventType{}
		for _, t := range change.Events {
			names = append(names, model.EventType{Name: t.Name})
		}
		planned := map[string]any{"name": change.Name, "merge": true, "events": names}
		c.planned[change.Name] = planned
		if change.BuiltIn.Set {
			planned["builtIn"] = change.BuiltIn.Value
		}
		return "", nil
	}
	for _, events := range batchEventTypes(change.Events) {
		u := client.ChannelUpdate{Description: change.Description, Hidden: change.Hidden, Archived: change.Archived, BuiltIn: change.BuiltIn, Events: events}
		if err := c.to.write(ctx, http.MethodPatch, "/catalogue/1/channels/"+change.Name, u, nil); isRejection(err) {
			return errorText(err), nil
		} else if err != nil {
			return "", err
		}
	}
	return "", nil
}

// batchEventTypes splits event types into batches of about maxTypesSize bytes, one for each request. There
// is always at least one batch, which may be empty.
func batchEventTypes(types []model.EventType) [][]client.EventType {
	parts, size := [][]client.EventType{nil}, 0
	for _, t := range types {
		b, _ := json.Marshal(t) // it came from JSON
		if size > 0 && size+len(b) > maxTypesSize {
			parts, size = append(parts, nil), 0
		}
		parts[len(parts)-1], size = append(parts[len(parts)-1], client.EventType{EventType: t}), size+len(b)
	}
	return parts
}

// channels returns the channels of both servers, sorted by name. The target's are included because it may
// have declared a channel that is built into a source other than belfry.
func (c *catalogues) channels() []model.Channel {
	all := slices.Concat(model.Channels(), c.source.Channels(), c.target.Channels())
	slices.SortStableFunc(all, func(a, b model.Channel) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b model.Channel) bool { return a.Name == b.Name })
}

// needsAllowArchived reports whether a subscription should be written with allowArchived: it uses a channel
// or event type that both servers have archived, and none that only the target has archived.
func (c *catalogues) needsAllowArchived(s model.Subscription) bool {
	source, _ := c.source.Channel(s.Channel)
	target, _ := c.target.Channel(s.Channel)
	uses := false
	for _, e := range append(s.Events, model.EventRef{}) { // no name stands for the channel
		if target.Archived(e.Event) && !source.Archived(e.Event) {
			return false
		}
		uses = uses || target.Archived(e.Event)
	}
	return uses
}
