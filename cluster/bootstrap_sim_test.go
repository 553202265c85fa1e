package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/clustertest"
	"example.com/belfry/cluster/transport"
)

// alone has a node start with Options.Bootstrap and nothing else, and with the
// default time to listen.
func alone(o *cluster.Options) { o.Bootstrap, o.Join, o.FounderWait = true, nil, 0 }

// A founder that lost its disk is started with the same command. It makes no second
// cluster: it joins the one that calls it, also when that has no leader just then.
func TestFounder_lostDisk(t *testing.T) {
	t.Parallel()
	for _, away := range []int{0, 1} {
		t.Run(fmt.Sprintf("others away: %d", away), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3, changed(func(o *cluster.Options) {
					if o.NodeID == "n1" {
						alone(o)
					}
				}))
				s.propose("n1", "config", "before")
				s.Crash("n1")
				s.Wipe("n1")
				if away > 0 {
					s.Crash("n2")
					time.Sleep(time.Minute)
				}
				s.Start("n1")
				if founder, err := s.Node("n1").Founder(t.Context()); founder || err != nil {
					t.Fatalf("it has made a cluster: %v, %v", founder, err)
				}
				if away > 0 {
					time.Sleep(time.Minute)
					if s.Node("n1").Ready(t.Context()) == nil {
						t.Error("it is ready without a quorum")
					}
					s.Start("n2")
				}
				s.WaitVoters(3)
				s.propose("n1", "config", "after")
				if got := s.ledger("n1").list(); !slices.Equal(got, []string{"before", "after"}) {
					t.Errorf("n1 has %v", got)
				}
				s.Close()
			})
		})
	}
}

// The first start of a founder that nobody calls takes DefaultFounderWait more than
// an election.
func TestFounder_firstStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		s := newSim(t, 1, changed(alone))
		if d := time.Since(begin); d > cluster.DefaultFounderWait+time.Second {
			t.Errorf("it was ready after %s", d)
		}
		s.Close()
	})
}

// As long as somebody calls a founder who cannot prove who it is, that may be a
// member of its cluster: it makes no other.
func TestFounder_unprovenCallers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 0, changed(alone))
		s.Add("n1")
		for range 30 {
			s.Node("n1").UnprovenForTest()
			time.Sleep(time.Second)
		}
		if err := s.Node("n1").Ready(t.Context()); err == nil || !strings.Contains(err.Error(), "--peer-tls-ca") {
			t.Errorf("readiness says %v", err)
		}
		s.WaitVoters(1)
		s.Close()
	})
}

// A founder that stopped because it needs a token creates no cluster once the calls have ended.
func TestFounder_remembersRejection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		needsToken, dir := errors.New("it needs a token"), t.TempDir()
		s := newSim(t, 0, changed(func(o *cluster.Options) {
			alone(o)
			o.DataDir, o.CertificateRejected = dir, needsToken
		}))
		s.Add("n1")
		s.Node("n1").UnprovenForTest()
		for start := range 3 {
			if start > 0 {
				s.Start("n1")
			}
			if founder, err := s.Node("n1").Founder(t.Context()); founder || !errors.Is(err, needsToken) {
				t.Fatalf("start %d: founder %v, error %v", start, founder, err)
			}
			s.Wait("the node to stop because it needs a token", func() bool {
				_, err := s.Over("n1")
				return errors.Is(err, needsToken)
			})
			s.Crash("n1")
		}
		s.Close()
	})
}

// aliases also finds hosts by the names that begin with "alias-".
type aliases struct{ transport.Network }

func (a aliases) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return a.Network.Dial(ctx, strings.TrimPrefix(addr, "alias-"))
}

// All nodes have the same settings, and start in any order and at any time: there
// is one cluster, and the first that is named has made it. When it loses its disk,
// it joins the others.
//
//test:long
func TestFounder_sameSettings(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		join   func(o *cluster.Options) []string
		anyone bool // may make it
	}{
		"one list":                 {join: func(*cluster.Options) []string { return []string{"n1:1", "n2:1", "n3:1"} }},
		"under another name":       {join: func(*cluster.Options) []string { return []string{"alias-n1:1", "alias-n2:1", "alias-n3:1"} }},
		"each begins with itself":  {anyone: true, join: func(o *cluster.Options) []string { return append([]string{o.NodeID + ":1"}, others(o.NodeID)...) }},
		"last is not in the list":  {anyone: true, join: func(*cluster.Options) []string { return []string{"n1:1", "n2:1"} }},
		"first is not in the list": {anyone: true, join: func(*cluster.Options) []string { return []string{"n2:1", "n3:1"} }},
		"none has itself":          {anyone: true, join: func(o *cluster.Options) []string { return others(o.NodeID) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(4) {
				synctest.Test(t, func(t *testing.T) {
					rng := rand.New(rand.NewPCG(1, seed))
					s := newSim(t, 0, func(o *clustertest.Options) {
						o.Change = func(o *cluster.Options) {
							o.Bootstrap, o.Join, o.FounderWait = true, c.join(o), 0
							if strings.Contains(o.Join[0], "alias") {
								o.Network = aliases{o.Network}
							}
						}
					})
					for _, i := range rng.Perm(3) {
						s.Add(fmt.Sprintf("n%d", i+1))
						time.Sleep(time.Duration(rng.IntN(3)) * time.Duration(rng.IntN(5000)) * time.Millisecond)
					}
					s.WaitVoters(3)
					var founders []string
					for _, id := range s.Running() {
						if made, err := s.Node(id).Founder(t.Context()); err != nil {
							t.Error(err)
						} else if made {
							founders = append(founders, id)
						}
					}
					if len(founders) != 1 || !c.anyone && founders[0] != "n1" {
						t.Errorf("seed %d: the cluster was made by %v", seed, founders)
					}
					s.propose("n2", "config", "x")
					s.Crash("n1")
					s.Wipe("n1")
					time.Sleep(time.Duration(rng.IntN(5000)) * time.Millisecond)
					s.Start("n1")
					s.WaitVoters(3)
					if got := s.ledger("n1").list(); len(got) != 1 {
						t.Errorf("seed %d: n1 has %v", seed, got)
					}
					s.Close()
				})
			}
		})
	}
}

func others(id string) []string {
	return slices.DeleteFunc([]string{"n1:1", "n2:1", "n3:1"}, func(a string) bool { return a == id+":1" })
}

// The first node makes no cluster as long as another has not said that it has none,
// and says of whom it waits for an answer.
func TestFounder_waitsForAll(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 0, changed(func(o *cluster.Options) {
			o.Bootstrap, o.Join, o.FounderWait = true, []string{"n1:1", "n2:1", "n3:1"}, 0
		}))
		s.Add("n1")
		s.Add("n2")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if made, err := s.Node("n1").Founder(ctx); made || !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("it has decided without n3: %v, %v", made, err)
		}
		if err := s.Node("n1").Ready(t.Context()); err == nil || !strings.Contains(err.Error(), "n3:1: ") || strings.Contains(err.Error(), "n2:1: ") {
			t.Errorf("readiness says %v", err)
		}
		s.Add("n3")
		s.WaitVoters(3)
		s.Close()
	})
}
