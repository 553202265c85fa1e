package dispatch

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
)

// heldCommands is an event group that answers when the test says so.
type heldCommands struct {
	mu      sync.Mutex
	answers []chan struct{} // of all commands so far
}

func (h *heldCommands) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	c, err := outbox.Decode(cmd)
	if err != nil {
		return 0, nil, err
	}
	answer := make(chan struct{})
	h.mu.Lock()
	h.answers = append(h.answers, answer)
	h.mu.Unlock()
	select {
	case <-answer:
		return 1, outbox.EncodeVerdicts(slices.Repeat([]outbox.Verdict{outbox.Settled}, len(c.(*outbox.Settle).Settlements))), nil
	case <-ctx.Done():
		return 0, nil, ctx.Err()
	}
}

// Only a finding of an ordered lane overlaps a slow commit, up to maxOverlap commands, and the
// answers keep their order.
func TestSettle_overlap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		group := &heldCommands{}
		var answered []string // under group.mu
		s := &settler{
			proposer: group, recorder: &report.Recorder{},
			metrics: NewMetrics(prometheus.NewRegistry()), now: time.Now, in: make(chan finding, 10), hurry: make(chan struct{}, 1),
			done: func(g settledGroup) {
				group.mu.Lock()
				defer group.mu.Unlock()
				for _, x := range g.settlements {
					answered = append(answered, x.DeliveryID)
				}
			},
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		left := make(chan int)
		go func() { left <- s.run(ctx) }()
		send := func(id string, chained bool) {
			s.send(finding{outcomeSet: outcomeSet{settlements: []outbox.Settlement{{DeliveryID: id, Status: event.StatusDelivered}}}, patient: !chained, chained: chained})
		}
		after := func(d time.Duration, commands int, answers ...string) {
			t.Helper()
			pass(d)
			group.mu.Lock()
			defer group.mu.Unlock()
			if len(group.answers) != commands || !slices.Equal(answered, answers) {
				t.Fatalf("%d commands and answers for %v, want %d and %v", len(group.answers), answered, commands, answers)
			}
		}
		send("a", false)
		after(0, 1)
		send("b", false)
		after(time.Second, 1)
		send("c", true)
		after(0, 2)
		for n := 3; n <= maxOverlap; n++ {
			send("d", true)
			after(overlapAfter-1, n-1)
			after(1, n)
		}
		send("e", true)
		after(time.Second, maxOverlap)
		close(group.answers[1])
		after(time.Second, maxOverlap)
		close(group.answers[0])
		after(0, maxOverlap+1, "a", "b", "c")
		send("f", false)
		cancel()
		if n := <-left; n != maxOverlap {
			t.Errorf("%d settlements are left, want %d", n, maxOverlap)
		}
	})
}
