package outbox

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// peeked is a store with one lane.
type peeked struct {
	*driver
	store *Store
	key   LaneKey
}

func openPeeked(t *testing.T) *peeked {
	t.Helper()
	s := openTest(t, Options{Path: filepath.Join(t.TempDir(), "o.db"), MemoryBytes: 8 << 10, NoSync: true})
	return &peeked{driver: drive(t, s), store: s}
}

func (p *peeked) add(at time.Time, id string) {
	p.accept(at, event.Event{Account: "acme", ID: "e" + id, Payload: []byte(`{}`)}, 1, 0, id)
	d, _, _ := p.store.Delivery(id)
	p.key = LaneKey{d.Partition, "acme", d.Destination}
}

func (p *peeked) after(at Position, limit int) (ids []string, last Position) {
	qs, err := p.store.Peek(p.key, at, limit, 1<<20)
	if err != nil {
		p.t.Fatal(err)
	}
	for _, q := range qs {
		ids, at = append(ids, q.ID), q.Position
	}
	return ids, at
}

func (p *peeked) covered(by Position) []string {
	ds, err := p.store.Covered(p.key, by, 1<<20, 1<<20)
	if err != nil {
		p.t.Fatal(err)
	}
	return ids(ds)
}

// INV outbox-peek-gapless, against a plain list, while deliveries are parked, taken,
// resolved out of turn and replayed.
func TestPeek_model(t *testing.T) {
	t.Parallel()
	p, random := openPeeked(t), rand.New(rand.NewPCG(1, 2))
	var lane []string
	var cursor Position
	seen, mostParked := 0, 0
	for step := range 1200 {
		switch op, at := random.IntN(20), testEpoch.Add(time.Duration(step/3)); {
		case op < 8 || len(lane) == 0:
			lane = append(lane, fmt.Sprint("d", step))
			p.add(at, lane[len(lane)-1])
		case op < 15:
			i := random.IntN(len(lane))
			id := lane[i]
			lane = slices.Delete(lane, i, i+1)
			if i < seen {
				seen--
			}
			p.settle(at, Settlement{DeliveryID: id, Partition: p.key.Partition, Epoch: p.store.Claimed(p.key.Partition).Epoch, Status: event.StatusDead})
			if op < 10 {
				p.apply(&Revive{At: at, Account: "acme", IDs: []string{id}})
				lane = append(lane, id)
			}
		case op == 15:
			take(t, p.store, at, 1, 1<<20)
		default:
			var got []string
			if got, cursor = p.after(cursor, 1); !slices.Equal(got, lane[seen:min(seen+1, len(lane))]) {
				t.Fatalf("step %d: next is %v, want the first of %v", step, got, lane[seen:])
			}
			seen += len(got)
			if rest, _ := p.after(cursor, 1<<20); !slices.Equal(rest, lane[seen:]) || !slices.Equal(p.covered(cursor), lane[:seen]) {
				t.Fatalf("step %d: %v | %v, want %v | %v", step, p.covered(cursor), rest, lane[:seen], lane[seen:])
			}
		}
		_, parked := parkedNow(p.store)
		mostParked = max(mostParked, parked)
	}
	if mostParked < 20 {
		t.Errorf("at most %d deliveries were parked", mostParked)
	}
}

// A cluster that was restored from a backup gives old places to new events.
func TestPeek_positionFromBeforeARestore(t *testing.T) {
	t.Parallel()
	lost, restored := openPeeked(t), openPeeked(t)
	lost.add(testEpoch, "saved")
	lost.add(testEpoch.Add(time.Second), "lost")
	restored.add(testEpoch, "saved")
	restored.add(testEpoch.Add(time.Hour), "new")
	_, old := lost.after(Position{}, 10)
	if got := restored.covered(old); !slices.Equal(got, []string{"saved"}) {
		t.Errorf("it covers %v", got)
	}
	if got, _ := restored.after(old, 10); !slices.Equal(got, []string{"saved", "new"}) {
		t.Errorf("after it come %v", got)
	}
}
