package fsm

import (
	"strings"
	"testing"
)

func TestSubscriptionCache_bounded(t *testing.T) {
	t.Parallel()
	const small = `{"users":["u"]}`
	for above, wantKept := range []bool{true, false} {
		var c subscriptionCache
		first := c.decode([]byte(small))
		c.decode([]byte("{}" + strings.Repeat(" ", maxSubscriptionCacheBytes-len(small)-len("{}")+above)))
		if again := c.decode([]byte(small)); (&again.Users[0] == &first.Users[0]) != wantKept || c.bytes > maxSubscriptionCacheBytes {
			t.Errorf("%d above the limit: %d rows of %d bytes", above, len(c.byRow), c.bytes)
		}
	}
}
