package node

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/config"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// bootstrapTimeout bounds waiting for a leader at the first start.
	bootstrapTimeout = 30 * time.Second
	// leaderPause is between two tries to read from the leader then.
	leaderPause = 100 * time.Millisecond
)

// checkBootstrap keeps --bootstrap without --join out of the settings of a member. That must happen before the disk is
// lost: without it and at a new address, the node cannot tell that its cluster exists.
func (n *Node) checkBootstrap() error {
	if len(n.cluster.Members()) > 1 {
		return config.ValidationErrors{"--bootstrap without --join is refused, because this node belongs to a cluster with other nodes and could create a second, empty one after losing its disk: " +
			"remove --bootstrap from its settings (bootstrap in the file, BELFRY_BOOTSTRAP) and start it again"}
	}
	level := hclog.Info // this start needs the flag
	if _, err := n.store.Account(model.DefaultAccount); err == nil {
		level = hclog.Warn
	}
	n.log.Log(level, "remove --bootstrap from the settings once this node is ready: when other nodes have joined, it does not start with the flag")
	return nil
}

// founds waits until it is known whether this node created its cluster. The settings do
// not tell: with --bootstrap alone the node may have lost its disk, and with --join too
// another node may create the cluster. A part that fails ends the wait.
func (n *Node) founds(ctx context.Context) (bool, error) {
	if !n.cfg.Bootstrap {
		return false, nil
	}
	ctx, cancel := n.untilFailure(ctx)
	defer cancel()
	return n.cluster.Founder(ctx)
}

// bootstrap creates the first account and its first key, on the node that creates the
// cluster and at its first start only: later the state says what exists.
func (n *Node) bootstrap(ctx context.Context) error {
	if founder, err := n.founds(ctx); err != nil || !founder {
		return err
	}
	if _, err := n.store.Account(model.DefaultAccount); model.CodeOf(err) != model.CodeNotFound {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, bootstrapTimeout)
	defer cancel()
	// Others may have entered since, and this node may be behind them.
	if err := n.upToDate(ctx); err != nil {
		return fmt.Errorf("create the first account: %w", err)
	}
	if _, err := n.store.Account(model.DefaultAccount); model.CodeOf(err) != model.CodeNotFound {
		return err
	}
	// Whoever reads the first key uses it at once, and the events may have no leader yet.
	if err := job.Retry(ctx, leaderPause, n.cluster.Ready); err != nil {
		return fmt.Errorf("create the first account: %w", err)
	}
	made := ""
	var id string
	var hash []byte
	if n.cfg.AdminKey.IsZero() {
		made, id, hash = api.NewKey()
		// INV node-first-key-is-kept: the file is on disk before the key can be valid. One from an
		// earlier start has a key that was never committed, or the account would exist by now.
		if err := datafile.Write(n.cfg.FirstKeyFile(), []byte(made+"\n")); err != nil {
			return fmt.Errorf("write the first admin key: %w", err)
		}
	} else {
		id, hash = api.HashKey(n.cfg.AdminKey.Reveal())
	}
	err := n.writer.Bootstrap(ctx, job.System,
		model.Account{ID: model.DefaultAccount, Name: "Default"},
		model.Key{Account: model.DefaultAccount, ID: id, Name: "first admin key", Hash: hash, Scopes: model.ScopesAt(n.levelInForce())})
	if err != nil {
		return fmt.Errorf("create the first account: %w", err)
	}
	n.bootstrapKey = made
	n.stats.Founded()
	return nil
}

// upToDate waits for a leader, and for what was committed before.
func (n *Node) upToDate(ctx context.Context) error {
	return job.Retry(ctx, leaderPause, n.members.Linearize)
}

// bootstrapped is a check of readiness: a node that begins a cluster answers
// before there is a key that it could know.
func (n *Node) bootstrapped(context.Context) error {
	if !n.begun.Load() {
		return errNoAccount
	}
	return nil
}
