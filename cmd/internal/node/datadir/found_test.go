package datadir

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// pastNode is one node with its two groups and nothing around them, and a random
// past.
type pastNode struct {
	tb   testing.TB
	r    *rand.Rand
	dir  string
	s    states
	node *cluster.Node
	now  time.Time
	owed []outbox.Settlement // one for each delivery, with what is known of it
	n    int
	// raised is the step before which the event group has its level raised.
	raised int
}

func openHistory(tb testing.TB, r *rand.Rand, dir, log string) *pastNode {
	tb.Helper()
	h := &pastNode{tb: tb, r: r, dir: dir, now: time.Unix(1_800_000_000, 0).UTC(), raised: 1 + r.IntN(30)}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		tb.Fatal(err)
	}
	var err error
	if h.s.config, err = fsm.Open(fsm.Options{Path: filepath.Join(dir, ConfigFile)}); err != nil {
		tb.Fatal(err)
	}
	// Event ids go to files as soon as there are a dozen.
	first, err := outbox.Open(outbox.Options{Path: filepath.Join(dir, OutboxFile), TableIDs: 1})
	if err != nil {
		tb.Fatal(err)
	}
	h.s.outboxes = outbox.NewSet(first, nil)
	h.node, err = cluster.Open(tb.Context(), cluster.Options{
		NodeID: "n1", DataDir: dir, PeerListen: "127.0.0.1:0", Bootstrap: true,
		Groups: []cluster.GroupSpec{
			{Name: GroupConfig, FSM: h.s.config, SnapshotInterval: time.Hour, TrailingLogs: 5},
			{Name: GroupEvents, FSM: first, Log: log, Flush: first.Flush, SnapshotInterval: time.Hour, TrailingLogs: 5},
		},
	})
	if err != nil {
		tb.Fatal(err)
	}
	awaitElection(tb, h.node.Group(GroupConfig))
	awaitElection(tb, h.node.Group(GroupEvents))
	return h
}

// awaitElection returns when this node leads g. An election syncs the term and the vote, which on
// a busy disk takes longer than a proposal waits for a leader.
func awaitElection(tb testing.TB, g *cluster.Group) {
	tb.Helper()
	limit := time.After(time.Minute)
	for changed := g.LeaderChanged(); !g.IsLeader(); changed = g.LeaderChanged() {
		select {
		case <-changed:
		case <-limit:
			tb.Fatalf("group %s has no leader after a minute", g.Name())
		}
	}
}

func (h *pastNode) close() {
	h.tb.Helper()
	if err := h.node.Close(); err != nil {
		h.tb.Error(err)
	}
	if err := h.s.close(); err != nil {
		h.tb.Error(err)
	}
}

func (h *pastNode) propose(group string, b []byte) {
	h.tb.Helper()
	if _, _, err := h.node.Group(group).Propose(h.tb.Context(), b); err != nil && model.CodeOf(err) == model.CodeUnavailable {
		h.tb.Fatal(err)
	}
}

// step does one random thing.
func (h *pastNode) step() {
	h.tb.Helper()
	h.n++
	h.now = h.now.Add(time.Second)
	head := fsm.Header{At: h.now, By: job.System}
	account := fmt.Sprint("a", h.r.IntN(8))
	var c fsm.Command
	if h.n == h.raised {
		h.propose(GroupEvents, outbox.Encode(&outbox.Raise{Level: model.FeatureLevel}))
	}
	switch h.r.IntN(12) {
	case 0:
		if err := h.node.Group(GroupEvents).Snapshot(); err != nil {
			h.tb.Fatal(err)
		}
		return
	case 1:
		if err := h.node.Group(GroupConfig).Snapshot(); err != nil {
			h.tb.Fatal(err)
		}
		return
	case 2:
		if err := h.s.outboxes.Store(0).Flush(); err != nil {
			h.tb.Fatal(err)
		}
		return
	case 3, 4:
		c = fsm.CreateAccount{Header: head, Account: model.Account{ID: account, Name: account, DataKey: model.Sealed("wrapped")}}
	case 5:
		c = fsm.DeleteAccount{Header: head, ID: account}
	default:
		h.propose(GroupEvents, outbox.Encode(h.events()))
		return
	}
	b, err := fsm.Encode(c)
	if err != nil {
		h.tb.Fatal(err)
	}
	h.propose(GroupConfig, b)
}

