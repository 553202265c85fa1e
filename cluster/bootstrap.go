package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

const (
	// DefaultFounderWait is how long a node listens before it creates a cluster,
	// unless the election timeout is long. With raft v1.7.3 a leader dials a dead
	// follower every heartbeat timeout, and a node without a leader dials every voter
	// after one to two election timeouts.
	DefaultFounderWait = 2 * time.Second
	// dialSlack is added to that: TCP repeats a SYN that found the machine down after
	// a second.
	dialSlack = time.Second

	// claimTTL is how long a received claim keeps this node from creating a cluster.
	// pollTTL, how long a node may rely on the replies to its own claim, is shorter.
	claimTTL = 5 * time.Second
	pollTTL  = 2 * time.Second
)

// A claim is one of these prefixes followed by the server id.
const (
	claimOpen     = "0 " // the node does not know its position in Options.Join yet, so the others wait
	claimFirst    = "1 " // it is the first there
	claimUnlisted = "2 " // it is not listed
)

// bootstrapGroup is what the bootstrapper needs of a raft group.
type bootstrapGroup interface {
	servers() []raft.Server
	bootstrap() error
}

// bootstrapper decides whether this node creates a cluster or joins one. A node that lost
// its disk is started with the same options as the first time, so Options.Bootstrap
// alone does not mean that there is no cluster.
type bootstrapper struct {
	o         Options
	peers     *peerClient
	tasks     *tasks
	reasons   *reasons
	markers   markers
	recovered bool             // the cluster was recovered from an earlier one
	groups    []bootstrapGroup // of Options.Groups; set before run

	decided chan struct{} // closed when founder and err are set
	founder bool
	err     error

	called   chan caller   // the first member of an earlier cluster that called
	rejected chan struct{} // a caller failed the TLS handshake

	mu        sync.Mutex
	committed bool                     // this node has created a cluster, or is about to
	claim     string                   // set while it would create one; the node with the lowest claim does
	claims    map[string]receivedClaim // of other nodes, by server id
	found     []string                 // peer addresses at which a cluster was found
}

type receivedClaim struct {
	claim string
	at    time.Time
}

// wait returns the decision of run.
func (b *bootstrapper) wait(ctx context.Context) (founder bool, err error) {
	select {
	case <-b.decided:
		return b.founder, b.err
	case <-ctx.Done():
		return false, context.Cause(ctx)
	case <-b.tasks.ctx.Done():
		return false, errStopping
	}
}

// run decides and acts on it. member says that the node belonged to a cluster when it was
// opened, and disabled that it failed its identityCheck.
func (b *bootstrapper) run(ctx context.Context, member, disabled bool) {
	defer close(b.decided)
	if b.founder, b.err = b.decide(ctx, member, disabled); b.err != nil && ctx.Err() == nil {
		b.tasks.fail(b.err)
	}
}

