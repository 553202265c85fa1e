package drill

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"example.com/belfry/chaos/process"
)

// previousRelease is the commit of the only release that runs beside this build.
const previousRelease = "2dd4715c"

// Previous builds the previous release.
func Previous(tb testing.TB) string {
	tb.Helper()
	return Release(tb, previousRelease)
}

// Release builds a released commit from the repository's history. Where there
// is none, as in an archive of the sources, the drill is skipped.
func Release(tb testing.TB, commit string) string {
	tb.Helper()
	dir := tb.TempDir()
	src := filepath.Join(dir, "src")
	archive := filepath.Join(dir, "src.tar")
	run := func(in string, args ...string) ([]byte, error) {
		cmd := exec.CommandContext(tb.Context(), args[0], args[1:]...) //nolint:gosec // git, tar and go with paths of the test
		cmd.Dir = in
		return cmd.CombinedOutput()
	}
	top, err := run("", "git", "rev-parse", "--show-toplevel")
	if err == nil {
		_, err = run(string(bytes.TrimSpace(top)), "git", "archive", "--output", archive, commit)
	}
	if err != nil {
		tb.Skipf("the history of the repository has no commit %s to build", commit)
	}
	if err := os.Mkdir(src, 0o700); err != nil {
		tb.Fatal(err)
	}
	path := filepath.Join(dir, "belfry")
	for _, args := range [][]string{{"tar", "-xf", archive}, {"go", "build", process.LinkFlags, "-o", path, "./cmd/belfry"}} {
		if out, err := run(src, args...); err != nil {
			tb.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	return path
}
