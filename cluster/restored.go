package cluster

import (
	"cmp"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/datafile"
)

// Identity distinguishes a cluster from the copies that are restored from its backups, which have its
// certificate authority and may have its addresses.
type Identity struct {
	// ID is empty while the node does not know it.
	ID string
	// RestoredAt is zero unless the cluster is such a copy.
	RestoredAt time.Time
	// Drill reports whether the copy is for practice.
	Drill bool
}

// refuseForeign returns an error if this cluster was restored from a backup and the report is from a
// node that was never its member.
//
// INV cluster-copy-expels-nobody: no reply of a restored cluster makes a node of another cluster
// believe that it was removed. The backup may be of a cluster that still runs a release before 0.5,
// whose nodes believe any leader. Later releases check the sender, see sameCluster.
func (n *Node) refuseForeign(r nodeReport) error {
	own := n.o.Identity()
	if own.RestoredAt.IsZero() || r.Cluster == own.ID || hasServer(n.groups[0].servers(), raft.ServerID(r.ServerID)) || n.origin.superseded(r.ServerID) != "" {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.heard[r.NodeID].report.ServerID == r.ServerID { // it was removed, and does not know its cluster's id
		return nil
	}
	return unavailable("the node at this address belongs to another cluster, which was restored from a backup")
}

// sameCluster reports whether the reply from addr comes from a known member, or from the leader that a
// known member has just named. The cluster id cannot decide that: a copy that a release before 0.5 has
// restored has the id of the original.
//
// INV cluster-copy-expels-nobody: a copy shares no server with its original.
func (d *discovery) sameCluster(addr string, a reportReply) bool {
	known := a.ServerID == "" || hasServer(d.group.servers(), raft.ServerID(a.ServerID))
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case known:
		d.namedLeader = cmp.Or(a.LeaderAddress, d.namedLeader)
		return true
	case addr == d.namedLeader:
		d.namedLeader = "" // the address may pass to another node
		return true
	case a.Stranger && d.warned && !d.loggedUnknown:
		d.loggedUnknown = true
		d.log.Error("a leader that this node does not know says that it is not a member. Ignore that if it leads another cluster, such as a restored copy. "+
			"Otherwise this node was removed: stop it and, to join again, "+datafile.AdviceRejoin, "leader", nodeOf(raft.ServerID(a.ServerID)), "address", addr)
	}
	return false
}
