package cluster_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/model"
)

// TestCommonLevel: the level that all members have counts, and a build that
// lacks the one in force is not taken in.
func TestCommonLevel(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ others, want uint64 }{
		"all have it":         {2, 2},
		"one is an older one": {1, 1},
		"one reports none":    {0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3, changed(func(o *cluster.Options) {
					o.Level = 2
					if o.NodeID == "n3" {
						o.Level = c.others
					}
				}))
				s.WaitVoters(3)
				s.leads("n1", "config")
				s.Wait("n1 has heard from all", func() bool { return s.Node("n1").CommonLevel() == c.want })
				s.Close()
			})
		})
	}
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3, changed(func(o *cluster.Options) { o.Level, o.InForce = 2, func() uint64 { return 2 } }))
		s.WaitVoters(3)
		o := cluster.Options{NodeID: "x", PeerListen: "x:1", APIAddress: "ab", Incarnation: "ff", Join: []string{"n3:1", "n1:1"}, Level: 1}
		if err := s.stranger(o); model.CodeOf(err) != model.CodeInvalid {
			t.Errorf("an older build was taken in: %v", err)
		}
		s.Close()
	})
}

// TestKnowsBuilds: a leader waits for a member that does not report, but no longer than MemberSilence, and an
// older build counts only while it runs.
func TestKnowsBuilds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3, changed(func(o *cluster.Options) {
			if o.NodeID != "n3" {
				o.Level = 2
			}
		}))
		defer s.Close()
		s.WaitVoters(3)
		s.leads("n1", "config")
		s.Wait("n1 has heard from all", s.Node("n1").KnowsBuilds)
		if older := s.Node("n1").OlderMember(2); older != "n3" || s.Node("n2").KnowsBuilds() {
			t.Errorf("the older member is %q, want n3; a follower knows all builds: %t", older, s.Node("n2").KnowsBuilds())
		}
		s.Crash("n3")
		leader := s.Node("n2")
		s.Wait("n2, which may have led before, has no report of n3", func() bool { return leader.OlderMember(2) == "" })
		s.leads("n2", "config")
		time.Sleep(cluster.MemberSilence - time.Second)
		if leader.KnowsBuilds() {
			t.Error("a new leader has not waited for the report of n3")
		}
		time.Sleep(2 * time.Second)
		if !leader.KnowsBuilds() || leader.OlderMember(2) != "" || s.Node("n1").OlderMember(2) != "" {
			t.Error("a silent member still counts")
		}
	})
}

// countedDuty counts its runs.
type countedDuty struct{ runs *atomic.Int32 }

func (countedDuty) Name() string { return "counted" }

func (d countedDuty) Run(ctx context.Context, _ uint64) error {
	d.runs.Add(1)
	<-ctx.Done()
	return nil
}

// TestStarted: until they have started, nodes elect a leader and replicate, but have no lease and run no duty.
func TestStarted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var started chan struct{}
		duty := countedDuty{new(atomic.Int32)}
		s := newSim(t, 3, changed(func(o *cluster.Options) { o.Started, o.Groups[0].Duties = started, []cluster.Duty{duty} }))
		defer s.Close()
		started = make(chan struct{})
		for _, id := range s.Running() {
			s.Crash(id)
			s.Start(id)
		}
		duty.runs.Store(0)
		n := s.Node("n3")
		s.Wait("n3 has caught up", func() bool { return errors.Is(n.Ready(t.Context()), cluster.ErrStarting) })
		s.propose("n3", "config", "a")
		time.Sleep(time.Minute)
		if leased, _ := n.Lease(); leased || duty.runs.Load() > 0 {
			t.Errorf("before the start: a lease is %t, and the duty ran %d times", leased, duty.runs.Load())
		}
		close(started)
		s.Wait("n3 works and the duty runs", func() bool {
			leased, _ := n.Lease()
			return leased && n.Ready(t.Context()) == nil && duty.runs.Load() == 1
		})
	})
}
