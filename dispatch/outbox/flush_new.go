package outbox

import "slices"

// newRows are the events and deliveries that a batch adds to the file. Encoding them is most of the work of a large
// batch, and needs only parts that never change. So it happens without the lock, which every post waits for.
type newRows struct {
	events     []eventRow
	deliveries []newDelivery
}

// newDelivery is what the file has of a delivery that was never tried.
type newDelivery struct {
	seq, eventSeq uint64
	account       string
	row           *rowHot
	event         *eventHot // for its entry in byEvent; nil: it has none, or is named
}

func (n *newRows) addDelivery(r *row) {
	d := newDelivery{seq: r.seq, eventSeq: r.ev.seq, account: r.lane.key.Account, row: r.hot}
	if h := r.ev.hot; h != nil && !h.e.GivenID && !r.named() {
		d.event = h
	}
	n.deliveries = append(n.deliveries, d)
}

// encode turns the new rows of a batch into writes.
func (b *flushBatch) encode() {
	b.writes = slices.Grow(b.writes, len(b.added.events)+2*len(b.added.deliveries))
	for i := range b.added.events {
		e := &b.added.events[i]
		b.writes = append(b.writes, write{bucket: bucketEvents, key: seqKey(e.seq), value: encodeEventRow(e)})
	}
	for i := range b.added.deliveries {
		d := &b.added.deliveries[i]
		k := seqKey(d.seq)
		b.writes = append(b.writes, write{bucket: bucketDeliveries, key: k, value: encodeDelivery(d)})
		if h := d.event; h != nil {
			b.writes = append(b.writes, write{bucket: bucketByEvent, key: byEventKey(h.e.Account, h.e.ID, k...), value: empty})
		}
	}
	b.added = newRows{}
}
