package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster"
)

// movers is a cluster of three whose nodes can be given other addresses.
func movers(t *testing.T, more ...func(*cluster.Options)) (s *sim, at, join map[string]string) {
	t.Helper()
	at, join = map[string]string{}, map[string]string{}
	return newSim(t, 3, changed(func(o *cluster.Options) {
		if to := at[o.NodeID]; to != "" {
			o.PeerListen, o.Join = to, nil
			if j := join[o.NodeID]; j != "" {
				o.Join = []string{j}
			}
		}
		for _, f := range more {
			f(o)
		}
	})), at, join
}

// knows reports whether every node that runs sees the others where they are.
func (s *sim) knows(at map[string]string) bool {
	for _, id := range s.Running() {
		for _, m := range s.Node(id).Members() {
			if to := at[m.NodeID]; to != "" && m.PeerAddress != to {
				return false
			}
		}
	}
	return true
}

// TestAddresses_all: all nodes come back at other addresses, and each was told
// that of one other at most. They find each other and go on.
func TestAddresses_all(t *testing.T) {
	t.Parallel()
	for name, join := range map[string]map[string]string{
		"all ask one":      {"n2": "n1:7", "n3": "n1:7"},
		"each the next":    {"n1": "n2:7", "n2": "n3:7", "n3": "n1:7"},
		"the first is old": {"n1": "n3:7", "n2": "n3:7"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s, at, joins := movers(t)
				s.propose("n1", "events", "before")
				for _, id := range s.Running() {
					s.Crash(id)
					at[id], joins[id] = id+":7", join[id]
				}
				for id := range at {
					s.Start(id)
				}
				s.WaitVoters(3)
				s.Wait("all know where the others are", func() bool { return s.knows(at) })
				for id := range at {
					s.propose(id, "events", "after")
				}
				s.Close()
			})
		})
	}
}

// TestAddresses_exchanged: nodes have each other's former addresses, in a circle.
// Raft takes no configuration with an address twice, also not on the way.
func TestAddresses_exchanged(t *testing.T) {
	t.Parallel()
	for _, moved := range [][]string{{"n1", "n2"}, {"n3", "n2", "n1"}} {
		t.Run(fmt.Sprint(moved), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s, at, joins := movers(t)
				for i, id := range moved {
					s.Crash(id)
					next := moved[(i+1)%len(moved)]
					at[id], joins[id] = next+":1", id+":1" // where the one before is now
				}
				for _, id := range moved {
					s.Start(id)
				}
				s.WaitVoters(3)
				s.Wait("all know where the others are", func() bool { return s.knows(at) })
				s.propose("n1", "events", "after")
				s.Wait("the configurations are up to date", func() bool {
					for _, id := range s.Running() {
						for _, g := range []string{"config", "events"} {
							for who, addr := range at {
								if s.Node(id).Group(g).AddressForTest(who) != addr {
									return false
								}
							}
						}
					}
					return true
				})
				s.Close()
			})
		})
	}
}

// TestAddresses_taken: a node comes back at the address of one that is down. The
// two that live go on, and the third is found when it is back elsewhere.
func TestAddresses_taken(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, at, joins := movers(t)
		s.Crash("n2")
		s.Crash("n3")
		at["n3"], joins["n3"] = "n2:1", "n1:1"
		s.Start("n3")
		s.Wait("the two work", func() bool { return s.Voters(2) && s.knows(at) })
		s.propose("n1", "events", "with two")
		s.propose("n3", "events", "with two")
		s.Wait("nobody says that n2 is where n3 is", func() bool {
			return !slices.ContainsFunc(s.Node("n1").Members(), func(m cluster.Member) bool { return m.NodeID == "n2" && m.PeerAddress != "" })
		})
		at["n2"], joins["n2"] = "n3:1", "n1:1"
		s.Start("n2")
		s.WaitVoters(3)
		s.Wait("all know where the others are", func() bool { return s.knows(at) })
		s.Close()
	})
}

// TestAddresses_lost: a node that finds too few of the others says so once, with
// who is missing and what to do, and again when it has had a leader since.
func TestAddresses_lost(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := &lines{}
		s, _, _ := movers(t, func(o *cluster.Options) {
			if o.NodeID == "n1" {
				o.Logger = hclog.New(&hclog.LoggerOptions{Output: log, Level: hclog.Error})
			}
		})
		for times := range 2 {
			s.Crash("n2")
			s.Crash("n3")
			time.Sleep(time.Minute)
			if got := log.with("--join"); len(got) != times+1 || !strings.Contains(got[times], "n2 at n2:1, n3 at n3:1") || !strings.Contains(got[times], "found=1") {
				t.Errorf("search %d: it said %q", times+1, got)
			}
			s.Start("n2")
			s.Start("n3")
			s.WaitVoters(3)
		}
		s.Close()
	})
}

// lines keeps what is logged.
type lines struct {
	mu  sync.Mutex
	all []string
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, string(b))
	return len(b), nil
}

// with gives the lines that contain text.
func (l *lines) with(text string) (found []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, line := range l.all {
		if strings.Contains(line, text) {
			found = append(found, line)
		}
	}
	return found
}

func (l *lines) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = nil
}

// TestAddresses_takenByNew: a new node has the address of one that is down. It
// joins, and the other is found when it is back elsewhere.
func TestAddresses_takenByNew(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, at, joins := movers(t)
		s.Crash("n2")
		at["n4"], joins["n4"] = "n2:1", "n1:1"
		s.Add("n4")
		s.WaitVoters(3)
		s.Wait("all know where it is", func() bool { return s.knows(at) })
		at["n2"], joins["n2"] = "n2:9", "n3:1"
		s.Start("n2")
		s.WaitVoters(4)
		s.Wait("all know where both are", func() bool { return s.knows(at) })
		s.Close()
	})
}
