package cluster_test

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cluster/transport"
)

// newSecureSim returns a cluster with peer TLS in which n1 leads both groups.
func newSecureSim(t *testing.T, nodes int) *sim {
	t.Helper()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(kind string, der []byte) string {
		path := filepath.Join(t.TempDir(), "file.pem")
		check(os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
		return path
	}
	ca, err := nodetls.NewAuthority(time.Now())
	check(err)
	key, err := nodetls.NewKey()
	check(err)
	request, err := nodetls.NewRequest("peer", []string{"peer"}, key)
	check(err)
	cert, err := ca.Issue(request, time.Now())
	check(err)
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	check(err)
	files := &transport.TLS{CertFile: write("CERTIFICATE", cert), KeyFile: write("PRIVATE KEY", secret), CAFile: write("CERTIFICATE", ca.Certificate.Raw), ServerName: "peer"}
	s := newSim(t, nodes, changed(func(o *cluster.Options) { o.TLS = files }))
	s.leads("n1", "config")
	s.leads("n1", "events")
	return s
}

// post acts like intake at every node for a time, with five events a second. It returns when
// the last one began that a node other than slow did not accept within half a second.
func (s *sim) post(d time.Duration, slow string) (lastBad time.Duration) {
	var posts sync.WaitGroup
	var mu sync.Mutex
	event := make([]byte, 40<<10)
	for at := time.Duration(0); at < d; at += 200 * time.Millisecond {
		for _, id := range s.Running() {
			n := s.Node(id)
			posts.Go(func() {
				ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Second)
				defer cancel()
				begin := time.Now()
				err := n.Refresh(ctx)
				if err == nil {
					_, _, err = n.Group("events").Propose(ctx, event)
				}
				mu.Lock()
				defer mu.Unlock()
				if id != slow && (err != nil || time.Since(begin) > 500*time.Millisecond) {
					lastBad = max(lastBad, at)
				}
			})
		}
		time.Sleep(200 * time.Millisecond)
	}
	posts.Wait()
	return lastBad
}

// badLinks describes the links of one node: bytes per second each way, and a one-way delay.
type badLinks struct {
	out, in int
	delay   time.Duration
}

func (b badLinks) around(s *sim, id string) {
	for _, other := range s.others(id) {
		s.Net.Throttle(id, other, b.out)
		s.Net.Throttle(other, id, b.in)
		s.Net.Delay(id, other, b.delay, b.delay/4)
		s.Net.Delay(other, id, b.delay, b.delay/4)
	}
}

func eachBadLinks(t *testing.T, nodes int, test func(t *testing.T, s *sim, links badLinks)) {
	t.Helper()
	for name, links := range map[string]badLinks{
		"1 KiB":      {out: 1 << 10, in: 1 << 10},
		"2 KiB":      {out: 2 << 10, in: 2 << 10},
		"4 KiB out":  {out: 4 << 10},
		"4 KiB":      {out: 4 << 10, in: 4 << 10},
		"2 KiB out":  {out: 2 << 10},
		"16 KiB out": {out: 16 << 10},
		"2 KiB in":   {in: 2 << 10},
		"16 KiB in":  {in: 16 << 10},
		"120 ms":     {delay: 120 * time.Millisecond},
		"220 ms":     {delay: 220 * time.Millisecond},
	} {
		t.Run(fmt.Sprint(nodes, " nodes, ", name), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSecureSim(t, nodes)
				s.post(time.Second, "")
				test(t, s, links)
				s.Close()
			})
		})
	}
}

// elections is the sum of the terms of both groups.
func (s *sim) elections() uint64 {
	return s.config("n1").Term() + s.Node("n1").Group("events").Term()
}

func intakeReturns(t *testing.T, s *sim, links badLinks) {
	t.Helper()
	links.around(s, "n1")
	if lastBad := s.post(7*time.Second, "n1"); lastBad > 4500*time.Millisecond {
		t.Errorf("the healthy nodes were still held up after %s", lastBad)
	}
	for _, id := range s.others("n1") {
		if valid, _ := s.Node(id).Lease(); !valid {
			t.Errorf("%s has no lease, so it delivers nothing", id)
		}
	}
}

