package layout

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

const (
	nodeDir   = "cmd/internal/node"
	wiredFile = nodeDir + "/wired.go"
	anonymous = "an anonymous interface"
)

// harmless are the type assertions that need no check where the node is wired, with the reason.
var harmless = map[string]string{
	"api/internal/certparse/chain.go asserts " + anonymous:                          "a key of the standard library",
	"api/internal/strictjson/decode.go asserts api/internal/strictjson.Unmarshaler": "no option: checked beside the type that implements it",
	"api/internal/subscriptions/outcomes.go asserts api/internal/rest.Versioned":    "no option: its types are checked beside the assertion",
	"cluster/group.go asserts cluster.durable":                                      "GroupSpec.validate has checked it",
	"cluster/group.go asserts cluster.flusher":                                      "GroupSpec.validate has checked it",
	"cluster/machine.go asserts cluster.durable":                                    "GroupSpec.validate has checked it",
	"cluster/options.go asserts cluster.durable":                                    "a mismatch fails the start",
	"cluster/options.go asserts cluster.flusher":                                    "a mismatch fails the start",
	"cluster/reasons.go asserts " + anonymous:                                       "an error of any package",
	"cluster/replay.go asserts cluster.durable":                                     "a mismatch is an error",
	nodeDir + "/datadir/backup.go asserts " + nodeDir + "/datadir.configView":       "a mismatch is an error",
	"dispatch/account.go asserts dispatch.AccountResolver":                          "only for a Resolver that is no AccountReader",
	"dispatch/expr/cost.go asserts " + anonymous:                                    "a value of CEL",
	"fsm/model/draft.go asserts fsm/model.anyOpt":                                   "no option: checked beside the type that implements it",
	"fsm/model/pem.go asserts " + anonymous:                                         "a key of the standard library",
}

// No behaviour hangs on a type assertion that may stop matching unnoticed.
func TestSource_optionalInterfaces(t *testing.T) {
	t.Parallel()
	unchecked, unused := checkWiring(sources(t))
	for _, a := range unchecked {
		if harmless[a] == "" {
			t.Errorf("%s, which the compiler does not check: use an option or a required method, or add a named interface to %s", a, wiredFile)
		}
	}
	for a := range harmless {
		if !slices.Contains(unchecked, a) {
			t.Errorf("remove %q from harmless", a)
		}
	}
	for _, name := range unused {
		t.Errorf("%s of %s must convert the whole value of an option, outside any wrapper, wherever it is used", name, wiredFile)
	}
}

// checkWiring returns the type assertions to interfaces of this module, or anonymous ones, that no type
// of wiredFile embeds, and the types of that file that are not applied to the values of options.
func checkWiring(files []parsed) (unchecked, unused []string) {
	files = slices.DeleteFunc(slices.Clone(files), func(p parsed) bool { return p.test })
	interfaces, embedded, wired := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, p := range files {
		for n := range ast.Preorder(p.file) {
			if spec, ok := n.(*ast.TypeSpec); ok && p.typeName(spec.Type) == anonymous {
				interfaces[p.typeName(spec.Name)] = true
				if p.path == wiredFile {
					wired[spec.Name.Name] = true
					for _, f := range spec.Type.(*ast.InterfaceType).Methods.List {
						embedded[p.typeName(f.Type)] = true
					}
				}
			}
		}
	}
	found, conversions, options := map[string]bool{}, map[string]int{}, map[string]int{}
	for _, p := range files {
		if !hasOptions(p.path) && !within(p.path, nodeDir) {
			continue
		}
		for n := range ast.Preorder(p.file) {
			for _, e := range assertedTypes(n) {
				if name := p.typeName(e); name == anonymous || interfaces[name] && !embedded[name] {
					found[p.path+" asserts "+name] = true
				}
			}
			conversions[calledName(n)]++
			// An element of a slice literal has no type of its own.
			if lit, ok := n.(*ast.CompositeLit); ok && (lit.Type == nil || hasOptions(strings.Split(p.typeName(lit.Type), ".")[0])) {
				for _, e := range lit.Elts {
					if field, ok := e.(*ast.KeyValueExpr); ok {
						options[calledName(field.Value)]++
					}
				}
			}
		}
	}
	maps.DeleteFunc(wired, func(name string, _ bool) bool { return options[name] > 0 && options[name] == conversions[name] })
	return slices.Sorted(maps.Keys(found)), slices.Sorted(maps.Keys(wired))
}

