package fleet

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/client"
	"example.com/belfry/cluster"
	"example.com/belfry/fsm/model"
)

// fleetOf routes calls to the fleets of other nodes; a nil one does not answer.
type fleetOf map[string]*Fleet

func (p fleetOf) Call(ctx context.Context, nodeID, method string, body []byte) ([]byte, error) {
	f := p[nodeID]
	switch {
	case f == nil:
		return nil, errors.New("connection refused")
	case method == methodHealth:
		time.Sleep(10 * time.Millisecond) // in virtual time
		b, err := f.Handlers()[method](ctx, "n1", body)
		time.Sleep(20 * time.Millisecond)
		return b, err
	case method == methodDigest, method == methodDiskSpace:
		return f.Handlers()[method](ctx, "n1", body)
	}
	return nil, errors.New("unknown method " + method)
}

func oneFleet(id string, health client.NodeHealth, ahead time.Duration, states map[string]Digester) *Fleet {
	f := New(Options{NodeID: id, Logger: hclog.NewNullLogger(), States: states, Status: func(context.Context) client.NodeHealth { return health }})
	f.now = func() time.Time { return time.Now().Add(ahead) }
	return f
}

func groupOn(role string, term, commit, applied uint64) client.GroupHealth {
	return client.GroupHealth{Group: "config", Role: role, Term: term, CommitIndex: commit, AppliedIndex: applied}
}

// The health of all nodes: who did not answer is named, what each lacks is
// counted from what the leader of the latest term says, and clocks are compared.
func TestFleet_health(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		with := func(g client.GroupHealth) client.NodeHealth {
			return client.NodeHealth{Groups: []client.GroupHealth{g}}
		}
		f := oneFleet("n2", with(groupOn(cluster.RoleFollower, 4, 90, 80)), 0, nil)
		f.o.Caller = fleetOf{
			"n1": oneFleet("n1", with(groupOn(cluster.RoleLeader, 3, 500, 500)), 2*time.Second, nil), // has not noticed yet
			"n3": oneFleet("n3", with(groupOn(cluster.RoleLeader, 4, 100, 95)), -time.Hour, nil),
			"n5": oneFleet("n5", client.NodeHealth{Groups: []client.GroupHealth{{Group: "events", Role: cluster.RoleCandidate}}}, 0, nil),
		}
		f.o.Peers = func() []string { return []string{"n5", "n4", "n3", "n1"} }
		begin := time.Now()
		h := f.Health(t.Context())
		if !h.At.Equal(begin) || cmp.Diff([]string{"n4"}, h.Unreachable) != "" || len(h.Nodes) != 4 {
			t.Fatalf("the health is %+v", h)
		}
		lags, ids := map[string]uint64{}, ""
		for _, n := range h.Nodes {
			ids += n.NodeID
			if g := n.Groups[0]; g.Lag != nil {
				lags[n.NodeID] = *g.Lag
			}
		}
		if diff := cmp.Diff(map[string]uint64{"n1": 0, "n2": 20, "n3": 5}, lags); diff != "" || ids != "n1n2n3n5" {
			t.Errorf("%s (-want +got):\n%s", ids, diff)
		}
		if h.Nodes[1].ClockOffsetMs != nil {
			t.Error("the node that asked has an offset to itself")
		}
		for i, want := range map[int]float64{0: 2000, 2: -3_600_000, 3: 0} {
			n := h.Nodes[i]
			if n.ClockOffsetMs == nil || *n.ClockErrorMs != 15 || math.Abs(*n.ClockOffsetMs-want) > *n.ClockErrorMs {
				t.Errorf("the offset of %s is %v ± %v, want %v", n.NodeID, *n.ClockOffsetMs, *n.ClockErrorMs, want)
			}
		}
	})
}

