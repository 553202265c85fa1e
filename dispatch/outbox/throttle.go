package outbox

import (
	"math"
	"time"

	"example.com/belfry/dispatch/codec"
)

// Throttling is what a retry policy has to know of the attempts of a series that were
// answered 429 and repeated when the receiver said. It needs feature level 3.
type Throttling struct {
	// Attempts is how many there were. They do not use up the schedule.
	Attempts int
	// Start is from when the total time of the policy counts.
	Start time.Time
}

// throttledBit is set in the status of a settlement that ends with a Throttling.
const throttledBit = 0x80

func appendThrottling(b []byte, t Throttling) []byte {
	return codec.AppendTime(codec.AppendCount(b, t.Attempts), t.Start)
}

// readThrottling refuses one without attempts, which is not written.
func readThrottling(r *codec.Reader) Throttling {
	t := Throttling{Attempts: r.Int(math.MaxUint16), Start: r.Time()}
	if t.Attempts == 0 {
		r.Fail()
	}
	return t
}

// throttle keeps the Throttling of a row, or forgets it if it is zero. Few rows have one,
// and a row has no room for it.
func (st *state) throttle(r *row, t Throttling) {
	if t.Attempts == 0 {
		delete(st.throttled, r)
	} else {
		st.throttled[r] = t
	}
}
