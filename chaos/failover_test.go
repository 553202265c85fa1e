//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"example.com/belfry/chaos/process"
)

// kills is how often the leader dies in TestChaosFailover.
const kills = 20

// load writes without a pause through whichever node answers and remembers
// what was acknowledged.
type load struct {
	c    *cluster
	name string
	// unique gives every try a number of its own. A try that was not
	// acknowledged may still take effect, later than its successors.
	unique bool
	// write makes the n-th write through one node; nil means acknowledged.
	write func(ctx context.Context, p *process.Node, n int) error

	mu    sync.Mutex
	acked []int
	// next is closed by the first acknowledgement of a write that began
	// after mark was set.
	mark time.Time
	next chan time.Time
}

// after returns a channel that delivers the moment of the first
// acknowledgement of a write that began after now.
func (l *load) after(now time.Time) <-chan time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mark, l.next = now, make(chan time.Time, 1)
	return l.next
}

func (l *load) run(ctx context.Context) {
	for n, i := 0, 0; ctx.Err() == nil; i++ {
		p := l.c.nodes[i%len(l.c.nodes)]
		begin := time.Now()
		// A write has 500 ms: a client that waits for a dead connection
		// measures its own patience, not the failover.
		wctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
		err := l.write(wctx, p, n)
		cancel()
		if err != nil {
			if l.unique {
				n++
			}
			continue
		}
		end := time.Now()
		l.mu.Lock()
		l.acked = append(l.acked, n)
		if l.next != nil && begin.After(l.mark) {
			l.next <- end
			l.next = nil
		}
		l.mu.Unlock()
		n++
	}
}

// TestChaosFailover kills the leader of three processes again and again under
// load. Every acknowledged event must arrive, the last acknowledged config
// write must be there, and the figures for BENCH.md are printed.
func TestChaosFailover(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	defer cancel()
	c := newCluster(t)
	recv := newCountingReceiver(t)
	create := map[string]any{
		"subscriptionId": "dlr", "events": []string{"DELIVERY"},
		"profile": map[string]any{"profileId": "hook", "webhook": map[string]any{"notifyUrl": recv.URL}},
	}
	if err := c.call(ctx, http.MethodPost, c.nodes[0], "/subscriptions/1/subscription/SMS", create, nil); err != nil {
		t.Fatal(err)
	}
	config := map[string]any{"profileId": "register", "webhook": map[string]any{"notifyUrl": recv.URL}}
	if err := c.call(ctx, http.MethodPost, c.nodes[0], "/subscriptions/1/profiles", config, nil); err != nil {
		t.Fatal(err)
	}

	writes := &load{c: c, name: "config", unique: true, write: func(ctx context.Context, p *process.Node, n int) error {
		return c.call(ctx, http.MethodPut, p, "/subscriptions/1/profiles/register",
			map[string]any{"headers": map[string]string{"X-N": strconv.Itoa(n)}}, nil)
	}}
	events := &load{c: c, name: "events", write: func(ctx context.Context, p *process.Node, n int) error {
		id := fmt.Sprintf("m-%d", n)
		return c.call(ctx, http.MethodPost, p, "/events/1/events", map[string]any{
			"eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"n": n},
		}, nil)
	}}
	loadCtx, stopLoad := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { writes.run(loadCtx) })
	wg.Go(func() { events.run(loadCtx) })

	var toWrite, toAccept []time.Duration
	for i := range kills {
		victim, err := c.Leader(ctx)
		if err != nil {
			t.Fatal(err)
		}
		killedAt := time.Now()
		victim.Kill()
		w, e := writes.after(killedAt), events.after(killedAt)
		for range 2 {
			select {
			case at := <-w:
				toWrite, w = append(toWrite, at.Sub(killedAt)), nil
			case at := <-e:
				toAccept, e = append(toAccept, at.Sub(killedAt)), nil
			case <-ctx.Done():
				t.Fatalf("kill %d: no acknowledgement afterwards", i)
			}
		}
		c.restart(ctx, victim)
	}
	stopLoad()
	wg.Wait()

	lost := 0
	drain, cancelDrain := context.WithTimeout(ctx, 3*time.Minute)
	defer cancelDrain()
	for _, n := range events.acked {
		if !recv.Until(drain, func() bool { return recv.has(n) }) {
			lost++
		}
	}

	var got struct {
		Headers map[string]string `json:"headers"`
	}
	if err := c.call(ctx, http.MethodGet, c.nodes[1], "/subscriptions/1/profiles/register", nil, &got); err != nil {
		t.Fatal(err)
	}
	last := writes.acked[len(writes.acked)-1]
	if n, err := strconv.Atoi(got.Headers["X-N"]); err != nil || n < last && slices.Contains(writes.acked, n) {
		t.Errorf("the register holds %q, but write %d was acknowledged", got.Headers["X-N"], last)
	}
	if lost > 0 {
		t.Errorf("%d of %d acknowledged events never arrived", lost, len(events.acked))
	}
	report(t, "next accepted config write", toWrite)
	report(t, "next 202", toAccept)
	t.Logf("acknowledged: %d config writes, %d events; lost: %d; arrived: %d distinct, %d duplicates",
		len(writes.acked), len(events.acked), lost, recv.distinct, recv.again)
}

func report(t *testing.T, what string, ds []time.Duration) {
	t.Helper()
	slices.Sort(ds)
	t.Logf("%s after kill -9 of the leader, %d kills: p50 %v, p99 %v, max %v",
		what, len(ds), ds[len(ds)/2], ds[min(len(ds)-1, len(ds)*99/100)], ds[len(ds)-1])
}
