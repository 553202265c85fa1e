package node

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// The times of a cloud. Nothing else takes any, except for the receiver.
const (
	cloudTrip   = 2 * time.Millisecond // there and back
	cloudSync   = 2 * time.Millisecond
	cloudAnswer = 100 * time.Microsecond
	// cloudCommit is what a commit takes at the leader: its own write, then a follower's.
	cloudCommit = cloudSync + cloudTrip + cloudSync

	// Events of the channel SMS that go alone, and in batches.
	alone, batched = "CLICK", "DELIVERY"
)

// simStopwatch is a webhook that measures the time since the one in each payload.
type simStopwatch struct {
	mu   sync.Mutex
	late map[string][]time.Duration // by account
}

func (w *simStopwatch) receive(r *webhook.Request) webhook.Result {
	type stamped struct{ At time.Time }
	var body struct {
		stamped
		Results []stamped
	}
	if err := json.Unmarshal(r.Body, &body); err != nil {
		panic(err)
	}
	if body.Results == nil {
		body.Results = []stamped{body.stamped}
	}
	started := time.Now()
	w.mu.Lock()
	for _, e := range body.Results {
		w.late[r.Destination.Account] = append(w.late[r.Destination.Account], started.Sub(e.At))
	}
	w.mu.Unlock()
	time.Sleep(cloudAnswer)
	return webhook.Result{Class: webhook.ClassOK, StatusCode: 200, Started: started, Duration: cloudAnswer}
}

// cloud is three nodes with those times.
type cloud struct {
	*sim

	watch            *simStopwatch
	leader, follower string // of the event group
	accounts         int
}

func inCloud(t *testing.T, f func(c *cloud)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cloud{sim: newSim(t, 3, 1), watch: &simStopwatch{late: map[string][]time.Duration{}}}
		defer c.close()
		c.timed.Store(c.watch)
		c.Net.Latency(cloudTrip/2, 0)
		for _, id := range c.ids {
			c.Disk(id).Takes(cloudSync)
		}
		time.Sleep(5 * time.Second) // partitions are spread and claimed
		c.leader = c.WaitLeader(model.EventGroupName(0))
		c.follower = c.ids[(slices.Index(c.ids, c.leader)+1)%len(c.ids)]
		f(c)
	})
}

// account makes one whose only profile, with batches of ten, is served by owner.
func (c *cloud) account(profile, owner string) (id string) {
	c.t.Helper()
	n, ctx := c.node(c.leader), c.t.Context()
	for id == "" || n.ownership.Table().Slots[partition.Of(id, "p:"+profile)].Owner != owner {
		c.accounts++
		id = fmt.Sprint("a", c.accounts)
	}
	if _, err := n.writer.CreateAccount(ctx, job.System, model.Account{ID: id, Name: id}); err != nil {
		c.t.Fatal(err)
	}
	for _, name := range []string{alone, batched} {
		if err := subscribing(id, "SMS", name, name, profile, name == alone).do(ctx, n); err != nil {
			c.t.Fatal(err)
		}
	}
	time.Sleep(time.Second)
	return id
}

// post returns how long it took to have n events accepted.
func (c *cloud) post(at, account, name string, n int) time.Duration {
	now := time.Now()
	events := make([]*event.Event, n)
	for i := range events {
		events[i] = &event.Event{
			Account: account, ID: uuid.Must(uuid.NewV7()).String(), Channel: "SMS", Name: name, ReceivedAt: now,
			Payload: fmt.Appendf(nil, `{"at":%q}`, now.Format(time.RFC3339Nano)),
		}
	}
	if _, err := c.node(at).publisher.Publish(c.t.Context(), events); err != nil {
		c.t.Error(err)
	}
	return time.Since(now)
}

// arrivals waits for n events of an account, and returns their times in order.
func (c *cloud) arrivals(account string, n int) (late []time.Duration) {
	c.t.Helper()
	c.Wait("the arrivals", func() bool {
		c.watch.mu.Lock()
		defer c.watch.mu.Unlock()
		if late = c.watch.late[account]; len(late) < n {
			return false
		}
		delete(c.watch.late, account)
		return true
	})
	slices.Sort(late)
	return late
}

// busy posts single events at random moments, 2 ms apart on average, while f runs.
func (c *cloud) busy(account string, f func()) {
	var posts sync.WaitGroup
	defer posts.Wait()
	var over atomic.Bool
	defer over.Store(true)
	posts.Go(func() {
		for rng := simRand(c.seed, "busy"); !over.Load(); {
			posts.Go(func() { c.post(c.leader, account, alone, 1) })
			time.Sleep(time.Duration(rng.ExpFloat64() * float64(2*time.Millisecond)))
		}
	})
	f()
}

// TestSim_waits counts what an event waits for on its way through an idle cluster: its own commit,
// that of its batch, and half a round trip for each step between the leader and a follower.
func TestSim_waits(t *testing.T) {
	inCloud(t, func(c *cloud) {
		away := map[string]time.Duration{c.follower: cloudTrip / 2}
		for _, owner := range []string{c.leader, c.follower} {
			account := c.account("ok-1", owner)
			for _, at := range []string{c.leader, c.follower} {
				for name, n := range map[string]int{alone: 1, batched: 10} {
					var accepted, arrived []time.Duration
					for range 5 { // one may meet a heartbeat
						time.Sleep(50 * time.Millisecond)
						accepted = append(accepted, c.post(at, account, name, n))
						arrived = append(arrived, c.arrivals(account, n)[0])
					}
					want := away[at] + cloudCommit + away[owner]
					if name == batched {
						want += cloudCommit + 2*away[owner]
					}
					slices.Sort(accepted)
					slices.Sort(arrived)
					if accepted[2] != cloudCommit+2*away[at] || arrived[2] != want {
						c.t.Errorf("%d posted at %s, sent by %s, led by %s: accepted after %v, arrived after %v; want %v and %v",
							n, at, owner, c.leader, accepted, arrived, cloudCommit+2*away[at], want)
					}
				}
			}
		}
	})
}

// TestSim_waitsStrict: a request of a STRICT profile waits for one commit, be it a batch or not.
// Beside other traffic it also waits for writes that are under way, but not for whole commits.
func TestSim_waitsStrict(t *testing.T) {
	inCloud(t, func(c *cloud) {
		const requests = 40
		for owner, trip := range map[string]time.Duration{c.leader: 0, c.follower: cloudTrip} {
			other := c.account("ok-1", owner)
			for name, n := range map[string]int{alone: requests, batched: 10 * requests} {
				account, want := c.account("strict-1", owner), cloudCommit+trip+cloudAnswer
				takes := func(most time.Duration) {
					c.post(c.leader, account, name, n)
					late := c.arrivals(account, n)
					if each := (late[n-1] - late[0]) / (requests - 1); each < want || each > most {
						c.t.Errorf("%d events sent by %s, led by %s: a request every %v, want %v to %v", n, owner, c.leader, each, want, most)
					}
				}
				takes(want + cloudAnswer)
				c.busy(other, func() { takes(want + 2*cloudSync) })
			}
		}
	})
}
