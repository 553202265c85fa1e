package webhook

import (
	"errors"
	"testing"
)

// A new HTTP/2 connection can be told to go away before its first request has its turn.
func TestEnding_newConnectionUnusable(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]ending{"http2: client conn not usable": endUntaken, "http2: client conn could not be established": endDropped} {
		w := &watch{ctx: t.Context(), shared: true}
		if got := w.ending(errors.New(text)); got != want {
			t.Errorf("%s: ending %d, want %d", text, got, want)
		}
	}
}
