package rest

import (
	"strings"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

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
