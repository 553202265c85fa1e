package cluster

import (
	"testing"
	"time"
)

func TestSlowReplies(t *testing.T) {
	t.Parallel()
	var s slowReplies
	for i, c := range []struct {
		leader string
		took   time.Duration
		want   string
	}{{"a", 600, ""}, {"a", 601, ""}, {"a", 601, "a"}, {"a", 401, "a"}, {"a", 400, ""}, {"a", 601, ""}, {"b", 601, ""}} {
		s.note(c.leader, c.took, 600)
		if s.from() != c.want {
			t.Errorf("reply %d: %q, want %q", i, s.from(), c.want)
		}
	}
}
