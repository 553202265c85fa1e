package outbox

import "testing"

// TestStamp: the leader finds the time of every command that has one.
func TestStamp(t *testing.T) {
	t.Parallel()
	without := map[string]bool{"claim": true, "raise": true, "fence": true, "inherit": true}
	for name, c := range sampleCommands() {
		if at, ok := Stamp(Encode(c)); ok == without[name] || ok && !at.Equal(testEpoch) {
			t.Errorf("%s: %s, %t", name, at, ok)
		}
	}
	for _, b := range [][]byte{nil, {format}, {format + 1, tagAccept, 1}, {format, tagAccept}} {
		if at, ok := Stamp(b); ok {
			t.Errorf("%x has the time %s", b, at)
		}
	}
}
