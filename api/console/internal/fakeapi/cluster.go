package fakeapi

import "example.com/belfry/api/client"

// TwoEventGroups returns two event groups: one with pending events, and one that is changing and has
// no leader.
func TwoEventGroups() client.EventGroups {
	return client.EventGroups{Count: 2, MaxCount: 8, Groups: []client.EventGroup{{Group: "events-0", Leader: "n1", Pending: 1234}, {Group: "events-1", Changing: true}}}
}

// HealthOfNodes returns a health report for each node. Nodes that are not live are listed as
// unreachable.
func HealthOfNodes(nodes []client.Node) client.ClusterHealth {
	h := client.ClusterHealth{At: Now, Unreachable: []string{}}
	for i, n := range nodes {
		if !n.Live {
			h.Unreachable = append(h.Unreachable, n.NodeID)
			continue
		}
		lag, contact, off, wrong := uint64(2000*i), 120.0, float64(900*i), 1.5
		x := client.NodeHealth{
			NodeID: n.NodeID, Version: "v1.2.3", At: Now, StartedAt: Now, UptimeSeconds: 93_784, Ready: !n.Draining, Draining: n.Draining, Partitions: 21,
			Groups: []client.GroupHealth{
				{Group: "config", Role: n.Role, Leader: "n1", Term: 7, LastIndex: 120_346, CommitIndex: 120_345, AppliedIndex: n.AppliedIndex, SnapshotIndex: 119_000, Lag: &lag, LeaderContactMs: &contact},
				{Group: "events-0", Role: "CANDIDATE"},
			},
			Disk: client.DiskHealth{TotalBytes: 100 << 30, FreeBytes: 40 << 30, MinFreeBytes: 512 << 20, RaftBytes: 130 << 20, ConfigBytes: 1 << 20, OutboxBytes: 12 << 20, AttemptsBytes: 999, OtherBytes: 1},
		}
		if n.Draining {
			x.NotReady, x.Warnings = "an operator has drained this node", []string{"the egress proxy is unreachable"}
		}
		if i > 0 {
			x.ClockOffsetMs, x.ClockErrorMs = &off, &wrong
		}
		h.Nodes = append(h.Nodes, x)
	}
	return h
}
