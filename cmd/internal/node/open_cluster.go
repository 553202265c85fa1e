package node

import (
	"context"
	"errors"
	"net"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/keyring"
	"example.com/belfry/fsm/model"
)

const (
	// marksEvery is how many entries of the event group may have to be read again
	// at a start, but for what comes within markInterval.
	marksEvery   = 256
	markInterval = 5 * time.Second
	// eventsAppend entries of the event group go to a follower, and into its log
	// and its file, at once: each time costs a sync, and a quorum may have to wait
	// for a follower that catches up. They have publish.MaxGroupBytes each
	// and more only if a request has; every node keeps some buffers for as many.
	eventsAppend = 32
)

// closeListener closes a listener that its server may have closed already.
func closeListener(l net.Listener) func(context.Context) error {
	return func(context.Context) error {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) {
			return err
		}
		return nil
	}
}

// openCluster binds the API and admin addresses, which the other nodes are told
// or no webhook may reach, and opens the raft groups and the peer port.
func (n *Node) openCluster(ctx context.Context) error {
	err := n.openAPI(ctx)
	if err != nil {
		return err
	}
	if n.cfg.AdminAddr != "" {
		if n.adminListener, err = n.machine.listen(ctx, "--admin-addr", n.cfg.AdminAddr); err != nil {
			return err
		}
		n.adminAddr = n.adminListener.Addr().String()
		n.closers.add("admin listener", closeListener(n.adminListener))
	}
	advertise := n.cfg.APIAdvertise
	if advertise == "" {
		advertise = n.apiAddr
	}
	n.drainer = &cluster.DrainGate{
		InFlight: n.waker.Busy, Owned: func() int { return n.ownership.Owned(n.cfg.NodeID) }, Timeout: n.cfg.DrainTimeout / inFlightShare, Logger: n.log,
	}
	events, err := n.eventGroupSpec(0)
	if err != nil {
		return err
	}
	o := cluster.Options{
		NodeID: n.cfg.NodeID, DataDir: n.cfg.DataDir, PeerListen: n.cfg.PeerAddr, PeerAdvertise: n.cfg.PeerAdvertise,
		APIAddress: advertise, Bootstrap: n.cfg.Bootstrap, Join: n.cfg.Join, FounderWait: n.listen,
		Groups: []cluster.GroupSpec{
			{Name: groupConfig, FSM: n.store, Stamp: fsm.Stamp, Log: raftstore.LogBolt, PagesChecked: true, SnapshotThreshold: uint64(n.cfg.SnapshotThreshold)}, //nolint:gosec // config bounds it
			events,
		},
		Added:            addedGroups{Store: n.store, Outboxes: n.outboxes, Spec: n.eventGroupSpec},
		HeartbeatTimeout: n.cfg.HeartbeatTimeout, ElectionTimeout: n.cfg.ElectionTimeout, LeaseTTL: n.cfg.LeaseTTL,
		Level: model.FeatureLevel, InForce: func() uint64 { return max(model.MinLevel, n.levelInForce()) }, Started: n.started, Identity: n.identity.Identity,
		BeforeJoin: func(ctx context.Context, member string) error {
			return n.keys.BeforeJoin(ctx, member, n.cluster.AskAddress)
		},
		Remedy:  func(err error) error { return datadir.WithRemedy(err, n.cfg.DataDir) },
		Quiesce: n.drainer.Quiesce, Logger: n.log, Registerer: n.reg,
	}
	o.TLS = tlsSettings(n.cfg).PeerTLS()
	if n.cfg.AutoTLS {
		o.Newcomer, o.CertificateRejected = n.admit, nodetls.ErrLostData
	}
	if n.cluster, err = n.machine.openCluster(ctx, o); err != nil {
		return err
	}
	n.time.cluster.Store(n.cluster)
	n.closers.add("raft groups", func(context.Context) error { return n.cluster.Close() })
	n.cluster.Handle(keyring.MethodSample, n.keys.SampleHandler())
	if err := n.cluster.Superseded(ctx); err != nil {
		return err
	}
	if n.bootstrapsAlone {
		if err := n.checkBootstrap(); err != nil {
			return err
		}
	}
	n.members = members{cluster: n.cluster, table: n.ownership}
	group := n.cluster.Group(groupConfig)
	n.writer = fsm.NewWriter(fsm.WriterOptions{Proposer: spreadingProposer{Group: group, Cluster: n.cluster}, Sealer: n.keys.Sealer(), Store: n.store, Now: n.cluster.Now, CatchUp: group.Linearize})
	duty, err := partition.NewDuty(partition.DutyOptions{
		Members: candidates{n.cluster}, Tables: n.ownership, Proposer: n.writer,
		LeaseTTL: n.cfg.LeaseTTL, Holders: cluster.ServeHolders(n.cluster, n.waker.Holding, n.drainer.Timeout),
		Changed: n.cluster.CandidatesChanged(), Logger: n.log, Registerer: n.reg,
	})
	if err != nil {
		return err
	}
	n.cluster.AddDuty(groupConfig, duty)
	n.cluster.AddDuty(groupConfig, keyring.Rewrapper{Keys: n.keys, Writer: n.writer, Logger: n.log})
	n.addUpkeep()
	n.run("cluster", n.cluster.Run)
	return nil
}