// TestResign: INV cluster-resign-without-links, intake is back within five seconds and stays.
//
//test:long (5_nodes.*|.*_in|.*_out)
func TestResign(t *testing.T) {
	t.Parallel()
	eachBadLinks(t, 3, intakeReturns)
	eachBadLinks(t, 5, intakeReturns)
}

// TestResign_oneGroup: the same when the slow node leads only one group, even an idle one.
//
//test:long not_(config|events)/.*KiB.*
func TestResign_oneGroup(t *testing.T) {
	t.Parallel()
	for _, other := range []string{"config", "events"} {
		t.Run("not "+other, func(t *testing.T) {
			t.Parallel()
			eachBadLinks(t, 3, func(t *testing.T, s *sim, links badLinks) {
				t.Helper()
				s.leads("n2", other)
				intakeReturns(t, s, links)
			})
		})
	}
}

//test:long
func TestResign_notForSlowFollower(t *testing.T) {
	t.Parallel()
	eachBadLinks(t, 3, func(t *testing.T, s *sim, links badLinks) {
		t.Helper()
		before := s.elections()
		links.around(s, "n3")
		if lastBad := s.post(5*time.Second, "n3"); lastBad > 0 || s.elections() != before {
			t.Errorf("%d elections, and intake was held up until %s", s.elections()-before, lastBad)
		}
	})
}

// overload proposes 200 KiB a second to both groups at every node, for a time.
func (s *sim) overload(d time.Duration) {
	var proposals sync.WaitGroup
	entry := make([]byte, 40<<10)
	for at := time.Duration(0); at < d; at += 200 * time.Millisecond {
		for _, id := range s.Running() {
			for _, g := range []*cluster.Group{s.config(id), s.Node(id).Group("events")} {
				proposals.Go(func() {
					ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Second)
					defer cancel()
					_, _, _ = g.Propose(ctx, entry) // most are too late
				})
			}
		}
		time.Sleep(200 * time.Millisecond)
	}
	proposals.Wait()
}

// TestResign_allSlow: where no node does better, each tries once and then one stays. Both groups
// are overloaded: the leader of an idle one is slow only now and then, and may try at any time.
//
//test:long
func TestResign_allSlow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSecureSim(t, 3)
		for _, id := range s.Running() {
			badLinks{out: 32 << 10, in: 32 << 10}.around(s, id)
		}
		start := s.elections()
		s.overload(18 * time.Second)
		before := s.elections()
		if before < start+2 {
			t.Errorf("only %d elections: no other node was tried in each group", before-start)
		}
		s.overload(8 * time.Second)
		if _, ok := s.Node("n1").Group("events").Leader(); !ok || s.elections() != before {
			t.Errorf("%d more elections; has a leader: %v", s.elections()-before, ok)
		}
		s.Close()
	})
}

// TestResign_onlyElectable: INV cluster-abstention-bounded, a slow node without which nobody has
// a quorum leads again, and gives up once more when the missing node is back.
func TestResign_onlyElectable(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSecureSim(t, 3)
		badLinks{out: 16 << 10}.around(s, "n1")
		s.Crash("n3")
		g := s.Node("n1").Group("events")
		if _, _, err := g.Propose(t.Context(), make([]byte, 1<<20)); err == nil || g.IsLeader() {
			t.Fatalf("it has not resigned: %v", err)
		}
		time.Sleep(4500 * time.Millisecond)
		for range 100 {
			if !g.IsLeader() {
				t.Fatal("it does not lead, and nobody else can")
			}
			time.Sleep(100 * time.Millisecond)
		}
		s.Start("n3")
		time.Sleep(5 * time.Second)
		s.propose("n2", "events", "after")
		s.Close()
	})
}

// TestResign_appendsNothing: raft needs a while to depose a leader that has resigned. A proposal in
// that time goes to the successor, where an entry that is sent to nobody would have an unknown outcome.
func TestResign_appendsNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		g := s.config(s.WaitLeader("config"))
		g.ResignForTest()
		if !g.IsLeader() {
			t.Fatal("raft has deposed it already")
		}
		if _, _, err := g.Propose(t.Context(), []byte("change")); err != nil {
			t.Error(err)
		}
		s.Close()
	})
}

