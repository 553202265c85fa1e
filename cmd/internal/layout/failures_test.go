package layout

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// The last lines of "make test" name what failed. The script reads the output of a real "go test".
func TestCI_failures(t *testing.T) {
	t.Parallel()
	source := func(text string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("package p\nimport \"testing\"\n" + text)}
	}
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":           {Data: []byte("module m\n")},
		"broken/p_test.go": source(`var _ testing.Unknown`),
		"fails/p_test.go": source(`func TestGood(t *testing.T) {}
			func TestPlain(t *testing.T) { t.Fail() }
			func TestSim(t *testing.T) { t.Run("seed=3", (*testing.T).Fail); t.Run("seed=4", (*testing.T).SkipNow) }`),
		"logs/hangs.log":     {Data: []byte("-test.shuffle 8\npanic: test timed out after 10m0s\n\trunning tests:\n\t\tTestHangs (9m)\n\ngoroutine 1 [running]:\nFAIL\tm/hangs\t600.1s\n")},
		"logs/smoke.log":     {Data: []byte("bin/chaos run -seed 21\n")},
		"logs/killed.log":    {},
		"logs/passes.passed": {},
	})
	if err != nil {
		t.Fatal(err)
	}
	run := func(script string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script, filepath.Join(rootDir(t), ".ci", "failures"))
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		return string(out), err
	}

	got, err := run(`go test -vet=off -shuffle=7 ./... > logs/go.log 2>&1; "$0" logs go hangs smoke killed passes`)
	wants := []string{
		"FAIL m/broken\n  go test -count=1 m/broken\n",
		"FAIL TestPlain\n  go test -count=1 -shuffle=7 -run '^TestPlain$' m/fails\n",
		"FAIL TestSim/seed=3\n  go test -count=1 -shuffle=7 -run '^TestSim$' m/fails\n",
		"FAIL TestHangs\n  go test -count=1 -shuffle=8 -run '^TestHangs$' m/hangs\n",
		"FAIL smoke\n  bin/chaos run -seed 21\n",
		"FAIL killed\n  make killed\n",
	}
	if err == nil || strings.Count(got, "\nFAIL ") != len(wants) {
		t.Errorf("%v, want an error and %d failures:\n%s", err, len(wants), got)
	}
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("the last lines lack\n%s\nThey are:%s", want, got)
		}
	}
	if got, err := run(`test -s logs/go.log && "$0" logs passes && test ! -e logs`); err != nil {
		t.Errorf("the logs must outlast a failure, but not a success: %v\n%s", err, got)
	}
}
