package fsm

import (
	"cmp"
	"context"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// kDefaults is in bCluster, from feature level three on, while the platform has defaults.
var kDefaults = []byte("defaults")

// SetDefaults replaces the platform's defaults for new profiles. It needs feature level three.
//
// INV fsm-defaults-recorded: a profile keeps the defaults that there were when it was created. Apply
// copies them, so this holds however the profile is created.
type SetDefaults struct {
	Header
	Defaults model.ProfileDefaults `json:"defaults"`
}

func (SetDefaults) tag() tag { return tagSetDefaults }

func (SetDefaults) record() (account, action, object string) {
	return model.DefaultAccount, "defaults.update", "profiles"
}

func (c SetDefaults) apply(t *txn) (any, error) {
	var v model.Violations
	model.ValidateDefaults(c.Defaults, "", &v)
	if err := cmp.Or(v.Err(), allowsRouting(t.level(), c.Defaults.Routing)); err != nil {
		return nil, err
	}
	if c.Defaults.SchemeForms && t.level() < model.LevelFour {
		return nil, errUpgradeFirst("signing")
	}
	if c.Defaults.DisableAfterDays != 0 && t.level() < model.LevelFive || c.Defaults.NeverDisable && t.level() < model.LevelSix {
		return nil, errUpgradeFirst("disableAfterDays")
	}
	if err := t.seen("set of", "defaults", readDefaults(t.tx).Version()); err != nil {
		return nil, err
	}
	was, now := t.tx.Bucket(bCluster).Get(kDefaults), encodeRow(c.Defaults)
	for _, change := range compareRows("", was, now) {
		change.Object = "defaults profiles"
		t.notes = append(t.notes, change)
	}
	switch {
	case c.Defaults != (model.ProfileDefaults{}):
		t.put(bCluster, kDefaults, now)
	case was != nil:
		t.del(bCluster, kDefaults)
	}
	t.changes = append(t.changes, model.Change{Entity: model.EntityDefaults})
	return nil, nil
}

func readDefaults(tx *bbolt.Tx) model.ProfileDefaults {
	d, _ := rowAt[model.ProfileDefaults](tx, bCluster, kDefaults)
	return d
}

// recordedDefaults returns the part of the platform's defaults that a new profile records.
func recordedDefaults(d model.ProfileDefaults) model.ProfileDefaults {
	d.Routing, d.SchemeForms, d.DisableAfterDays, d.NeverDisable = "", false, 0, false
	return d
}

// Defaults returns the platform's defaults as they are in force, so a DisableAfterDays of 0 means never.
// Its built-in value applies from feature level six on, because "never" cannot be stored below.
func (s *Store) Defaults() (model.ProfileDefaults, error) {
	return read(s, func(tx *bbolt.Tx) model.ProfileDefaults {
		d := readDefaults(tx)
		if !d.NeverDisable && levelIn(tx) >= model.LevelSix {
			d.DisableAfterDays = cmp.Or(d.DisableAfterDays, model.DefaultDisableAfterDays)
		}
		return d
	})
}

// Defaults reads and changes the platform's defaults for new profiles.
type Defaults struct{ Writer *Writer }

// Get returns them as they were set, by this node's replica.
func (d Defaults) Get() (model.ProfileDefaults, error) { return read(d.Writer.o.Store, readDefaults) }

// replaced returns the defaults that to would replace, or an error if some node could not apply to.
func (d Defaults) replaced(to model.ProfileDefaults) (old model.ProfileDefaults, _ error) {
	if to.NeverDisable {
		if err := d.Writer.allowsFrom(model.LevelSix, "disableAfterDays"); err != nil {
			return old, err
		}
	}
	return d.Get()
}

// Set replaces them. Existing profiles keep theirs.
func (d Defaults) Set(ctx context.Context, by model.Actor, to model.ProfileDefaults) error {
	old, err := d.replaced(to)
	if err != nil {
		return err
	}
	return d.Writer.propose(ctx, SetDefaults{Header: d.Writer.edit(ctx, by), Defaults: withSchemeForms(old, to)}, nil)
}

// withSchemeForms returns to, the defaults that replace old, with SchemeForms set. The value changes
// only when the signing scheme does.
func withSchemeForms(old, to model.ProfileDefaults) model.ProfileDefaults {
	to.SchemeForms = old.SchemeForms
	if to.Signing.Scheme != old.Signing.Scheme {
		row, _ := to.Signing.Row()
		to.SchemeForms = row.FormStyle != ""
	}
	return to
}

// step is Set as one of several changes.
func (d Defaults) step(s preparedStep, to model.ProfileDefaults) (preparedStep, error) {
	old, err := d.replaced(to)
	to = withSchemeForms(old, to)
	return s.unless(SetDefaults{Defaults: to}, old, to, err)
}

// foresee gives the outcomes of new profiles the defaults that they will record. The steps are in their order.
func (d Defaults) foresee(steps []preparedStep) error {
	defaults, err := d.Get()
	for i := range steps {
		switch o := &steps[i].outcome; after := o.After.(type) {
		case model.ProfileDefaults:
			defaults = after
		case model.Profile:
			if o.Before == nil {
				after.Defaults = recordedDefaults(defaults)
				o.After = after
			}
		}
	}
	return err
}
