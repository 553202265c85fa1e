package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cluster/transport"
)

// The defaults and limits of a node.
const (
	// DefaultHeartbeat is the heartbeat and election timeout: 300 ms
	// elect a leader in 0.6 s and cause no false election on an overloaded host.
	DefaultHeartbeat = 300 * time.Millisecond
	// DefaultLeaseTTL is how long a partition lease lasts. All nodes of a
	// cluster must use the same value.
	DefaultLeaseTTL = time.Second
	// DefaultLeaderWait is how long a proposal or a linearizable read waits
	// for a leader before it answers CodeUnavailable.
	DefaultLeaderWait = 3 * time.Second
	// MaxCommand is how many bytes a proposal may have.
	MaxCommand = 8 << 20
	// MaxGroups is how many raft groups a node may have.
	MaxGroups = 16
	// MaxMembers is how many nodes a cluster may have.
	MaxMembers = 64

	defaultCommitTimeout     = 150 * time.Millisecond
	defaultSnapshotThreshold = 8192
	defaultSnapshotInterval  = 30 * time.Second
	defaultTrailingLogs      = 10240
	defaultMaxAppend         = 256
	reportsPerLease          = 5 // a lease survives four lost reports
)

// GroupSpec describes one raft group of a node.
type GroupSpec struct {
	// Name is the name on the wire and on disk; it never changes.
	Name string
	FSM  StateMachine
	// Log is raftstore.LogBolt (default) or raftstore.LogWAL.
	Log string
	// Flush, if set, returns when all that FSM has applied is on disk. Snapshots are then marks, which only record
	// how far its file is complete; a full one is taken when a node needs it. Marks are cheap, so they may be frequent.
	Flush func() error
	// Stamp returns the time in a command, if it has one. The leader refuses commands
	// whose time is further than MaxClockSkew from the members' clocks. nil: no command
	// has a time.
	Stamp func(cmd []byte) (at time.Time, ok bool)
	// CanWait reports whether a command needs to be applied promptly only on the node that proposed
	// it. The followers of a busy group then mostly learn of its commit with the next entries. If
	// CanWait is nil, no command can wait.
	CanWait func(cmd []byte) bool
	// SendingSnapshot, if set, is called on the leader before it sends a snapshot to a node, which
	// will not apply the commands in it. It must not block.
	SendingSnapshot func(nodeID string)
	// PagesChecked says that the page structure of the group's raft.db was checked, which lets a
	// bolt log write less; see raftstore.Options.
	PagesChecked bool
	// SnapshotThreshold, SnapshotInterval and TrailingLogs default to 8192
	// entries, 30 s and 10240 entries.
	SnapshotThreshold uint64
	SnapshotInterval  time.Duration
	TrailingLogs      uint64
	// SegmentBytes is the size of the segment files that a LogWAL allocates; 0: 64 MiB.
	SegmentBytes int
	// MaxAppend limits the entries of one request to a follower, and of one write;
	// default 256. With large entries it bounds the memory for them.
	MaxAppend int
	// Duties are tasks of the group's leader; Node.AddDuty adds more.
	Duties []Duty
	// Balanced groups have their leaders spread evenly over the nodes.
	Balanced bool
}

// Options configures a Node. NodeID, PeerListen and Groups are required, and
// DataDir unless Stores is given.
type Options struct {
	// NodeID names the node: 1 to 64 of A-Z a-z 0-9 - _ .
	NodeID  string
	DataDir string
	// PeerListen is the address to bind, PeerAdvertise what peers dial
	// (default: the bound address).
	PeerListen    string
	PeerAdvertise string
	// APIAddress is passed on to the other nodes and not used here.
	APIAddress string
	// Bootstrap creates a new cluster, unless a member of an earlier one calls this
	// node within FounderWait: then it has lost its disk, and rejoins that cluster.
	// Join joins a cluster through any of its members' peer addresses. With both, on
	// all nodes, the first in Join creates the cluster when all others have said that
	// they belong to none. Both are ignored once the node belongs to a cluster.
	Bootstrap bool
	Join      []string
	// FounderWait defaults to DefaultFounderWait, or longer when ElectionTimeout is
	// longer than the default.
	FounderWait time.Duration
	// TLS nil means plaintext peers.
	TLS *transport.TLS
	// Newcomer answers nodes that have no certificate yet; nil: there is nothing for
	// them.
	Newcomer transport.Newcomer
	// CertificateRejected, when set, is the error that stops a node that is about to create
	// a cluster when a caller rejects its certificate: a cluster exists then, which the node
	// cannot join by itself. nil: it waits until the certificates are fixed.
	CertificateRejected error
	// Groups are the raft groups; the leader of the first is the leader of
	// the cluster. All nodes must have the same.
	Groups []GroupSpec
	// Added are the groups that are added while the cluster runs; nil: none.
	Added AddedGroups

	HeartbeatTimeout time.Duration // default 300 ms
	ElectionTimeout  time.Duration // default: HeartbeatTimeout
	CommitTimeout    time.Duration // default 150 ms; hints make it a fallback
	LeaseTTL         time.Duration // default 1 s
	LeaderWait       time.Duration // default 3 s

	// Level is the feature level of this build, which it reports to the other nodes;
	// see Node.CommonLevel. InForce returns the level of the cluster: a node whose
	// build does not support it is not admitted. nil: 0.
	Level   uint64
	InForce func() uint64
	// Started is closed when the node can work. Until then it takes part in raft and changes of members,
	// but is not ready, asks for no lease and runs no duty. nil: it can work at once.
	Started <-chan struct{}

	// Identity returns the cluster's identity. It is called often. If it is nil, the identity is not
	// known.
	Identity func() Identity

	// BeforeJoin, when set, is called with the peer address of a member before each
	// attempt to join there; Node.AskAddress calls that member. An error with
	// CodeInvalid or CodeConflict ends the node: Run returns it. After any other the
	// node retries.
	BeforeJoin func(ctx context.Context, member string) error

	// Remedy, when set, adds advice to a disk error that ends the process with a panic of raft.
	Remedy func(error) error

	// WallClock is the wall clock of the machine; nil: time.Now. Tests skew it.
	WallClock func() time.Time

	// Quiesce, when set, lets the node finish what is in flight when an operator has
	// drained it; its work is given to others when Quiesce returns. ctx ends when the
	// drain is ended. It is not called for a node that was drained when it was opened.
	Quiesce func(ctx context.Context)

	Logger     hclog.Logger
	Registerer prometheus.Registerer
	// Network defaults to TCP; tests give one in memory.
	Network transport.Network
	// Stores opens the stores of a group; default: on disk under DataDir.
	Stores func(group string) (raftstore.Stores, error)
	// Incarnation overrides the one kept in DataDir; for stores in memory.
	Incarnation string
}

