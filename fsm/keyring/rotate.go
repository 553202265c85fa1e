package keyring

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

const (
	// MethodStatus is the peer call that returns the master keys of a node.
	MethodStatus = "keys.status"
	// rewrapInterval is the time between two batches of rewrapped data keys.
	rewrapInterval = 200 * time.Millisecond
	// rewrapPause is the time between two scans of all accounts while the master key in
	// use stays the same: then only a lagging node can have used an older one. It is
	// rewrapShare times as long as the last scan took, if that is longer.
	rewrapPause = 10 * time.Second
	rewrapShare = 100
)

// NodeKeys are the master keys of one node. Its JSON is the response to MethodStatus.
type NodeKeys struct {
	NodeID string         `json:"nodeId"`
	Keys   []seal.KeyInfo `json:"keys"`
	// Problem says why the node does not use what its master key file has now.
	Problem string `json:"problem,omitempty"`
}

// Status says which master keys the nodes have, and which are needed.
type Status struct {
	// InUse is the number of the key that wraps the data keys of new accounts.
	InUse uint32
	// Nodes are ordered by id. Unreachable are those that did not respond.
	Nodes       []NodeKeys
	Unreachable []string
	// Uses and Damaged are those of seal.Fit.
	Uses    []seal.Use
	Damaged []string
}

// Rotator reports and rotates the master keys of all nodes.
type Rotator struct {
	NodeID  string
	Keys    *Keyring
	Writer  *fsm.Writer
	CatchUp func(ctx context.Context) error // makes the local state current
	// AskPeers calls MethodStatus of all other members. It hands the responses to take, one at a
	// time, and returns the members that gave none.
	AskPeers func(ctx context.Context, take func(NodeKeys)) (unreachable []string)
	Now      func() time.Time
}

// Own serves MethodStatus: it reloads the file and returns the keys of this node.
func (m Rotator) Own(ctx context.Context) NodeKeys {
	out := NodeKeys{NodeID: m.NodeID}
	if err := m.Keys.reload(ctx); err != nil {
		out.Problem = err.Error()
	}
	out.Keys = m.Keys.Ring().Keys()
	return out
}

// Status asks all nodes for their keys. It needs no quorum.
func (m Rotator) Status(ctx context.Context) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	out := Status{Nodes: []NodeKeys{m.Own(ctx)}}
	out.Unreachable = m.AskPeers(ctx, func(n NodeKeys) { out.Nodes = append(out.Nodes, n) })
	slices.SortFunc(out.Nodes, func(a, b NodeKeys) int { return cmp.Compare(a.NodeID, b.NodeID) })
	err := m.Keys.store.View(func(v model.View) error {
		if a, ok := v.Account(model.DefaultAccount); ok {
			out.InUse, _ = seal.WrappedBy(a.DataKey)
		}
		f := m.Keys.Ring().Fit(v.DataKeys(""))
		out.Uses = f.Uses
		out.Damaged = f.Damaged
		return nil
	})
	return out, err
}

// RotateMasterKey switches the cluster to the newest master key that any node has, if
// all have it. The Rewrapper then rewraps the data keys. It changes nothing if the
// newest key is in use.
func (m Rotator) RotateMasterKey(ctx context.Context, by model.Actor) error {
	if err := m.CatchUp(ctx); err != nil {
		return err
	}
	st, err := m.Status(ctx)
	if err != nil {
		return err
	}
	next, err := newestOfAll(st)
	if err != nil {
		return err
	}
	stored, err := m.Keys.store.TokenKeys()
	if err != nil {
		return err
	}
	// With several keys and no rotation so far, tokens still depend on the oldest.
	if next < st.InUse || next == st.InUse && (len(stored) > 0 || len(m.Keys.Ring().Keys()) == 1) {
		return nil
	}
	was, _ := m.Keys.store.DataKey(model.DefaultAccount)
	wrapped, err := m.Keys.sealer.Rewrap(model.DefaultAccount, was, next)
	if err != nil {
		return model.Errorf(model.CodeConflict, "cannot rotate the master key: this node cannot decrypt the data key of account %s: %v", model.DefaultAccount, err)
	}
	tokens, err := m.Keys.nextTokenKeys(m.Now())
	if err != nil {
		return err
	}
	return m.Writer.RotateMasterKey(ctx, by, next, was, wrapped, tokens)
}

