package subscriptions

import (
	"bytes"
	"maps"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// declaredChannel is a channel as in PUT or, with Merge, as in PATCH.
type declaredChannel struct {
	Name  string `json:"name"`
	Merge bool   `json:"merge"`
	client.ChannelUpdate
}

// channels declares the channels of a configuration, for its subscriptions too.
func (d *declared) channels(in []declaredChannel, hideBuiltIn model.Opt[bool]) {
	before := len(d.changes)
	for i, x := range in {
		d.channel(rest.ItemPath(kindChannels, i), x)
	}
	for _, c := range d.catalogue.Channels() {
		keepsNotices := c.Reserved && hideBuiltIn.Value
		if _, listed := d.ids[kindChannels+" "+c.Name]; rest.Given(hideBuiltIn) && !c.Own && !listed && !keepsNotices {
			d.channel(kindHideBuiltIn, declaredChannel{Name: c.Name, Merge: true, ChannelUpdate: client.ChannelUpdate{Hidden: hideBuiltIn}})
		}
	}
	var changes []model.ChannelChange
	for _, c := range d.changes[before:] {
		changes = append(changes, *c.ChannelChange)
	}
	if len(changes) > 0 {
		d.catalogue = d.catalogue.With(changes...)
	}
	// The setting is for the channels of later releases.
	if rest.Given(hideBuiltIn) && hideBuiltIn.Value != d.catalogue.HidesBuiltIn() && d.mayChangePlatform(kindHideBuiltIn) {
		d.changes = append(d.changes, model.ObjectChange{At: kindHideBuiltIn, Entity: model.EntityChannel, ID: kindHideBuiltIn, HideBuiltIn: &hideBuiltIn.Value})
	}
}

func (d *declared) channel(at string, in declaredChannel) {
	if msg := model.CheckChannelName(in.Name); msg != "" {
		d.v.Add(at+".name", "%s", msg)
		return
	}
	if first, twice := d.ids[kindChannels+" "+in.Name]; twice {
		d.v.Add(at+".name", "is a duplicate of %s", first)
		return
	}
	d.ids[kindChannels+" "+in.Name] = at
	c := model.ChannelChange{Name: in.Name, Description: in.Description, Hidden: in.Hidden, Archived: in.Archived, Remove: in.Remove, BuiltIn: in.BuiltIn}
	if !in.Merge {
		// Without a list the event types stay: nobody means to delete them by leaving it out.
		c.Whole, c.Description, c.Hidden, c.Archived = in.Events != nil, model.Some(in.Description.Value), model.Some(in.Hidden.Value), model.Some(in.Archived.Value)
		if in.Remove != nil {
			d.v.Add(at+".remove", "requires merge: true; without it, leave the event types out of events")
		}
	}
	old, exists := d.catalogue.Channel(in.Name)
	for i := range in.Events {
		t := &in.Events[i]
		stored, _ := old.Type(t.Name)
		t.Example, t.Schema = asStored(t.Example, stored.Example), asStored(t.Schema, stored.Schema)
	}
	for _, t := range (client.Channel{Events: in.Events}).Spec().Events {
		t.Example, t.Schema = unlessNull(t.Example), unlessNull(t.Schema)
		c.Events = append(c.Events, t)
	}
	old.Declared.Name = in.Name
	if exists && !old.TakenOverBy(c) && sameJSON(old.Declared, c.Apply(old.Declared)) || !d.mayChangePlatform("channel "+in.Name) {
		return
	}
	d.inside(at, func(v *model.Violations) { c = channelChange(d.catalogue, c, in.Events, v) })
	d.r.Warn(advice.Takeover(old, c))
	d.changes = append(d.changes, model.ObjectChange{At: at, Entity: model.EntityChannel, ID: in.Name, Seen: old.Version(), ChannelChange: &c})
}

// asStored returns the stored example or schema if value is the same in another spelling. Many
// libraries sort the fields of a file that passes through them.
func asStored(value, stored []byte) []byte {
	if stored != nil && strictjson.Equal(value, stored) {
		return stored
	}
	return value
}

// defaults replaces the defaults of new profiles; nil: they stay.
func (d *declared) defaults(in *defaultsIn) {
	if in == nil {
		return
	}
	now := in.checked(kindDefaults+".", &d.v)
	switch old, err := d.h.defaults.Get(); {
	case err != nil:
		d.err = err
	case !sameJSON(old, now) && d.mayChangePlatform("the defaults of new profiles"):
		d.changes = append(d.changes, model.ObjectChange{At: kindDefaults, Entity: model.EntityDefaults, ID: kindDefaults, Defaults: &now})
	}
}

// mayChangePlatform refuses a change of what all accounts share, unless an operator makes it.
// Anybody may apply a file that only repeats what there is.
func (d *declared) mayChangePlatform(what string) bool {
	may := model.ScopeAdminAccounts.Allows(d.r.Caller.Scopes)
	if !may && d.err == nil {
		d.err = model.Errorf(model.CodeForbidden, "the configuration would change %s for all accounts, which requires the %s scope: leave it out, or ask the operator", what, model.ScopeAdminAccounts)
	}
	return may
}

func sameJSON(a, b any) bool { return bytes.Equal(rawJSON(a), rawJSON(b)) }

// channelMembers says what changes in a channel. Of event types it has only the names.
func channelMembers(before, after model.ChannelSpec) (out []client.MemberChange) {
	for _, m := range []struct {
		name     string
		old, now any
	}{{"archived", before.Archived, after.Archived}, {"description", before.Description, after.Description}, {"hidden", before.Hidden, after.Hidden}} {
		if m.old != m.now {
			out = append(out, client.MemberChange{Member: m.name, Before: rawJSON(m.old), After: rawJSON(m.now)})
		}
	}
	names := map[string][]string{}
	for _, t := range after.Events {
		switch old, existed := (model.Channel{Declared: before}).Type(t.Name); {
		case !existed:
			names["added"] = append(names["added"], t.Name)
		case t.Archived && !old.Archived:
			names["archived"] = append(names["archived"], t.Name)
		case !sameJSON(old, t):
			names["changed"] = append(names["changed"], t.Name)
		}
	}
	for _, t := range before.Events {
		if _, stays := (model.Channel{Declared: after}).Type(t.Name); !stays {
			names["removed"] = append(names["removed"], t.Name)
		}
	}
	for _, how := range slices.Sorted(maps.Keys(names)) {
		out = append(out, client.MemberChange{Member: "events." + how, After: rawJSON(names[how])})
	}
	return out
}
