package node

import (
	"path/filepath"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/internal/diskguard"
	"example.com/belfry/cmd/internal/node/internal/historycopy"
	"example.com/belfry/fsm/model"
)

// newCopies makes the part that copies the history to other nodes, and serves their calls.
func (n *Node) newCopies() *historycopy.Copies {
	copies := historycopy.New(historycopy.Options{
		NodeID: n.cfg.NodeID, Caller: n.cluster.Caller(), Members: members{cluster: n.cluster}.holders,
		Sources: []historycopy.Source{
			{Name: "attempts", Log: n.attempts, StatePath: filepath.Join(n.cfg.DataDir, diskguard.AttemptsFile+datadir.HoldersSuffix)},
			{Name: "unmatched", Log: n.unmatched, StatePath: filepath.Join(n.cfg.DataDir, diskguard.UnmatchedFile+datadir.HoldersSuffix)},
		},
		Enabled: func() bool { return n.levelInForce() >= model.LevelThree },
		Now:     n.time.Now, Agreed: n.time.Agreed, Logger: n.log.Named("copies"), Registerer: n.reg,
	})
	n.handle(copies.Handlers())
	return copies
}

// holders returns the other members, which can hold copies.
func (m members) holders() (others []historycopy.Member) {
	for _, x := range m.cluster.Members() {
		if x.NodeID != m.cluster.NodeID() {
			others = append(others, historycopy.Member{NodeID: x.NodeID, Live: x.Live, Draining: x.Draining || x.Drained})
		}
	}
	return others
}
