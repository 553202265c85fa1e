package cluster_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/clustertest"
	"example.com/belfry/cluster/transport/memnet"
)

// growAndPutBack adds two nodes to a cluster of one and commits 20 commands. Then it restarts n1 with the
// disk that it had when it was alone.
func (s *sim) growAndPutBack() {
	s.t.Helper()
	old := s.Disk("n1").Copy()
	s.Add("n2")
	s.Add("n3")
	s.WaitVoters(3)
	s.fill("n2", 0, 20)
	s.Crash("n1")
	s.Revert("n1", old)
	s.Start("n1")
}

// INV cluster-asks-before-denial. The others are missing from the member list of a node that was put
// back, and their reports reach it before they call an election.
func TestPutBack_expelsNobody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1, changed(func(o *cluster.Options) {
			if o.NodeID != "n1" {
				o.HeartbeatTimeout = cluster.DefaultLeaseTTL
			}
		}))
		s.growAndPutBack()
		time.Sleep(20 * time.Second)
		for id, want := range map[string]error{"n1": cluster.ErrPutBack, "n2": nil, "n3": nil} {
			if _, err := s.Over(id); !errors.Is(err, want) {
				t.Fatalf("%s ended with %v, want %v", id, err, want)
			}
		}
		s.Crash("n1")
		s.has(20)
		s.Close()
	})
}

// A process manager restarts a node that has ended with ErrPutBack. With each start its term and its
// generation rise, until they no longer look older than what the others know.
func TestPutBack_restarted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net, dir := memnet.New(1), t.TempDir()
		_, _, stop := onDisk(t, net, "n1", "a", dir)
		stop()
		old := copyOfDir(t, dir)
		_, _, stop = onDisk(t, net, "n1", "a", dir)
		_, _, stop2 := onDisk(t, net, "n2", "b", t.TempDir(), "a:1")
		defer stop2() // which fails if n2 has ended
		stop()

		for i := range 5 {
			n, err := cluster.Open(t.Context(), cluster.Options{
				NodeID: "n1", DataDir: old, PeerListen: "a:1", Network: net.Host("a"), Bootstrap: true,
				Groups: []cluster.GroupSpec{{Name: "config", FSM: &ledger{}}},
			})
			if err == nil {
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
				err = errors.Join(n.Run(ctx), n.Close())
				cancel()
			}
			if !errors.Is(err, cluster.ErrPutBack) {
				t.Errorf("start %d ended with %v", i+1, err)
			}
		}
	})
}

// INV cluster-asks-before-denial. Two machines are put back to when they were the whole cluster. They
// elect a leader that does not know the third node, which alone has the later entries.
//
//test:long
func TestPutBack_formerMajority(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 2)
		old := map[string]*clustertest.Disk{"n1": s.Disk("n1").Copy(), "n2": s.Disk("n2").Copy()}
		s.Add("n3")
		s.WaitVoters(3)
		s.fill("n3", 0, 20)
		time.Sleep(3 * time.Minute) // for later generations
		s.Close()
		for id, disk := range old {
			s.Revert(id, disk)
			s.Start(id)
		}
		s.WaitLeader("config")
		s.Start("n3")
		time.Sleep(3 * time.Minute) // the leader's generations pass those that n3 knows
		if over, err := s.Over("n3"); over {
			t.Errorf("n3 has ended: %v", err)
		}
		s.Close()
	})
}

// INV cluster-asks-before-denial. The second of two nodes that joined later comes back when the leader's
// term and generation no longer look old. Only the first has shown that the member list is.
//
//test:long
func TestPutBack_lateWitness(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 2)
		old := map[string]*clustertest.Disk{"n1": s.Disk("n1").Copy(), "n2": s.Disk("n2").Copy()}
		s.Add("n3")
		s.Add("n4")
		s.WaitVoters(4)
		s.fill("n3", 0, 20)
		time.Sleep(70 * time.Second) // for a later generation
		s.Close()
		for id, disk := range old {
			s.Revert(id, disk)
			s.Start(id)
		}
		s.WaitLeader("config")
		for _, id := range []string{"n3", "n4"} {
			s.Start(id)
			time.Sleep(70 * time.Second)
			if over, err := s.Over(id); over {
				t.Errorf("%s has ended: %v", id, err)
			}
		}
		s.Close()
	})
}

