package layout

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestDocs_index: docs/README.md links every other page of the manual.
func TestDocs_index(t *testing.T) {
	t.Parallel()
	index := filepath.Join(rootDir(t), "docs", "README.md")
	text, err := os.ReadFile(index)
	if err != nil {
		t.Fatal(err)
	}
	linked := map[string]bool{index: true}
	for _, m := range pageLink.FindAllStringSubmatch(string(text), -1) {
		page, _, _ := strings.Cut(m[1], "#")
		linked[filepath.Join(filepath.Dir(index), page)] = true
	}
	for _, page := range manualPages(t) {
		if !linked[page] {
			t.Errorf("docs/README.md does not link %s", page)
		}
	}
}

// TestDocs_guidesAreShort: a guide has the usual way, and leaves the exact rules to the reference.
func TestDocs_guidesAreShort(t *testing.T) {
	t.Parallel()
	const maxWords = 800
	guides := 0
	for _, f := range textFiles(t) {
		if !within(f.path, "docs/guides") {
			continue
		}
		guides++
		if n := len(strings.Fields(f.text)); n > maxWords {
			t.Errorf("%s has %d words, at most %d: move its rules to docs/reference", f.path, n, maxWords)
		}
	}
	if guides == 0 {
		t.Error("no guide was looked at")
	}
}
