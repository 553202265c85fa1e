package cluster

import (
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/watermark"
)

// shortLog is a group of these voters whose log has one entry.
type shortLog []raft.Server

func (shortLog) Name() string                     { return "config" }
func (g shortLog) servers() []raft.Server         { return g }
func (shortLog) lastPosition() watermark.Position { return watermark.Position{Term: 1, Index: 1} }
func (shortLog) isCaughtUp() bool                 { return false }
func (shortLog) catchUpAgain()                    {}

// guardOf starts the guard of n1, whose loop never runs.
func guardOf(t *testing.T, voters shortLog) *rollbackGuard {
	t.Helper()
	marks, err := watermark.Open(nil)
	if err != nil {
		t.Fatal(err)
	}
	r := &rollbackGuard{
		log: hclog.NewNullLogger(), peers: &peerClient{self: "n1"},
		tasks: &tasks{failed: make(chan error, 1), stopped: true},
		logs:  func() []*logTracker { return []*logTracker{{group: voters, marks: marks}} },
	}
	r.start(false)
	return r
}

// A sole voter that was put back ends even if it is told so before the guard's loop has run.
func TestRollbackGuard_toldAtOnce(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		voters shortLog
		want   error
	}{
		{shortLog{{ID: "n1"}}, ErrPutBack},
		{shortLog{{ID: "n1"}, {ID: "n2"}}, nil},
	} {
		r := guardOf(t, tt.voters)
		r.check("n2", &logSummary{Logs: map[string]watermark.Position{"config": {Term: 2, Index: 20}}})
		close(r.tasks.failed)
		if got := <-r.tasks.failed; !errors.Is(got, tt.want) {
			t.Errorf("%d voters: the node ends with %v, want %v", len(tt.voters), got, tt.want)
		}
	}
}

// INV cluster-asks-before-denial: what one server knows also protects those that know nothing.
func TestRollbackGuard_mayDeny(t *testing.T) {
	t.Parallel()
	r := guardOf(t, shortLog{{ID: "n1"}, {ID: "n2"}})
	r.check("n4", &logSummary{})
	if !r.mayDeny("n4", "n4:1") {
		t.Error("a server that has replied, and knows nothing, is not denied")
	}
	r.check("n3", &logSummary{Logs: map[string]watermark.Position{"config": {Term: 2, Index: 20}}})
	for _, id := range []raft.ServerID{"n3", "n4"} {
		if r.mayDeny(id, "") {
			t.Errorf("%s is denied, though n3 knows a later state of this node", id)
		}
	}
}
