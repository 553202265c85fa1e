package subscriptions

import (
	"errors"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// storedExpression is CheckedExpression for one that every node has to evaluate.
func storedExpression[X interface{ Check() error }](dr *drafter, r *rest.Request, source string, as func(string) X, at string, v *model.Violations) string {
	if dr.level.BelowThree() {
		return rest.CheckedExpression(dr.processors, r, source, func(source string) released { return released{as(source), source} }, at, v)
	}
	return rest.CheckedExpression(dr.processors, r, source, as, at, v)
}

// released is an expression that nodes of the released build must understand too.
type released struct {
	expression interface{ Check() error }
	source     string
}

func (x released) Check() error {
	err := x.expression.Check()
	if err == nil && expr.Level(x.source) >= model.LevelThree {
		return errors.New(model.NeedsUpgrade)
	}
	return err
}
