package rest

import (
	"errors"
	"strings"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// expressionError gives its own code to the refusal of an expression that may be valid. Until
// here it is a violation like any other, which keeps the request from changing anything.
func (r *Request) expressionError(err error) error {
	if r.overShare != nil {
		return r.overShare
	}
	if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeInvalid {
		if v := e.Violations(); len(v) > 0 && v[0].Message == model.NeedsUpgrade {
			return &model.Error{Code: model.CodeConflict, Field: v[0].Field, Message: model.NeedsUpgrade}
		}
	}
	return err
}

// FeatureLevel returns the feature level in force; nil stands for that of this build.
type FeatureLevel func() uint64

// BelowThree reports whether some node may still lack feature level 3.
func (l FeatureLevel) BelowThree() bool { return l != nil && l() < model.LevelThree }

// CheckedExpression returns a filter or a transform as it is stored: empty if it is blank or refused.
func CheckedExpression[X interface{ Check() error }](processors *expr.Processors, r *Request, source string, as func(string) X, at string, v *model.Violations) string {
	if strings.TrimSpace(source) == "" {
		return ""
	}
	if len(source) > model.MaxExpressionLength {
		v.Add(at, "must not be longer than %d bytes", model.MaxExpressionLength)
		return ""
	}
	err := r.overShare
	if err == nil {
		work := processors.Begin(r.Context(), r.Caller.Account, expr.ForPeople)
		defer func() { r.overShare = work.End() }()
		err = work.Check(as(source))
	}
	if err != nil {
		v.Add(at, "%s", err.Error())
		return ""
	}
	return source
}
