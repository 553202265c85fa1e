package objects

import (
	"errors"
	"path"
	"slices"

	"example.com/belfry/fsm/model"
)

// upgradeRemedy explains the 404 of a route that always has something to return.
func upgradeRemedy(err error) error {
	if model.CodeOf(err) == model.CodeNotFound {
		return errors.New("the node runs an earlier release, which has only the built-in channels and no defaults: upgrade all nodes first")
	}
	return err
}

// rejectsField reports whether err is a validation error for one of the named fields itself, which is how a
// node of an older release rejects a field that it does not know.
func rejectsField(err error, fields ...string) bool {
	e, ok := errors.AsType[*model.Error](err)
	return ok && slices.ContainsFunc(e.Violations(), func(v model.FieldError) bool { return slices.Contains(fields, path.Base(v.Field)) })
}
