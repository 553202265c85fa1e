package expr

import (
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
)

// mayBeBool reports whether a part of a checked expression can be true or false for some event. The
// checker's type is not enough: to it the payload, the fields of event and most sums can be anything.
func mayBeBool(tree *ast.AST, e ast.Expr) bool {
	if kind := tree.GetType(e.ID()).Kind(); kind != types.BoolKind && kind != types.DynKind {
		return false
	}
	anyOf := func(parts ...ast.Expr) bool {
		return slices.ContainsFunc(parts, func(part ast.Expr) bool { return mayBeBool(tree, part) })
	}
	if e.Kind() == ast.SelectKind && e.AsSelect().IsTestOnly() {
		return true
	}
	if e.Kind() != ast.CallKind {
		return e.Kind() != ast.IdentKind && !inEnvelope(e) // a payload is an object
	}
	switch c := e.AsCall(); c.FunctionName() {
	case operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Modulo, operators.Negate:
		return false
	case operators.LogicalNot, operators.LogicalAnd, operators.LogicalOr, overloads.TypeConvertDyn:
		return anyOf(c.Args()...)
	case operators.Conditional:
		return anyOf(c.Args()[0]) && anyOf(c.Args()[1:]...)
	case orValue:
		return !inEnvelope(c.Target()) || anyOf(c.Args()...)
	case operators.Index:
		if list := c.Args()[0]; list.Kind() == ast.ListKind && len(list.AsList().OptionalIndices()) == 0 {
			return anyOf(list.AsList().Elements()...)
		}
		return !inEnvelope(e)
	default:
		return !strings.HasPrefix(c.FunctionName(), "math.") || tree.GetType(e.ID()).Kind() == types.BoolKind
	}
}

// inEnvelope reports whether e reads a field of the variable event, which are all strings and times.
func inEnvelope(e ast.Expr) bool {
	switch {
	case e.Kind() == ast.SelectKind:
		return inEnvelope(e.AsSelect().Operand())
	case e.Kind() == ast.CallKind:
		c := e.AsCall()
		return slices.Contains([]string{operators.Index, operators.OptIndex, operators.OptSelect}, c.FunctionName()) && inEnvelope(c.Args()[0])
	}
	return e.Kind() == ast.IdentKind && e.AsIdent() == varEvent
}
