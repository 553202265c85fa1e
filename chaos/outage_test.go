//go:build chaos

package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// TestChaosOutage has a webhook down for three million events, on three nodes with default settings, while another
// account is served. After the repair, every event that got 202 arrives.
func TestChaosOutage(t *testing.T) {
	t.Run("profile", func(t *testing.T) { testOutage(t, false) })
	t.Run("ownURLs", func(t *testing.T) { testOutage(t, true) })
}

// ownURLsMiB is the memory limit of the nodes when each event has its own URL.
const ownURLsMiB = 1024

func testOutage(t *testing.T, ownURLs bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Minute)
	defer cancel()
	o := process.Options{Direct: true}
	if ownURLs {
		o.Env = []string{fmt.Sprintf("GOMEMLIMIT=%dMiB", ownURLsMiB)}
	}
	c := openCluster(t, o)
	down, other := newCountingReceiver(t), newCountingReceiver(t)
	down.down.Store(true)
	c.subscribe(ctx, "SMS", "down", down.URL, nil)
	stopOther, peak := c.serveOther(ctx, other), c.watchMemory(ctx)

	began := time.Now()
	accepted, refused := c.offer(ctx, volume(t, 3_000_000), func(n int) string {
		own := ""
		if ownURLs {
			own = fmt.Sprintf(`"webhook":{"url":"%s/report?id=%d"},`, down.URL, n)
		}
		return fmt.Sprintf(`{"eventId":%q,"channel":"SMS","event":"DELIVERY",%s"payload":{"n":%d,"text":%q}}`, eventID("SMS", n), own, n, strings.Repeat("x", 200))
	})
	t.Logf("%d events accepted and %d refused in %v", accepted, refused, time.Since(began).Round(time.Second))

	down.down.Store(false)
	began = time.Now()
	if _, err := c.admin().StartReplay(ctx, client.ReplayRequest{All: true, Rate: event.MaxReplayRate}); err != nil {
		t.Fatal(err)
	}
	if err := down.until(ctx, accepted); err != nil {
		t.Fatalf("%v; %s", err, c.missing(ctx, down))
	}
	t.Logf("all arrived within %v of the repair; the other account's %d events did meanwhile", time.Since(began).Round(time.Second), stopOther())
	t.Logf("a node had at most %d MiB of its own", peak.Load()>>10)
	if crashes := c.Crashes(); len(crashes) > 0 || ownURLs && peak.Load()>>10 > ownURLsMiB {
		t.Errorf("a node has exceeded its memory or crashed: %v", crashes)
	}
}

// TestChaosDeadLetters measures what ten million dead letters cost a node: memory, disk, a restart, a backup, and the
// snapshot for a node that joins.
func TestChaosDeadLetters(t *testing.T) {
	letters := volume(t, 10_000_000)
	ctx, cancel := context.WithTimeout(t.Context(), 55*time.Minute)
	defer cancel()
	// A disabled profile collects half of the limits.
	c := openCluster(t, process.Options{Direct: true, Nodes: 1, Flags: []string{
		"--account-event-rate=1000000", fmt.Sprint("--max-dead-letters=", 2*letters+2), "--dead-letter-bytes=100GiB", "--attempt-log-bytes=1GiB",
	}})
	gone, n := dispatchtest.New(t, dispatchtest.Options{Forget: true}), c.nodes[0]
	gone.Always(dispatchtest.Answer{Status: http.StatusGone})
	c.subscribe(ctx, "SMS", "gone", gone.URL, nil)
	timed := func(what string, of *process.Node, f func() error) {
		t.Helper()
		began := time.Now()
		if err := f(); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		took := time.Since(began).Round(100 * time.Millisecond)
		m, errMetrics := of.Metrics(ctx)
		_, own, err := of.Memory()
		dead := int(m.Sum("belfry_outbox_dead_letters"))
		if err = errors.Join(err, errMetrics); err != nil || dead != letters {
			t.Fatalf("%s: %d dead letters of %d, %v", what, dead, letters, err)
		}
		t.Logf("%s: %v; %d MiB of its own, %.0f of them heap in use", what, took, own>>10, m.Sum("go_memstats_heap_inuse_bytes")/(1<<20))
	}
	timed("collecting", n, func() error {
		err := c.stream(ctx, "SMS", 0, 1, 200, false, 0)
		for p := (client.Profile{}); err == nil && (p.Enabled == nil || *p.Enabled) && job.Sleep(ctx, 100*time.Millisecond); {
			err = c.call(ctx, http.MethodGet, n, "/subscriptions/1/profiles/gone", nil, &p)
		}
		return errors.Join(err, c.stream(ctx, "SMS", 1, letters, 200, false, 0))
	})
	timed("restart", n, func() error {
		n.Kill()
		return errors.Join(n.Start(), n.Ready(ctx))
	})
	var backup byteCount
	timed("backup", n, func() error { return c.admin().BackupEvents(ctx, false, &backup) })
	files, err := n.Files(process.Outbox)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the backup has %d MiB, and the outbox's files %d MiB", backup>>20, sizeOf(files)>>20)
	joined, err := c.AddNode()
	timed("snapshot to a new node", joined, func() error {
		if err == nil {
			_, err = c.Converge(ctx)
		}
		return err
	})
}

