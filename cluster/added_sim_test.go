package cluster_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/clustertest"
	"example.com/belfry/fsm/model"
)

// addedLedgers are groups that commands of the first ledger add: each is a list of founders.
type addedLedgers struct {
	s  *sim
	id string
}

func addedName(i int) string { return fmt.Sprint("added-", i) }

func (a addedLedgers) Founders() (added [][]model.Founder, _ error) {
	for _, cmd := range a.s.ledger(a.id).list() {
		var founders []model.Founder
		if json.Unmarshal([]byte(cmd), &founders) == nil {
			added = append(added, founders)
		}
	}
	return added, nil
}

func (a addedLedgers) Open(i int) (cluster.GroupSpec, error) {
	a.s.mu.Lock()
	defer a.s.mu.Unlock()
	l := &ledger{}
	a.s.fs[a.id][addedName(i)] = l
	return cluster.GroupSpec{Name: addedName(i), FSM: l, Balanced: true}, nil
}

// newGrowingSim is a cluster of three nodes to which groups can be added.
func newGrowingSim(t *testing.T) *sim {
	t.Helper()
	s := &sim{t: t, fs: map[string]map[string]*ledger{}}
	s.Cluster = clustertest.New(t, clustertest.Options{
		Nodes: 3,
		Groups: func(id string) []cluster.GroupSpec {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.fs[id] = map[string]*ledger{"config": {}}
			return []cluster.GroupSpec{{Name: "config", FSM: s.fs[id]["config"]}}
		},
		Change: func(o *cluster.Options) { o.Added = addedLedgers{s, o.NodeID} },
	})
	return s
}

func (s *sim) found(f cluster.Founding) error {
	cmd, err := json.Marshal(f.Founders())
	if err == nil {
		_, _, err = f.Propose(s.t.Context(), cmd)
	}
	return err
}

// addGroup adds group i and waits until all running nodes have opened it.
func (s *sim) addGroup(through string, i int) {
	s.t.Helper()
	if err := s.found(s.Node(through).Founding()); err != nil {
		s.t.Fatal(err)
	}
	for _, id := range s.Running() {
		if _, err := s.Node(id).AwaitGroup(s.t.Context(), addedName(i)); err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *sim) waitLedgers(group string, want ...string) {
	s.t.Helper()
	for _, id := range s.Running() {
		s.Wait(id+" has the commands of "+group, func() bool {
			l := s.ledgerOf(id, group)
			return l != nil && slices.Equal(l.list(), want)
		})
	}
}

// INV cluster-group-founded-once.
func TestAdded_everyNodeGetsTheSameGroup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, name := newGrowingSim(t), addedName(0)
		s.Crash("n3")
		s.addGroup("n2", 0)
		if err := s.Node("n2").Ready(t.Context()); err != nil {
			t.Errorf("during the first election of the group: %v", err)
		}
		s.propose("n1", name, "a")
		s.Start("n3") // a founder that was down
		s.WaitVoters(3)
		s.Crash("n1") // a founder that loses its disk
		s.Wipe("n1")
		s.Start("n1")
		s.Add("n4")
		s.WaitVoters(4)
		s.propose("n4", name, "b")
		s.waitLedgers(name, "a", "b")
		if _, err := s.Node("n1").AwaitGroup(t.Context(), addedName(1)); model.CodeOf(err) != model.CodeUnavailable {
			t.Errorf("a group that nobody added: %v", err)
		}
	})
}

// INV cluster-founders-are-voters, INV cluster-remove-keeps-quorum.
func TestAdded_whileNodesAreRemoved(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newGrowingSim(t)
		n := s.Node("n1")
		outdated := n.Founding()
		s.addGroup("n1", 0)
		if err := n.RemoveNode(t.Context(), "n3"); err != nil {
			t.Fatal(err)
		}
		s.Crash("n3")
		if err := s.found(outdated); model.CodeOf(err) != model.CodeConflict {
			t.Errorf("founders that include a removed node: %v", err)
		}
		s.addGroup("n1", 1)
		if err := n.RemoveNode(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		for i := range 2 {
			s.Wait("the group has one member", func() bool { return n.Group(addedName(i)).Members() == 1 })
			s.propose("n1", addedName(i), "alone")
		}
	})
}

// A founder whose disk goes back to before the group must not elect one that lacks what
// it had acknowledged. INV cluster-memory-complete-logs.
func TestAdded_founderGoesBackInTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, name := newGrowingSim(t), addedName(0)
		before := s.Disk("n2").Copy()
		s.Crash("n3")
		s.addGroup("n1", 0)
		s.propose("n1", name, "a")
		s.Crash("n2")
		s.Revert("n2", before)
		s.Start("n2")
		s.Start("n3")
		s.waitLedgers(name, "a")
	})
}

// INV cluster-leaders-balanced.
func TestBalance(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const groups = 6
		s := newGrowingSim(t)
		for i := range groups {
			s.addGroup("n1", i)
		}
		settles := func(want map[string]int) {
			t.Helper()
			look := func() (led map[string]int, terms uint64) {
				led = map[string]int{}
				for _, h := range s.Node("n1").Health()[1:] {
					led[h.Leader]++
					terms += h.Term
				}
				return led, terms
			}
			s.Wait(fmt.Sprint("leaders ", want), func() bool { led, _ := look(); return maps.Equal(led, want) })
			_, before := look()
			time.Sleep(5 * time.Second)
			if led, terms := look(); terms != before {
				t.Errorf("leaders kept moving: from %v to %v", want, led)
			}
		}
		settles(map[string]int{"n1": 2, "n2": 2, "n3": 2})
		if err := errors.Join(s.Node("n1").SetDrained(t.Context(), "n3", true), s.Node("n3").HandOver(t.Context())); err != nil {
			t.Fatal(err)
		}
		settles(map[string]int{"n1": 3, "n2": 3})
		if err := s.Node("n1").SetDrained(t.Context(), "n3", false); err != nil {
			t.Fatal(err)
		}
		settles(map[string]int{"n1": 2, "n2": 2, "n3": 2})
	})
}

// TestBalance_notToDistantNode: a node that would resign is given no group.
func TestBalance_notToDistantNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newGrowingSim(t)
		for _, id := range []string{"n1", "n2"} {
			s.Net.Delay(id, "n3", 100*time.Millisecond, 0)
		}
		for i := range 4 {
			s.addGroup("n1", i)
		}
		for _, h := range s.Node("n1").Health()[1:] {
			if s.WaitLeader(h.Group) == "n3" {
				if err := s.Node("n3").TransferLeadership(t.Context(), h.Group); err != nil {
					t.Fatal(err)
				}
			}
		}
		for range 50 {
			time.Sleep(200 * time.Millisecond)
			for _, h := range s.Node("n3").Health()[1:] {
				if h.Leader == "n3" {
					t.Fatalf("the distant node leads %s", h.Group)
				}
			}
		}
	})
}
