// Package keyring holds the master keys of a node. It verifies that they decrypt the
// cluster's secrets, reloads and rotates them, and provides the keys that sign tokens.
//
// See DESIGN.md.
package keyring

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

const (
	// checkPause is the least time between two checks of changed accounts.
	checkPause = 2 * time.Second
	// checkShare bounds the time spent on checks: the pause after one is this many
	// times as long as the check.
	checkShare = 20
	// retryPause is the time between two tries to reach the leader.
	retryPause = 100 * time.Millisecond
	// askTimeout bounds a question to the other members.
	askTimeout = 2 * time.Second
)

// Caller calls a method of another member.
type Caller interface {
	Call(ctx context.Context, nodeID, method string, body []byte) ([]byte, error)
}

// Options configures a Keyring.
type Options struct {
	File    File
	Store   *fsm.Store
	Changes *Changes // an observer of Store
	Logger  hclog.Logger
}

// Keyring is the master key ring of a node. It keeps the node from joining a cluster,
// or delivering in one, whose secrets the ring cannot decrypt.
//
// INV node-keys-tried-first: no node reports ready or delivers before its ring was checked
// against the data keys of all accounts, as a quorum has them.
type Keyring struct {
	file    File
	log     hclog.Logger
	store   *fsm.Store
	sealer  *seal.Sealer // uses ring
	changes *Changes
	newNode bool // it had no state at its start

	reloading sync.Mutex
	ring      atomic.Pointer[seal.Ring]
	lastCheck atomic.Pointer[checked]
	tokens    atomic.Pointer[[]tokenKey]

	verified atomic.Bool // the ring decrypts the state of a quorum
}

// checked records a successful check of all accounts.
type checked struct {
	ring    *seal.Ring
	commits uint64 // see Changes
}

// New returns the key ring of a node. If the file is missing, it has no keys until Open.
func New(o Options) *Keyring {
	k := &Keyring{
		file: o.File, log: o.Logger, store: o.Store, sealer: seal.NewSealer(o.File.read, o.Store.DataKey), changes: o.Changes,
		newNode: o.Store.AppliedIndex() == 0,
	}
	k.ring.Store(o.File.read)
	return k
}

// Ring returns the current master keys, or nil while the node has none.
func (k *Keyring) Ring() *seal.Ring { return k.ring.Load() }

// Sealer returns the sealer, which always uses the current master keys.
func (k *Keyring) Sealer() *seal.Sealer { return k.sealer }

func (k *Keyring) use(r *seal.Ring) {
	k.ring.Store(r)
	k.sealer.SetRing(r)
	k.changes.staleTokens.Store(true)
}

// OpenOptions is what Open needs of a node whose peer port is open.
type OpenOptions struct {
	// Founder waits until it is known whether this node created the cluster.
	Founder func(ctx context.Context) (bool, error)
	Peers   func() []string // the ids of the other members
	Leader  func() (id string, known bool)
	Caller  Caller
	// Join has the addresses of --join, which Ask calls.
	Join     []string
	Ask      Ask
	Reloader *job.Reloader
}

// Open creates the file if it is missing, and checks the ring against the state that
// the node has by now, which may be that of a backup. From then on the file is reloaded.
func (k *Keyring) Open(ctx context.Context, o OpenOptions) error {
	if k.Ring() == nil {
		_, err := k.store.Account(model.DefaultAccount)
		if err := k.file.create(ctx, err == nil, o); err != nil {
			return err
		}
		if err := k.file.load(); err != nil {
			return err
		}
		k.use(k.file.read)
	}
	if err := errors.Join(k.Check(), k.checkMembers(ctx, o.Join, o.Ask)); err != nil {
		return err
	}
	o.Reloader.AddSince(k.file.checksum, "master key file", k.reload, k.file.path)
	return nil
}

// mismatch adds the file and the remedy to the reason why a ring cannot be used.
func (k *Keyring) mismatch(err error) error {
	return fmt.Errorf("%s %s does not match the cluster: %w; give this node the master key file that the cluster uses", k.file.label, k.file.path, err)
}

