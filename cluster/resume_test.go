package cluster

import (
	"reflect"
	"testing"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cluster/transport/memnet"
)

// logAndSnapshot returns a log with entries of one term, and a snapshot that ends with entry 10 of term 2.
func logAndSnapshot(t *testing.T, first, last, term uint64) (*raft.InmemStore, *raft.InmemSnapshotStore) {
	t.Helper()
	log, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	for i := first; i <= last; i++ {
		if err := log.StoreLog(&raft.Log{Index: i, Term: term}); err != nil {
			t.Fatal(err)
		}
	}
	sink, err := snapshots.Create(raft.SnapshotVersionMax, 10, 2, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write(header(10)); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	return log, snapshots
}

// INV cluster-log-after-snapshot: only what the snapshot covers is taken out of a request.
func TestResumeAfterSnapshot(t *testing.T) {
	t.Parallel()
	log, snapshots := logAndSnapshot(t, 11, 14, 2)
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
		{"within the snapshot", 7, 9, 2, 10, true},
		{"into the log", 4, 12, 2, 14, true},
		{"into the log, another entry at its end", 4, 12, 3, 14, false},
		{"into the log, not restored", 4, 12, 2, 9, false},
		{"the start of the log", 11, 16, 2, 14, false},
		{"in the log", 12, 16, 2, 14, false},
		{"the end of the log", 14, 16, 2, 14, false},
		{"behind the log", 20, 22, 2, 14, false},
		{"from the first entry of all", 0, 16, 2, 14, true},
		{"a heartbeat", 0, 0, 0, 14, false},
	} {
		got, want := request(tt.previous, tt.end, tt.term), request(tt.previous, tt.end, tt.term)
		if tt.resumed {
			want = &raft.AppendEntriesRequest{Entries: request(10, tt.end, tt.term).Entries, LeaderCommitIndex: tt.end}
		}
		resumeAfterSnapshot(got, tt.applied, log, snapshots)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", tt.name, got, want)
		}
	}
}

// INV cluster-log-agrees-with-snapshot.
func TestDropSuperseded(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                        string
		first, last, term, keptFrom uint64
	}{
		{"has the snapshot's last entry", 3, 14, 2, 3},
		{"ends with it", 3, 10, 2, 3},
		{"begins after it", 11, 14, 3, 11},
		{"ends before it", 3, 9, 2, 11},
		{"has another entry there", 3, 14, 1, 11},
		{"ends with another entry there", 3, 10, 1, 11},
		{"begins with another entry there", 10, 14, 3, 11},
	} {
		log, snapshots := logAndSnapshot(t, tt.first, tt.last, tt.term)
		if err := dropSuperseded(log, snapshots); err != nil {
			t.Fatal(err)
		}
		for i := tt.first; i <= tt.last; i++ {
			if kept := log.GetLog(i, &raft.Log{}) == nil; kept != (i >= tt.keptFrom) {
				t.Errorf("a log that %s: entry %d kept: %v", tt.name, i, kept)
			}
		}
	}
}

// INV cluster-log-agrees-with-snapshot: also after a crash just after the restore, which a
// durable state machine does not repeat.
func TestDropSuperseded_atStart(t *testing.T) {
	t.Parallel()
	log, snapshots := logAndSnapshot(t, 3, 14, 1)
	n, err := Open(t.Context(), Options{
		NodeID: "n1", Incarnation: "0", PeerListen: "n1:1", Join: []string{"n2:1"}, Network: memnet.New(1).Host("n1"),
		Groups: []GroupSpec{{Name: "config", FSM: &tape{applied: 10}}},
		Stores: func(string) (raftstore.Stores, error) {
			return raftstore.Stores{Log: log, Stable: log, Snapshots: snapshots}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if first, err := log.FirstIndex(); err != nil || first != 11 {
		t.Errorf("the log begins at %d, %v; want 11", first, err)
	}
}
