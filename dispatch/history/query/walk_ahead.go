package query

import (
	"maps"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// minAhead is the size from which ahead is searched for deliveries that have ended.
const minAhead = 1024

// ahead has the last copy that a job has put into each chain of ordered deliveries. Copies
// go to the job's event group. Dead letters stay in theirs, and those of a group that the
// account has left go first, so they wait here until the copies before them have ended.
// It holds at most twice the copies that are pending, which Options.Room limits.
type ahead struct {
	last  map[chain]string // ids of deliveries
	prune int              // at this size
}

// chain is a STRICT profile, or an ordering key of a KEY profile.
type chain struct{ profileID, key string }

// chainOf reports false if the deliveries of an event to a profile are not ordered.
func (r *runner) chainOf(profileID string, e *event.Event) (c chain, ordered bool, err error) {
	if profileID == "" {
		return c, false, nil
	}
	p, err := r.s.o.Profile(r.job.Account, profileID)
	if p.Ordering == model.OrderingKey {
		return chain{profileID, e.OrderingKey}, e.OrderingKey != "", nil
	}
	return chain{profileID: profileID}, p.Ordering == model.OrderingStrict, unless(err, model.CodeNotFound)
}

// noteAhead remembers the copies of a step that was committed.
func (r *runner) noteAhead(events []outbox.ResentEvent) error {
	if r.group == 0 || r.job.Filter.CatchesUp() { // no group comes before it, or it replays no dead letters
		return nil
	}
	a := &r.ahead
	if a.last == nil {
		a.last = map[chain]string{}
	}
	for i := range events {
		for _, x := range events[i].Copies {
			c, ordered, err := r.chainOf(x.Target.ProfileID, &events[i].Event)
			if err != nil {
				return err
			}
			if ordered {
				a.last[c] = x.Target.DeliveryID
			}
		}
	}
	if len(a.last) >= max(minAhead, a.prune) {
		maps.DeleteFunc(a.last, func(_ chain, id string) bool {
			waits, err := r.waits(id)
			return err == nil && !waits
		})
		a.prune = 2 * len(a.last)
	}
	return nil
}

// overtakes reports whether one of ds is a dead letter that would be sent before a copy
// of an older event.
func (r *runner) overtakes(rec *event.Record, ds []event.Delivery) (bool, error) {
	for i := 0; i < len(ds) && len(r.ahead.last) > 0; i++ {
		held, ok, err := r.s.o.Outbox.Delivery(rec.Account, ds[i].DeliveryID)
		if err != nil {
			return false, err
		}
		if !ok || held.Status != event.StatusDead || held.Group >= r.group {
			continue
		}
		c, ordered, err := r.chainOf(ds[i].ProfileID, &rec.Event)
		if err != nil {
			return false, err
		}
		if id := r.ahead.last[c]; ordered && id != "" {
			if waits, err := r.waits(id); waits || err != nil {
				return waits, err
			}
		}
	}
	return false, nil
}

func (r *runner) waits(deliveryID string) (bool, error) {
	held, ok, err := r.s.o.Outbox.Delivery(r.job.Account, deliveryID)
	return ok && !held.Status.Final(), err
}
