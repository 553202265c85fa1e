package layout

import (
	"strings"
	"testing"
)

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
