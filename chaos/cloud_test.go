//go:build chaos

package chaos

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/partition"
)

var cloudBinary = flag.String("binary", "", "the belfry binary that TestChaosCloud measures; empty: it is built")

const (
	// cloudTrip is added to a round trip between two nodes, half in each direction, and
	// cloudSync is what each fsync takes. Clients and webhooks are not delayed.
	cloudTrip = 2 * time.Millisecond
	cloudSync = 2 * time.Millisecond
	// cloudRate is the posts per second, at random moments, and cloudPosts those of one figure.
	cloudRate  = 200
	cloudPosts = 400
	// cloudChain is the requests that one rate of a STRICT profile is taken from, and
	// cloudBucket the events in each of its batches.
	cloudChain  = 100
	cloudBucket = 10

	// Events of the channel SMS that go alone, and in batches.
	alone, batched = "CLICK", "DELIVERY"
)

// cloud is three nodes with slow disks and a slow network, and a webhook that measures.
type cloud struct {
	*cluster
	hook     *dispatchtest.Receiver
	owners   []client.Partition
	accounts int

	mu   sync.Mutex
	late map[string][]time.Duration // from the post to the arrival, by path
}

// tenant is an account with one profile.
type tenant struct{ id, key string }

func newCloud(ctx context.Context, t *testing.T) *cloud {
	t.Helper()
	if err := process.LossyDisks(); err != nil {
		t.Skip(err)
	}
	c := &cloud{cluster: openCluster(t, process.Options{Binary: *cloudBinary, Lossy: true}), late: map[string][]time.Duration{}}
	c.http.Transport = &http.Transport{MaxIdleConnsPerHost: 64}
	c.hook = dispatchtest.New(t, dispatchtest.Options{Forget: true})
	c.hook.Always(dispatchtest.Answer{By: c.receive})
	for _, from := range c.nodes {
		from.Disk().SetFault(process.DiskFault{SyncTakes: cloudSync})
		for _, to := range c.nodes {
			c.Net().Set(process.Path{From: from.ID(), To: to.ID()}, process.Shape{Latency: cloudTrip / 2})
		}
	}
	for owners := map[string]bool{}; len(owners) < len(c.nodes); pause(t, 200*time.Millisecond) {
		var table struct{ Partitions []client.Partition }
		if err := c.call(ctx, http.MethodGet, c.nodes[0], "/cluster/1/partitions", nil, &table); err != nil {
			t.Fatal(err)
		}
		c.owners = table.Partitions
		for _, p := range c.owners {
			owners[p.Owner] = true
		}
	}
	return c
}

func (c *cloud) receive(a dispatchtest.Arrival) dispatchtest.Answer {
	type stamped struct{ At int64 }
	var body struct {
		stamped
		Results []stamped
	}
	if err := json.Unmarshal(a.Body, &body); err != nil {
		return dispatchtest.Answer{Status: http.StatusBadRequest}
	}
	if body.Results == nil {
		body.Results = []stamped{body.stamped}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range body.Results {
		c.late[a.Path] = append(c.late[a.Path], a.At.Sub(time.Unix(0, e.At)))
	}
	return dispatchtest.Answer{}
}

// leader is that of the event group.
func (c *cloud) leader(ctx context.Context) *process.Node {
	c.tb.Helper()
	var have client.EventGroups
	if err := c.call(ctx, http.MethodGet, c.nodes[0], "/cluster/1/event-groups", nil, &have); err != nil {
		c.tb.Fatal(err)
	}
	return c.Node(have.Groups[0].Leader)
}

// tenant makes one whose profile is served by owner.
func (c *cloud) tenant(ctx context.Context, owner *process.Node, ordering string) (t tenant) {
	c.tb.Helper()
	for t.id == "" || c.owners[partition.Of(t.id, "p:hook")].Owner != owner.ID() {
		c.accounts++
		t.id = fmt.Sprint("cloud", c.accounts)
	}
	t.key = c.account(ctx, t.id)
	if err := c.as(ctx, t.key, http.MethodPost, c.nodes[0], "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "hook", "events": []string{alone, batched},
		"profile": map[string]any{"profileId": "hook", "ordering": ordering, "maxBucketSize": cloudBucket, "webhook": map[string]any{"notifyUrl": c.hook.URL + "/" + t.id}},
	}, nil); err != nil {
		c.tb.Fatal(err)
	}
	return t
}

// post returns how long it took to have n events of 1 KiB accepted.
func (c *cloud) post(ctx context.Context, at *process.Node, t tenant, name string, n int) time.Duration {
	begin := time.Now()
	one := fmt.Sprintf(`,{"channel":"SMS","event":%q,"payload":{"at":%d,"text":%q}}`, name, begin.UnixNano(), strings.Repeat("x", 1000))
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, at.DirectURL()+"/events/1/events", strings.NewReader("["+strings.Repeat(one, n)[1:]+"]"))
	if err != nil {
		c.tb.Error(err)
		return 0
	}
	req.Header.Set("Authorization", "App "+t.key)
	req.Header.Set("Content-Type", "application/json")
	resp, err := c.http.Do(req)
	if err != nil {
		c.tb.Error(err)
		return 0
	}
	defer func() { _ = resp.Body.Close() }()
	var answer json.RawMessage
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil || resp.StatusCode != http.StatusAccepted {
		c.tb.Errorf("%s: %s, %v", resp.Status, answer, err)
	}
	return time.Since(begin)
}