// newestOfAll is the highest number of a master key, when every node has that key.
func newestOfAll(st Status) (uint32, error) {
	var newest seal.KeyInfo
	var from string
	for _, n := range st.Nodes {
		for _, k := range n.Keys {
			if k.Number > newest.Number {
				newest, from = k, n.NodeID
			}
		}
	}
	for _, id := range st.Unreachable {
		return 0, model.Errorf(model.CodeConflict, "node %s is unreachable and may lack master key %d: start it, or remove it from the cluster", id, newest.Number)
	}
	for _, n := range st.Nodes {
		i := slices.IndexFunc(n.Keys, func(k seal.KeyInfo) bool { return k.Number == newest.Number })
		switch {
		case i < 0 && n.Problem != "":
			return 0, model.Errorf(model.CodeConflict, "node %s lacks master key %d: %s", n.NodeID, newest.Number, n.Problem)
		case i < 0:
			return 0, model.Errorf(model.CodeConflict, "node %s lacks master key %d: give it the master key file of node %s", n.NodeID, newest.Number, from)
		case n.Keys[i] != newest:
			return 0, model.Errorf(model.CodeConflict, "nodes %s and %s have different keys with the number %d: create a new key only once, and give all nodes the same master key file", from, n.NodeID, newest.Number)
		}
	}
	return newest.Number, nil
}

// Rewrapper is the config leader's duty to rewrap the data keys that an older master
// key wraps than the one in use.
type Rewrapper struct {
	Keys   *Keyring
	Writer *fsm.Writer
	Logger hclog.Logger
}

// Name names the duty.
func (Rewrapper) Name() string { return "data keys" }

// Run rewraps until ctx ends. It reads the accounts only when one has changed.
func (r Rewrapper) Run(ctx context.Context, _ uint64) error {
	clean, done := uint64(0), 0
	var settled uint32 // the master key that all accounts had at the last scan
	var scanned time.Time
	pause, after := rewrapPause, "" // the account that the last batch ended with
	return job.Every(ctx, rewrapInterval, func() error {
		at := r.Keys.changes.commits.Load()
		if at == clean || r.Keys.Ring() == nil {
			return nil
		}
		inUse, _ := r.Keys.store.DataKey(model.DefaultAccount)
		if master, ok := seal.WrappedBy(inUse); !ok || master == settled && time.Since(scanned) < pause {
			return nil
		}
		begin := time.Now()
		master, todo, err := r.next(after)
		if err != nil {
			return err
		}
		if len(todo) == 0 && after != "" { // start over: some may have been skipped
			after = ""
			return nil
		}
		if len(todo) == 0 {
			if done > 0 {
				r.Logger.Info("the data keys of all accounts are wrapped with the new master key", "key", master, "accounts", done)
			}
			clean, done, settled, scanned = at, 0, master, time.Now()
			pause = max(rewrapPause, rewrapShare*scanned.Sub(begin))
			return nil
		}
		if err := r.Writer.RewrapDataKeys(ctx, job.System, master, todo); err != nil {
			return err
		}
		done += len(todo)
		after = todo[len(todo)-1].Account
		return nil
	})
}

// next returns the next batch of accounts, ordered by id. It skips data keys that
// cannot be decrypted.
func (r Rewrapper) next(after string) (master uint32, todo []fsm.RewrappedKey, err error) {
	err = r.Keys.store.View(func(v model.View) error {
		a, ok := v.Account(model.DefaultAccount)
		if !ok {
			return nil
		}
		if master, ok = seal.WrappedBy(a.DataKey); !ok {
			return nil
		}
		for account, was := range v.DataKeys(after) {
			if by, ok := seal.WrappedBy(was); !ok || by >= master {
				continue
			}
			wrapped, err := r.Keys.sealer.Rewrap(account, was, master)
			if err != nil {
				continue
			}
			todo = append(todo, fsm.RewrappedKey{Account: account, Was: was, DataKey: wrapped})
			if len(todo) == fsm.MaxRewrapped {
				return nil
			}
		}
		return nil
	})
	return master, todo, err
}
