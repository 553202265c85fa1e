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

// catalogues are those of both servers. nil has the built-in channels: the server keeps no catalogue.
type catalogues struct {
	from, to       *server
	report         *Report
	source, target *model.Catalogue
	// defaults are the target's.
	defaults client.ProfileDefaults
	// planned are the channels that a dry run would add to, as in a configuration.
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

// copy adds the channels and event types that the target lacks. It changes nothing that the target
// has declared, because all accounts share that, and warns of what differs.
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
		c.report.warnf("the platform's defaults differ, which affects later profiles and events with their own webhook.url: %s", byExport)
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
		c.report.warnf("the catalogue will differ: only the source hides %s: %s", some(hidden), byExport)
	}
	return nil
}

// reportOnlyHere names the channels and event types that only the target has declared.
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

const byExport = "an operator can copy them with belfry export and belfry apply"

// declared reads a channel with its examples and schemas.
func declared(ctx context.Context, s *server, name string) (spec model.ChannelSpec, _ error) {
	err := s.read(ctx, func() error {
		ch, err := s.c.Catalogue().Channel(ctx, name, client.Read{})
		spec = ch.Spec()
		return err
	})
	return spec, err
}

func (c *catalogues) copyChannel(ctx context.Context, ch model.Channel) error {
	want, err := declared(ctx, c.from, ch.Name)
	has, exists := c.target.Channel(ch.Name)
	if err == nil && len(has.Declared.Events) > 0 {
		has.Declared, err = declared(ctx, c.to, ch.Name)
	}
	if err != nil {
		return err
	}
	change := model.ChannelChange{Name: ch.Name}
	var different, added []string
	if exists && has.Replaceable() { // its name was free in earlier releases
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
		c.report.warnf("the catalogue will differ: channel %s keeps the target's event types %s: %s", ch.Name, some(different), byExport)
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

// declare makes a change, or says why the target does not accept it.
func (c *catalogues) declare(ctx context.Context, change model.ChannelChange) (reason string, _ error) {
	switch {
	case c.target == nil:
		return "upgrade all nodes of the target first", nil
	case !model.ScopeAdminAccounts.Allows(c.to.me.Scopes):
		return "that requires the " + string(model.ScopeAdminAccounts) + " scope; " + byExport, nil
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
	for _, events := range inParts(change.Events) {
		u := client.ChannelUpdate{Description: change.Description, Hidden: change.Hidden, Archived: change.Archived, BuiltIn: change.BuiltIn, Events: events}
		if err := c.to.write(ctx, http.MethodPatch, "/catalogue/1/channels/"+change.Name, u); isRejection(err) {
			return errorText(err), nil
		} else if err != nil {
			return "", err
		}
	}
	return "", nil
}

// inParts splits event types into at least one request.
func inParts(types []model.EventType) [][]client.EventType {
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

// channels are those of both servers. The target may have declared a channel that a source
// other than belfry has built in.
func (c *catalogues) channels() []model.Channel {
	all := slices.Concat(model.Channels(), c.source.Channels(), c.target.Channels())
	slices.SortStableFunc(all, func(a, b model.Channel) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b model.Channel) bool { return a.Name == b.Name })
}

// keepsArchived reports whether a subscription uses something that both servers have archived, and
// nothing that only the target has.
func (c *catalogues) keepsArchived(s model.Subscription) bool {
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
