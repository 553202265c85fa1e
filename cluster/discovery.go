package cluster

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const (
	// probeInterval is the minimum time between two probes of one address, and maxProbes how
	// many addresses are probed within that time.
	probeInterval = time.Second
	maxProbes     = 4 * MaxMembers
	// searchWarnAfter is how long a node searches for a leader before it logs what is wrong.
	searchWarnAfter = 10 * time.Second
	// searchFanOut is how many addresses are asked for the leader in parallel.
	searchFanOut = 8
	// placeholderSuffix ends the address, in a raft configuration, of a server whose former
	// address another one has now. It has no port, so it cannot be dialled.
	placeholderSuffix = ":moved"
)

// placeholder returns the address for a server that has none. It is unique, as raft rejects
// duplicates.
func placeholder(id raft.ServerID) raft.ServerAddress {
	return raft.ServerAddress(id) + placeholderSuffix
}

func isPlaceholder(a raft.ServerAddress) bool { return strings.HasSuffix(string(a), placeholderSuffix) }

// discoveryGroup is what discovery needs of the first raft group.
type discoveryGroup interface {
	servers() []raft.Server
	member() bool
	Leader() (nodeID string, ok bool)
}

// discovery finds the addresses of the other servers, and a leader while none is known. The
// raft configuration has addresses too, but only a leader can change it, and a leader has to
// be found first.
//
// INV cluster-address-proven: a server is dialled at the last address where it identified itself,
// or at that of the configuration if it has changed since.
type discovery struct {
	log     hclog.Logger
	join    []string      // Options.Join
	timeout time.Duration // of a probe
	peers   *peerClient
	tasks   *tasks
	group   discoveryGroup // set before its raft starts

	mu            sync.Mutex
	found         map[raft.ServerID]foundAddress
	probed        map[string]time.Time        // by address
	since         time.Time                   // the start of the search for a leader; zero: there is none
	warned        bool                        // in this search
	loggedUnknown bool                        // in this search: that an unknown leader denies the membership
	namedLeader   string                      // the leader's address according to a member; good for one reply
	answered      map[raft.ServerID]time.Time // a probe, in this search
}

type foundAddress struct {
	addr       string
	configured raft.ServerAddress // when it was found
}

// address returns where a server of the configuration can be dialled, or "".
func (d *discovery) address(s raft.Server) string {
	if s.ID == d.peers.self {
		return d.peers.addr()
	}
	servers := d.group.servers()
	d.mu.Lock()
	defer d.mu.Unlock()
	addr, found := d.current(s)
	if !found {
		addr = string(s.Address)
		if isPlaceholder(s.Address) || len(d.found) > 0 && slices.ContainsFunc(servers, func(o raft.Server) bool {
			other, ok := d.current(o)
			return ok && o.ID != s.ID && other == addr
		}) {
			return ""
		}
	}
	if addr == d.peers.addr() { // this node has it now
		return ""
	}
	return addr
}

// current returns where a server was found, unless its configured address has changed since.
// d.mu is held.
func (d *discovery) current(s raft.Server) (string, bool) {
	f, ok := d.found[s.ID]
	return f.addr, ok && f.configured == s.Address
}

// addresses returns the known addresses of the other members.
func (d *discovery) addresses() []string {
	var addrs []string
	for _, s := range d.group.servers() {
		if a := d.address(s); a != "" && s.ID != d.peers.self {
			addrs = append(addrs, a)
		}
	}
	return addrs
}

// verify probes in the background which servers are at these addresses, unless that is known.
// What other nodes report may be out of date, and an address may have passed to another node.
func (d *discovery) verify(addrs ...string) {
	servers := d.group.servers()
	for _, addr := range addrs {
		known := slices.ContainsFunc(servers, func(s raft.Server) bool { return d.address(s) == addr })
		if addr != "" && addr != d.peers.addr() && (!known || d.leaderless()) && d.mayProbe(addr, time.Now()) {
			d.tasks.spawn(func() { d.probe(addr) })
		}
	}
}

// mayProbe reports whether an address may be probed now, and records that it is.
func (d *discovery) mayProbe(addr string, now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.probed, func(_ string, at time.Time) bool { return now.Sub(at) >= probeInterval })
	if _, again := d.probed[addr]; again || len(d.probed) >= maxProbes {
		return false
	}
	d.probed[addr] = now
	return true
}