// byteCount is a writer that counts.
type byteCount int64

func (n *byteCount) Write(p []byte) (int, error) {
	*n += byteCount(len(p))
	return len(p), nil
}

func sizeOf(files []string) (n int64) {
	for _, f := range files {
		if info, err := os.Stat(f); err == nil {
			n += info.Size()
		}
	}
	return n
}

// admin returns a client of the administrator that waits as long as its context allows.
func (c *cluster) admin() *client.Client {
	c.tb.Helper()
	cl, err := client.New(client.Options{BaseURLs: []string{c.nodes[0].URL()}, Key: model.NewSecret(adminKey), HTTPClient: &http.Client{}})
	if err != nil {
		c.tb.Fatal(err)
	}
	return cl
}

// offer posts n events with ids. It gives up a batch that is refused for lack of room, and repeats any other.
func (c *cluster) offer(ctx context.Context, n int, eventOf func(n int) string) (accepted, refused int) {
	var next, taken atomic.Int64
	var clients sync.WaitGroup
	for i := range 2 * len(c.nodes) {
		clients.Go(func() {
			for from := int(next.Add(postBatch)) - postBatch; from < n; from = int(next.Add(postBatch)) - postBatch {
				var es []string
				for k := from; k < min(from+postBatch, n); k++ {
					es = append(es, eventOf(k))
				}
				if c.offerBatch(ctx, c.nodes[i%len(c.nodes)], strings.Join(es, ",")) {
					taken.Add(int64(len(es)))
				}
			}
		})
	}
	clients.Wait()
	return int(taken.Load()), n - int(taken.Load())
}

func (c *cluster) offerBatch(ctx context.Context, n *process.Node, events string) (accepted bool) {
	for first := true; first || job.Sleep(ctx, 100*time.Millisecond); first = false {
		req, _ := http.NewRequestWithContext(ctx, http.MethodPost, n.URL()+"/events/1/events", strings.NewReader("["+events+"]"))
		req.Header = http.Header{"Authorization": {"App " + adminKey}, "Content-Type": {"application/json"}}
		resp, err := c.http.Do(req)
		if err != nil {
			continue
		}
		_, _ = io.Copy(io.Discard, resp.Body)
		_ = resp.Body.Close()
		if full := resp.StatusCode == http.StatusTooManyRequests && resp.Header.Get("Retry-After") == "30"; full || resp.StatusCode == http.StatusAccepted {
			return !full
		}
	}
	return false
}

// serveOther has another account post ten events a second, none of which may get 429. stop ends that, waits until they
// have arrived, and returns their number.
func (c *cluster) serveOther(ctx context.Context, r *countingReceiver) (stop func() int) {
	c.tb.Helper()
	key := c.account(ctx, "other")
	create := map[string]any{"subscriptionId": "s", "events": []string{"DELIVERY"}, "profile": map[string]any{"profileId": "p", "webhook": map[string]any{"notifyUrl": r.URL}}}
	if err := c.as(ctx, key, http.MethodPost, c.nodes[0], "/subscriptions/1/subscription/SMS", create, nil); err != nil {
		c.tb.Fatal(err)
	}
	var ended atomic.Bool
	sent := make(chan int, 1)
	go func() {
		n := 0
		for !ended.Load() && job.Sleep(ctx, 100*time.Millisecond) {
			e := map[string]any{"eventId": eventID("other", n), "channel": "SMS", "event": "DELIVERY", "payload": map[string]int{"n": n}}
			if err := c.as(ctx, key, http.MethodPost, c.nodes[n%len(c.nodes)], "/events/1/events", e, nil); err == nil {
				n++
			} else if ctx.Err() == nil {
				c.tb.Errorf("an event of the other account: %v", err)
			}
		}
		sent <- n
	}()
	return func() int {
		ended.Store(true)
		n := <-sent
		if err := r.until(ctx, n); err != nil {
			c.tb.Errorf("the other account: %v", err)
		}
		return n
	}
}

// watchMemory keeps the most memory that any node has had beside the pages of its files, in KiB, until ctx ends.
func (c *cluster) watchMemory(ctx context.Context) *atomic.Int64 {
	var peak atomic.Int64
	go func() {
		for job.Sleep(ctx, time.Second) {
			for _, n := range c.nodes {
				if _, own, err := n.Memory(); err == nil {
					peak.Store(max(peak.Load(), int64(own)))
				}
			}
		}
	}()
	return &peak
}
