package cluster

import (
	"reflect"
	"testing"

	"github.com/hashicorp/raft"
)

// INV cluster-log-after-snapshot: only what the snapshot covers is taken out of a request.
func TestResumeAfterSnapshot(t *testing.T) {
	t.Parallel()
	log, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	for _, i := range []uint64{3, 4, 5, 11, 12, 13, 14} {
		if err := log.StoreLog(&raft.Log{Index: i, Term: 2}); err != nil {
			t.Fatal(err)
		}
	}
	sink, err := snapshots.Create(raft.SnapshotVersionMax, 10, 2, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	// request has the entries after previous up to end.
	request := func(previous, end, term uint64) *raft.AppendEntriesRequest {
		req := &raft.AppendEntriesRequest{PrevLogEntry: previous, PrevLogTerm: term, LeaderCommitIndex: 30, Entries: []*raft.Log{}}
		for i := previous + 1; i <= end; i++ {
			req.Entries = append(req.Entries, &raft.Log{Index: i, Term: term})
		}
		return req
	}
	for _, tt := range []struct {
		name                         string
		previous, end, term, applied uint64
		resumed                      bool
	}{
		{"the end of the snapshot", 10, 10, 2, 10, true},
		{"from the end of the snapshot", 10, 16, 2, 10, true},
		{"another entry at its end", 10, 16, 3, 10, false},
		{"within the gap", 7, 9, 2, 10, true},
		{"into the gap", 4, 6, 2, 10, true},
		{"across the gap", 4, 12, 2, 14, true},
		{"across the gap, another entry at its end", 4, 12, 3, 14, false},
		{"across the gap, not restored", 4, 12, 2, 9, false},
		{"before the gap", 3, 5, 2, 14, false},
		{"behind the gap", 12, 16, 2, 14, false},
		{"the end of the log", 14, 16, 2, 14, false},
		{"behind the log", 20, 22, 2, 14, false},
		{"from the first entry of all", 0, 16, 2, 14, true},
		{"a heartbeat", 0, 0, 0, 14, false},
	} {
		got, want := request(tt.previous, tt.end, tt.term), request(tt.previous, tt.end, tt.term)
		if tt.resumed {
			want = &raft.AppendEntriesRequest{Entries: request(10, tt.end, tt.term).Entries, LeaderCommitIndex: tt.end}
		}
		resumeAfterSnapshot(got, 14, tt.applied, log, snapshots)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", tt.name, got, want)
		}
	}
}
