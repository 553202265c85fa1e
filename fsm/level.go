package fsm

import (
	"reflect"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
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

// AllowsLevelTwo keeps from the log what nodes of the released build would stop
// at: CodeConflict while the cluster has any.
func (w *Writer) AllowsLevelTwo() error { return w.allowsFrom(model.LevelTwo, "") }

// allowsMember is AllowsLevelTwo for a member of the request that the released build
// does not know.
func (w *Writer) allowsMember(field string) error { return w.allowsFrom(model.LevelTwo, field) }

// allowsFrom returns errUpgradeFirst while the cluster is below a feature level.
func (w *Writer) allowsFrom(needed uint64, field string) error {
	level, err := w.o.Store.FeatureLevel()
	if err != nil || level >= needed {
		return err
	}
	return errUpgradeFirst(field)
}

// allowsProfile rejects a new profile with a field that some node could not apply. It also sets
// SchemeForms and FormStyle of p as the cluster's feature level requires.
//
// INV fsm-stored-forms-stay: a profile that sent forms below level four takes no style from its scheme.
func (w *Writer) allowsProfile(p *model.Profile, path string) error {
	level, err := w.o.Store.FeatureLevel()
	if err != nil {
		return err
	}
	p.SchemeForms = level >= model.LevelFour && model.IsForm(p.ContentType)
	if level < model.LevelFour && p.FormStyle == scheme.FormBrackets { // what it sends anyway
		p.FormStyle = ""
	}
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

// allowsProfile is the writer's check in Apply, for the fields that no release knows.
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

// allowsSubscription rejects a subscription with a field that some node could not apply.
func (w *Writer) allowsSubscription(s *model.Subscription) error {
	level, err := w.o.Store.FeatureLevel()
	switch {
	case err != nil:
		return err
	case s.Filter != "" && level < model.LevelTwo:
		return errUpgradeFirst("filter")
	}
	return subscriptionWithin(level, s)
}

// subscriptionWithin returns errUpgradeFirst for the first field of s that needs a higher feature
// level. The writer and Apply both call it, so it covers only the fields from level four on.
func subscriptionWithin(level uint64, s *model.Subscription) error {
	switch {
	case level >= model.LevelFour:
	case s.GroupID != "":
		return errUpgradeFirst("subscriptionGroupId")
	case len(s.Keywords) > 0:
		return errUpgradeFirst("keywords")
	case s.AllAccounts:
		return errUpgradeFirst("allAccounts")
	}
	return nil
}

// allowsScopes refuses scopes that nodes of the released build do not know, with
// the reason: CodeConflict while the cluster has any.
func (w *Writer) allowsScopes(scopes []model.Scope) error {
	for _, s := range scopes {
		if s.Level() == 0 {
			continue
		}
		level, err := w.o.Store.FeatureLevel()
		if err != nil {
			return err
		}
		if s.Level() > level {
			return model.Errorf(model.CodeConflict, "the scope %s %s", s, model.NeedsUpgrade)
		}
	}
	return nil
}

// allowsRetention checks the payload retention of an account; nil is none.
func allowsRetention(level uint64, seconds *int64) error {
	if seconds != nil && level < model.LevelThree {
		return errUpgradeFirst("payloadRetentionSeconds")
	}
	return model.CheckPayloadRetention(seconds)
}
