package node

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/config"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/observe"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/keyring"
)

// The tests of whole nodes in this folder are in package node_test, because their harness,
// nodetest, imports this package. This file gives them the private parts that they need.

const BackupFile = backupFile

func (n *Node) Settings() *config.Config               { return &n.cfg }
func (n *Node) Attempts() *history.Log                 { return n.attempts }
func (n *Node) Certificates() *nodetls.Certificates    { return n.certificates }
func (n *Node) Cluster() *cluster.Node                 { return n.cluster }
func (n *Node) Dispatcher() *dispatch.Dispatcher       { return n.dispatcher }
func (n *Node) Keys() *keyring.Keyring                 { return n.keys }
func (n *Node) Outboxes() *outbox.Set                  { return n.outboxes }
func (n *Node) Ownership() *observe.Ownership          { return n.ownership }
func (n *Node) Registry() *prometheus.Registry         { return n.reg }
func (n *Node) StatsFile() *stats.File                 { return n.statsFile }
func (n *Node) Store() *fsm.Store                      { return n.store }
func (n *Node) Temporaries() *upkeep.TemporaryProfiles { return n.temporaries }
func (n *Node) Writer() *fsm.Writer                    { return n.writer }

func (n *Node) Bootstrapped(ctx context.Context) error { return n.bootstrapped(ctx) }
func (n *Node) LevelInForce() uint64                   { return n.levelInForce() }
func (n *Node) OpenStores(keyFile keyring.File) error  { return n.openStores(keyFile) }
func (n *Node) Renewer() nodetls.Renewer               { return n.renewer() }

func (n *Node) Admit(ctx context.Context, request []byte) ([]byte, error) {
	return n.admit(ctx, request)
}

// Snapshot has every group take a snapshot now.
func (n *Node) Snapshot() error {
	for _, g := range []string{groupConfig, datadir.GroupEvents} {
		if err := n.cluster.Group(g).Snapshot(); err != nil {
			return err
		}
	}
	return nil
}

func KeyFileOptions(c config.Config) keyring.FileOptions { return keyFileOptions(c) }

var ErrNoAccount = errNoAccount
