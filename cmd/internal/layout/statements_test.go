package layout

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"testing"
)

// A statement before the condition of an if or a switch sets something that the condition reads.
// Any other one hides there, and belongs on a line of its own.
func TestSource_noStatementInCondition(t *testing.T) {
	t.Parallel()
	for _, p := range taggedSources(t) {
		for _, s := range unrelatedStatements(p.file) {
			t.Errorf("%s:%d: the condition reads nothing that this statement sets: put it on a line of its own", p.path, p.fset.Position(s.Pos()).Line)
		}
	}
}

func unrelatedStatements(f *ast.File) (found []ast.Stmt) {
	for n := range ast.Preorder(f) {
		if first, conditions := header(n); first != nil && !setsAny(first, conditions) {
			found = append(found, first)
		}
	}
	return found
}

// header takes an if or a switch apart. The cases of a switch count as its conditions.
func header(n ast.Node) (first ast.Stmt, conditions []ast.Node) {
	switch s := n.(type) {
	case *ast.IfStmt:
		return s.Init, []ast.Node{s.Cond}
	case *ast.TypeSwitchStmt:
		return s.Init, []ast.Node{s.Assign}
	case *ast.SwitchStmt:
		if s.Tag != nil {
			conditions = append(conditions, s.Tag)
		}
		for _, c := range s.Body.List {
			for _, e := range c.(*ast.CaseClause).List {
				conditions = append(conditions, e)
			}
		}
		return s.Init, conditions
	}
	return nil, nil
}

// setsAny reports whether s assigns to an expression that occurs in one of the conditions.
func setsAny(s ast.Stmt, conditions []ast.Node) bool {
	var targets []string
	switch s := s.(type) {
	case *ast.AssignStmt:
		for _, e := range s.Lhs {
			targets = append(targets, types.ExprString(e))
		}
	case *ast.IncDecStmt:
		targets = append(targets, types.ExprString(s.X))
	}
	for _, c := range conditions {
		for n := range ast.Preorder(c) {
			if e, ok := n.(ast.Expr); ok && slices.Contains(targets, types.ExprString(e)) {
				return true
			}
		}
	}
	return false
}

func TestUnrelatedStatements(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]int{
		"if ok {}":                                 0,
		"if v, ok := m[k]; ok {}":                  0,
		"if f.err = g(); f.err != nil {}":          0,
		"if n[k]++; n[k] > 1 {}":                   0,
		"switch n := g(); { case n > 1: }":         0,
		"switch n := g(); n.kind {}":               0,
		"switch v := g(); x := v.(type) {}":        0,
		"if f.stuck = true; f.full {}":             1,
		"if b.Reset(); b.Cap() > 1 {}":             1,
		"if n++; done {}":                          1,
		"if v := g(); done { use(v) }":             1,
		"if a {} else if g(); b {}":                1,
		"switch g(); { case n > 1: }":              1,
		"switch v := g(); { case done: use(v) }":   1,
		"switch g(); x := v.(type) {}":             1,
		"go func() { if g(); a { if g(); b {}}}()": 2,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "", "package p; func _() { "+code+" }", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(unrelatedStatements(f)); got != want {
			t.Errorf("%s: %d found, want %d", code, got, want)
		}
	}
}
