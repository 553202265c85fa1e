package released

import (
	"bytes"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	module    = "example.com/belfry"
	clientPkg = module + "/api/client"
)

// clientNames describes the exported names of the client in a checkout, the types of other
// packages of the module that those lead to, and the constants of these types. Each fact is a line.
func clientNames(tb testing.TB, dir string) (lines []string) {
	tb.Helper()
	var todo []types.Object
	seen := map[types.Object]bool{}
	add := func(o types.Object) {
		if o.Exported() && !seen[o] {
			seen[o] = true
			todo = append(todo, o)
		}
	}
	load := importerOf(tb, dir)
	for _, name := range load(clientPkg).Names() {
		add(load(clientPkg).Lookup(name))
	}
	for i := 0; i < len(todo); i++ {
		o := todo[i]
		own := describe(strings.TrimPrefix(o.Pkg().Path(), module+"/")+"."+o.Name(), o)
		lines = append(lines, own...)
		for _, m := range exposedType.FindAllStringSubmatch(strings.Join(own, "\n"), -1) {
			add(load(module + "/" + m[1]).Lookup(m[2]))
		}
		if _, ok := o.(*types.TypeName); ok {
			for _, c := range constantsOf(o.Type()) {
				add(c)
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// exposedType finds, in the lines of a name, the types of the packages that the client may import.
var exposedType = regexp.MustCompile(`\b((?:fsm/model|dispatch/event)[a-z/]*)\.([A-Z]\w*)`)

// importerOf compiles the client of a checkout, and returns a function that gives the names of the
// client or of a package that it imports.
func importerOf(tb testing.TB, dir string) func(path string) *types.Scope {
	tb.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(tb.Context(), "go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}", clientPkg)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		tb.Fatalf("go list: %v\n%s", err, stderr.Bytes())
	}
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	imp := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	return func(path string) *types.Scope {
		pkg, err := imp.Import(path)
		if err != nil {
			tb.Fatal(err)
		}
		return pkg.Scope()
	}
}

// constantsOf returns the constants that the package of a type declares with that type.
func constantsOf(t types.Type) (constants []types.Object) {
	named, ok := types.Unalias(t).(*types.Named)
	if !ok || !strings.HasPrefix(named.Obj().Pkg().Path(), module+"/") {
		return nil
	}
	scope := named.Obj().Pkg().Scope()
	for _, name := range scope.Names() {
		if c, ok := scope.Lookup(name).(*types.Const); ok && types.Identical(c.Type(), named) {
			constants = append(constants, c)
		}
	}
	return constants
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
	if alias, ok := o.Type().(*types.Alias); ok {
		return append(lines, name+" is "+typeText(alias.Rhs()))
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
		for m := range u.Methods() {
			methods = append(methods, m.Name()+strings.TrimPrefix(typeText(m.Type()), "func"))
		}
		slices.Sort(methods)
		lines = append(lines, name+" asks for "+strings.Join(methods, "; "))
	default:
		lines = append(lines, name+" type "+typeText(u))
	}
	for what, t := range map[string]types.Type{" method ": types.NewPointer(o.Type()), " value method ": o.Type()} {
		for m := range types.NewMethodSet(t).Methods() {
			if m.Obj().Exported() {
				lines = append(lines, name+"."+m.Obj().Name()+what+typeText(m.Obj().Type()))
			}
		}
	}
	return lines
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

// TestNames: a program that was written against the client of the baseline compiles against this build.
func TestNames(t *testing.T) {
	t.Parallel()
	if *of != "" {
		writeBaseline(t, "names.txt", clientNames(t, *of))
		return
	}
	for _, line := range missing(baselineLines(t, "names.txt"), clientNames(t, ".")) {
		t.Errorf("this is gone or another one: %s", line)
	}
}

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
type A [1]inner
type G[T any] struct{ v T }
type Open interface{ M() }
type Alias = S`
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
		{"F int", "F int64", "S.F int"},
		{"F int", "F int; more []int", "S is comparable"},
		{"P int", "P int; f func()", "A is comparable"},
		{"v T", "v []T", "G is comparable"},
		{"T any", "T comparable", "G takes any"},
		{"P int", "Q int", "S.P promoted"},
		{"Inherited", "Renamed", "S.Inherited method"},
		{"(S) M", "(*S) M", "S.M value method"},
		{"Alias = S", "Alias = A", "Alias is p.S"},
		{"{ M() }", "{ M(); N() }", "Open asks for"},
		{`"c"`, `"d"`, `C = "c"`},
	} {
		got := strings.Join(missing(linesOf(source), linesOf(strings.Replace(source, tc.from, tc.to, 1))), "\n")
		if tc.want == "" && got != "" || !strings.Contains(got, tc.want) {
			t.Errorf("%s to %s: %q, want %q", tc.from, tc.to, got, tc.want)
		}
	}
}
