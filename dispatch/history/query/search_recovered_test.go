package query

import (
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
)

// What a recovery has queued is in the list of its profile before the first attempt.
func TestSearch_findsRecovered(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newRecoverer(t, "a")
		want := len(c.keepMany(3))
		c.start("j1")
		c.lead(t, 0, 3*time.Second)
		for _, f := range []event.Filter{{ProfileID: "p"}, {SubscriptionID: "s"}} {
			if page, err := c.Search(t.Context(), "a", f, event.Ref{}, 10); err != nil || len(page.Records) != want {
				t.Errorf("%+v finds %d of %d events: %v", f, len(page.Records), want, err)
			}
		}
	})
}
