package layout

import (
	"os"
	"path/filepath"
	"testing"
)

// TestDocs_index: docs/README.md links to every other page of the manual exactly once.
func TestDocs_index(t *testing.T) {
	t.Parallel()
	docs := filepath.Join(rootDir(t), "docs")
	index := filepath.Join(docs, "README.md")
	text, err := os.ReadFile(index)
	if err != nil {
		t.Fatal(err)
	}
	links := map[string]int{}
	for _, m := range pageLink.FindAllStringSubmatch(string(text), -1) {
		links[filepath.Join(docs, m[1])]++
	}
	for _, page := range manualPages(t) {
		if page != index && links[page] != 1 {
			t.Errorf("docs/README.md links to %s %d times, want once", page, links[page])
		}
	}
}