func (b *bootstrapper) decide(ctx context.Context, member, disabled bool) (founder bool, err error) {
	if member {
		if s := b.groups[0].servers(); disabled || len(s) != 1 || s[0].ID != b.peers.self {
			return b.markers.has(foundedFile), nil
		}
		// A restored node has only the first group, as does one that stopped while it created
		// the others.
		if b.o.Bootstrap && slices.ContainsFunc(b.groups, func(g bootstrapGroup) bool { return len(g.servers()) == 0 }) {
			err = b.createGroups()
		}
		return true, err
	}
	if !b.o.Bootstrap {
		return false, nil
	}
	if b.markers.has(entersFile) {
		addrs, err := os.ReadFile(b.markers.path(entersFile))
		if err != nil {
			return false, fmt.Errorf("read the addresses of the cluster: %w", err)
		}
		found := strings.Fields(string(addrs))
		if len(found)+len(b.o.Join) == 0 && b.o.CertificateRejected != nil {
			return false, b.o.CertificateRejected
		}
		return false, b.joinAt(found...)
	}
	if len(b.o.Join) > 0 {
		return b.decideWithOthers(ctx)
	}
	b.mu.Lock()
	b.committed = true // nodes that ask are told to wait for it
	b.mu.Unlock()
	for {
		select {
		case c := <-b.called:
			return false, b.rejoin(c)
		case <-b.rejected:
			if b.o.CertificateRejected != nil {
				// The calls end when the node moves or is removed, so a restart has to remember them.
				return false, errors.Join(b.o.CertificateRejected, b.joinAt())
			}
			b.reasons.say(b.peers.addr(), "the TLS handshake with another node failed because a certificate was rejected. This node may have been a member of that node's cluster, so it does not create a new one: check --peer-tls-cert and --peer-tls-ca on both nodes")
		case <-time.After(b.o.FounderWait):
			return b.create()
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	}
}

// decideWithOthers creates the cluster when this node is the first in Options.Join, or is not
// in it, and all nodes there have said that they belong to no cluster. Requests and replies
// carry claims, so only one node creates a cluster even if the lists differ.
func (b *bootstrapper) decideWithOthers(ctx context.Context) (founder bool, err error) {
	if slices.Index(b.o.Join, b.peers.addr()) > 0 {
		return false, nil
	}
	claim := b.setClaim(claimOpen)
	defer b.setClaim("")
	listen := time.Now().Add(b.o.FounderWait)
	for ctx.Err() == nil {
		asked := time.Now()
		r := b.poll(ctx, claim)
		switch {
		case r.member != "":
			b.o.Logger.Info("found a cluster, joining it", "through", r.member)
			return false, b.joinAt(r.member)
		case r.self > 0:
			return false, nil
		}
		wait := joinPause
		if r.missing == 0 && time.Since(asked) < pollTTL {
			before, kind := claim, claimFirst
			if r.self < 0 {
				kind = claimUnlisted
			}
			claim = b.setClaim(kind)
			// The others have to receive the claim first.
			if wait = time.Until(listen); wait <= 0 && r.lowest && claim == before && b.commitIfLowest(claim) {
				return b.create()
			}
			wait = min(max(wait, joinPause/10), joinPause)
		}
		select {
		case c := <-b.called:
			return false, b.rejoin(c)
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
	return false, context.Cause(ctx)
}

func (b *bootstrapper) setClaim(claim string) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if claim != "" {
		claim += string(b.peers.self)
	}
	b.claim = claim
	return claim
}

// commitIfLowest commits this node to creating the cluster, unless it has received a lower claim.
func (b *bootstrapper) commitIfLowest(claim string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.claims, func(_ string, r receivedClaim) bool { return time.Since(r.at) > claimTTL })
	for _, r := range b.claims {
		if r.claim < claim {
			return false
		}
	}
	b.committed = true
	return true
}

// pollResult sums up the replies of the nodes in Options.Join.
type pollResult struct {
	member  string // the address of one that belongs to a cluster
	self    int    // the position of this node among them; -1: not known
	missing int    // how many have not said whether they belong to one
	lowest  bool   // no claim is lower than that of this node
}

// poll asks the nodes in Options.Join for their status, in parallel.
func (b *bootstrapper) poll(ctx context.Context, claim string) pollResult {
	own := nodeStatus{ServerID: string(b.peers.self), Run: b.peers.run}
	replies, errs := make([]nodeStatus, len(b.o.Join)), make([]error, len(b.o.Join))
	var wg sync.WaitGroup
	for i, addr := range b.o.Join {
		wg.Go(func() {
			if addr == b.peers.addr() {
				replies[i] = own
			} else {
				replies[i], errs[i] = b.peers.status(ctx, addr, claim)
			}
		})
	}
	wg.Wait()
	r := pollResult{self: -1, lowest: true}
	for i, addr := range b.o.Join {
		switch a := replies[i]; {
		case errs[i] != nil:
			r.missing++
			b.reasons.say(addr, "a new cluster is created only after every node in --join confirms that it has none, and this one does not respond ("+reason(errs[i])+"): start it, or correct its address. "+
				"Shorten --join only if the cluster has never run, or there will be two. To join an existing cluster, "+datafile.AdviceJoin)
		case a.Run == own.Run && a.ServerID == own.ServerID:
			r.self = i
		case nodeOf(raft.ServerID(a.ServerID)) == b.o.NodeID:
			r.missing++
			b.reasons.say(addr, "the node at this address also has --node-id "+b.o.NodeID+": give each node a unique id")
		case a.Member:
			r.member = addr
		default:
			b.reasons.clear(addr)
			r.lowest = r.lowest && (a.Claim == "" || a.Claim > claim)
		}
	}
	return r
}

// serveStatus returns the status of this node, and records the claim of the caller.
func (b *bootstrapper) serveStatus(_ context.Context, _ string, body []byte) ([]byte, error) {
	var r statusRequest
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, model.Errorf(model.CodeInvalid, "the request could not be read")
	}
	servers := len(b.groups[0].servers())
	b.mu.Lock()
	defer b.mu.Unlock()
	a := nodeStatus{ServerID: string(b.peers.self), Run: b.peers.run, Member: b.committed || servers > 0, Disabled: b.peers.disabled.Load() != nil}
	if !a.Member {
		a.Claim = b.claim
	}
	if _, known := b.claims[r.ServerID]; r.Claim != "" && !a.Member && (known || len(b.claims) < MaxMembers) {
		b.claims[r.ServerID] = receivedClaim{r.Claim, time.Now()}
	}
	return json.Marshal(a)
}

