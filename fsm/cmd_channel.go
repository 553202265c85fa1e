package fsm

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/fsm/model"
)

// The commands of the catalogue. They need feature level three.
type (
	// ChangeChannel declares a channel or changes a part of it.
	ChangeChannel struct {
		Header
		Change model.ChannelChange `json:"change"`
		// Own says that a channel which is new is not built in, or replaces a built-in one. The
		// proposer decides that, because releases may differ in what they build in.
		Own bool `json:"own,omitempty"`
	}
	// DeleteChannel deletes an own channel, or all that was declared of a built-in one.
	DeleteChannel struct {
		Header
		Name string `json:"name"`
	}
)

func (ChangeChannel) tag() tag { return tagChangeChannel }
func (DeleteChannel) tag() tag { return tagDeleteChannel }

func (c ChangeChannel) record() (account, action, object string) {
	return model.DefaultAccount, "channel.update", c.Change.Name
}

func (c DeleteChannel) record() (account, action, object string) {
	return model.DefaultAccount, "channel.delete", c.Name
}

func (c ChangeChannel) apply(t *txn) (any, error) {
	var v model.Violations
	c.Change.Validate(&v)
	if err := v.Err(); err != nil {
		return nil, err
	}
	name := c.Change.Name
	old, exists, err := c.baseRow(t)
	if err != nil {
		return nil, err
	}
	if err := t.seen("channel", name, max(old.Version, model.UndeclaredVersion)); err != nil {
		return nil, err
	}
	e := t.editChannel(c.Change, old)
	if err := cmp.Or(e.fits(t, exists), t.finally(func() error { return t.unnamed(name, e.removed) })); err != nil {
		return nil, err
	}
	if exists && e.now == e.old && len(e.rows) == 0 {
		return nil, nil
	}
	e.write(t)
	t.put(bCluster, key(kChannel, name), encodeRow(e.now))
	t.put(bCluster, key(kDeclared), be64(t.index))
	return nil, nil
}

// baseRow returns the channel's row that the change is applied to. A channel that replaces a built-in
// one counts as new.
//
// INV fsm-catalogue-in-use: a built-in channel with subscriptions is not replaced. A change that can
// be read as an addition to that channel is applied as one.
func (c ChangeChannel) baseRow(t *txn) (_ channelRow, exists bool, _ error) {
	name := c.Change.Name
	row, exists := channelAt(t.tx, name)
	row.Hidden = row.Hidden || !exists && hiddenByDefault(t.tx, name)
	switch builtIn, _ := model.BuiltInAt(t.level()).Channel(name); {
	case !c.Own || row.Own || !builtIn.Replaceable():
		row.Own = row.Own || !exists && c.Own
	case !hasSubscriptions(t.tx, name):
		row.Own, row.Hidden, exists = true, row.Hidden && !allHidden(t.tx) && !hidesBuiltIn(t.tx), false
	case c.Change.Whole || c.Change.Archived.Value || c.Change.BuiltIn.Set:
		return row, exists, model.Errorf(model.CodeInUse, "the built-in channel %s has subscriptions, so your own cannot replace it: set builtIn to true to extend it, or choose another name", name)
	}
	return row, exists, nil
}

func (c DeleteChannel) apply(t *txn) (any, error) {
	old, exists := channelAt(t.tx, c.Name)
	if !exists {
		return nil, errNoChannel(c.Name)
	}
	if err := t.seen("channel", c.Name, old.Version); err != nil {
		return nil, err
	}
	e := t.editChannel(model.ChannelChange{Name: c.Name, Whole: true, Hidden: model.Some(!old.Own && hiddenByDefault(t.tx, c.Name))}, old)
	err := t.finally(func() error {
		if n := t.uses(c.Name, ""); n > 0 {
			return model.Errorf(model.CodeInUse, "the channel %s is used by %s: archive it instead", c.Name, counted(n, "subscription"))
		}
		return t.unnamed(c.Name, e.removed)
	})
	if err != nil {
		return nil, err
	}
	e.write(t)
	if old.Own {
		t.del(bCluster, key(kChannel, c.Name))
	} else { // the row stays, for checkSubscribed
		t.put(bCluster, key(kChannel, c.Name), encodeRow(e.now))
	}
	if c.Name == model.ChannelInstagram && t.level() >= model.LevelFour {
		t.addLevelFourNames()
	}
	return nil, nil
}

func errNoChannel(name string) error {
	if model.CheckChannelName(name) != "" {
		name = "with this name"
	}
	return notFound("channel", name)
}

// channelEdit is a change of a channel, worked out before anything is written.
type channelEdit struct {
	name                    string
	old, now                channelRow
	rows                    map[string][]byte // of the event types that change; nil: removed
	added, changed, removed []string
}