// TestDeposed_sendsNoHeartbeats: a follower misses a leader that raft has deposed, even while
// entries from it are still on their way.
func TestDeposed_sendsNoHeartbeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSecureSim(t, 5)
		s.post(time.Second, "")
		s.Net.Throttle("n1", "n2", 16<<10)
		s.Net.Isolate("n1", "n3", "n4", "n5")
		s.Net.Isolate("n2", "n3", "n4", "n5")
		var posting sync.WaitGroup
		posting.Go(func() { s.post(time.Second, "") })
		time.Sleep(5 * cluster.DefaultHeartbeat) // two to depose it, and three to miss it
		if id, ok := s.Node("n2").Group("events").Leader(); ok {
			t.Errorf("n2 still follows %s", id)
		}
		posting.Wait()
		s.Close()
	})
}

// TestDeposed_answerIsAwaited: changes that were forwarded to a distant leader after raft deposed it
// go to its successor. Raft's timers are random, and now and then one answer is still too late.
func TestDeposed_answerIsAwaited(t *testing.T) {
	t.Parallel()
	const failovers = 9
	clean := 0
	for range failovers {
		synctest.Test(t, func(t *testing.T) {
			s := newSecureSim(t, 3)
			s.post(time.Second, "")
			badLinks{delay: 230 * time.Millisecond}.around(s, "n1")
			var changes sync.WaitGroup
			errs := make([]error, 12)
			for i := range errs {
				g := s.config(s.others("n1")[i%2])
				changes.Go(func() {
					time.Sleep(time.Duration(1+i/2) * 200 * time.Millisecond)
					_, _, errs[i] = g.Propose(t.Context(), []byte("change"))
				})
			}
			changes.Wait()
			if errors.Join(errs...) == nil {
				clean++
			}
			s.Close()
		})
	}
	if clean < failovers/3 {
		t.Errorf("all changes succeeded in only %d of %d failovers", clean, failovers)
	}
}

// TestDeposed_getsNoWork: the next leader gives no work to a distant former leader when its first
// reports arrive, takes none from the other nodes, and gives it work again when it is near.
//
//test:long
func TestDeposed_getsNoWork(t *testing.T) {
	t.Parallel()
	for range 10 {
		synctest.Test(t, func(t *testing.T) {
			s := newSecureSim(t, 3)
			s.post(time.Second, "")
			badLinks{delay: 350 * time.Millisecond}.around(s, "n1")
			s.Wait("the next leader", func() bool { return s.config("n2").IsLeader() || s.config("n3").IsLeader() })
			next := s.Node(s.WaitLeader("config"))
			wanted := func() bool {
				old := next.Candidates()[0]
				return old.Live && !old.Draining
			}
			for at := time.Duration(0); at < 5*time.Second; at += 20 * time.Millisecond {
				if c := next.Candidates(); at >= cluster.DefaultLeaseTTL && wanted() || c[1].Draining || c[2].Draining {
					t.Errorf("%s after the election the candidates are %+v", at, c)
					break
				}
				time.Sleep(20 * time.Millisecond)
			}
			s.Net.Heal()
			s.Wait("it gets work again", func() bool {
				next = s.Node(s.WaitLeader("config"))
				return wanted()
			})
			s.Close()
		})
	}
}

// TestDeposed_leaseRunsOut: a distant former leader that must give up its work, and reports shortly
// before its lease expires, gets no new one for the work to wait for. Later it has one again.
//
//test:long
func TestDeposed_leaseRunsOut(t *testing.T) {
	t.Parallel()
	for oneWay := 210 * time.Millisecond; oneWay < 300*time.Millisecond; oneWay += 5 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			s.leads("n1", "config")
			s.leads("n1", "events")
			badLinks{delay: oneWay}.around(s, "n1")
			s.Wait("the next leader", func() bool { return s.config("n2").IsLeader() || s.config("n3").IsLeader() })
			next, elected := s.Node(s.WaitLeader("config")), time.Now()
			s.Wait("its lease ends", func() bool { c := next.Candidates()[0]; return c.Live || c.LeaseExpired })
			if c, took := next.Candidates()[0], time.Since(elected); c.Live && c.Draining && took > cluster.DefaultLeaseTTL/2 {
				t.Errorf("%v each way: it got a lease %v after the election", oneWay, took)
			}
			s.Wait("it has a lease again", func() bool { valid, _ := s.Node("n1").Lease(); return valid })
			s.Close()
		})
	}
}
