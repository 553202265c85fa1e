package cluster

import (
	"errors"
	"testing"
)

// Releases have stored their advice with the reason.
func TestMarkers_supersededAdvice(t *testing.T) {
	t.Parallel()
	const why = "recovered from n1: "
	for _, stored := range []string{
		"this node belongs to the old cluster, which the recovery replaced: to join the new one, empty its data directory and start it with --join",
		"this node belongs to an earlier incarnation of the cluster: to join the new one, empty its data directory and start it with --join",
		ErrSuperseded.Error(),
	} {
		m := markers(t.TempDir())
		if err := m.writeRemoved(why + stored); err != nil {
			t.Fatal(err)
		}
		if err := m.checkRemoved(); !errors.Is(err, ErrSuperseded) || err.Error() != why+ErrSuperseded.Error() {
			t.Errorf("after %q: %v", stored, err)
		}
	}
}
