package outbox

import (
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Witness is told of deliveries that leave the outbox, so that it can make up for records that
// died with their node. It changes nothing in the store, and is told nothing below feature level 3.
type Witness interface {
	// Ended is for those of a command that another process has delivered or dropped. It must not block.
	Ended(s *Store, owner string, ends []Ended)
	// Claimed says that a partition of owner was taken over, perhaps by its next process. It must not block.
	Claimed(s *Store, owner string)
	// Flushing comes before ends are written, after which a restart does not apply them again.
	Flushing()
}

// Ended is a delivery that has left the outbox.
type Ended struct {
	ID, Account string
	At          time.Time
	Delivered   bool // or else dropped

	seq, eventSeq uint64
	row           *rowHot // nil: on disk
	event         *eventHot
}

// Size is roughly how much memory Shed releases.
func (e *Ended) Size() int {
	if e.event == nil {
		return 0
	}
	return rowHotOverhead + eventHotOverhead + len(e.event.e.Payload)
}

// Shed lets go of the event and the target.
func (e *Ended) Shed() { e.row, e.event = nil, nil }

// Delivery returns it with its final status. If its parts were not in memory and s has
// removed them from the file, ok is false, and it has only its id and account besides.
func (e *Ended) Delivery(s *Store) (d Delivery, ok bool) {
	ds, _ := s.fill([]rowCopy{{seq: e.seq, eventSeq: e.eventSeq, row: e.row, event: e.event, traceKnown: true}}) // unreadable is as good as removed
	if ok = len(ds) == 1 && ds[0].ID == e.ID; ok {
		d = ds[0]
	}
	if d.ID, d.Event.Account, d.Status = e.ID, e.Account, event.StatusDropped; e.Delivered {
		d.Status = event.StatusDelivered
	}
	return d, ok
}

func witnessed(s *Store) bool { return s.opts.Witness != nil && s.st.level >= model.LevelThree }

// witness tells the Witness of a command that is about to be applied. The caller holds mu.
func witness(s *Store, c Command) {
	if !witnessed(s) {
		return
	}
	w, st := s.opts.Witness, s.st
	if c, ok := c.(*Claim); ok {
		w.Claimed(s, st.claims[c.Partition].Owner)
	}
	settle, ok := c.(*Settle)
	if !ok {
		return
	}
	var ends []Ended
	var owner string // a command has one proposer
	for i := range settle.Settlements {
		x := &settle.Settlements[i]
		claim := st.claims[x.Partition]
		if x.Epoch != claim.Epoch || x.Status != event.StatusDelivered && x.Status != event.StatusDropped {
			continue
		}
		id := deliveryKey(x.DeliveryID)
		if r := st.row(id); r != nil && r.flags&taken != 0 {
			return // by this process, with which the Witness would die
		}
		if r, ok := st.look(id); ok && r.p.status <= retryingNo {
			if ends == nil {
				ends, owner = make([]Ended, 0, len(settle.Settlements)-i), claim.Owner
			}
			ends = append(ends, Ended{x.DeliveryID, r.key.Account, settle.At, x.Status == event.StatusDelivered, r.seq, r.eventSeq, r.row, r.event})
		}
	}
	if len(ends) > 0 {
		w.Ended(s, owner, ends)
	}
}
