package publish

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
)

const (
	// tallyRetry is the pause before a Tally is proposed again.
	tallyRetry = 100 * time.Millisecond
	// tallyGrace is how long a node that stops goes on proposing.
	tallyGrace = time.Second
)

// tally counts the events without deliveries, which no Accept carries, by proposing Tally commands to the
// first event group. A command is repeated until it is answered, so every event that is added gets
// counted, and can safely be subtracted again.
//
// INV publish-unmatched-counted: such events are in the usage if their request succeeds. If it fails they
// are not, unless the node dies before it has subtracted them.
type tally struct {
	node    string
	groups  *outbox.Set
	now     func() time.Time
	more    chan struct{} // has a value while next is not nil
	begun   chan struct{} // closed when this node has applied the first command
	stopped chan struct{} // closed when run has ended

	mu   sync.Mutex
	next *tallyBatch
}

// tallyBatch collects the counts that are added while the previous batch is being proposed.
type tallyBatch struct {
	of      map[accountDay]outbox.Tallied
	counted chan struct{}
}

type accountDay struct {
	account string
	day     time.Time
}

// add counts events that were received at the given time; with sign -1, it subtracts them. The returned
// channel is closed when the change is committed.
func (t *tally) add(es []*event.Event, at time.Time, sign int) <-chan struct{} {
	day := at.UTC().Truncate(24 * time.Hour)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.next == nil {
		t.next = &tallyBatch{map[accountDay]outbox.Tallied{}, make(chan struct{})}
		t.more <- struct{}{} // it has room: take empties both
	}
	for _, e := range es {
		k := accountDay{e.Account, day}
		sum, known := t.next.of[k]
		if !known || at.Before(sum.At) {
			sum.Account, sum.At = e.Account, at
		}
		sum.Events += sign
		if e.Channel == event.ChannelOperator {
			sum.System += sign
		} else if sign > 0 {
			sum.Last = e.ID
		}
		t.next.of[k] = sum
	}
	return t.next.counted
}

// take waits for the next batch. It returns nil if ctx has ended and no batch is left.
func (t *tally) take(ctx context.Context) *tallyBatch {
	select {
	case <-t.more:
	case <-ctx.Done():
		if len(t.more) == 0 {
			return nil
		}
		<-t.more
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.next
	t.next = nil
	return r
}

// run proposes batches until ctx ends, and the remaining ones for up to tallyGrace after that.
func (t *tally) run(ctx context.Context) {
	defer close(t.stopped)
	proposing, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	defer giveUp()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(tallyGrace, giveUp) })()
	c := &outbox.Tally{NodeID: t.node, Sender: rand.Uint64()} //nolint:gosec // it only has to differ from others
	if !t.propose(proposing, c) {                             // so the other nodes know that the previous process is over
		return
	}
	close(t.begun)
	for r := t.take(ctx); r != nil; r = t.take(ctx) {
		for _, a := range r.of {
			if c.Entries = append(c.Entries, a); len(c.Entries) == outbox.MaxTally && !t.propose(proposing, c) {
				return
			}
		}
		if len(c.Entries) > 0 && !t.propose(proposing, c) {
			return
		}
		close(r.counted)
	}
}

// Begun waits until the first event group knows that this node's previous process has ended. Run must
// be running.
func (p *Publisher) Begun(ctx context.Context) error {
	select {
	case <-p.tally.begun:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// propose repeats c until it is committed, and then clears its entries. It returns false if ctx ends
// first.
func (t *tally) propose(ctx context.Context, c *outbox.Tally) bool {
	for c.Number++; ; {
		c.At = t.now()
		if _, _, err := t.groups.Proposer(0).Propose(ctx, outbox.Encode(c)); err == nil {
			c.Entries = c.Entries[:0]
			return true
		}
		if !job.Sleep(ctx, tallyRetry) {
			return false
		}
	}
}

// commit proposes a request to its event groups, and counts its events without deliveries at the same
// time.
func (p *Publisher) commit(ctx context.Context, q *matched) error {
	//mutant:unmatched-counted-locally
	if len(q.unmatched) == 0 {
		return p.judge(ctx, q)
	}
	now := cmp.Or(q.unmatched[0].ReceivedAt, p.opts.Now())
	counted := p.tally.add(q.unmatched, now, 1)
	err := p.judge(ctx, q)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
		defer cancel()
		select {
		case <-counted:
		case <-p.tally.stopped:
			err = errStopping
		case <-ctx.Done():
			err = unavailable("no quorum has confirmed the events in time")
		}
		if q.stored { // an error would make the client send the others again
			err = nil
		}
	}
	if err != nil {
		p.tally.add(q.unmatched, now, -1)
		return err
	}
	var counts []outbox.Acceptance
	for _, e := range q.unmatched {
		counts = outbox.Count(counts, e)
	}
	p.accepted(counts)
	return nil
}