func (t *txn) editChannel(c model.ChannelChange, old channelRow) *channelEdit {
	e := &channelEdit{name: c.Name, old: old, now: old, rows: map[string][]byte{}}
	bare := c
	bare.Events, bare.Remove = nil, nil
	s := bare.Apply(old.spec(c.Name))
	e.now.Description, e.now.Hidden, e.now.Archived = s.Description, s.Hidden, s.Archived
	given := map[string]bool{}
	for _, x := range c.Events {
		given[x.Name] = true
		e.set(t, x.Name, encodeRow(x))
	}
	remove := c.Remove
	if c.Whole {
		remove = nil
		for name := range typesOf(t.tx, c.Name) {
			remove = append(remove, name)
		}
	}
	for _, name := range remove {
		if _, done := e.rows[name]; !done && !given[name] {
			e.set(t, name, nil)
		}
	}
	return e
}

func (e *channelEdit) set(t *txn, name string, row []byte) {
	was := t.tx.Bucket(bCluster).Get(key(kEventType, e.name, name))
	switch {
	case bytes.Equal(was, row):
		return
	case was == nil:
		e.now.Events++
		e.added = append(e.added, name)
	case row == nil:
		e.now.Events--
		e.removed = append(e.removed, name)
	default:
		e.changed = append(e.changed, name)
	}
	e.rows[name] = row
	e.now.Size += len(row) - len(was)
}

// fits checks the channel against the limits and against the other channels.
func (e *channelEdit) fits(t *txn, exists bool) error {
	own, events, size := 0, e.now.Events, e.now.Size
	for name, row := range channelsIn(t.tx) {
		if name == e.name {
			continue
		}
		// A declared channel named "Instagram" can be older than the built-in INSTAGRAM, so the two
		// may coexist.
		beside := name == model.ChannelInstagram && !row.Own || e.name == model.ChannelInstagram && !e.now.Own
		if !exists && !beside && strings.EqualFold(name, e.name) {
			return model.Invalid("name", "differs from the channel %s only in case: use that name or choose another", name)
		}
		if row.Own {
			own++
		}
		events, size = events+row.Events, size+row.Size
	}
	switch l := t.limits.catalogue; {
	case !exists && e.now.Own && own >= l.channels:
		return model.Invalid("name", "the catalogue already has %s of your own, which is the limit: delete one first", counted(own, "channel"))
	case e.now.Events > l.channelEvents:
		return model.Invalid("events", "the channel would have %s event types, and the limit is %s: use several channels", grouped(e.now.Events), grouped(l.channelEvents))
	case events > l.events:
		return model.Invalid("events", "the catalogue would have %s event types, and the limit is %s: delete unused ones", grouped(events), grouped(l.events))
	case e.now.Size > l.channelSize:
		return model.Invalid("events", "the channel would take %s bytes, and the limit is %s: shorten schemas and examples", grouped(e.now.Size), grouped(l.channelSize))
	case size > l.size:
		return model.Invalid("events", "the catalogue would take %s bytes, and the limit is %s: shorten schemas and examples", grouped(size), grouped(l.size))
	}
	return nil
}

// write stores the event types and notes the change. The caller stores the channel's row.
func (e *channelEdit) write(t *txn) {
	e.now.Version = t.index
	for _, name := range slices.Sorted(maps.Keys(e.rows)) {
		k := key(kEventType, e.name, name)
		if e.rows[name] == nil {
			t.del(bCluster, k)
		} else {
			t.put(bCluster, k, e.rows[name])
		}
	}
	t.redeclared.note(e.name, e.rows)
	t.changes = append(t.changes, model.Change{Entity: model.EntityChannel, ID: e.name})
	note := func(member, before, after string) {
		if before != after {
			t.notes = append(t.notes, model.AuditChange{Object: "channel " + e.name, Member: member, Before: cutValue(before), After: cutValue(after)})
		}
	}
	note("description", e.old.Description, e.now.Description)
	note("hidden", strconv.FormatBool(e.old.Hidden), strconv.FormatBool(e.now.Hidden))
	note("archived", strconv.FormatBool(e.old.Archived), strconv.FormatBool(e.now.Archived))
	note("events", strconv.Itoa(e.old.Events), strconv.Itoa(e.now.Events))
	note("events.added", "", strings.Join(e.added, ", "))
	note("events.changed", "", strings.Join(e.changed, ", "))
	note("events.removed", strings.Join(e.removed, ", "), "")
}

// counted is a number with its noun.
func counted(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return grouped(n) + " " + noun
}
