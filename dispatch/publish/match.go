package publish

import (
	"encoding/binary"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/model"
)

// matched is a request with the deliveries of its events.
type matched struct {
	receipts   []event.Receipt // final for what is not proposed
	propose    *proposal
	deliveries int // new ones, so far
	// stored: an event group has accepted some of the events, or may have.
	stored bool
	// repeats maps an event of the request to the earlier one that it repeats.
	repeats map[int]int
}

// match determines the deliveries of every event of a request.
//
// INV publish-one-snapshot: the targets of a request and the config index they
// are proposed with come from one snapshot of the index. INV
// publish-one-delivery-per-profile: one delivery per distinct profile, which
// names all subscriptions that matched.
func (p *Publisher) match(s *sifted) (*matched, error) {
	es, table := s.events, s.table
	now := time.Now()
	q := &matched{
		receipts: make([]event.Receipt, len(es)),
		propose:  &proposal{configIndex: table.ConfigIndex(), since: now, events: p.requestEvents.Get(len(es)), at: make([]int, 0, len(es))},
	}
	known := givenIDs{}
	var found []index.Target
	targets := 0
	for i, e := range es {
		q.receipts[i] = event.Receipt{EventID: e.ID, Status: event.Accepted}
		e.ConfigIndex = table.ConfigIndex()
		a := outbox.AcceptedEvent{Event: *e}
		if s.setBack && p.covered(e) {
			a.Event.ReceivedAt = s.logged
		}
		if e.GivenID {
			identity := event.Identity(e)
			if first, same := known.add(i, e, identity); first != i {
				q.repeat(i, first, same)
				continue
			}
			a.Digest = identity
		}
		switch {
		case e.Suppressed():
		case e.Webhook != nil && e.Webhook.URL != "":
			a.Targets = []outbox.Target{newTarget(&a.Event, outbox.Target{URL: e.Webhook.URL, ContentType: e.Webhook.ContentType})}
		default:
			found = s.match(found[:0], e)
			if targets+len(found) > MaxTargets {
				return nil, tooLarge("the events of this request create more than %d deliveries", MaxTargets)
			}
			address(&a, table, found)
		}
		targets += len(a.Targets)
		q.propose.at = append(q.propose.at, i)
		q.propose.events = append(q.propose.events, a)
		if q.propose.bytes += commandSize(&a); q.propose.bytes > MaxRequestBytes {
			return nil, tooLarge("the events of this request and their deliveries exceed %d bytes", MaxRequestBytes)
		}
	}
	return q, nil
}

// covered reports whether an erasure might select a new event if that were backdated. The history
// applies erasures for a while after their end.
//
// INV publish-backdated-not-erased: such an event keeps log time, which is after the erasure's cutoff.
func (p *Publisher) covered(e *event.Event) bool {
	hidden, err := p.opts.Groups.Hidden(e, e.ReceivedAt)
	return hidden || err != nil || p.opts.Censors(e, e.ReceivedAt)
}

func (q *matched) repeat(i, first int, same bool) {
	if q.repeats == nil {
		q.repeats = map[int]int{}
	}
	q.repeats[i] = first
	q.receipts[i].Status, q.receipts[i].Conflict = event.Duplicate, !same
}

// complete fills in the receipts from an event group's answer.
func (q *matched) complete(s *proposal, results []outbox.Result) {
	for j, r := range results {
		i := s.at[j]
		q.receipts[i].Status, q.receipts[i].Deliveries = r.Status, r.Deliveries
		if r.Status == event.Accepted {
			q.deliveries += r.Deliveries
			q.stored = true
		}
	}
}

func newTarget(e *event.Event, t outbox.Target) outbox.Target {
	t.DeliveryID = newDeliveryID(e.ReceivedAt)
	t.Partition = partition.Of(e.Account, t.Destination())
	return t
}

// newDeliveryID returns a UUIDv7 whose time is that of its event, which look-ups and resends rely on.
// Package uuid reads the machine's clock, and stays at the latest time that it has ever read.
func newDeliveryID(received time.Time) string {
	id := uuid.Must(uuid.NewV7()) // fails only without randomness, which never happens
	if !received.IsZero() && time.Unix(id.Time().UnixTime()).Sub(received).Abs() > time.Second/2 {
		copy(id[:6], binary.BigEndian.AppendUint64(nil, uint64(received.UnixMilli()))[2:])
	}
	return id.String()
}

// givenIDs maps the ids that the client gave in one request to the first event
// with each.
type givenIDs map[givenID]firstOf

type givenID struct{ account, id string }

type firstOf struct {
	at       int
	identity [32]byte
}

// add returns where the id was first seen, and whether with the same content.
func (g givenIDs) add(i int, e *event.Event, identity [32]byte) (first int, same bool) {
	k := givenID{e.Account, e.ID}
	if f, known := g[k]; known {
		return f.at, f.identity == identity
	}
	g[k] = firstOf{i, identity}
	return i, true
}

func tooLarge(format string, limit int) error {
	return model.Errorf(model.CodeTooLarge, format+"; split the request", limit)
}

const (
	// Upper bounds for the fixed part of an event and of a target in a command,
	// and for the length before a string.
	eventOverhead  = 160
	targetOverhead = 32
	stringOverhead = 3
)

// commandSize is an upper bound for the size of an event in a command.
func commandSize(a *outbox.AcceptedEvent) int {
	e := &a.Event
	n := eventOverhead + len(e.Payload) + len(e.Account) + len(e.ID) + len(e.Channel) + len(e.Name) + len(e.Format) +
		len(e.ApplicationID) + len(e.EntityID) + len(e.CallsConfigurationID) + len(e.Resource) + len(e.User) + len(e.OrderingKey) +
		3*stringOverhead + len(e.CloudEventID) + len(e.Trace.Parent) + len(e.Trace.State)
	n += len(a.Undecided) * (2*stringOverhead + outbox.MaxFailureError)
	if e.Webhook != nil {
		n += len(e.Webhook.URL) + len(e.Webhook.ContentType)
	}
	for i := range a.Targets {
		t := &a.Targets[i]
		n += targetOverhead + len(t.DeliveryID) + len(t.ProfileID) + len(t.URL) + len(t.ContentType)
		for _, s := range t.Matched() {
			n += stringOverhead + len(s)
		}
		for _, s := range t.Groups {
			n += stringOverhead + len(s)
		}
	}
	return n
}
