package released

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// baseline is the folder with the names, flags and API document of the last release.
const baseline = "testdata/baseline"

var of = flag.String("of", "", "write the baseline of this checkout (TestNames) or binary (TestFlags), instead of comparing")

func baselineLines(tb testing.TB, file string) []string {
	tb.Helper()
	b, err := os.ReadFile(filepath.Join(baseline, file))
	if err != nil {
		tb.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(b), "\n"), "\n")
}

func writeBaseline(tb testing.TB, file string, lines []string) {
	tb.Helper()
	if err := os.WriteFile(filepath.Join(baseline, file), []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		tb.Fatal(err)
	}
}
