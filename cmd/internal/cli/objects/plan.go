package objects

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// maxPlannedNames is how many event types or channels a line of a plan names.
const maxPlannedNames = 8

// plan is what applying files would change. It takes one request, unless their channels or objects are
// larger than that.
type plan struct {
	c       *client.Client
	parts   []configfile.Part
	tag     string // of the first part's changes
	changes []client.ConfigurationChange
	later   []client.ConfigurationChange // what the other parts change of channels
}

// newPlan splits the objects only if the node cannot apply them together. With prune it does not, because a
// part would delete the objects of the others.
func newPlan(ctx context.Context, c *client.Client, set *configfile.Set, prune bool) (*plan, error) {
	stored := func(name string) (client.Channel, error) {
		channel, err := c.Catalogue().Channel(ctx, name, client.Read{})
		if model.CodeOf(err) == model.CodeNotFound {
			err = nil
		}
		return channel, err
	}
	parts, err := set.Parts(prune, stored)
	if err != nil {
		return nil, err
	}
	p, err := planParts(ctx, c, parts)
	if prune || model.CodeOf(err) != model.CodeTooLarge {
		return p, err
	}
	if parts, err = set.Split(stored); err != nil {
		return nil, err
	}
	return planParts(ctx, c, parts)
}

// planParts has the node check every part, so that a mistake in any of them stores nothing.
func planParts(ctx context.Context, c *client.Client, parts []configfile.Part) (p *plan, err error) {
	p = &plan{c: c, parts: parts}
	p.changes, err = c.CompareConfiguration(client.KeepETag(ctx, &p.tag), parts[0].Body)
	if err != nil {
		return nil, inFiles(parts[0], err)
	}
	for _, part := range parts[1:] {
		body := part.Body
		if part.Kind != "" {
			body = part.Check
		}
		changes, err := c.CompareConfiguration(ctx, body)
		switch {
		case err != nil:
			return nil, inFiles(part, err)
		case part.Kind == "":
			p.later = append(p.later, changes...)
		default:
			p.changes = append(p.changes, slices.DeleteFunc(changes, func(c client.ConfigurationChange) bool { return c.Kind != part.Kind })...)
		}
	}
	p.changes = p.withLater(p.changes)
	return p, nil
}

// splitsObjects reports whether the objects are applied in several requests.
func (p *plan) splitsObjects() bool { return p.parts[len(p.parts)-1].Kind != "" }

// apply makes the planned changes, and of the first part exactly those.
func (p *plan) apply(ctx context.Context) ([]client.ConfigurationChange, error) {
	changes, err := p.c.ApplyConfiguration(client.IfMatch(ctx, p.tag), p.parts[0].Body)
	if err != nil {
		return nil, inFiles(p.parts[0], err)
	}
	for _, part := range p.parts[1:] {
		more, err := p.c.ApplyConfiguration(ctx, part.Body)
		switch {
		case err != nil && p.splitsObjects():
			return nil, inFiles(part, err)
		case err != nil:
			return nil, fmt.Errorf("the files were applied except for the descriptions, examples and schemas of some event types; run the command again: %s", cmdutil.WithFields(err).Error())
		case part.Kind != "":
			changes = append(changes, more...)
		}
	}
	return p.withLater(changes), nil
}

// withLater adds to the changes of the first part the event types that only later ones change.
func (p *plan) withLater(changes []client.ConfigurationChange) []client.ConfigurationChange {
	const member = "events.changed"
	names := map[string][]string{}
	var channels []string
	for _, c := range p.later {
		for _, m := range c.Members {
			if m.Member == member {
				channels, names[c.ID] = append(channels, c.ID), append(names[c.ID], eventNames(m)...)
			}
		}
	}
	for _, name := range slices.Compact(channels) {
		i := slices.IndexFunc(changes, func(c client.ConfigurationChange) bool { return c.Kind == configfile.Channels && c.ID == name })
		if i < 0 {
			i, changes = 0, slices.Insert(changes, 0, client.ConfigurationChange{Action: "update", Kind: configfile.Channels, ID: name})
		}
		list, _ := json.Marshal(names[name]) // strings
		// The later parts have every changed type, also those that the first one has.
		others := slices.DeleteFunc(changes[i].Members, func(m client.MemberChange) bool { return m.Member == member })
		changes[i].Members = append(others, client.MemberChange{Member: member, After: list})
	}
	return changes
}

