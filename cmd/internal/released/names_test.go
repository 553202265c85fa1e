package released

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/importer"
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

// For a new release: go test ./cmd/internal/released -run TestNames -of CHECKOUT -write names.txt.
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
	return lines
}

// typeName finds the types of this module in the text of another one.
var typeName = regexp.MustCompile(`[a-z][a-z0-9/]*\.[A-Z]\w*`)

// renamed replaces the types in a line that have another name in names.
func renamed(line string, names map[string]string) string {
	return typeName.ReplaceAllStringFunc(line, func(name string) string { return cmp.Or(names[name], name) })
}

// describe gives the lines of an object and of what it has.
func describe(name string, o types.Object) []string {
	if _, ok := o.(*types.TypeName); !ok {
		return []string{name + " " + kind(o) + " " + typeText(o.Type())}
	}
	var lines []string
	switch u := o.Type().Underlying().(type) {
	case *types.Struct:
		lines = append(lines, name+" struct")
		for f := range u.Fields() {
			if f.Exported() {
				lines = append(lines, name+"."+f.Name()+" "+typeText(f.Type()))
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
		if slices.Sort(methods); !closed {
			lines = append(lines, fmt.Sprintf("%s asks for %s", name, strings.Join(methods, "; ")))
		}
	default:
		lines = append(lines, name+" type "+typeText(u))
	}
	methods := types.NewMethodSet(types.NewPointer(types.Unalias(o.Type())))
	for m := range methods.Methods() {
		if m.Obj().Exported() && len(m.Index()) == 1 {
			lines = append(lines, name+"."+m.Obj().Name()+" method "+typeText(m.Obj().Type()))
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

// TestNames: a program that was written against a release compiles against this
// build.
func TestNames(t *testing.T) {
	t.Parallel()
	if *write != "" {
		writeLines(t, exportedNames(t, *of))
		return
	}
	have := exportedNames(t, filepath.Join("..", "..", ".."))
	for _, r := range releases(t) {
		for _, line := range lines(t, r, "names.txt") {
			if _, ok := slices.BinarySearch(have, line); !ok {
				t.Errorf("since %s this is gone or another one: %s", filepath.Base(r), line)
			}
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
