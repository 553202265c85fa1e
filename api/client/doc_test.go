package client

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Users read the client with go doc, which shows neither the fields behind an alias nor anything
// of an internal package.
func TestDoc_complete(t *testing.T) {
	t.Parallel()
	names, err := filepath.Glob("*.go")
	if err != nil || len(names) == 0 {
		t.Fatalf("no source files: %v", err)
	}
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			for _, problem := range docProblems(t, name, nil) {
				t.Errorf("%s: %s", name, problem)
			}
		}
	}
}

func TestDoc_finds(t *testing.T) {
	t.Parallel()
	const source = `package p
import "example.com/belfry/api/internal/wire"
// A is documented.
type A = wire.A
// B is documented.
type B struct {
	// Good is documented.
	Good int
	Bad int
	hidden int
}
// The wrong name.
func (B) M() {}
func (b) M() {}
const C = 1
// A group needs one comment.
const (D = 1; E = 2)`
	want := []string{
		`imports "example.com/belfry/api/internal/wire", whose types users cannot read`,
		"Bad has no comment that begins with its name", "M has no comment that begins with its name", "C has no comment that begins with its name",
	}
	if got := docProblems(t, "p.go", source); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// docProblems lists a file's imports of internal packages, without which it can have no alias into
// one, and its exported names that lack a comment. A nil source reads the file.
func docProblems(t *testing.T, name string, source any) (problems []string) {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	for _, imp := range f.Imports {
		if strings.Contains(imp.Path.Value, "/internal/") {
			problems = append(problems, "imports "+imp.Path.Value+", whose types users cannot read")
		}
	}
	check := func(doc *ast.CommentGroup, names ...*ast.Ident) {
		for _, n := range names {
			if text := strings.Replace(doc.Text(), ",", " ", 1); n.IsExported() && !strings.HasPrefix(text, n.Name+" ") {
				problems = append(problems, n.Name+" has no comment that begins with its name")
			}
		}
	}
	var group *ast.GenDecl
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil || exportedReceiver(n.Recv.List[0].Type) {
				check(n.Doc, n.Name)
			}
		case *ast.TypeSpec:
			check(cmp.Or(n.Doc, group.Doc), n.Name)
			if s, ok := n.Type.(*ast.StructType); ok && n.Name.IsExported() {
				for _, field := range s.Fields.List {
					check(field.Doc, field.Names...)
				}
			}
		case *ast.ValueSpec:
			if group.Doc == nil || len(group.Specs) == 1 {
				check(cmp.Or(n.Doc, group.Doc), n.Names...)
			}
		case *ast.GenDecl:
			group = n
			return true
		case *ast.File:
			return true
		}
		return false
	})
	return problems
}

// exportedReceiver reports whether T is exported, for the receivers T, *T and *T[K].
func exportedReceiver(e ast.Expr) bool {
	for n := range ast.Preorder(e) {
		if id, ok := n.(*ast.Ident); ok {
			return id.IsExported()
		}
	}
	return false
}