func (d *discovery) probe(addr string) {
	ctx, cancel := context.WithTimeout(d.tasks.ctx, d.timeout)
	defer cancel()
	id, err := d.peers.ping(ctx, addr)
	if err != nil {
		return // it is probed again later
	}
	servers := d.group.servers()
	s, ok := serverIn(servers, id)
	if !ok {
		return
	}
	d.mu.Lock()
	d.answered[id] = time.Now()
	d.mu.Unlock()
	if before := d.address(s); before != addr {
		d.log.Info("found a node at another address", "node", nodeOf(id), "address", addr, "before", before)
		d.record(s, addr, servers)
	}
}

// record stores where a server was found, and drops the entries that are out of date.
func (d *discovery) record(s raft.Server, addr string, servers []raft.Server) {
	d.mu.Lock()
	defer d.mu.Unlock()
	found := map[raft.ServerID]foundAddress{s.ID: {addr, s.Address}}
	for _, o := range servers {
		if other, ok := d.current(o); ok && o.ID != s.ID && other != addr {
			found[o.ID] = d.found[o.ID]
		}
	}
	d.found = found
}

// leaderless reports whether this node belongs to a cluster and knows no leader.
func (d *discovery) leaderless() bool {
	_, known := d.group.Leader()
	return !known && d.group.member()
}

// search sends r to some of the nodes that may know the leader, and then to the leader that
// they name; turn selects the nodes. It sends in the background, so dead nodes delay nothing.
func (d *discovery) search(turn int, r nodeReport, send func(addr string, r nodeReport) (leaderAddr string)) {
	addrs := slices.Concat(d.join, d.addresses())
	for _, s := range d.group.servers() { // a node may be back where it was
		if !isPlaceholder(s.Address) {
			addrs = append(addrs, string(s.Address))
		}
	}
	slices.Sort(addrs)
	addrs = slices.DeleteFunc(slices.Compact(addrs), func(a string) bool { return a == d.peers.addr() })
	if d.leaderless() {
		d.warnIfOverdue()
		r.Known = d.addresses()
	}
	for i := range min(searchFanOut, len(addrs)) {
		addr := addrs[(turn*searchFanOut+i)%len(addrs)]
		d.tasks.spawnOnce("search "+addr, func() {
			if leader := send(addr, r); leader != "" && leader != addr && leader != d.peers.addr() {
				send(leader, r)
			}
		})
	}
}

// endSearch is called while a leader is known.
func (d *discovery) endSearch() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.since, d.warned, d.loggedUnknown = time.Time{}, false, false
	clear(d.answered)
}

// warnIfOverdue logs, once in a search, why there is no leader and what to do.
func (d *discovery) warnIfOverdue() {
	now := time.Now()
	d.mu.Lock()
	if d.since.IsZero() {
		d.since = now
	}
	if d.warned || now.Sub(d.since) < searchWarnAfter {
		d.mu.Unlock()
		return
	}
	d.warned = true
	answered := maps.Clone(d.answered)
	d.mu.Unlock()
	voters := votersIn(d.group.servers())
	var missing []string
	for _, s := range voters {
		if s.ID != d.peers.self && now.Sub(answered[s.ID]) > searchWarnAfter/2 {
			missing = append(missing, nodeOf(s.ID)+" at "+cmp.Or(d.address(s), "an unknown address"))
		}
	}
	slices.Sort(missing) // the members are in the order in which they joined
	reachable, needed := len(voters)-len(missing), len(voters)/2+1
	if reachable >= needed {
		d.log.Error("the cluster has no leader although enough nodes are reachable: check their logs, and that they can reach this node at its peer address",
			"for", searchWarnAfter, "answer", reachable, "of", len(voters), "address", d.peers.addr())
		return
	}
	d.log.Error("the cluster has no leader because too few nodes are reachable: start the nodes that are down; "+
		"if nodes have new addresses, start this one with --join and the peer address of a running one",
		"for", searchWarnAfter, "found", reachable, "of", len(voters), "needed", needed, "missing", strings.Join(missing, ", "), "join", strings.Join(d.join, ","))
}