// create creates the cluster, unless this node has been added to one meanwhile.
//
// INV cluster-found-when-alone: no member of a cluster has called this node, and all the nodes
// that it could ask have said that they belong to none.
func (b *bootstrapper) create() (founder bool, err error) {
	if err := b.createGroups(); errors.Is(err, raft.ErrCantBootstrap) {
		return false, b.joinAt()
	} else if err != nil {
		return false, err
	}
	b.o.Logger.Info("this node created a new cluster")
	return true, nil
}

// createGroups makes this node the only member of every group that has none.
func (b *bootstrapper) createGroups() error {
	// The marker comes first: without it, the founder would not stop for an earlier cluster.
	if err := b.markers.write(foundedFile, timestamp()); err != nil {
		return err
	}
	for _, g := range b.groups { // in order: a start that finds the first creates the rest, see decide
		if len(g.servers()) > 0 {
			continue
		}
		if err := g.bootstrap(); err != nil {
			return err
		}
	}
	return nil
}

// rejoin has this node join the cluster of a member that called.
func (b *bootstrapper) rejoin(c caller) error {
	b.o.Logger.Warn("this node was a member of a cluster and has lost its data: it rejoins that cluster instead of creating a new one", "member", c.id, "address", c.addr)
	if c.addr == "" && len(b.o.Join) == 0 {
		return model.Errorf(model.CodeConflict, "this node was a member of a cluster and has lost its data: %s", datafile.AdviceJoin)
	}
	return b.joinAt(c.addr)
}

// joinAt records that a cluster exists, and its peer addresses. Nobody calls this node between
// the removal of its earlier incarnation and its own admission, so without the marker a
// restart in between could create a second cluster.
func (b *bootstrapper) joinAt(addrs ...string) error {
	addrs = slices.DeleteFunc(slices.Clone(addrs), func(a string) bool { return a == "" })
	b.mu.Lock()
	b.found = addrs
	b.mu.Unlock()
	if err := b.markers.remove(foundedFile); err != nil {
		return fmt.Errorf("remove the marker file of a cluster that was not created: %w", err)
	}
	return b.markers.write(entersFile, strings.Join(addrs, "\n"))
}

// joinAddresses returns the peer addresses through which this node may join.
func (b *bootstrapper) joinAddresses() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var addrs []string
	for _, a := range slices.Concat(b.found, b.o.Join) {
		if a != b.peers.addr() && !slices.Contains(addrs, a) {
			addrs = append(addrs, a)
		}
	}
	return addrs
}