var nodeIDPattern = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

func (o *Options) validate() error {
	if !nodeIDPattern.MatchString(o.NodeID) {
		return fmt.Errorf("node id %q must be 1 to 64 characters of A-Z a-z 0-9 . - _", o.NodeID)
	}
	if o.PeerListen == "" {
		return errors.New("a peer address to listen on is required")
	}
	if o.DataDir == "" && (o.Stores == nil || o.Incarnation == "") {
		return errors.New("a data directory is required")
	}
	if len(o.Groups) == 0 || len(o.Groups) > MaxGroups {
		return fmt.Errorf("1 to %d raft groups are required, got %d", MaxGroups, len(o.Groups))
	}
	seen := map[string]bool{}
	for i := range o.Groups {
		g := &o.Groups[i]
		if !nodeIDPattern.MatchString(g.Name) || strings.Trim(g.Name, ".") == "" || seen[g.Name] {
			return fmt.Errorf("raft group name %q is malformed or given twice", g.Name)
		}
		seen[g.Name] = true
		if err := g.validate(); err != nil {
			return err
		}
	}
	o.HeartbeatTimeout = cmp.Or(o.HeartbeatTimeout, DefaultHeartbeat)
	o.ElectionTimeout = cmp.Or(o.ElectionTimeout, o.HeartbeatTimeout)
	o.FounderWait = cmp.Or(o.FounderWait, max(DefaultFounderWait, 2*o.ElectionTimeout+dialSlack))
	o.CommitTimeout = cmp.Or(o.CommitTimeout, defaultCommitTimeout)
	o.LeaseTTL = cmp.Or(o.LeaseTTL, DefaultLeaseTTL)
	o.LeaderWait = cmp.Or(o.LeaderWait, DefaultLeaderWait)
	for _, d := range []time.Duration{o.HeartbeatTimeout, o.FounderWait, o.CommitTimeout, o.LeaseTTL, o.LeaderWait} {
		if d < 0 {
			return fmt.Errorf("a time of %s is negative", d)
		}
	}
	if o.LeaseTTL < o.HeartbeatTimeout {
		return fmt.Errorf("the lease time %s is below the heartbeat timeout %s", o.LeaseTTL, o.HeartbeatTimeout)
	}
	if o.ElectionTimeout < o.HeartbeatTimeout {
		return fmt.Errorf("the election timeout %s is below the heartbeat timeout %s", o.ElectionTimeout, o.HeartbeatTimeout)
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Identity == nil {
		o.Identity = func() Identity { return Identity{} }
	}
	if o.InForce == nil {
		o.InForce = func() uint64 { return 0 }
	}
	if o.WallClock == nil {
		o.WallClock = time.Now
	}
	if o.Network == nil {
		o.Network = transport.TCP{}
	}
	return nil
}

// validate checks all but the name, and fills in the defaults.
func (g *GroupSpec) validate() error {
	if g.FSM == nil {
		return fmt.Errorf("raft group %s has no state machine", g.Name)
	}
	g.Log = cmp.Or(g.Log, raftstore.LogBolt)
	if g.Log != raftstore.LogBolt && g.Log != raftstore.LogWAL {
		return fmt.Errorf("raft group %s: log %q must be %s or %s", g.Name, g.Log, raftstore.LogBolt, raftstore.LogWAL)
	}
	if g.SnapshotInterval < 0 {
		return fmt.Errorf("raft group %s: the snapshot interval %s is negative", g.Name, g.SnapshotInterval)
	}
	g.SnapshotThreshold = cmp.Or(g.SnapshotThreshold, defaultSnapshotThreshold)
	g.SnapshotInterval = cmp.Or(g.SnapshotInterval, defaultSnapshotInterval)
	g.TrailingLogs = cmp.Or(g.TrailingLogs, defaultTrailingLogs)
	g.MaxAppend = cmp.Or(g.MaxAppend, defaultMaxAppend)
	return nil
}

func (o *Options) groupNames() (names []string) {
	for _, g := range o.Groups {
		names = append(names, g.Name)
	}
	return names
}