// inFiles makes the fields of an error about a part those of the whole configuration.
func inFiles(part configfile.Part, err error) error {
	if e, ok := errors.AsType[*model.Error](err); ok {
		for i, f := range e.Fields {
			e.Fields[i].Field = part.Pointer(f.Field)
		}
	}
	return err
}

// eventNames are those of a member such as events.added.
func eventNames(m client.MemberChange) (names []string) {
	_ = json.Unmarshal(m.After, &names) // another member has none
	return names
}

func someNames(names []string) string {
	if more := len(names) - maxPlannedNames; more > 0 {
		return cmdutil.Escape(fmt.Sprintf("%s and %d more", strings.Join(names[:maxPlannedNames], ", "), more))
	}
	return cmdutil.Escape(strings.Join(names, ", "))
}

// writeChanges shows changes with a sign for each, as diff does. Channels that are only hidden
// or shown share a line.
func writeChanges(w io.Writer, changes []client.ConfigurationChange) {
	onlyHidden := func(c client.ConfigurationChange) string {
		if c.Kind == configfile.Channels && c.Action == "update" && len(c.Members) == 1 && c.Members[0].Member == "hidden" {
			return string(c.Members[0].After)
		}
		return ""
	}
	signs := map[string]string{"create": "+", "update": "~", "delete": "-"}
	for len(changes) > 0 {
		c, n := changes[0], 1
		names := []string{c.ID}
		for ; onlyHidden(c) != "" && n < len(changes) && onlyHidden(changes[n]) == onlyHidden(c); n++ {
			names = append(names, changes[n].ID)
		}
		what := configfile.One(c.Kind) + " " + someNames(names)
		changes = changes[n:]
		switch {
		case n > 1:
			what = c.Kind + " " + someNames(names)
		case c.Kind == configfile.Defaults, c.Kind == configfile.Routing, c.Kind == configfile.HideBuiltInChannels:
			what = c.Kind
		case c.Channel != "":
			what = configfile.One(c.Kind) + " " + cmdutil.Escape(c.Channel+"/"+c.ID)
		}
		fmt.Fprintf(w, "%s %s\n", signs[c.Action], what)
		if dropped := pendingText(configfile.Profiles, c); dropped != "" {
			fmt.Fprintf(w, "    drops %s\n", dropped)
		}
		if dead := pendingText(configfile.Subscriptions, c); dead != "" {
			fmt.Fprintf(w, "    makes dead letters of %s\n", dead)
		}
		for _, m := range c.Members {
			switch how, ofEvents := strings.CutPrefix(m.Member, "events."); {
			case m.Secret:
				fmt.Fprintf(w, "    %s: changed\n", cmdutil.Escape(m.Member))
			case ofEvents && c.Kind == configfile.Channels:
				fmt.Fprintf(w, "    %s %s: %s\n", cmdutil.Plural(len(eventNames(m)), "event type"), cmdutil.Escape(how), someNames(eventNames(m)))
			case c.Action == "create":
				fmt.Fprintf(w, "    %s: %s%s\n", cmdutil.Escape(m.Member), shownValue(m.After), map[string]string{configfile.Profiles: " (default)"}[c.Kind])
			default:
				fmt.Fprintf(w, "    %s: %s → %s\n", cmdutil.Escape(m.Member), shownValue(m.Before), shownValue(m.After))
			}
		}
	}
}