// Check returns an error if the ring cannot decrypt the accounts that this node knows.
func (k *Keyring) Check() error { return k.check(k.Ring()) }

// check does nothing if neither the ring nor an account has changed since it last succeeded.
func (k *Keyring) check(r *seal.Ring) error {
	now := checked{r, k.changes.commits.Load()}
	if last := k.lastCheck.Load(); r == nil || last != nil && *last == now {
		return nil
	}
	var f seal.Fit
	if err := k.store.View(func(v model.View) error {
		f = r.Fit(v.DataKeys(""))
		return nil
	}); err != nil {
		return err
	}
	if err := f.Err(); err != nil {
		return k.mismatch(err)
	}
	if f.DamagedCount > 0 {
		k.log.Error("the data keys of some accounts are damaged: their secrets cannot be decrypted, and deliveries that need them fail; other accounts are not affected",
			"count", f.DamagedCount, "accounts", f.Damaged)
	}
	k.lastCheck.Store(&now)
	return nil
}

// Run waits until catchUp has brought the state of a quorum, and returns an error if the
// ring does not match it. Later mismatches are only logged: the node still serves all
// other accounts.
func (k *Keyring) Run(ctx context.Context, catchUp func(context.Context) error) error {
	if job.Retry(ctx, retryPause, catchUp) != nil {
		return nil //nolint:nilerr // ctx has ended
	}
	if err := k.Check(); err != nil {
		return err
	}
	k.verified.Store(true)
	logged := ""
	for {
		select {
		case <-k.changes.signal:
		case <-ctx.Done():
			return nil
		}
		begin, r := time.Now(), k.Ring()
		if !k.decryptsChanged(r) || logged != "" {
			problem := ""
			if err := k.check(r); err != nil {
				problem = err.Error()
			}
			if problem != "" && problem != logged {
				k.log.Error("cannot decrypt the secrets of some accounts any more; this node would fail to restart", "error", problem)
			}
			logged = problem
		}
		if !job.Sleep(ctx, max(checkPause, checkShare*time.Since(begin))) {
			return nil
		}
	}
}

// reload loads the file if it has changed. It rejects one that lacks a key which is
// still needed, and keeps the old ring.
func (k *Keyring) reload(context.Context) error {
	k.reloading.Lock()
	defer k.reloading.Unlock()
	old := k.Ring()
	r, err := seal.LoadRing(k.file.path)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", k.file.label, err)
	case bytes.Equal(r.Bytes(), old.Bytes()):
		return nil
	}
	if err := k.check(r); err != nil {
		return err
	}
	if !bytes.Equal(r.Derive(tokenLabel, tokenKeySize), old.Derive(tokenLabel, tokenKeySize)) {
		if ks, err := k.store.TokenKeys(); err != nil {
			return err
		} else if len(ks) == 0 {
			return fmt.Errorf("%s %s lacks master key %d, which signs session tokens: run \"belfry cluster master-keys rotate\" first", k.file.label, k.file.path, old.Keys()[0].Number)
		}
	}
	k.use(r)
	k.log.Info("loaded the changed master key file", "keys", numbers(r))
	return nil
}

func numbers(r *seal.Ring) (ns []uint32) {
	for _, k := range r.Keys() {
		ns = append(ns, k.Number)
	}
	return ns
}

// Ready is a readiness check. INV node-keys-tried-first.
func (k *Keyring) Ready(context.Context) error {
	if !k.verified.Load() {
		return errors.New("the master key file has not been checked against the cluster yet")
	}
	return nil
}

// Lease withholds the node's lease until Keys is ready. INV node-keys-tried-first.
type Lease struct {
	Next interface {
		Lease() (valid bool, until time.Time)
	}
	Keys *Keyring
}

// Lease reports whether the node may deliver, and until when.
func (l Lease) Lease() (valid bool, until time.Time) {
	if !l.Keys.verified.Load() {
		return false, time.Time{}
	}
	return l.Next.Lease()
}
