package layout

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// longMark is spelled in two parts, so that a search for marked tests does not find this file.
const longMark = "//test" + ":long"

// withLongScript runs a shell command in a new module of the given files, in which MARK stands
// for longMark. The command has the path of .ci/long in $0.
func withLongScript(t *testing.T, files map[string]string, command string) (string, error) {
	t.Helper()
	module := fstest.MapFS{"go.mod": {Data: []byte("module m\n")}}
	for name, text := range files {
		module[name] = &fstest.MapFile{Data: []byte("package p\nimport \"testing\"\n" + strings.ReplaceAll(text, "MARK", longMark))}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, module); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command, filepath.Join(rootDir(t), ".ci", "long"))
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// A real "go test" runs each test either with the pattern in -skip or with the pattern in -run.
func TestCI_longTests(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"a/p_test.go": `// TestSweep has a comment.
//
MARK
func TestSweep(t *testing.T) {}
func TestSweep_quick(t *testing.T) {}
MARK seed=(3|5)
func TestSim(t *testing.T) {
	for _, seed := range []string{"1", "3", "5", "35"} {
		t.Run("seed="+seed, func(*testing.T) {})
	}
}`,
		"a/testdata/p_test.go": "MARK\n",
		".hidden/p_test.go":    "MARK\n",
		"b/p_test.go":          "func TestOther(t *testing.T) {}",
	}
	got, err := withLongScript(t, files, `"$0" packages`)
	if err != nil || got != "./a\n" {
		t.Errorf("packages: %q, %v; want ./a", got, err)
	}
	for flag, want := range map[string][]string{
		"-skip": {"TestSim", "TestSim/seed=1", "TestSim/seed=35", "TestSweep_quick"},
		"-run":  {"TestSim", "TestSim/seed=3", "TestSim/seed=5", "TestSweep"},
	} {
		out, err := withLongScript(t, files, `go test -vet=off -v `+flag+` "$("$0" pattern)" ./a`)
		var ran []string
		for _, m := range regexp.MustCompile(`--- PASS: (\S+)`).FindAllStringSubmatch(out, -1) {
			ran = append(ran, m[1])
		}
		slices.Sort(ran)
		if err != nil || !slices.Equal(ran, want) {
			t.Errorf("%s ran %v, want %v: %v\n%s", flag, ran, want, err, out)
		}
	}
}

// A mark that would select no test, or the wrong one, is an error that names its place.
func TestCI_longTestsMismarked(t *testing.T) {
	t.Parallel()
	const (
		test      = "func TestB(t *testing.T) {}\n"
		misplaced = "./b/p_test.go:3: " + longMark + " must be on the line above"
		malformed = "./b/p_test.go:3: write "
	)
	for _, tt := range []struct{ name, file, text, want string }{
		{"above a comment", "b/p_test.go", "MARK\n// TestB is long.\n" + test, misplaced},
		{"above an empty line", "b/p_test.go", "MARK\n\n" + test, misplaced},
		{"above a helper", "b/p_test.go", "MARK\nfunc helper(t *testing.T) {}\n", misplaced},
		{"above TestMain", "b/p_test.go", "MARK\nfunc TestMain(m *testing.M) {}\n", misplaced},
		{"twice", "b/p_test.go", "MARK a\nMARK b\n" + test, misplaced},
		{"at the end of a file", "b/p_test.go", "MARK", misplaced},
		{"outside a test file", "b/p.go", "MARK\n" + test, "./b/p.go:3: "},
		{"indented", "b/p_test.go", "\tMARK\n" + test, malformed},
		{"after code", "b/p_test.go", "func TestB(t *testing.T) { MARK\n}", malformed},
		{"with a space", "b/p_test.go", "// test:long\n" + test, malformed},
		{"misspelled", "b/p_test.go", "MARKer\n" + test, malformed},
		{"with two patterns", "b/p_test.go", "MARK a b\n" + test, malformed},
		{"with a bar outside parentheses", "b/p_test.go", "MARK (a|b)|c\n" + test, malformed},
		{"name taken", "b/p_test.go", "func TestA(t *testing.T) {}", "no other test has: ./a/p_test.go:4 ./b/p_test.go:3"},
		{"no mark at all", "a/p_test.go", test, "no test is marked"},
	} {
		files := map[string]string{"a/p_test.go": "MARK\nfunc TestA(t *testing.T) {}\n"}
		files[tt.file] = tt.text
		got, err := withLongScript(t, files, `"$0" pattern`)
		if err == nil || !strings.Contains(got, tt.want) {
			t.Errorf("%s: %v, want an error with %q:\n%s", tt.name, err, tt.want, got)
		}
	}
}
