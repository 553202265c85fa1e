package mutant

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"testing"
)

// listed is what "go list" says of a package.
type listed struct {
	ImportPath, Dir, Export string
	GoFiles                 []string
}

// packages returns those of the module and all that they import, by path and by directory.
func packages(t *testing.T, tr Tree) map[string]listed {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles", "./...")
	cmd.Dir, cmd.Stderr = tr.Module, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]listed{}
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var p listed
		if err := dec.Decode(&p); err != nil {
			t.Fatal(err)
		}
		all[p.ImportPath], all[p.Dir] = p, p
	}
	return all
}

// TestAll_compile: a mutant that does not compile is no mutant. The packages that it
// changes go through the type checker: the compiler would build all above them again.
//
//test:long
func TestAll_compile(t *testing.T) {
	t.Parallel()
	tr := tree(t)
	places, err := tr.markers()
	if err != nil {
		t.Fatal(err)
	}
	all, fset := packages(t, tr), token.NewFileSet()
	conf := types.Config{Importer: importer.ForCompiler(fset, "gc", func(name string) (io.ReadCloser, error) { return os.Open(all[name].Export) })}
	for _, m := range All() {
		changed, err := tr.applyAt(places, m.Edits)
		if err != nil {
			t.Errorf("%s: %v", m.Name, err)
			continue
		}
		sources := map[string]map[string]any{} // by directory and name; nil: as on disk
		for name, text := range changed {
			dir := filepath.Join(tr.Module, path.Dir(name))
			if sources[dir] == nil {
				sources[dir] = map[string]any{}
				for _, file := range all[dir].GoFiles {
					sources[dir][file] = nil
				}
			}
			sources[dir][path.Base(name)] = text
		}
		for dir, texts := range sources {
			var files []*ast.File
			for _, name := range slices.Sorted(maps.Keys(texts)) {
				f, err := parser.ParseFile(fset, filepath.Join(dir, name), texts[name], parser.SkipObjectResolution)
				if err != nil {
					t.Fatalf("%s: %v", m.Name, err)
				}
				files = append(files, f)
			}
			if _, err := conf.Check(all[dir].ImportPath, fset, files, nil); err != nil {
				t.Errorf("%s: %v", m.Name, err)
			}
		}
	}
}
