package archive

import (
	"cmp"
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/peercall"
)

const (
	methodAttempts = "archive.attempts"
	// maxAttempts is how many attempts a line has: the last ones.
	maxAttempts = 100
	// maxAsked is how many deliveries one question names. With maxAttempts it bounds the answer.
	maxAsked = 64
)

// ending names the attempts of a delivery up to one of its ends; a replay goes on after it.
type ending struct {
	Account    string    `json:"account"`
	EventID    string    `json:"eventId"`
	AcceptedAt time.Time `json:"acceptedAt"`
	DeliveryID string    `json:"deliveryId"`
	Last       int       `json:"last,omitzero"` // the number of the last attempt; 0: it ended without one
	At         time.Time `json:"at"`
}

func (e *ending) has(a *event.Attempt) bool {
	// The requests of a batch that is split share a number.
	return a.Attempt < e.Last || (e.Last == 0 || a.Attempt == e.Last) && !a.At.After(e.At)
}

// attempts returns those of each delivery that ends in the batch. Earlier ones lie in other
// segments, or on the nodes that delivered to the destination before.
func (w *writer) attempts(ctx context.Context, batch []history.Stored) ([][]event.Attempt, error) {
	all := make([][]event.Attempt, len(batch))
	var open []int
	endingOf := func(i int) ending {
		r := &batch[i]
		e := ending{Account: r.Event.Account, EventID: r.Event.ID, AcceptedAt: r.Entry.AcceptedAt, DeliveryID: r.Entry.DeliveryID, At: r.Made}
		if r.Entry.Attempt != nil {
			e.Last, e.At = r.Entry.Attempt.Attempt, r.Entry.Attempt.At
		}
		return e
	}
	whole := func(i int) bool {
		last := endingOf(i).Last
		if last == 1 { // nearly all: they cost no lookup
			return true
		}
		numbers := slices.CompactFunc(slices.Clone(all[i]), func(x, y event.Attempt) bool { return x.Attempt == y.Attempt })
		return last > 0 && len(numbers) >= min(last, maxAttempts)
	}
	local := lookups{Archive: w.Archive}
	for i := range batch {
		entry := &batch[i].Entry
		if !entry.Status.Final() {
			continue
		}
		if entry.Attempt != nil {
			all[i] = []event.Attempt{*entry.Attempt}
		}
		if !whole(i) {
			earlier, err := local.earlier(endingOf(i))
			if err != nil {
				return nil, err
			}
			all[i] = merge(all[i], earlier)
			if !whole(i) {
				open = append(open, i)
			}
		}
	}
	for asked := range slices.Chunk(open, maxAsked) {
		question := make([]ending, len(asked))
		for j, i := range asked {
			question[j] = endingOf(i)
		}
		asking, cancel := context.WithTimeout(ctx, askTimeout)
		unreachable := peercall.Gather(asking, w.o.Caller, w.peers, methodAttempts, question, func(answer [][]event.Attempt) {
			for j, earlier := range answer[:min(len(answer), len(asked))] {
				all[asked[j]] = merge(all[asked[j]], earlier)
			}
		})
		cancel()
		w.peers = slices.DeleteFunc(w.peers, func(id string) bool { return slices.Contains(unreachable, id) })
	}
	return all, nil
}

// merge returns the last attempts of both lists in order, each once. One that a holder has erased stays so.
func merge(a, b []event.Attempt) []event.Attempt {
	order := func(x, y event.Attempt) int {
		return cmp.Or(cmp.Compare(x.Attempt, y.Attempt), x.At.Compare(y.At), cmp.Compare(x.NodeID, y.NodeID))
	}
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y event.Attempt) int {
		return cmp.Or(order(x, y), cmp.Compare(len(x.Response)+len(x.Error), len(y.Response)+len(y.Error)))
	})
	all = slices.CompactFunc(all, func(x, y event.Attempt) bool { return order(x, y) == 0 })
	return all[max(0, len(all)-maxAttempts):]
}

// lookups reads the history of this node. It keeps the last event, whose deliveries often end together.
type lookups struct {
	*Archive
	last event.Record
}

// earlier returns the attempts that this node knows of.
func (l *lookups) earlier(e ending) (found []event.Attempt, err error) {
	if l.last.ID != e.EventID || l.last.Account != e.Account || !l.last.AcceptedAt.Equal(e.AcceptedAt) {
		if l.last, _, err = l.o.Attempts.LookupAt(e.Account, e.EventID, e.AcceptedAt); err != nil {
			return nil, err
		}
	}
	for i := range l.last.Deliveries {
		if l.last.Deliveries[i].DeliveryID != e.DeliveryID {
			continue
		}
		for _, a := range l.last.Deliveries[i].Attempts {
			if !e.has(&a) {
				continue
			}
			a.RequestHeaders, a.ResponseHeaders = nil, nil
			if !l.o.Payloads {
				a.Erase()
			}
			found = append(found, a)
		}
	}
	return merge(found, nil), nil
}

// serveAttempts answers methodAttempts.
func (a *Archive) serveAttempts(ctx context.Context, question []ending) ([][]event.Attempt, error) {
	if err := a.o.Ready(ctx); err != nil {
		return nil, err
	}
	local, answer := lookups{Archive: a}, make([][]event.Attempt, min(len(question), maxAsked))
	for i := range answer {
		found, err := local.earlier(question[i])
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		answer[i] = found
	}
	return answer, nil
}
