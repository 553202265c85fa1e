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
		marks, err := watermark.Open(nil)
		if err != nil {
			t.Fatal(err)
		}
		r := rollbackGuard{
			log: hclog.NewNullLogger(), peers: &peerClient{self: "n1"},
			tasks: &tasks{failed: make(chan error, 1), stopped: true}, // the loop never starts
			logs:  func() []*logTracker { return []*logTracker{{group: tt.voters, marks: marks}} },
		}
		r.start(false)
		r.check("n2", &logSummary{Logs: map[string]watermark.Position{"config": {Term: 2, Index: 20}}})
		close(r.tasks.failed)
		if got := <-r.tasks.failed; !errors.Is(got, tt.want) {
			t.Errorf("%d voters: the node ends with %v, want %v", len(tt.voters), got, tt.want)
		}
	}
}