// INV cluster-removed-node-ends, although that node once told the leader of a rollback, which has healed.
func TestPutBack_healedLeaderRemoves(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		old := s.Disk("n1").Copy()
		s.fill("n2", 0, 20)
		time.Sleep(2 * time.Second)
		s.Crash("n1")
		s.Revert("n1", old)
		s.Start("n1")
		s.has(20)
		s.leads("n1", "config")
		if err := s.Node("n1").RemoveNode(t.Context(), "n3"); err != nil {
			t.Fatal(err)
		}
		s.Wait("n3 ends", func() bool {
			_, err := s.Over("n3")
			return errors.Is(err, cluster.ErrRemoved)
		})
		s.Close()
	})
}

// INV cluster-removed-node-ends, although the leader cannot ask that node: its address belongs
// to its replacement by now.
func TestPutBack_replacedMachineReturns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net, dir1, dir2, old := memnet.New(1), t.TempDir(), t.TempDir(), t.TempDir()
		_, _, stop1 := onDisk(t, net, "n1", "a", dir1)
		_, _, stop2 := onDisk(t, net, "n2", "b", dir2, "a:1")
		_, _, stop3 := onDisk(t, net, "n3", "c", old, "a:1")
		stop3()
		_, _, stop3 = onDisk(t, net, "n3", "c", t.TempDir(), "a:1")
		defer stop3()
		time.Sleep(20 * time.Second)
		// After a restart, they no longer have the old node's reply.
		stop1()
		_, _, stop1 = onDisk(t, net, "n1", "a", dir1)
		defer stop1()
		stop2()
		n2, _, stop2 := onDisk(t, net, "n2", "b", dir2, "a:1")
		defer stop2()
		for !n2.Group("config").IsLeader() { // the old node would not call a leader at its own address
			if err := n2.TransferLeadership(t.Context(), "config"); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}

		n, err := cluster.Open(t.Context(), cluster.Options{
			NodeID: "n3", DataDir: old, PeerListen: "old:1", PeerAdvertise: "c:1", Network: net.Host("old"),
			Groups: []cluster.GroupSpec{{Name: "config", FSM: &ledger{}}},
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := errors.Join(n.Run(ctx), n.Close()); !errors.Is(err, cluster.ErrRemoved) {
			t.Errorf("the old node ended with %v", err)
		}
	})
}

// A removed node that the leader cannot ask gets no lease and says what to check. It ends once it can be
// reached.
func TestPutBack_removedNodeUnreachable(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log sharedLog
		advertise := ""
		s := newSim(t, 3, changed(func(o *cluster.Options) {
			if o.NodeID == "n3" {
				o.PeerAdvertise, o.Logger = advertise, hclog.New(&hclog.LoggerOptions{Output: &log})
			}
		}))
		s.leads("n1", "config")
		s.leads("n1", "events")
		s.Crash("n3")
		if err := s.Node("n1").RemoveNode(t.Context(), "n3"); err != nil {
			t.Fatal(err)
		}
		s.Add("n4") // which has no reply from n3
		s.WaitVoters(3)
		s.leads("n4", "config")

		advertise = "nowhere:1"
		s.Start("n3")
		time.Sleep(time.Minute)
		if valid, _ := s.Node("n3").Lease(); valid {
			t.Error("it has a lease")
		}
		if said := log.String(); !strings.Contains(said, "can reach this node at its peer address") || !strings.Contains(said, " address=nowhere:1") {
			t.Errorf("it has logged:\n%s", said)
		}
		s.Crash("n3")
		advertise = ""
		s.Start("n3")
		if err := s.Ended("n3"); !errors.Is(err, cluster.ErrRemoved) {
			t.Errorf("it ended with %v", err)
		}
		s.Close()
	})
}