func TestGroupsHealth(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	ms, zero := 1500.0, 0.0
	got := GroupsHealth([]cluster.GroupHealth{
		{Group: "config", Role: cluster.RoleFollower, Leader: "n1", Term: 2, Last: 9, Commit: 8, Applied: 7, Snapshot: 1, Contact: now.Add(-1500 * time.Millisecond)},
		{Group: "events-0", Role: cluster.RoleCandidate},
		{Group: "ahead", Contact: now.Add(time.Second)},
	}, now)
	want := []client.GroupHealth{
		{Group: "config", Role: "FOLLOWER", Leader: "n1", Term: 2, LastIndex: 9, CommitIndex: 8, AppliedIndex: 7, SnapshotIndex: 1, LeaderContactMs: &ms},
		{Group: "events-0", Role: "CANDIDATE"},
		{Group: "ahead", LeaderContactMs: &zero},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Digests come from every node or from one, with the reason where there is none.
func TestFleet_digests(t *testing.T) {
	t.Parallel()
	state := func(index uint64, err error) map[string]Digester {
		return map[string]Digester{"config": func(context.Context) (uint64, [32]byte, error) { return index, [32]byte{0xab}, err }}
	}
	f := oneFleet("n2", client.NodeHealth{}, 0, state(7, nil))
	f.o.Caller = fleetOf{"n1": oneFleet("n1", client.NodeHealth{}, 0, state(9, errors.New("secret place"))), "n3": oneFleet("n3", client.NodeHealth{}, 0, state(8, nil))}
	f.o.Peers = func() []string { return []string{"n4", "n3", "n1"} }
	sum := "ab" + strings.Repeat("00", 31)
	n1 := client.Digest{NodeID: "n1", Group: "config", Error: "the state cannot be read: see the node's log"}
	n2 := client.Digest{NodeID: "n2", Group: "config", Index: 7, SHA256: sum}
	n3 := client.Digest{NodeID: "n3", Group: "config", Index: 8, SHA256: sum}
	for of, want := range map[string]client.Digests{
		"":   {Digests: []client.Digest{n1, n2, n3}, Unreachable: []string{"n4"}},
		"n2": {Digests: []client.Digest{n2}},
		"n3": {Digests: []client.Digest{n3}},
		"n4": {Unreachable: []string{"n4"}},
	} {
		if diff := cmp.Diff(want, f.Digests(t.Context(), "config", of)); diff != "" {
			t.Errorf("of %q (-want +got):\n%s", of, diff)
		}
	}
	if _, err := f.serveDigest(t.Context(), digestQuery{Group: "raft"}); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("an unknown group is answered with %v", err)
	}
}

// One digest is made at a time, and none takes longer than digestTimeout.
func TestFleet_digestTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		busy := 0
		f := oneFleet("n1", client.NodeHealth{}, 0, map[string]Digester{"config": func(ctx context.Context) (uint64, [32]byte, error) {
			if busy++; busy > 1 {
				t.Error("two digests at a time")
			}
			defer func() { busy-- }()
			select {
			case <-time.After(digestTimeout - time.Second):
				return 7, [32]byte{}, nil
			case <-ctx.Done():
				return 0, [32]byte{}, context.Cause(ctx)
			}
		}})
		done := make(chan client.Digest)
		for range 2 {
			go func() { done <- f.digest(t.Context(), "config") }()
		}
		first, begin := <-done, time.Now()
		second := <-done
		if first.Error != "" || first.Index != 7 || second.Error != errDigestSlow.Error() || second.SHA256 != "" || second.Index != 0 {
			t.Errorf("the digests are %+v and %+v", first, second)
		}
		if waited := time.Since(begin); waited != time.Second {
			t.Errorf("the second waited %s longer", waited)
		}
	})
}

func TestHistory(t *testing.T) {
	t.Parallel()
	type health = client.HistoryHealth
	copied, copying := health{State: client.HistoryCopied}, health{State: client.HistoryCopying, UncopiedBytes: 5}
	waiting := health{State: client.HistoryWaiting, WaitingFor: []string{"n3"}}
	for name, tt := range map[string]struct {
		nodes       []health
		unreachable []string
		want        health
	}{
		"all agree":             {[]health{copied, copied}, nil, copied},
		"one has not heard yet": {[]health{copied, copying, copying}, nil, health{State: client.HistoryCopying, UncopiedBytes: 10}},
		"a node has just died":  {[]health{copied, copied}, []string{"n3"}, waiting},
		"a node has been away":  {[]health{waiting, waiting}, []string{"n3"}, waiting},
		"a node has no copies":  {[]health{copied, {State: client.HistoryNoCopies}}, nil, health{State: client.HistoryNoCopies}},
	} {
		h := client.ClusterHealth{Unreachable: tt.unreachable}
		for _, n := range tt.nodes {
			h.Nodes = append(h.Nodes, client.NodeHealth{History: n})
		}
		if diff := cmp.Diff(tt.want, history(h)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestBackups(t *testing.T) {
	t.Parallel()
	none, good := client.BackupHealth{IntervalSeconds: 60}, client.BackupHealth{IntervalSeconds: 60, LastAt: time.Unix(1, 0)}
	if got := backups([]client.NodeHealth{{}, {Backups: none}, {}}); got != none {
		t.Errorf("before the first backup: %+v", got)
	}
	if got := backups([]client.NodeHealth{{Backups: none}, {Backups: good}, {}, {Backups: none}}); got != good {
		t.Errorf("when one node knows of a backup: %+v", got)
	}
}