// stream posts at cloudRate until done, and returns the times to the answers in order.
func (c *cloud) stream(done func(posted int) bool, post func() time.Duration) (took []time.Duration) {
	var posts sync.WaitGroup
	rng, next := rand.New(rand.NewPCG(1, 2)), time.Now()
	for i := 0; !done(i); i++ {
		posts.Go(func() {
			d := post()
			c.mu.Lock()
			defer c.mu.Unlock()
			took = append(took, d)
		})
		next = next.Add(time.Duration(rng.ExpFloat64() * float64(time.Second) / cloudRate))
		time.Sleep(time.Until(next))
	}
	posts.Wait()
	slices.Sort(took)
	return took
}

// arrived is how many events of a tenant are there.
func (c *cloud) arrived(t tenant) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.late["/"+t.id])
}

// arrivals waits for n events of a tenant, and returns their times in order.
func (c *cloud) arrivals(ctx context.Context, t tenant, n int) []time.Duration {
	c.tb.Helper()
	if !c.hook.Until(ctx, func() bool { return c.arrived(t) >= n }) {
		c.tb.Fatalf("%d of %d events arrived", c.arrived(t), n)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	late := c.late["/"+t.id]
	delete(c.late, "/"+t.id)
	slices.Sort(late)
	return late
}

// quantiles gives p50 and p99 of times that are in order.
func quantiles(ds []time.Duration) string {
	return fmt.Sprintf("%4.1f / %4.1f ms", ds[len(ds)/2].Seconds()*1e3, ds[len(ds)*99/100].Seconds()*1e3)
}

// timed runs f a hundred times, and returns the times in order.
func (c *cloud) timed(f func() error) (took []time.Duration) {
	c.tb.Helper()
	for range 100 {
		begin := time.Now()
		if err := f(); err != nil {
			c.tb.Fatal(err)
		}
		took = append(took, time.Since(begin))
	}
	slices.Sort(took)
	return took
}

// calibrate logs what the delays come to, with the proxies, FUSE and the timers of this process.
func (c *cloud) calibrate(ctx context.Context) {
	c.tb.Helper()
	n := c.nodes[0]
	f, err := os.Create(filepath.Join(n.Dir(), "calibration"))
	if err != nil {
		c.tb.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	defer c.Net().Change([]process.Path{{From: process.Clients, To: n.ID()}, {From: n.ID(), To: process.Clients}}, func(s *process.Shape) { s.Latency = cloudTrip / 2 })()
	c.tb.Logf("a round trip takes %s, a write and its fsync %s",
		quantiles(c.timed(func() error { return c.call(ctx, http.MethodGet, n, "/livez", nil, nil) })),
		quantiles(c.timed(func() error {
			if _, err := f.Write(make([]byte, 1024)); err != nil {
				return err
			}
			return f.Sync()
		})))
}

// TestChaosCloud prints, for BENCH.md, how long events take through three nodes that are as far
// from each other and from their disks as in a cloud, and how fast a STRICT profile is served.
// Leader and follower are those of the event group. TestSim_waits has the same in virtual time.
func TestChaosCloud(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	c := newCloud(ctx, t)
	c.calibrate(ctx)
	leader := c.leader(ctx)
	nodes := []*process.Node{leader, c.nodes[(slices.Index(c.nodes, leader)+1)%len(c.nodes)]}
	role := map[*process.Node]string{nodes[0]: "leader", nodes[1]: "follower"}
	for _, owner := range nodes {
		loose, strict := c.tenant(ctx, owner, "NONE"), c.tenant(ctx, owner, "STRICT")
		for _, kind := range []struct {
			name string
			n    int
		}{{alone, 1}, {batched, cloudBucket}} {
			for _, at := range nodes {
				took := c.stream(func(posted int) bool { return posted == cloudPosts }, func() time.Duration { return c.post(ctx, at, loose, kind.name, kind.n) })
				t.Logf("%2d at a time, posted at the %-8s sent by the %-8s: 202 after %s, arrival after %s",
					kind.n, role[at], role[owner], quantiles(took), quantiles(c.arrivals(ctx, loose, cloudPosts*kind.n)))
			}
			n := cloudChain * kind.n
			rate := func(meanwhile func()) float64 {
				c.post(ctx, leader, strict, kind.name, n)
				meanwhile()
				late := c.arrivals(ctx, strict, n)
				return float64(n-kind.n) / (late[n-1] - late[0]).Seconds()
			}
			t.Logf("%2d at a time, STRICT, sent by the %-8s: %4.0f events/s, %4.0f beside %d other events/s", kind.n, role[owner], rate(func() {}), rate(func() {
				others := c.stream(func(int) bool { return c.arrived(strict) >= n || ctx.Err() != nil }, func() time.Duration { return c.post(ctx, leader, loose, alone, 1) })
				c.arrivals(ctx, loose, len(others))
			}), cloudRate)
		}
	}
	if now := c.leader(ctx); now != leader {
		t.Errorf("leadership moved from %s, so the roles are wrong: run it again", leader.ID())
	}
}