// hasOptions reports whether a path belongs to the packages that the node wires.
func hasOptions(path string) bool {
	return slices.ContainsFunc([]string{"api", "cluster", "dispatch", "fsm"}, func(dir string) bool { return within(path, dir) })
}

// assertedTypes are the types that n asserts, if it is x.(T), a type switch or reflect.TypeAssert[T].
func assertedTypes(n ast.Node) (list []ast.Expr) {
	switch n := n.(type) {
	case *ast.TypeAssertExpr:
		list = append(list, n.Type)
	case *ast.TypeSwitchStmt:
		for _, c := range n.Body.List {
			list = append(list, c.(*ast.CaseClause).List...)
		}
	case *ast.IndexExpr:
		if sel, ok := n.X.(*ast.SelectorExpr); ok && sel.Sel.Name == "TypeAssert" {
			list = append(list, n.Index)
		}
	}
	return list
}

// calledName is f if n is f(...), and empty otherwise.
func calledName(n ast.Node) string {
	if call, ok := n.(*ast.CallExpr); ok {
		if id, ok := call.Fun.(*ast.Ident); ok {
			return id.Name
		}
	}
	return ""
}

// typeName is "folder.Name" for a name in this module, anonymous for an interface literal, and empty otherwise.
func (p parsed) typeName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.InterfaceType:
		return anonymous
	case *ast.IndexExpr:
		return p.typeName(e.X)
	case *ast.Ident:
		return path.Dir(p.path) + "." + e.Name
	case *ast.SelectorExpr:
		for _, imp := range p.file.Imports {
			dir, ours := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module+"/")
			local := path.Base(dir)
			if imp.Name != nil {
				local = imp.Name.Name
			}
			if ours && receiverName(e.X) == local {
				return dir + "." + e.Sel.Name
			}
		}
	}
	return ""
}

// The check finds each form of assertion, and a conversion that a wrapper hides.
func TestCheckWiring(t *testing.T) {
	t.Parallel()
	var files []parsed
	for name, src := range map[string]string{
		"fsm/model/m.go": `package model; type Imported interface{ I() }`,
		"api/a.go": `package api
import ("io"; "reflect"; m "example.com/belfry/fsm/model")
type (Wired interface{ W() }; plain interface{ P() }; switched interface{ S() }; reflected interface{ R() }; concrete struct{})
func f(v any) {
	_, _, _ = v.(Wired), v.(io.Closer), v.(concrete)
	_, _, _ = v.(plain), v.(m.Imported), v.(interface{ A() })
	switch v.(type) { case nil, concrete, switched: }
	reflect.TypeAssert[reflected](reflect.ValueOf(v))
}`,
		"api/a_test.go": `package api; func g(v any) { _ = v.(plain) }`,
		wiredFile: `package node
import "example.com/belfry/api"
type (applied interface{ api.Wired }; wrapped interface{ api.Wired }; forgotten interface{ api.Wired })
var _ = api.Options{A: applied(v), B: wrapped(v), C: wrapper{Next: wrapped(v)}}`,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), name, src, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, parsed{path: name, test: strings.HasSuffix(name, "_test.go"), file: f})
	}
	unchecked, unused := checkWiring(files)
	const a = "api/a.go asserts "
	if want := []string{a + anonymous, a + "api.plain", a + "api.reflected", a + "api.switched", a + "fsm/model.Imported"}; !slices.Equal(unchecked, want) {
		t.Errorf("unchecked %q, want %q", unchecked, want)
	}
	if want := []string{"forgotten", "wrapped"}; !slices.Equal(unused, want) {
		t.Errorf("unused %q, want %q", unused, want)
	}
}

// receiverName is T for the receivers T, *T and *T[K].
func receiverName(e ast.Expr) string {
	for n := range ast.Preorder(e) {
		if id, ok := n.(*ast.Ident); ok {
			return id.Name
		}
	}
	return ""
}
