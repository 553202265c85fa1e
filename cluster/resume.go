package cluster

import (
	"errors"

	"github.com/hashicorp/raft"
)

// resumeAfterSnapshot removes from a request the entries that the follower has only in its snapshot. A
// leader sends such entries when it has gone back in its log, as it does after a lost answer or a
// failed write.
//
// Raft looks for them in the log and refuses the request. The leader goes further back, or sends the
// same snapshot again: the follower never catches up. A request without a previous entry is not
// compared with the log. That is safe here: the entries in a snapshot are committed, so every leader
// whose term raft accepts has the same ones. Not needed once raft does this itself (hashicorp/raft
// issue 205).
//
// INV cluster-log-after-snapshot: a follower accepts what its snapshot covers and what follows it,
// whatever its log has.
func resumeAfterSnapshot(req *raft.AppendEntriesRequest, applied uint64, log raft.LogStore, snapshots raft.SnapshotStore) {
	end := endOf(req).Index
	if end == 0 || req.PrevLogEntry > applied {
		return
	}
	if first, err := log.FirstIndex(); err != nil || first > 0 && first <= max(req.PrevLogEntry, 1) {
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

// dropSuperseded deletes the log up to the end of the latest snapshot, unless it has the snapshot's
// last entry. Otherwise it may hold a deposed leader's entries, with which this node would refuse
// everything after the snapshot, and which it could pass on as a leader. Later entries stay until raft
// overwrites them, because raft remembers where the log ends (hashicorp/raft issue 697).
//
// INV cluster-log-agrees-with-snapshot: up to the end of its snapshot, a log has only committed entries.
func dropSuperseded(log raft.LogStore, snapshots raft.SnapshotStore) error {
	all, err := snapshots.List()
	if err != nil || len(all) == 0 {
		return err
	}
	latest := all[0]
	first, err := log.FirstIndex()
	if err != nil || first == 0 || first > latest.Index {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	var e raft.Log
	switch err := log.GetLog(latest.Index, &e); {
	case errors.Is(err, raft.ErrLogNotFound), err == nil && e.Term != latest.Term:
		return log.DeleteRange(first, min(last, latest.Index))
	default:
		return err
	}
}
