package dispatch

import (
	"time"

	"example.com/belfry/fsm/model"
)

// withNewToken returns when a delivery gets one attempt beyond its policy, because the last
// one was refused with an access token that may be stale, and another can be had after
// wait. It is false if f was that attempt already, or the delivery would exceed maxAge.
//
// INV dispatch-no-death-by-stale-token: a delivery is not given up because new access
// tokens are paced.
func withNewToken(r model.Retry, f failure, wait time.Duration) (time.Time, bool) {
	if f.attempt-f.throttled.Attempts > 1 {
		before := f
		before.attempt--
		if _, _, again := plan(r, before); !again {
			return time.Time{}, false
		}
	}
	return withinMaxAge(r, f, f.at.Add(wait))
}
