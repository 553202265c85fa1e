package fsm

import (
	"reflect"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// levelIn is the feature level that the cluster was raised to.
func levelIn(tx *bbolt.Tx) uint64 { return readUint(tx.Bucket(bCluster).Get(kFeature)) }

// apply applies a command, unless the cluster is below its feature level.
func (t *txn) apply(c Command) (any, error) {
	if t.level() < commands[c.tag()].level {
		return nil, errUpgradeFirst("")
	}
	return c.apply(t)
}

// errUpgradeFirst rejects a field of a request, or with "" the whole request, that some node
// could not apply.
func errUpgradeFirst(field string) error {
	message := model.NeedsUpgrade
	if field == "" {
		message = "this " + message
	}
	return &model.Error{Code: model.CodeConflict, Field: field, Message: message}
}

// allowsFrom returns errUpgradeFirst while the cluster is below a feature level.
func (w *Writer) allowsFrom(needed uint64, field string) error {
	level, err := w.o.Store.FeatureLevel()
	if err != nil || level >= needed {
		return err
	}
	return errUpgradeFirst(field)
}

// allowsProfile rejects a new profile with a field that some node could not apply. It also sets
// SchemeForms of p.
//
// INV fsm-stored-forms-stay: a profile that sent forms below level four takes no style from its scheme.
func (w *Writer) allowsProfile(p *model.Profile, path string) error {
	level, err := w.o.Store.FeatureLevel()
	if err != nil {
		return err
	}
	p.SchemeForms = model.IsForm(p.ContentType)
	return profileWithin(level, p, path)
}

// profileWithin returns errUpgradeFirst for the first field of p that needs a higher feature level.
func profileWithin(level uint64, p *model.Profile, path string) error {
	for _, f := range model.ProfileFields() {
		if f.Level > level && !empty(f.Of(p)) {
			return errUpgradeFirst(at(path, f.Name))
		}
	}
	if level < model.LevelThree && model.IsForm(p.ContentType) {
		return errUpgradeFirst(at(path, "webhook.contentType"))
	}
	if level < model.LevelFour && p.SchemeForms {
		return errUpgradeFirst(at(path, "formStyle"))
	}
	return nil
}

// allowsProfile is the writer's check in Apply. Release 0.2 checked the fields of level two only in
// its writer, so they pass at any level.
func (t *txn) allowsProfile(p *model.Profile, path string) error {
	return profileWithin(max(t.level(), model.LevelTwo), p, path)
}

// allowsProfilePatch is allowsProfile for a patch. It drops a field that only clears what
// cannot be set yet.
func (w *Writer) allowsProfilePatch(c *model.ProfilePatch) error {
	sets := c.Apply(model.Profile{})
	unfit := w.allowsProfile(&sets, "")
	c.SchemeForms = (model.Opt[bool]{})
	if sets.SchemeForms {
		c.SchemeForms = model.Some(true)
	}
	for _, f := range model.ProfileFields() {
		if f.Level == 0 || f.In(c).IsZero() {
			continue
		}
		if err := w.allowsFrom(f.Level, f.Name); model.CodeOf(err) == model.CodeConflict && empty(f.Of(&sets)) {
			f.In(c).SetZero()
		} else if err != nil {
			return err
		}
	}
	return unfit
}

func empty(v reflect.Value) bool {
	return v.IsZero() || (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
}
