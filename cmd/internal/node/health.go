package node

import (
	"context"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/node/diskguard"
	"example.com/belfry/cmd/internal/node/fleet"
)

// serveFleet makes the part that asks all nodes for their health and digests, and serves this node's.
func (n *Node) serveFleet(ready, warnings []api.Check) *fleet.Fleet {
	disk := diskguard.NewUsage(n.dataDir())
	f := fleet.New(fleet.Options{
		NodeID: n.cfg.NodeID, Ready: ready, Warnings: warnings, States: fleet.States(n.store.DigestAt, n.outboxes),
		Caller: n.cluster.Caller(), Peers: n.members.others, Disk: n.disk.Check, Logger: n.log,
		Status: func(ctx context.Context) client.NodeHealth {
			h := client.NodeHealth{
				Version: n.version, StartedAt: n.began.UTC(), UptimeSeconds: time.Since(n.began).Seconds(),
				Partitions: n.ownership.Owned(n.cfg.NodeID), Disk: disk.Health(ctx), Groups: fleet.GroupsHealth(n.cluster.Health(), time.Now()),
				Draining: n.cluster.Drained(), Certificates: n.certificateHealth(), Kept: n.retention().Health(), History: n.historyHealth(),
			}
			if n.backups != nil && !n.identity.Drill() {
				h.Backups = n.backups.Health()
			}
			return h
		},
	})
	n.handle(f.Handlers())
	return f
}

// compareSettings starts to compare the shared settings with those of the other nodes.
func (n *Node) compareSettings() *fleet.Drift {
	w := fleet.NewDrift(fleet.DriftOptions{NodeID: n.cfg.NodeID, Settings: n.cfg.Shared(), Caller: n.cluster.Caller(), Peers: n.members.others, Registerer: n.reg, Logger: n.log})
	n.handle(w.Handlers())
	n.run("comparison of settings", w.Run)
	return w
}

// checkDrained is a readiness check.
func (n *Node) checkDrained(context.Context) error {
	if n.cluster.Drained() {
		return cluster.ErrDrained
	}
	return nil
}
