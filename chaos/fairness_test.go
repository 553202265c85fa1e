//go:build chaos

package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
)

const (
	healthyAccounts = 10
	hangingHooks    = 1000
	// fairnessRun is how long each of the two measurements takes, and
	// fairnessGap the time between two events of one healthy account.
	fairnessRun = 40 * time.Second
	fairnessGap = 50 * time.Millisecond
)

// account makes an account with a key for everything that concerns events.
func (c *cluster) account(ctx context.Context, id string) (key string) {
	c.tb.Helper()
	var made struct {
		Key string `json:"key"`
	}
	err := c.call(ctx, http.MethodPost, c.nodes[0], "/accounts/1/accounts", map[string]any{"accountId": id}, nil)
	if err == nil {
		err = c.call(ctx, http.MethodPost, c.nodes[0], "/accounts/1/accounts/"+id+"/keys",
			map[string]any{"scopes": []string{"subscriptions:manage", "events:write", "events:read"}}, &made)
	}
	if err != nil {
		c.tb.Fatal(err)
	}
	return made.Key
}

// stopwatch is a webhook that measures, from the time in the payload to the
// arrival at /in; nothing else is answered.
type stopwatch struct {
	*dispatchtest.Receiver
	mu   sync.Mutex
	late []time.Duration
	hung map[string]int // requests that were not answered, by path
}

func newStopwatch(tb testing.TB) *stopwatch {
	tb.Helper()
	s := &stopwatch{Receiver: dispatchtest.New(tb, dispatchtest.Options{Forget: true}), hung: map[string]int{}}
	s.Always(dispatchtest.Answer{By: s.measure})
	return s
}

func (s *stopwatch) measure(a dispatchtest.Arrival) dispatchtest.Answer {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a.Path != "/in" {
		s.hung[a.Path]++
		return dispatchtest.Answer{Hang: true}
	}
	var body struct {
		Results []struct {
			At int64 `json:"at"`
		} `json:"results"`
	}
	if err := json.Unmarshal(a.Body, &body); err != nil {
		return dispatchtest.Answer{Status: http.StatusBadRequest}
	}
	for _, e := range body.Results {
		s.late = append(s.late, a.At.Sub(time.Unix(0, e.At)))
	}
	return dispatchtest.Answer{}
}

// until waits until done holds, which is called under the lock, or ctx ends.
func (s *stopwatch) until(ctx context.Context, done func() bool) {
	s.Until(ctx, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return done()
	})
}

// take returns what was measured since the last call, in order.
func (s *stopwatch) take() []time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.late
	s.late = nil
	slices.Sort(out)
	return out
}

// latencies posts events of the accounts with these keys in turns until stop, and returns how long they took to arrive.
func (c *cluster) latencies(ctx context.Context, hook *stopwatch, keys []string, stop <-chan time.Time) []time.Duration {
	hook.take()
	var senders sync.WaitGroup
	tick := time.NewTicker(fairnessGap / healthyAccounts)
	defer tick.Stop()
	sent := 0
	for n := 0; ; n++ {
		select {
		case <-tick.C:
			sent++
			senders.Go(func() {
				var answer any
				in := map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"at": time.Now().UnixNano()}}
				if err := c.as(ctx, keys[n%len(keys)], http.MethodPost, c.nodes[n%3], "/events/1/events", in, &answer); err != nil {
					c.tb.Error(err)
				}
			})
			continue
		case <-stop:
		}
		senders.Wait()
		last, cancelLast := context.WithTimeout(ctx, 30*time.Second)
		defer cancelLast()
		hook.until(last, func() bool { return len(hook.late) >= sent })
		return hook.take()
	}
}

// quantile is that of sorted durations.
func quantile(ds []time.Duration, q float64) time.Duration {
	return ds[int(q*float64(len(ds)-1))].Round(10 * time.Microsecond)
}

// TestChaosFairness measures, in one run, how long events of ten healthy
// accounts take from the moment they are posted: alone, while an account gets
// 20,000 deliveries to a thousand destinations at once, and beside these when
// all of them hang.
func TestChaosFairness(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	c := newCluster(t)
	hook := newStopwatch(t)
	subscription := func(id, url string) map[string]any {
		return map[string]any{
			"subscriptionId": id, "events": []string{"DELIVERY"},
			"profile": map[string]any{"profileId": id, "webhook": map[string]any{"notifyUrl": url}},
		}
	}
	const path = "/subscriptions/1/subscription/SMS"
	var keys []string
	for i := range healthyAccounts {
		key := c.account(ctx, fmt.Sprintf("fine%d", i))
		keys = append(keys, key)
		if err := c.as(ctx, key, http.MethodPost, c.nodes[0], path, subscription("hook", hook.URL+"/in"), nil); err != nil {
			t.Fatal(err)
		}
	}
	hog := c.account(ctx, "hog")
	var makers sync.WaitGroup
	for worker := range 8 {
		makers.Go(func() {
			for i := worker; i < hangingHooks; i += 8 {
				id := fmt.Sprintf("hang%d", i)
				if err := c.as(ctx, hog, http.MethodPost, c.nodes[0], path, subscription(id, hook.URL+"/"+id), nil); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	makers.Wait()

	measure := func(stop <-chan time.Time) []time.Duration { return c.latencies(ctx, hook, keys, stop) }
	alone := measure(time.After(fairnessRun))
	var backlog []map[string]any
	for range 10 {
		backlog = append(backlog, map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	}
	allHang := make(chan time.Time)
	go func() {
		defer close(allHang)
		for range 2 {
			if err := c.as(ctx, hog, http.MethodPost, c.nodes[0], "/events/1/events", backlog, nil); err != nil {
				t.Error(err)
			}
		}
		hook.until(ctx, func() bool { return len(hook.hung) == hangingHooks })
	}()
	onset := measure(allHang)
	beside := measure(time.After(fairnessRun))
	hook.mu.Lock()
	hung := 0
	for _, n := range hook.hung {
		hung += n
	}
	hook.mu.Unlock()
	p := quantile
	for _, q := range []float64{0.5, 0.9, 0.99} {
		t.Logf("p%.0f from the post to the arrival: %v alone (%d events), %v beside %d destinations that hang (%d events, %d hanging requests): ratio %.2f",
			100*q, p(alone, q), len(alone), p(beside, q), hangingHooks, len(beside), hung, float64(p(beside, q))/float64(p(alone, q)))
		t.Logf("p%.0f until all of them hung: %v (%d events)", 100*q, p(onset, q), len(onset))
	}
	if len(beside) < len(alone)*9/10 {
		t.Errorf("%d events arrived beside the account that hangs, %d alone", len(beside), len(alone))
	}
}
