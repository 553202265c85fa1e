package node

import (
	"path/filepath"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/history/copies"
)

// newCopies makes the part that copies the history to other nodes, and serves their calls.
func (n *Node) newCopies() *copies.Copies {
	c := copies.New(copies.Options{
		NodeID: n.cfg.NodeID, Caller: n.cluster.Caller(), Members: members{cluster: n.cluster}.holders,
		Sources: []copies.Source{
			{Name: "attempts", Log: n.attempts, StatePath: filepath.Join(n.cfg.DataDir, datadir.AttemptsFile+datadir.HoldersSuffix)},
			{Name: "unmatched", Log: n.unmatched, StatePath: filepath.Join(n.cfg.DataDir, datadir.UnmatchedFile+datadir.HoldersSuffix)},
		},
		Now: n.time.Now, Agreed: n.time.Agreed, Logger: n.log.Named("copies"), Registerer: n.reg,
	})
	n.handle(c.Handlers())
	return c
}

// holders returns the other members, which can hold copies.
func (m members) holders() (others []copies.Member) {
	for _, x := range m.cluster.Members() {
		if x.NodeID != m.cluster.NodeID() {
			others = append(others, copies.Member{NodeID: x.NodeID, Live: !x.Down(), Draining: x.Draining || x.Drained})
		}
	}
	return others
}

// historyHealth says whether this node's history has its copies.
func (n *Node) historyHealth() client.HistoryHealth {
	h := n.members.copies.Health()
	return client.HistoryHealth{State: client.HistoryState(h.State), UncopiedBytes: h.UncopiedBytes, WaitingFor: h.WaitingFor}
}
