package outbox

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/outbox/internal/boltrow"
)

// Deliveries are looked up by event. Event ids made by nodes sort by time, so
// their entries in the bucket byEvent are adjacent. Ids given by clients may be
// random, and each entry would dirty a page of its own; their deliveries are
// found through the receipt, which exists while a delivery is pending (INV
// outbox-event-id-remembered). Dead and replayed deliveries may outlive the
// receipt, so they always have an entry.

// byEventKey is a hash of the account, the event id and the sequence number of
// a delivery. Without the number it is the common prefix of the event's
// deliveries.
func byEventKey(account, id string, seq ...byte) []byte {
	sum := sha256.Sum256([]byte(account))
	b := append(make([]byte, 0, 8+2+len(id)+8), sum[:8]...)
	b = binary.AppendUvarint(b, uint64(len(id)))
	return append(append(b, id...), seq...)
}

// named reports whether byEvent has an entry for the row although a client gave
// its event's id. With an id made by a node there always is one.
func (r *row) named() bool { return r.status == deadNo || r.flags&revived != 0 }

// nameOnDisk is the key in byEvent of the delivery with this sequence key. It
// reads the event from the file.
func nameOnDisk(tx *bolt.Tx, seq []byte) ([]byte, error) {
	v, err := boltrow.Get(tx.Bucket(bucketDeliveries), seq)
	if err != nil {
		return nil, err
	}
	d, err := decodeDelivery(v)
	if err != nil {
		return nil, err
	}
	if v, err = boltrow.Get(tx.Bucket(bucketEvents), seqKey(d.eventSeq)); err != nil {
		return nil, err
	}
	h, err := decodeEventRow(v)
	if err != nil {
		return nil, err
	}
	return byEventKey(h.e.Account, h.e.ID, seq...), nil
}

// captureName adds the byEvent entry of a named row to a batch.
func captureName(b *flushBatch, r *row) {
	w := write{bucket: bucketByEvent, key: seqKey(r.seq), value: empty, named: true}
	if h := r.ev.hot; h != nil {
		w.key, w.named = byEventKey(h.e.Account, h.e.ID, w.key...), false
	}
	b.writes = append(b.writes, w)
}

// deleteByEvent removes the byEvent entry of the delivery with this sequence
// key, if there is one. It must run before the event is deleted, and does:
// "deliveries" sorts before "events".
func deleteByEvent(tx *bolt.Tx, seq []byte) error {
	k, err := nameOnDisk(tx, seq)
	if err != nil {
		return err
	}
	return tx.Bucket(bucketByEvent).Delete(k)
}

// checkNames checks that byEvent has as many entries as there are deliveries
// that need one.
func checkNames(b *bolt.Bucket, named int) error {
	n := 0
	if err := boltrow.Each(b, func(_, _ []byte) error { n++; return nil }); err != nil {
		return fmt.Errorf("byEvent: %w", err)
	}
	if n != named {
		return fmt.Errorf("%d deliveries are named by their events and not %d: %w", n, named, boltrow.ErrChecksum)
	}
	return nil
}

// Event returns the pending and dead deliveries of an event, in acceptance
// order. Delivered and dropped ones are in the history of the node that
// sent them.
func (s *Store) Event(account, eventID string) ([]Delivery, error) {
	// No flush may run in between: every row is in memory's lists or in the
	// file. Memory is read first, because rows move from there to the file.
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	s.mu.Lock()
	found, nameless := s.recent(account, eventID)
	_, rec := s.st.receipts.of(eventKey(account, eventID))
	born := uint64(0)
	if rec != nil {
		born = rec.born
	}
	s.mu.Unlock()
	ids := map[uint64]string{}
	err := s.view(func(tx *bolt.Tx) error {
		if err := namedDeliveries(tx, byEventKey(account, eventID), ids); err != nil || born == 0 {
			return err
		}
		return unnamedDeliveries(tx, account, eventID, born+1, ids)
	})
	if err != nil {
		return nil, err
	}
	others, err := s.fill(nameless)
	if err != nil {
		return nil, err
	}
	for i := range others {
		if others[i].Event.ID == eventID {
			ids[others[i].Seq] = others[i].ID
		}
	}
	s.mu.Lock()
	for seq, id := range ids {
		if x, ok := s.st.look(deliveryKey(id)); ok && x.seq == seq {
			found = append(found, x)
		}
	}
	s.mu.Unlock()
	slices.SortFunc(found, func(x, y rowCopy) int { return cmp.Compare(x.seq, y.seq) })
	found = slices.CompactFunc(found, func(x, y rowCopy) bool { return x.seq == y.seq })
	return s.fill(found)
}

