package outbox

import (
	"bytes"
	"slices"

	"example.com/belfry/dispatch/internal/bufpool"
)

// decoder has the memory of the frequent commands, which are valid until its reset.
type decoder struct {
	accept Accept
	settle Settle
	// shared are the proposer's payloads, by event; see Following.Share.
	shared [][]byte
}

func (d *decoder) reset() {
	*d = decoder{accept: Accept{Events: bufpool.Emptied(d.accept.Events)}, settle: Settle{Settlements: bufpool.Emptied(d.settle.Settlements)}}
}

// payload returns that of event i in memory of its own. The log alone decides what it says, and
// spare capacity would not count towards the memory budget.
func (d *decoder) payload(i int, logged []byte) []byte {
	switch {
	case len(logged) == 0:
		return nil
	case i < len(d.shared) && cap(d.shared[i]) == len(logged) && bytes.Equal(d.shared[i], logged):
		return d.shared[i]
	}
	return slices.Clip(bytes.Clone(logged))
}
