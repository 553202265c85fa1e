package node

import (
	"context"

	"example.com/belfry/api/client"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/keyring"
)

// openKeys completes the key ring, now that the node can call its peers.
func (n *Node) openKeys(ctx context.Context) error {
	group := n.cluster.Group(groupConfig)
	if err := n.keys.Open(ctx, keyring.OpenOptions{
		Founder: n.founds, Peers: n.members.others, Leader: group.Leader, Caller: n.cluster.Caller(),
		Join: n.cfg.Join, Ask: n.cluster.AskAddress, Reloader: &n.reloader,
	}); err != nil {
		return err
	}
	if n.cfg.Dev {
		n.cluster.Handle(keyring.MethodDevKey, func(context.Context, string, []byte) ([]byte, error) { return n.keys.Ring().Bytes(), nil })
	}
	n.run("master keys", func(ctx context.Context) error { return n.keys.Run(ctx, group.Linearize) })
	return nil
}

// serveMasterKeys makes what reports on the master keys of all nodes, and rotates them.
func (n *Node) serveMasterKeys() masterKeys {
	rotator := keyring.Rotator{
		NodeID: n.cfg.NodeID, Keys: n.keys, Writer: n.writer, CatchUp: n.members.Linearize, Now: n.cluster.Now,
		AskPeers: func(ctx context.Context, take func(keyring.NodeKeys)) []string {
			return peercall.Gather(ctx, n.cluster.Caller(), n.members.others(), keyring.MethodStatus, struct{}{}, take)
		},
	}
	n.cluster.Handle(keyring.MethodStatus, peercall.Answer(func(ctx context.Context, _ struct{}) (keyring.NodeKeys, error) {
		return rotator.Own(ctx), nil
	}))
	return masterKeys{rotator}
}

// masterKeys gives the API the status of the master keys in its types.
type masterKeys struct{ keyring.Rotator }

// MasterKeys reports which keys the nodes have and which are needed.
func (m masterKeys) MasterKeys(ctx context.Context) (client.MasterKeys, error) {
	st, err := m.Status(ctx)
	out := client.MasterKeys{InUse: st.InUse, Unreachable: st.Unreachable, Damaged: st.Damaged}
	for _, n := range st.Nodes {
		node := client.NodeMasterKeys{NodeID: n.NodeID, Problem: n.Problem}
		for _, k := range n.Keys {
			node.Keys = append(node.Keys, client.MasterKey(k))
		}
		out.Nodes = append(out.Nodes, node)
	}
	for _, u := range st.Uses {
		out.Accounts = append(out.Accounts, client.MasterKeyUse{Number: u.Master, Accounts: u.Accounts})
	}
	return out, err
}

func keyFileOptions(c config.Config) keyring.FileOptions {
	return keyring.FileOptions{MasterKeyFile: c.MasterKeyFile, DataDir: c.DataDir, Dev: c.Dev, AutoTLS: c.AutoTLS}
}
