package rest

import (
	"strings"
	"testing"
)

// A + that was not escaped arrives as a space, which is the usual mistake with times.
func TestInstant_space(t *testing.T) {
	t.Parallel()
	if _, wrong := instant("2026-01-31T12:00:00 02:00"); !strings.Contains(wrong, "%2B") {
		t.Errorf("got %q", wrong)
	}
	if _, wrong := instant("yesterday"); wrong == "" || strings.Contains(wrong, "%2B") {
		t.Errorf("got %q", wrong)
	}
}
