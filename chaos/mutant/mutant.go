// Package mutant builds belfry with deliberate bugs, to prove that the checkers find them.
// [All] lists the mutants. A [Hunter] overlays one on the sources at build time and runs the
// check that must fail. See DESIGN.md.
package mutant

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Mutant is one seeded bug.
type Mutant struct {
	// Name is in lower case with hyphens.
	Name string
	// Bug says in one sentence what this belfry does wrong, and what comes of it
	// where that is not plain.
	Bug string
	// Instead names a well-known mistake that belfry has no place for, where this is
	// the nearest to it; mostly it is empty.
	Instead string
	Edits   []Edit
	// Killers are what must find it. The first is the cheapest.
	Killers []Killer
}

// Edit is one change of the sources. Where At is set it changes what stands
// behind that marker, wherever this is in the module; else it replaces Old, which
// must be in File exactly once, by New, or makes File when Old is empty.
type Edit struct {
	// File is from the root of the module, with slashes, or begins with GoRoot.
	// With At it is the name of a new file in the package of the marker, and New
	// its content from the imports on.
	File string
	// Old narrows an edit with At to the only place with this text. In New $old is
	// what was there.
	Old, New string
	// At is what follows //mutant: in the line before a statement, a case, an
	// element or a declaration: the name of the mutant, which All fills in, or with
	// several places the name, a slash and what is there.
	At string
	// Part is what is changed of that: "" all, "body" what is in its braces or
	// after its colon, and "expr" its condition, its results or what it assigns or
	// ranges over. "expr 2/3" is the second of the three expressions that these are,
	// or that a single one is made of: operands or arguments. "expr 2/3 1/2" goes on
	// from there.
	Part string
}

// What New is for the most frequent mistakes. All that was used still is, so that
// the mutant compiles.
const (
	skipped = "if false {\n$old\n}" // a statement
	always  = "(true || $old)"      // a condition
	never   = "(false && $old)"
)

// GoRoot begins the names of files of the standard library.
const GoRoot = "$GOROOT/"

// Killer is a check that must fail with the mutant and pass without it.
// Exactly one of Test and Run is set.
type Killer struct {
	// Layer is what kind of check it is, for the table.
	Layer Layer
	Test  *Test
	Run   *Run
	// Fault is laid over the sources as well, also for the check without the
	// mutant: something that goes wrong around belfry and must not matter.
	Fault []Edit
	// Sign is a regular expression that the output must match: a mutant that
	// ends in another way than expected is not found but broken.
	Sign string
	// Budget bounds the check, building included.
	Budget time.Duration
}

// Layer is a kind of check.
type Layer string

// The layers, from the cheapest.
const (
	Unit       Layer = "unit test"  // of the package: it looks at one step
	Model      Layer = "model test" // random operations against a reference
	Simulation Layer = "simulation" // a whole cluster in virtual time, with a history
	Chaos      Layer = "chaos run"  // real processes, with a history
)

// Test is a run of "go test".
type Test struct {
	Package string // such as "./cluster"
	Name    string // for -run
}

// Run is a run of "chaos run".
type Run struct {
	Nodes     int
	Nemeses   []string
	Workloads []string
	Duration  time.Duration // of the faults
	// Rate is how many operations per second each workload makes; 0: as usual.
	Rate float64
}

// ErrStale is wrapped by the errors about edits that do not fit the sources
// any more.
var ErrStale = errors.New("the edit does not fit the sources")

// Find gives the mutant with the name.
func Find(name string) (Mutant, bool) {
	for _, m := range All() {
		if m.Name == name {
			return m, true
		}
	}
	return Mutant{}, false
}

// Tree is where sources are: the root of the module and that of Go.
type Tree struct{ Module, Go string }

func (t Tree) path(name string) string {
	if rest, ok := strings.CutPrefix(name, GoRoot); ok {
		return filepath.Join(t.Go, filepath.FromSlash(rest))
	}
	return filepath.Join(t.Module, filepath.FromSlash(name))
}

// Apply gives the files that the edits change, by their names. It parses them,
// and it fails, with ErrStale, when an edit does not fit exactly once.
func (t Tree) Apply(edits []Edit) (map[string][]byte, error) {
	var places map[string][]string
	if slices.ContainsFunc(edits, func(e Edit) bool { return e.At != "" }) {
		var err error
		if places, err = t.markers(); err != nil {
			return nil, err
		}
	}
	return t.applyAt(places, edits)
}

// applyAt is Apply with what markers has found.
func (t Tree) applyAt(places map[string][]string, edits []Edit) (map[string][]byte, error) {
	out := map[string][]byte{}
	for _, e := range edits {
		var err error
		if e.At != "" {
			err = t.applyMarked(e, places[e.At], out)
		} else {
			err = t.apply(e, out)
		}
		if err != nil {
			return nil, err
		}
	}
	for name, src := range out {
		if _, err := parser.ParseFile(token.NewFileSet(), name, src, parser.SkipObjectResolution); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// source is what a file has after the edits before.
func (t Tree) source(name string, changed map[string][]byte) ([]byte, error) {
	if src, ok := changed[name]; ok {
		return src, nil
	}
	return os.ReadFile(t.path(name))
}

func (t Tree) applyMarked(e Edit, files []string, out map[string][]byte) error {
	if len(files) != 1 {
		return fmt.Errorf("%w: the marker %s is there %d times: %s", ErrStale, e.At, len(files), strings.Join(files, ", "))
	}
	src, err := t.source(files[0], out)
	if err != nil {
		return err
	}
	name, changed, err := e.marked(files[0], src)
	if err != nil {
		return fmt.Errorf("%s: %w", files[0], err)
	}
	if e.File != "" {
		if _, err := t.source(name, out); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s: %w: the file exists", name, ErrStale)
		}
	}
	out[name] = changed
	return nil
}

func (t Tree) apply(e Edit, out map[string][]byte) error {
	src, err := t.source(e.File, out)
	switch n := strings.Count(string(src), e.Old); {
	case e.Old == "" && errors.Is(err, fs.ErrNotExist):
		out[e.File] = []byte(e.New)
	case err != nil:
		return err
	case e.Old == "":
		return fmt.Errorf("%s: %w: the file exists", e.File, ErrStale)
	case n != 1:
		return fmt.Errorf("%s: %w: what it replaces is there %d times:\n%s", e.File, ErrStale, n, e.Old)
	default:
		out[e.File] = []byte(strings.Replace(string(src), e.Old, e.New, 1))
	}
	return nil
}

// Overlay writes the changed files into dir, which must exist, and returns the
// path of the file that "go build -overlay" takes. Both roots must be absolute.
func (t Tree) Overlay(edits []Edit, dir string) (string, error) {
	sources, err := t.Apply(edits)
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name, src := range sources {
		path := filepath.Join(dir, strings.NewReplacer("/", "__", "$", "").Replace(name))
		if err := os.WriteFile(path, src, 0o600); err != nil {
			return "", err
		}
		replace[t.path(name)] = path
	}
	b, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, b, 0o600)
}
