package expr

import (
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// Helpers stand where cel-go takes a value without a call. They cost no steps, and an expression
// cannot spell their names.
const (
	asCondition = "@condition"
	asKey       = "@key"
	asFilled    = "@filled"
	asGrown     = "@grown"
)

const orValue = "orValue"

var helpers = map[string]function{
	asCondition: func(_ *Input, v []ref.Val) ref.Val { return present(v[0]) },
	asKey:       func(_ *Input, v []ref.Val) ref.Val { return plain(present(v[0])) },
	asFilled:    filled,
	asGrown:     grown,
}

// neverNull are common calls that need no helper as conditions.
var neverNull = []string{
	operators.LogicalAnd, operators.LogicalOr, operators.LogicalNot, operators.Equals, operators.NotEquals, operators.In,
	operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals,
	overloads.StartsWith, overloads.EndsWith, overloads.Contains, overloads.Matches,
}

// rewriter changes a parsed expression in place.
type rewriter struct {
	ast.ExprFactory
	root ast.Expr
	id   int64 // the highest
}

func newRewriter(tree *ast.AST) *rewriter {
	return &rewriter{ast.NewExprFactory(), tree.Expr(), ast.MaxID(tree)}
}

// calls visits the calls, each after its arguments.
func (w *rewriter) calls(visit func(id int64, c ast.CallExpr)) {
	ast.PostOrderVisit(w.root, ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() == ast.CallKind {
			visit(e.ID(), e.AsCall())
		}
	}))
}

// wrap makes each expression the argument of a call.
func (w *rewriter) wrap(function string, all ...ast.Expr) {
	for _, e := range all {
		w.id++
		inner := w.NewUnspecifiedExpr(w.id)
		inner.SetKindCase(e)
		e.SetKindCase(w.NewCall(0, function, inner))
	}
}

func (w *rewriter) conditions(all ...ast.Expr) {
	for _, e := range all {
		switch {
		case e.Kind() == ast.CallKind && slices.Contains(neverNull, e.AsCall().FunctionName()):
		case e.Kind() == ast.IdentKind && e.AsIdent() == w.AccuIdentName():
		default:
			w.wrap(asCondition, e)
		}
	}
}

// addHelpers prepares an expression for payloads, and reports whether it asks if members are there.
func addHelpers(tree *ast.AST, condition bool) (asks bool) {
	w := newRewriter(tree)
	wantsNull := map[int64]bool{} // x.orValue(0) == null asks for the null itself
	w.calls(func(_ int64, c ast.CallExpr) {
		if c.FunctionName() == operators.Equals || c.FunctionName() == operators.NotEquals {
			for i, e := range c.Args() {
				wantsNull[c.Args()[1-i].ID()] = e.Kind() == ast.LiteralKind && e.AsLiteral() == types.NullValue
			}
		}
	})
	ast.PostOrderVisit(w.root, ast.NewExprVisitor(func(e ast.Expr) {
		asks = asks || e.Kind() == ast.SelectKind && e.AsSelect().IsTestOnly()
		if e.Kind() == ast.ComprehensionKind && e.AsComprehension().AccuInit().Kind() == ast.MapKind {
			w.wrap(asGrown, e.AsComprehension().Result()) // which also keeps cel-go from using its own map, without an order
		}
		if e.Kind() != ast.CallKind {
			return
		}
		c := e.AsCall()
		asks = asks || slices.Contains([]string{operators.In, operators.OptSelect, operators.OptIndex}, c.FunctionName())
		switch c.FunctionName() {
		case operators.LogicalAnd, operators.LogicalOr:
			w.conditions(c.Args()...)
		case operators.Conditional:
			w.conditions(c.Args()[0])
		case operators.Index, operators.OptIndex:
			if c.Args()[1].Kind() != ast.LiteralKind {
				w.wrap(asKey, c.Args()[1])
			}
		case "or", orValue:
			if c.IsMemberFunction() && !wantsNull[e.ID()] {
				w.wrap(asFilled, c.Target())
			}
		}
	}))
	if condition {
		w.conditions(w.root)
	}
	ast.PostOrderVisit(w.root, ast.NewExprVisitor(func(e ast.Expr) { // or cel-go looks for a variable "payload.to" first, each time
		if e.Kind() == ast.IdentKind && (e.AsIdent() == varPayload || e.AsIdent() == varEvent) {
			tree.SetReference(e.ID(), ast.NewIdentReference(e.AsIdent(), nil))
		}
	}))
	return asks
}
