package node

import (
	"fmt"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// groups names the raft groups that all running nodes have opened.
func (s *sim) groups() []string {
	open := 0
	for _, id := range s.Running() {
		if n := len(s.Node(id).Health()) - 1; open == 0 || n < open {
			open = n
		}
	}
	names := []string{groupConfig}
	for g := range max(1, open) {
		names = append(names, model.EventGroupName(g))
	}
	return names
}

// eventGroup is the group that a fault strikes: one that accepts the events of an account.
func (s *sim) eventGroup(f simFault) string {
	account := simAccounts[int(f.Size*1000)%len(simAccounts)]
	return model.EventGroupName(outbox.GroupOf(account, len(s.groups())-1))
}

// grow raises the number of event groups, and returns at some point of the change.
func (s *sim) grow(count int) {
	s.t.Helper()
	rng := simRand(s.seed, fmt.Sprint("grow", count))
	s.Wait("the number of event groups is raised", func() bool {
		n := s.anyNode(rng)
		return groupAdmin{Cluster: n.cluster, Store: n.store, Writer: n.writer, Outboxes: n.outboxes}.SetEventGroups(s.t.Context(), job.System, count) == nil
	})
	s.did = append(s.did, fmt.Sprintf("%v %d event groups", time.Since(s.begin).Round(time.Millisecond), count))
	time.Sleep(time.Duration(rng.Int64N(int64(2*s.knobs.heartbeat + upkeep.LevelInterval))))
}

// TestSim_eventGroups is TestSim_three with faults that begin while event groups are added.
func TestSim_eventGroups(t *testing.T) {
	t.Parallel()
	simulate(t, 3, []uint64{791363645}, func(s *sim) {
		s.rounds, s.growth = 3, []int{2, 4}
		s.nemesis()
		for _, account := range simAccounts {
			if got, want := s.node(s.ids[0]).outboxes.Home(account), outbox.GroupOf(account, 4); got != want {
				s.t.Errorf("the events of %s go to group %d, want %d", account, got, want)
			}
		}
	})
}
