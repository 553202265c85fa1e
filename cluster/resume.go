package cluster

import (
	"errors"

	"github.com/hashicorp/raft"
)

// resumeAfterSnapshot removes from a request what the follower has only in its snapshot. A leader
// sends such entries when it has gone back in its log, as it does after a lost answer or a failed write.
//
// Raft looks for them in the log, which has a gap where a snapshot was installed, and refuses the
// request. The leader goes further back and then runs into the gap again, or sends the same snapshot
// again: the follower never catches up. A request without a previous entry is not compared with the
// log. That is safe here: what a snapshot covers is committed, so every leader whose term raft accepts
// has the same entries. Not needed once raft does it (hashicorp/raft issue 205).
//
// INV cluster-log-after-snapshot: a follower accepts what its snapshot covers and what follows it,
// whatever its log has.
func resumeAfterSnapshot(req *raft.AppendEntriesRequest, lastIndex, applied uint64, log raft.LogStore, snapshots raft.SnapshotStore) {
	end := endOf(req).Index
	// Raft knows the term of its last entry.
	if req.PrevLogEntry >= lastIndex || !lacksAny(log, max(req.PrevLogEntry, 1), min(end, applied)) {
		return
	}
	all, err := snapshots.List()
	if err != nil || len(all) == 0 {
		return
	}
	latest := all[0]
	if latest.Index < req.PrevLogEntry || latest.Index > applied { // one that was not restored does not count
		return
	}
	covered := *req
	covered.Entries = req.Entries[:min(end, latest.Index)-req.PrevLogEntry]
	if last := endOf(&covered); last.Index == latest.Index && last.Term != latest.Term {
		return
	}
	req.PrevLogEntry, req.PrevLogTerm, req.Entries = 0, 0, req.Entries[len(covered.Entries):]
	req.LeaderCommitIndex = min(req.LeaderCommitIndex, end) // the log may go on with another leader's entries
}

// lacksAny reports whether an entry from first to last is not in the log.
func lacksAny(log raft.LogStore, first, last uint64) bool {
	for i := first; i <= last; i++ {
		if errors.Is(log.GetLog(i, &raft.Log{}), raft.ErrLogNotFound) {
			return true
		}
	}
	return false
}
