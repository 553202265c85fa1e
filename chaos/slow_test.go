//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/dispatchtest"
)

// customers makes n accounts with each subscriptions to a URL, and returns their keys.
func (c *cluster) customers(ctx context.Context, prefix string, n, each int, url string) []string {
	c.tb.Helper()
	keys := make([]string, n)
	var makers errgroup.Group
	makers.SetLimit(16)
	for i := range n {
		makers.Go(func() (err error) {
			keys[i] = c.account(ctx, fmt.Sprint(prefix, i))
			for k := 0; k < each && err == nil; k++ {
				id := fmt.Sprint("s", k)
				err = c.as(ctx, keys[i], http.MethodPost, c.nodes[0], "/subscriptions/1/subscription/SMS", map[string]any{
					"subscriptionId": id, "events": []string{"DELIVERY"},
					"profile": map[string]any{"profileId": id, "webhook": map[string]any{"notifyUrl": url}},
				}, nil)
			}
			return err
		})
	}
	if err := makers.Wait(); err != nil {
		c.tb.Fatal(err)
	}
	return keys
}

// TestChaosSlowKill kills a node while thousands of deliveries wait for their answers. Those that
// the node had in flight arrive again, under the same webhook-id, and hardly any others.
func TestChaosSlowKill(t *testing.T) {
	const (
		accounts, perPost = 1000, 100
		postEvery         = 100 * time.Millisecond
		answerAfter       = 6 * time.Second
		killAfter         = 140 // posts
	)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	c, recv := newCluster(t), newCountingReceiver(t)
	var mu sync.Mutex
	var arrivals []dispatchtest.Arrival
	recv.Always(dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer {
		answer := recv.take(a)
		answer.Delay = answerAfter
		mu.Lock()
		defer mu.Unlock()
		arrivals = append(arrivals, a)
		return answer
	}})
	c.customers(ctx, "c", accounts, 1, recv.URL)
	victim, err := c.Leader(ctx)
	if err != nil {
		t.Fatal(err)
	}
	tick := time.NewTicker(postEvery)
	defer tick.Stop()
	for post := range killAfter {
		<-tick.C
		events := make([]map[string]any, perPost)
		for i := range events {
			n := post*perPost + i
			events[i] = map[string]any{"accountId": fmt.Sprint("c", n%accounts), "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"n": n}}
		}
		if err := c.call(ctx, http.MethodPost, victim, "/events/1/events", events, nil); err != nil {
			t.Fatal(err)
		}
	}
	killed := time.Now()
	victim.Kill()
	for _, n := range c.nodes {
		for n != victim {
			m, err := n.Metrics(ctx)
			if err != nil {
				t.Fatal(err)
			}
			if m.Sum("belfry_outbox_pending") == 0 {
				break
			}
			<-tick.C
		}
	}

	mu.Lock()
	defer mu.Unlock()
	recv.mu.Lock()
	defer recv.mu.Unlock()
	first, open, repeated, answered := map[string]time.Time{}, 0, 0, 0
	for _, a := range arrivals {
		id := a.Header.Get("webhook-id")
		at, again := first[id]
		switch {
		case again && at.Add(answerAfter).Before(killed.Add(-time.Second)):
			t.Errorf("%s arrived again, though it was answered %v before the kill", id, killed.Sub(at.Add(answerAfter)))
		case again && at.Add(answerAfter).Before(killed):
			repeated, answered = repeated+1, answered+1
		case again:
			repeated++
		case a.At.Before(killed) && a.At.Add(answerAfter).After(killed):
			open++
		}
		first[id] = a.At
	}
	t.Logf("%d requests in flight on three nodes at the kill; %d arrived again, with %d events; %d of these requests had been answered",
		open, repeated, recv.again, answered)
	if lost := killAfter*perPost - recv.distinct; lost > 0 || recv.renamed > 0 || recv.again == 0 || recv.again > dispatch.DefaultMaxUnsettled {
		t.Errorf("%d events are lost, %d arrived again, %d of them under another webhook-id", lost, recv.again, recv.renamed)
	}
}

// TestChaosBeyondSlots measures how long events of ten healthy accounts take while more
// destinations hang than there are slots: when those belong to a few accounts, and when each has its own.
func TestChaosBeyondSlots(t *testing.T) {
	const (
		slots, hanging = 128, 600 // of each node; of all three
		timeout        = 10 * time.Second
	)
	for _, accounts := range []int{10, hanging} {
		t.Run(fmt.Sprint(accounts), func(t *testing.T) {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
			defer cancel()
			c, hook := newCluster(t, fmt.Sprint("--delivery-slots=", slots)), newStopwatch(t)
			keys := c.customers(ctx, "fine", healthyAccounts, 1, hook.URL+"/in")
			c.customers(ctx, "hog", accounts, hanging/accounts, hook.URL+"/hang")
			show := func(when string, took time.Duration) []time.Duration {
				ds := c.latencies(ctx, hook, keys, time.After(took))
				t.Logf("%s: p50 %v, p99 %v (%d events)", when, quantile(ds, .5), quantile(ds, .99), len(ds))
				return ds
			}
			show("alone", timeout/5)
			events := make([]map[string]any, accounts)
			for i := range events {
				events[i] = map[string]any{"accountId": fmt.Sprint("hog", i), "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}}
			}
			if err := c.call(ctx, http.MethodPost, c.nodes[0], "/events/1/events", events, nil); err != nil {
				t.Fatal(err)
			}
			onset := show("while they begin to hang", timeout)
			later := show("after the first timeout", timeout)
			// A hanging request cannot return its slot: where more accounts hang than there are slots, all wait for a timeout.
			if accounts < slots && quantile(onset, .99) > timeout/2 || quantile(later, .5) > timeout/2 {
				t.Error("healthy accounts wait for the timeouts of others")
			}
		})
	}
}
