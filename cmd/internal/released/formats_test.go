package released

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// formatRow is a row of the table of formats: version, file and constant.
var formatRow = regexp.MustCompile("\\| ([\\w-]+) \\| `([\\w/]+\\.go)` `(\\w+)` \\| [\\w.]+ \\|$")

// TestFormats: docs/reference/formats.md says which version of each format is written. Who
// changes one keeps reading the versions before: TestReleased_state and its
// neighbours in cmd/internal/node do that with what releases wrote.
func TestFormats(t *testing.T) {
	t.Parallel()
	root := filepath.Join("..", "..", "..")
	page, err := os.ReadFile(filepath.Join(root, "docs", "reference", "formats.md"))
	if err != nil {
		t.Fatal(err)
	}
	newest := map[string]string{} // the last row of a constant counts
	for line := range strings.SplitSeq(string(page), "\n") {
		if m := formatRow.FindStringSubmatch(line); m != nil {
			newest[m[2]+" "+m[3]] = m[1]
		}
	}
	if len(newest) < 12 {
		t.Errorf("the page names %d formats, want 12 at least", len(newest))
	}
	for at, version := range newest {
		file, constant, _ := strings.Cut(at, " ")
		src, err := os.ReadFile(filepath.Join(root, file))
		if err != nil {
			t.Error(err)
			continue
		}
		m := regexp.MustCompile(`\b` + constant + `\s+= ([^/\n]+)`).FindSubmatch(src)
		if m == nil {
			t.Errorf("%s has no constant %s", file, constant)
			continue
		}
		// Text, a number, or bytes such as {'a', 'b'}.
		have := regexp.MustCompile(`^\[\d+\]byte|\\n|[^\w-]`).ReplaceAllString(strings.TrimSpace(string(m[1])), "")
		if have != version {
			t.Errorf("%s: the page says %s is %s, and it is %s: add a row, and a test that files of the version before open", file, constant, version, have)
		}
	}
}
