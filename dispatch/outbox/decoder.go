package outbox

import (
	"bytes"
	"slices"

	"example.com/belfry/dispatch/internal/bufpool"
)

// decoder decodes commands, and reuses the memory of the frequent ones, Accept and Settle. A decoded command
// is valid until reset is called.
type decoder struct {
	accept Accept
	settle Settle
	// shared has the proposer's payloads, by the index of their event; see Following.Share.
	shared [][]byte
}

func (d *decoder) reset() {
	*d = decoder{accept: Accept{Events: bufpool.Emptied(d.accept.Events)}, settle: Settle{Settlements: bufpool.Emptied(d.settle.Settlements)}}
}

// payload returns the payload of event i without referring to the log entry. It uses the shared payload only
// if that equals the logged one, because the log alone decides the content, and has no spare capacity, which
// the memory budget would not count. Otherwise it makes a copy.
func (d *decoder) payload(i int, logged []byte) []byte {
	switch {
	case len(logged) == 0:
		return nil
	case i < len(d.shared) && cap(d.shared[i]) == len(logged) && bytes.Equal(d.shared[i], logged):
		return d.shared[i]
	}
	return slices.Clip(bytes.Clone(logged))
}
