package mutant

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// tree is where the sources are.
func tree(t *testing.T) Tree {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	return Tree{Module: root, Go: strings.TrimSpace(string(out))}
}

// TestAll_fit: every edit fits the sources of today, and every mutant says what
// has to be known of it.
func TestAll_fit(t *testing.T) {
	t.Parallel()
	tr := tree(t)
	places, err := tr.markers()
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for _, m := range All() {
		if names[m.Name] || !regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`).MatchString(m.Name) {
			t.Errorf("%q is no name, or another mutant's", m.Name)
		}
		names[m.Name] = true
		if m.Bug == "" || len(m.Edits) == 0 || len(m.Killers) == 0 {
			t.Errorf("%s has no bug, no edits or no killers: %+v", m.Name, m)
		}
		for _, k := range m.Killers {
			if _, err := regexp.Compile(k.Sign); err != nil || k.Sign == "" || (k.Test == nil) == (k.Run == nil) || k.Budget <= 0 || k.Layer == "" {
				t.Errorf("%s has a killer that is not whole: %+v, %v", m.Name, k, err)
			}
			if _, err := tr.applyAt(places, append(m.Edits, k.Fault...)); err != nil {
				t.Errorf("%s: %v", m.Name, err)
			}
		}
	}
}

// TestAll_marked: no marker is left behind by a mutant that is gone, and each names
// the mutant it is for, so that a reader of the product finds it.
func TestAll_marked(t *testing.T) {
	t.Parallel()
	places, err := tree(t).markers()
	if err != nil {
		t.Fatal(err)
	}
	used := map[string]bool{}
	for _, m := range All() {
		for _, e := range m.Edits {
			used[e.At] = true
			if name, _, _ := strings.Cut(e.At, "/"); name != m.Name {
				t.Errorf("%s has the marker %q", m.Name, e.At)
			}
		}
	}
	for name, files := range places {
		if !used[name] {
			t.Errorf("%s: no mutant has the marker %s", strings.Join(files, ", "), name)
		}
	}
}

// TestAll_seeded: the seeded bugs are there.
func TestAll_seeded(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"fsync-skipped", "ack-before-commit", "stale-leader-reads", "no-barrier", "lease-ignored", "delete-in-two-steps", "map-iteration",
		"retries-dropped", "ids-not-in-snapshot", "follower-applies", "snapshot-without-a-table", "redirect-followed", "attempts-not-replicated", "lease-by-wall-clock",
		"lease-always-valid",
	} {
		if _, ok := Find(name); !ok {
			t.Errorf("there is no mutant %s", name)
		}
	}
	if _, ok := Find("nothing"); ok {
		t.Error("a mutant was found that does not exist")
	}
}

// module makes a module with one function and a test of it.
func module(t *testing.T) Tree {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":      "module x\n\ngo 1.26\n",
		"a/a.go":      "package a\n\nfunc Two() int { return 2 }\n",
		"a/a_test.go": "package a\n\nimport \"testing\"\n\nfunc TestTwo(t *testing.T) {\n\tif Two() != 2 {\n\t\tt.Error(\"it is not two\")\n\t}\n}\n",
	} {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return Tree{Module: dir, Go: dir}
}

func TestTree_Apply(t *testing.T) {
	t.Parallel()
	tr := module(t)
	for _, tt := range []struct {
		name  string
		edits []Edit
		want  string // of a/a.go
		err   error  // ErrStale, or any other
	}{
		{"replaces", []Edit{{File: "a/a.go", Old: "return 2", New: "return 3"}}, "package a\n\nfunc Two() int { return 3 }\n", nil},
		{"one after the other", []Edit{{File: "a/a.go", Old: "return 2", New: "return 3"}, {File: "a/a.go", Old: "3", New: "4"}}, "package a\n\nfunc Two() int { return 4 }\n", nil},
		{"not there", []Edit{{File: "a/a.go", Old: "return 7", New: "return 3"}}, "", ErrStale},
		{"there twice", []Edit{{File: "a/a.go", Old: "n", New: "m"}}, "", ErrStale},
		{"new file that exists", []Edit{{File: "a/a.go", New: "package a"}}, "", ErrStale},
		{"no file", []Edit{{File: "a/b.go", Old: "x", New: "y"}}, "", os.ErrNotExist},
	} {
		got, err := tr.Apply(tt.edits)
		if !errors.Is(err, tt.err) || string(got["a/a.go"]) != tt.want {
			t.Errorf("%s: got %q, %v; want %q, %v", tt.name, got["a/a.go"], err, tt.want, tt.err)
		}
	}
	if _, err := tr.Apply([]Edit{{File: "a/a.go", Old: "return 2", New: "return ("}}); err == nil {
		t.Error("an edit that cannot be parsed was taken")
	}
}

// TestTree_Apply_marked has a function with all that a marker may stand before.
func TestTree_Apply_marked(t *testing.T) {
	t.Parallel()
	const source = `package a

// A is documented.
//
//mutant:func
func A(x, y int) (int, error) {
	//mutant:if
	if x > 1 && y > 2 && (x < 5 || y < 6) {
		return 0, nil
	}
	//mutant:for
	for x < 9 {
		x++
	}
	//mutant:assign/first
	//mutant:assign
	// This says why.
	p := &point{X: max(x, y), Y: y}
	switch {
	//mutant:case
	case p.X > 1:
		x++
	}
	//mutant:element
	//mutant:twice
	//mutant:twice
	return p.X, nil
	//mutant:nothing
}

type point struct{ X, Y int }
`
	change := func(before, after string) string {
		if n := strings.Count(source, before); n != 1 {
			t.Fatalf("%q is there %d times", before, n)
		}
		return strings.Replace(source, before, after, 1)
	}
	tr := module(t)
	for name, text := range map[string]string{"a/a.go": source, "a/b_test.go": "package a\n\n//mutant:if\n", "a/testdata/c.go": "//mutant:if\n"} {
		path := filepath.Join(tr.Module, filepath.FromSlash(name))
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		edit Edit
		want string // of a/a.go; empty: it does not fit
	}{
		{Edit{At: "assign", New: skipped}, change("p := &point{X: max(x, y), Y: y}", "if false {\np := &point{X: max(x, y), Y: y}\n}")},
		{Edit{At: "assign/first", Old: "max(", New: "min("}, change("max(x, y)", "min(x, y)")},
		{Edit{At: "func", Part: "body", New: "return 1, nil"}, source[:strings.Index(source, "\n\t//mutant:if")] + "return 1, nil}\n\ntype point struct{ X, Y int }\n"},
		{Edit{At: "if", Part: "expr", New: never}, change("x > 1 && y > 2 && (x < 5 || y < 6)", "(false && (x > 1 && y > 2 && (x < 5 || y < 6)))")},
		{Edit{At: "if", Part: "expr 2/3", New: always}, change("y > 2", "(true || (y > 2))")},
		{Edit{At: "if", Part: "expr 3/3 2/2 2/2", New: "7"}, change("6", "7")},
		{Edit{At: "if", Part: "body", New: ""}, change("{\n\t\treturn 0, nil\n\t}", "{}")},
		{Edit{At: "for", Part: "expr", New: "x < 8"}, change("x < 9", "x < 8")},
		{Edit{At: "for", Part: "body", New: "x--\n$old"}, change("x < 9 {\n\t\tx++\n\t}", "x < 9 {x--\n\n\t\tx++\n\t}")},
		{Edit{At: "assign", Part: "expr Y", New: "x"}, change("Y: y", "Y: x")},
		{Edit{At: "assign", Part: "expr X 2/2", New: "$old+1"}, change("max(x, y)", "max(x, y+1)")},
		{Edit{At: "case", Part: "expr", New: "true"}, change("case p.X > 1", "case true")},
		{Edit{At: "case", Part: "body", New: ""}, change("case p.X > 1:\n\t\tx++", "case p.X > 1:")},
		{Edit{At: "element", Part: "expr 2/2", New: "err"}, change("p.X, nil", "p.X, err")},
		{Edit{At: "element", Part: "expr", New: "0, nil"}, change("p.X, nil", "0, nil")},

		{Edit{At: "unknown", New: skipped}, ""},
		{Edit{At: "twice", New: skipped}, ""},
		{Edit{At: "nothing", New: skipped}, ""},
		{Edit{At: "if", Part: "expr 1/2", New: always}, ""},
		{Edit{At: "if", Part: "expr Z", New: always}, ""},
		{Edit{At: "if", Part: "cond", New: always}, ""},
		{Edit{At: "assign", Part: "body", New: always}, ""},
		{Edit{At: "func", Part: "expr", New: always}, ""},
		{Edit{At: "assign", Old: "y", New: "x"}, ""},
		{Edit{At: "if", File: "a.go"}, ""},
	} {
		got, err := tr.Apply([]Edit{tt.edit})
		if string(got["a/a.go"]) != tt.want || errors.Is(err, ErrStale) != (tt.want == "") {
			t.Errorf("%+v: got %v\n%s\nwant\n%s", tt.edit, err, got["a/a.go"], tt.want)
		}
	}
	got, err := tr.Apply([]Edit{{At: "if", File: "new.go", New: "var x = 1\n"}, {At: "if", New: "$old\nx = 2"}, {At: "if", Part: "expr", New: "true"}})
	if err != nil || string(got["a/new.go"]) != "package a\n\nvar x = 1\n" || !strings.Contains(string(got["a/a.go"]), "if true {\n\t\treturn 0, nil\n\t}\nx = 2") {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := tr.Apply([]Edit{{At: "func", Part: "body"}, {At: "if", New: skipped}}); !errors.Is(err, ErrStale) {
		t.Errorf("a marker that an edit took away: %v", err)
	}
}

func TestTree_Overlay(t *testing.T) {
	t.Parallel()
	tr := Tree{Module: "/m", Go: "/g"}
	dir := t.TempDir()
	path, err := tr.Overlay([]Edit{{File: "a/new.go", New: "package a"}, {File: GoRoot + "src/x/new.go", New: "package x"}}, dir)
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var got struct{ Replace map[string]string }
	if err := json.Unmarshal(b, &got); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"/m/a/new.go": "package a", "/g/src/x/new.go": "package x"} {
		if text, err := os.ReadFile(got.Replace[name]); err != nil || string(text) != want {
			t.Errorf("%s: got %q, %v; want %q", name, text, err, want)
		}
	}
}

// TestHunter_Hunt tells the killed from the survivors and both from what says
// nothing.
//
//test:long
func TestHunter_Hunt(t *testing.T) {
	t.Parallel()
	test := func(name, sign string) Killer {
		return Killer{Layer: Unit, Test: &Test{Package: "./a", Name: name}, Sign: sign, Budget: time.Minute}
	}
	wrong := []Edit{{File: "a/a.go", Old: "return 2", New: "return 3"}}
	fault := test("TestTwo", "not two")
	fault.Fault = wrong
	h := &Hunter{Tree: module(t), Dir: t.TempDir(), Chaos: func(_ context.Context, _, _ string, r Run) (string, error) {
		switch r.Nodes {
		case 1:
			return "", nil
		case 3:
			return "lost: one\n", nil
		}
		return "", errors.New("no such cluster")
	}}
	run := func(nodes int) Killer {
		return Killer{Layer: Chaos, Run: &Run{Nodes: nodes}, Sign: "^lost", Budget: time.Minute}
	}
	for _, tt := range []struct {
		name   string
		edits  []Edit
		killer Killer
		want   error
	}{
		{"killed", wrong, test("TestTwo", "it is not two"), nil},
		{"survives", []Edit{{File: "a/a.go", Old: "return 2", New: "return 1 + 1"}}, test("TestTwo", "it is not two"), ErrSurvived},
		{"fails in another way", wrong, test("TestTwo", "it is not three"), ErrBroken},
		{"does not compile", []Edit{{File: "a/a.go", Old: "return 2", New: "return two"}}, test("TestTwo", "."), ErrBroken},
		{"does not fit", []Edit{{File: "a/a.go", Old: "return 9", New: "return 2"}}, test("TestTwo", "."), ErrBroken},
		{"no such test", wrong, test("TestNothing", "."), ErrBroken},
		{"fails anyway", []Edit{{File: "a/b.go", New: "package a"}}, fault, ErrBroken},
		{"killed by a run", wrong, run(3), nil},
		{"survives a run", wrong, run(1), ErrSurvived},
		{"run without a result", wrong, run(2), ErrBroken},
	} {
		got := h.Hunt(t.Context(), Mutant{Name: strings.ReplaceAll(tt.name, " ", "-"), Edits: tt.edits}, tt.killer)
		if !errors.Is(got.Err, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, got.Err, tt.want)
		}
	}
}
