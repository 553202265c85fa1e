package fsm

import (
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// levelIn is the feature level that the cluster was raised to.
func levelIn(tx *bbolt.Tx) uint64 { return readUint(tx.Bucket(bCluster).Get(kFeature)) }

// AllowsLevelTwo keeps from the log what nodes of the released build would stop
// at: CodeConflict while the cluster has any.
func (w *Writer) AllowsLevelTwo() error {
	level, err := w.o.Store.FeatureLevel()
	if err == nil && level < model.LevelTwo {
		err = errLevelTwo()
	}
	return err
}

// allowsMember is AllowsLevelTwo for a member of the request that the released build
// does not know.
func (w *Writer) allowsMember(field string) error {
	err := w.AllowsLevelTwo()
	if model.CodeOf(err) != model.CodeConflict {
		return err
	}
	return &model.Error{Code: model.CodeConflict, Field: field, Message: "needs all nodes to run this version of belfry: upgrade the others first"}
}

// allowsExpression is allowsMember for a filter or a transform, if there is one.
func (w *Writer) allowsExpression(source, field string) error {
	if source == "" {
		return nil
	}
	return w.allowsMember(field)
}

// added is allowsMember for a member of a patch. While the cluster has nodes of the
// released build, one that takes away what cannot be there is left out.
func added[T any](w *Writer, o *model.Opt[T], gives bool, field string) error {
	if !o.Set {
		return nil
	}
	err := w.allowsMember(field)
	if !gives && model.CodeOf(err) == model.CodeConflict {
		*o, err = model.Opt[T]{}, nil
	}
	return err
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
			return model.Errorf(model.CodeConflict, "the scope %s needs all nodes to run this version of belfry: upgrade the others first", s)
		}
	}
	return nil
}
