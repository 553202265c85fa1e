package released

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const module = "example.com/belfry"

// To write a list again: go test ./cmd/internal/released -run TestNames -of CHECKOUT -write names.txt.
var (
	write = flag.String("write", "", "write what the test compares to this file")
	of    = flag.String("of", ".", "the checkout or binary that -write looks at")
)

// listed is what "go list" says of a package.
type listed struct {
	ImportPath, Name, Export string
}

// exportedNames describes every exported name of the packages that another
// module could import: one line each, without the names of parameters.
func exportedNames(tb testing.TB, dir string) []string {
	tb.Helper()
	cmd := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Name,Export", "./...")
	cmd.Dir = dir
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		tb.Fatalf("go list: %v\n%s", err, stderr.Bytes())
	}
	exports := map[string]string{}
	var own []string
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var p listed
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			tb.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		if p.Name != "main" && strings.HasPrefix(p.ImportPath, module+"/") && !strings.Contains(p.ImportPath, "/internal/") {
			own = append(own, p.ImportPath)
		}
	}
	imp := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	var lines []string
	moved := map[string]string{} // where a type is now: the name that is left as an alias
	for _, path := range own {
		pkg, err := imp.Import(path)
		if err != nil {
			tb.Fatal(err)
		}
		first := len(lines)
		hidden := map[string]string{} // a type of an internal package: this package's name for it
		for _, name := range pkg.Scope().Names() {
			o := pkg.Scope().Lookup(name)
			if !o.Exported() {
				continue
			}
			as := strings.TrimPrefix(path, module+"/") + "." + name
			if to, ok := types.Unalias(o.Type()).(*types.Named); ok && isAlias(o) {
				if at := to.Obj().Pkg().Path(); slices.Contains(own, at) {
					moved[typeText(to)] = as
				} else if strings.Contains(at, "/internal/") {
					hidden[typeText(to)] = as
				}
			}
			lines = append(lines, describe(as, o)...)
		}
		// Other modules know such a type by its alias only, also in fields and methods.
		for i := first; i < len(lines); i++ {
			lines[i] = renamed(lines[i], hidden)
		}
	}
	// A type with an alias has either name: it was moved, or another package names it too.
	for _, line := range slices.Clone(lines) {
		if aliased := renamed(line, moved); aliased != line {
			lines = append(lines, aliased)
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// typeName finds the types of this module in the text of another one.
var typeName = regexp.MustCompile(`[a-z][a-z0-9/]*\.[A-Z]\w*`)

// renamed replaces the types in a line that have another name in names.
func renamed(line string, names map[string]string) string {
	return typeName.ReplaceAllStringFunc(line, func(name string) string { return cmp.Or(names[name], name) })
}

// describe gives the lines of an object and of what it has.
func describe(name string, o types.Object) []string {
	lines := typeParameters(name, o)
	if _, ok := o.(*types.TypeName); !ok {
		if c, ok := o.(*types.Const); ok {
			lines = append(lines, name+" = "+c.Val().ExactString())
		}
		return append(lines, name+" "+kind(o)+" "+typeText(o.Type()))
	}
	if isComparable(o.Type()) {
		lines = append(lines, name+" is comparable")
	}
	switch u := o.Type().Underlying().(type) {
	case *types.Struct:
		lines = append(lines, name+" struct")
		for _, field := range fieldNames(u, map[*types.Struct]bool{}) {
			found, path, _ := types.LookupFieldOrMethod(o.Type(), true, nil, field)
			if f, ok := found.(*types.Var); ok && len(path) == 1 {
				lines = append(lines, name+"."+field+" "+typeText(f.Type()))
			} else if ok {
				lines = append(lines, name+"."+field+promoted+typeText(f.Type()))
			}
		}
	case *types.Interface:
		// Who implements it has what it asks for today and no more.
		lines = append(lines, name+" interface")
		var methods []string
		closed := false // nobody else can implement it
		for m := range u.Methods() {
			closed = closed || !m.Exported()
			methods = append(methods, m.Name()+strings.TrimPrefix(typeText(m.Type()), "func"))
		}
		slices.Sort(methods)
		if !closed {
			lines = append(lines, fmt.Sprintf("%s asks for %s", name, strings.Join(methods, "; ")))
		}
	default:
		lines = append(lines, name+" type "+typeText(u))
	}
	for what, t := range map[string]types.Type{" method ": types.NewPointer(types.Unalias(o.Type())), " value method ": o.Type()} {
		for m := range types.NewMethodSet(t).Methods() {
			if m.Obj().Exported() {
				lines = append(lines, name+"."+m.Obj().Name()+what+typeText(m.Obj().Type()))
			}
		}
	}
	return append(lines, implemented(name, o)...)
}

// promoted marks a field of an embedded struct, which may become the struct's own.
const promoted = " promoted "

// fieldNames lists the exported fields of a struct and of those that it embeds.
func fieldNames(s *types.Struct, seen map[*types.Struct]bool) (names []string) {
	seen[s] = true
	for f := range s.Fields() {
		if f.Exported() {
			names = append(names, f.Name())
		}
		t := f.Type()
		if p, ok := t.(*types.Pointer); ok {
			t = p.Elem()
		}
		if inner, ok := t.Underlying().(*types.Struct); ok && f.Embedded() && !seen[inner] {
			names = append(names, fieldNames(inner, seen)...)
		}
	}
	return names
}

// isComparable reports whether a struct or an array works with ==; a generic one, if its arguments do.
// Other types cannot lose that and keep their lines.
func isComparable(t types.Type) bool {
	if n, ok := t.(*types.Named); ok && n.TypeParams().Len() > 0 {
		t, _ = types.Instantiate(nil, n, slices.Repeat([]types.Type{types.Typ[types.Int]}, n.TypeParams().Len()), false)
	}
	switch t.Underlying().(type) {
	case *types.Struct, *types.Array:
		return types.Comparable(t)
	}
	return false
}

// typeParameters gives the constraints of a generic type or function.
func typeParameters(name string, o types.Object) []string {
	generic, ok := o.Type().(interface{ TypeParams() *types.TypeParamList })
	if !ok || generic.TypeParams().Len() == 0 {
		return nil
	}
	var constraints []string
	for p := range generic.TypeParams().TypeParams() {
		constraints = append(constraints, typeText(p.Constraint()))
	}
	return []string{name + " takes " + strings.Join(constraints, ", ")}
}

// implemented lists the interfaces that a type implements with unexported methods, which have no lines.
func implemented(name string, o types.Object) (lines []string) {
	for _, other := range o.Pkg().Scope().Names() {
		as, ok := o.Pkg().Scope().Lookup(other).(*types.TypeName)
		if !ok || as == o || !as.Exported() {
			continue
		}
		i, ok := as.Type().Underlying().(*types.Interface)
		if !ok || !slices.ContainsFunc(slices.Collect(i.Methods()), func(m *types.Func) bool { return !m.Exported() }) {
			continue
		}
		for what, t := range map[string]types.Type{" implements ": types.NewPointer(o.Type()), " value implements ": o.Type()} {
			if types.Implements(t, i) {
				lines = append(lines, name+what+other)
			}
		}
	}
	return lines
}

func isAlias(o types.Object) bool {
	t, ok := o.(*types.TypeName)
	return ok && t.IsAlias()
}

func kind(o types.Object) string {
	switch o.(type) {
	case *types.Const:
		return "const"
	case *types.Var:
		return "var"
	default:
		return "func"
	}
}

// typeText writes a type without the names of its parameters.
func typeText(t types.Type) string {
	if s, ok := t.(*types.Signature); ok {
		t = types.NewSignatureType(nil, nil, nil, unnamed(s.Params()), unnamed(s.Results()), s.Variadic())
	}
	return types.TypeString(t, func(p *types.Package) string { return strings.TrimPrefix(p.Path(), module+"/") })
}

func unnamed(t *types.Tuple) *types.Tuple {
	var vars []*types.Var
	for v := range t.Variables() {
		vars = append(vars, types.NewParam(v.Pos(), v.Pkg(), "", v.Type()))
	}
	return types.NewTuple(vars...)
}

// TestNames: a program that was written against the client of a release compiles against this build.
func TestNames(t *testing.T) {
	t.Parallel()
	if *write != "" {
		writeLines(t, exportedNames(t, *of))
		return
	}
	have := exportedNames(t, filepath.Join("..", "..", ".."))
	for _, r := range []string{"c3ac03b", "033c351", "59fca5ec", "e97434b5"} { // later releases freeze no names
		for _, line := range missing(lines(t, filepath.Join("testdata", r), "names.txt"), have) {
			if strings.HasPrefix(line, "api/client.") && !slices.Contains(givenUp, line) {
				t.Errorf("since %s this is gone or another one: %s", r, line)
			}
		}
	}
}

// givenUp are the lines of releases that no longer hold.
var givenUp = []string{"api/client.Security is comparable"}

// missing returns the lines of before that the sorted lines of now lack.
func missing(before, now []string) []string {
	return slices.DeleteFunc(before, func(line string) bool {
		_, same := slices.BinarySearch(now, line)
		_, own := slices.BinarySearch(now, strings.Replace(line, promoted, " ", 1))
		return same || own
	})
}

// TestNames_finds: the comparison finds the changes that break a program, and no additions.
func TestNames_finds(t *testing.T) {
	t.Parallel()
	const source = `package p
const C = "c"
type inner struct{ P int }
func (inner) Inherited() {}
type S struct{ inner; F int }
func (S) M() {}
func (S) sealed() {}
type A [1]inner
type G[T any] struct{ v T }
type Open interface{ M() }
type Closed interface{ sealed(); M() }`
	linesOf := func(source string) (lines []string) {
		files := token.NewFileSet()
		f, err := parser.ParseFile(files, "p.go", source, 0)
		if err != nil {
			t.Fatal(err)
		}
		pkg, err := new(types.Config).Check("p", files, []*ast.File{f}, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range pkg.Scope().Names() {
			if token.IsExported(name) {
				lines = append(lines, describe(name, pkg.Scope().Lookup(name))...)
			}
		}
		slices.Sort(lines)
		return lines
	}
	for _, tc := range []struct{ from, to, want string }{
		{"F int", "F int; More *[]int", ""},
		{"F int", "F, P int", ""},
		{"sealed(); M()", "sealed(); M(); Inherited()", ""},
		{"F int", "F int64", "S.F int"},
		{"F int", "F int; more []int", "S is comparable"},
		{"P int", "P int; f func()", "A is comparable"},
		{"v T", "v []T", "G is comparable"},
		{"T any", "T comparable", "G takes any"},
		{"P int", "Q int", "S.P promoted"},
		{"Inherited", "Renamed", "S.Inherited method"},
		{"(S) M", "(*S) M", "S.M value method"},
		{"(S) sealed", "(*S) sealed", "S value implements Closed"},
		{"sealed(); M()", "sealed()", "Closed.M value method"},
		{"{ M() }", "{ M(); N() }", "Open asks for"},
		{`"c"`, `"d"`, `C = "c"`},
	} {
		got := strings.Join(missing(linesOf(source), linesOf(strings.Replace(source, tc.from, tc.to, 1))), "\n")
		if tc.want == "" && got != "" || !strings.Contains(got, tc.want) {
			t.Errorf("%s to %s: %q, want %q", tc.from, tc.to, got, tc.want)
		}
	}
}

func writeLines(tb testing.TB, lines []string) {
	tb.Helper()
	if err := os.WriteFile(*write, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		tb.Fatal(err)
	}
}

// releases are the folders of testdata.
func releases(tb testing.TB) []string {
	tb.Helper()
	dirs, err := filepath.Glob(filepath.Join("testdata", "*"))
	if err != nil || len(dirs) == 0 {
		tb.Fatalf("no release in testdata: %v", err)
	}
	return dirs
}

func lines(tb testing.TB, release, file string) []string {
	tb.Helper()
	b, err := os.ReadFile(filepath.Join(release, file))
	if err != nil {
		tb.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(b), "\n"), "\n")
}
