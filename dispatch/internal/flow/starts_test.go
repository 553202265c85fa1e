package flow

import (
	"testing"
	"time"
)

func TestNextStarts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		last int
		pass time.Duration
		want int
	}{
		{0, 0, minStarts},
		{minStarts, slowPass, 2 * minStarts},
		{maxStarts, 0, maxStarts},
		{maxStarts, slowPass + 1, maxStarts / 2},
		{minStarts, time.Second, minStarts},
	} {
		if got := nextStarts(c.last, c.pass); got != c.want {
			t.Errorf("after %d starts and %s: got %d, want %d", c.last, c.pass, got, c.want)
		}
	}
}
