package fsm

import (
	"strings"
	"testing"
)

func TestListed_bounded(t *testing.T) {
	t.Parallel()
	const small = `{"users":["u"]}`
	for above, wantKept := range []bool{true, false} {
		var l listed
		first := l.decode([]byte(small))
		l.decode([]byte("{}" + strings.Repeat(" ", maxListedBytes-len(small)-len("{}")+above)))
		if again := l.decode([]byte(small)); (&again.Users[0] == &first.Users[0]) != wantKept || l.bytes > maxListedBytes {
			t.Errorf("%d above the limit: %d rows of %d bytes", above, len(l.byRow), l.bytes)
		}
	}
}