// events is a random command of the event group. Events refer to configurations
// that this node may not have yet, as those do that another one has taken.
func (h *pastNode) events() outbox.Command {
	if h.r.IntN(4) == 0 {
		p := h.r.IntN(4)
		return &outbox.Claim{Partition: p, Owner: "n1", Epoch: h.s.outboxes.Store(0).Claimed(p).Epoch + uint64(h.r.IntN(3))}
	}
	if len(h.owed) > 0 && h.r.IntN(2) == 0 {
		s := &h.owed[h.r.IntN(len(h.owed))]
		s.Epoch = h.s.outboxes.Store(0).Claimed(s.Partition).Epoch
		s.Attempt++
		s.Status = []event.Status{event.StatusDelivered, event.StatusRetrying, event.StatusDead}[h.r.IntN(3)]
		s.NextAt, s.WebhookID = h.now.Add(time.Minute), s.DeliveryID
		return &outbox.Settle{At: h.now, Settlements: []outbox.Settlement{*s}}
	}
	id := fmt.Sprint("e", h.n)
	t := outbox.Target{DeliveryID: "d" + id, Partition: h.r.IntN(4), ProfileID: fmt.Sprint("p", h.r.IntN(3)), SubscriptionIDs: []string{"s"}}
	h.owed = append(h.owed, outbox.Settlement{DeliveryID: t.DeliveryID, Partition: t.Partition})
	return &outbox.Accept{At: h.now, NodeID: "n1", ConfigIndex: h.s.config.AppliedIndex() + uint64(h.r.IntN(20)), Events: []outbox.AcceptedEvent{{
		Event:    event.Event{Account: "a1", ID: id, GivenID: h.r.IntN(8) > 0, Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`), OccurredAt: h.now, ReceivedAt: h.now},
		ForgetAt: h.now.Add(time.Hour), Targets: []outbox.Target{t},
	}}}
}

// TestRecover_histories: whatever a node has done, and however far its files were
// behind its logs when it was killed, the new cluster has the same content.
//
//test:long
func TestRecover_histories(t *testing.T) {
	t.Parallel()
	var inFiles atomic.Int64 // histories with event ids that have left the database
	t.Cleanup(func() {
		if inFiles.Load() == 0 {
			t.Error("no history has files of event ids")
		}
	})
	for seed := range uint64(8) {
		kinds := []string{raftstore.LogBolt, raftstore.LogWAL}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			h := openHistory(t, rand.New(rand.NewPCG(seed, 1)), filepath.Join(t.TempDir(), "live"), kinds[seed%2])
			defer h.close()
			for range 20 + h.r.IntN(300) {
				h.step()
			}
			killed := filepath.Join(t.TempDir(), "killed")
			if err := os.CopyFS(killed, os.DirFS(h.dir)); err != nil {
				t.Fatal(err)
			}
			r, err := Recover(t.Context(), RecoverOptions{NodeID: "n1", DataDir: killed, PeerAddress: "127.0.0.1:1", Now: func() time.Time { return h.now }})
			if err != nil {
				t.Fatal(err)
			}
			want, err := h.s.contents()
			if err != nil {
				t.Fatal(err)
			}
			// The log may end with entries that are no commands.
			r.ConfigIndex, r.EventsIndex = want.ConfigIndex, want.EventsIndex
			if ids, err := filepath.Glob(filepath.Join(killed, OutboxFile+".ids", "*")); err != nil || len(ids) > 0 {
				inFiles.Add(1)
			}
			if diff := cmp.Diff(want, r.Contents); diff != "" {
				t.Errorf("contents (-want +got)\n%s", diff)
			}

			next := openHistory(t, h.r, killed, kinds[(seed+1)%2]) // an empty log is of any kind
			defer next.close()
			sameStates(t, h.s, next.s)
			before := next.s.config.AppliedIndex()
			for range 20 {
				next.step()
			}
			if next.s.config.AppliedIndex() < before || before < want.RefersTo {
				t.Errorf("the configuration was at %d and is at %d, events refer to %d", before, next.s.config.AppliedIndex(), want.RefersTo)
			}
		})
	}
}

// sameStates compares the states of a node with those of a cluster that was made
// of them: they differ in the partition table, which old is given here too.
func sameStates(tb testing.TB, old, young states) {
	tb.Helper()
	c := fsm.SetPartitions{}
	if err := old.config.View(func(v model.View) error { c.PrevVersion = v.Partitions().Version; return nil }); err != nil {
		tb.Fatal(err)
	}
	if err := young.config.View(func(v model.View) error { c.Table = v.Partitions(); return nil }); err != nil {
		tb.Fatal(err)
	}
	for p, a := range c.Table.Slots {
		if have := old.outboxes.Store(0).Claimed(p); a.Owner != "n1" || a.Epoch <= have.Epoch {
			tb.Errorf("partition %d is given as %+v and was claimed as %+v", p, a, have)
		}
	}
	b, err := fsm.Encode(c)
	if err != nil {
		tb.Fatal(err)
	}
	old.config.Apply(&raft.Log{Type: raft.LogCommand, Index: young.config.AppliedIndex(), Data: b})
	for name, digests := range map[string][2]func(context.Context) (uint64, [32]byte, error){
		"configuration": {old.config.DigestAt, young.config.DigestAt}, "outbox": {old.outboxes.Store(0).DigestAt, young.outboxes.Store(0).DigestAt},
	} {
		_, want, err := digests[0](tb.Context())
		if err != nil {
			tb.Fatal(err)
		}
		if _, got, err := digests[1](tb.Context()); err != nil || got != want {
			tb.Errorf("%s: %x, want %x, %v", name, got, want, err)
		}
	}
}