// recent finds the deliveries of an event whose rows or byEvent entries are not
// in the file yet: a few seconds' worth. For some, only the file knows which
// event they belong to.
func (s *Store) recent(account, eventID string) (found, nameless []rowCopy) {
	s.eachUnwritten(account, func(r *row) {
		switch h := r.ev.hot; {
		case h == nil:
			if r.named() && s.st.receipts.ofEvent(r.ev) == nil {
				nameless = append(nameless, s.st.copyRow(r))
			}
		case h.e.ID == eventID:
			found = append(found, s.st.copyRow(r))
		}
	})
	return found, nameless
}

// namedDeliveries collects the deliveries whose byEvent key has this prefix:
// ids by sequence number.
func namedDeliveries(tx *bolt.Tx, prefix []byte, ids map[uint64]string) error {
	c := tx.Bucket(bucketByEvent).Cursor()
	for name, _ := c.Seek(prefix); bytes.HasPrefix(name, prefix); name, _ = c.Next() {
		k := name[len(prefix):]
		v, err := boltrow.Get(tx.Bucket(bucketDeliveries), k)
		if err != nil {
			return fmt.Errorf("outbox: delivery %x: %w", k, err)
		}
		d, err := decodeDelivery(v)
		if err != nil || len(k) != 8 {
			return fmt.Errorf("outbox: delivery %x: %w", k, cmp.Or(err, boltrow.ErrChecksum))
		}
		ids[binary.BigEndian.Uint64(k)] = d.id
	}
	return nil
}

// unnamedDeliveries collects the deliveries of the event with this sequence
// number, which follow it. If the event had none, the number may be another
// event's.
func unnamedDeliveries(tx *bolt.Tx, account, eventID string, event uint64, ids map[uint64]string) error {
	v, err := boltrow.Get(tx.Bucket(bucketEvents), seqKey(event))
	if v == nil {
		return err
	}
	h, err := decodeEventRow(v)
	if err != nil {
		return fmt.Errorf("outbox: event %d: %w", event, err)
	}
	if h.e.Account != account || h.e.ID != eventID {
		return nil
	}
	return deliveriesOf(tx, event, func(seq uint64, d *deliveryDisk) bool {
		ids[seq] = d.id
		return true
	})
}

// deliveriesOf calls f for each delivery of an event, in sequence, until it
// returns false.
func deliveriesOf(tx *bolt.Tx, event uint64, f func(seq uint64, d *deliveryDisk) (more bool)) error {
	c := tx.Bucket(bucketDeliveries).Cursor()
	for k, v := c.Seek(seqKey(event + 1)); k != nil; k, v = c.Next() {
		d, err := readDelivery(k, v)
		if err != nil {
			return err
		}
		if d.eventSeq != event || !f(binary.BigEndian.Uint64(k), &d) {
			break
		}
	}
	return nil
}

// readDelivery checks and decodes a row of the deliveries.
func readDelivery(k, v []byte) (d deliveryDisk, err error) {
	if v, err = boltrow.Check(k, v); err == nil {
		d, err = decodeDelivery(v)
	}
	if err != nil || len(k) != 8 {
		return d, fmt.Errorf("outbox: delivery %x: %w", k, cmp.Or(err, boltrow.ErrChecksum))
	}
	return d, nil
}
