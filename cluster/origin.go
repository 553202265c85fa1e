package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
)

const (
	// originFile in the data directory says which cluster this one was recovered
	// from.
	originFile = "origin"
	// maxFormer is how many servers of earlier clusters are recorded.
	maxFormer = 1024
)

// Origin describes the earlier cluster that a cluster was recovered from, by one node.
// The members of the earlier one no longer belong to a cluster.
type Origin struct {
	NodeID string    `json:"nodeId"` // of the node that was recovered
	At     time.Time `json:"at"`
	// Servers are the raft identities of the earlier cluster's members, and of
	// those before it.
	Servers []string `json:"servers"`
}

// WriteOrigin writes o into dir, the new data directory that is made from the one at
// from, together with the origin of that one.
func WriteOrigin(dir, from string, o Origin) error {
	before, err := readOrigin(from)
	if err != nil {
		return err
	}
	all := before.Servers
	for _, s := range o.Servers {
		if !slices.Contains(all, s) { // each group names the same ones
			all = append(all, s)
		}
	}
	o.Servers = all[max(0, len(all)-maxFormer):]
	b, err := json.Marshal(o)
	if err != nil {
		return err
	}
	return datafile.Write(filepath.Join(dir, originFile), fmt.Appendf(nil, "%08x %s\n", crc32.Checksum(b, castagnoli), b))
}

// readOrigin returns the zero Origin for a cluster that was not recovered.
func readOrigin(dir string) (o Origin, err error) {
	if dir == "" {
		return o, nil
	}
	path := filepath.Join(dir, originFile)
	b, err := os.ReadFile(path) //nolint:gosec // the data directory is the operator's
	if errors.Is(err, fs.ErrNotExist) {
		return o, nil
	}
	if err != nil {
		return o, fmt.Errorf("read which cluster this one was recovered from: %w", err)
	}
	sum, body, _ := strings.Cut(strings.TrimSuffix(string(b), "\n"), " ")
	if sum != fmt.Sprintf("%08x", crc32.Checksum([]byte(body), castagnoli)) {
		return o, raftstore.Damaged(path, errors.New("its checksum does not match"))
	}
	return o, json.Unmarshal([]byte(body), &o)
}

// ErrSuperseded is what Run and Superseded return, wrapped, when this node
// belongs to a cluster that another one was recovered from.
var ErrSuperseded = errors.New("this node belongs to the old cluster, which the recovery replaced: to join the new one, " + datafile.AdviceRejoin)

// superseded returns the text for a server of an earlier cluster; empty: it is not one.
func (o *Origin) superseded(serverID string) string {
	if !slices.Contains(o.Servers, serverID) {
		return ""
	}
	return fmt.Sprintf("the cluster was recovered from node %s alone at %s", o.NodeID, o.At.UTC().Format(time.RFC3339))
}

// Superseded asks the members that this node knows whether the cluster was recovered
// without it. If so, it returns an error with ErrSuperseded, records that in the data
// directory, and the node must not serve. Members that do not answer within the lease
// time are ignored.
//
// INV cluster-recovered-replaces-old: a node that reaches the one its cluster was recovered from does
// not continue as the old cluster.
func (n *Node) Superseded(ctx context.Context) error {
	n.askAround(ctx, func(raft.ServerID) bool { return true })
	return n.wasSuperseded()
}

// askAround asks the other members for which which is true, in parallel.
func (n *Node) askAround(ctx context.Context, which func(raft.ServerID) bool) {
	r := n.ownReport()
	ctx, cancel := context.WithTimeout(ctx, n.o.LeaseTTL)
	defer cancel()
	var wg sync.WaitGroup
	for _, s := range n.groups[0].servers() {
		if s.ID == n.self || !which(s.ID) {
			continue
		}
		wg.Go(func() {
			a, err := n.peers.report(ctx, n.discovery.address(s), r)
			if err != nil {
				return // it is down, or another program: neither counts
			}
			n.mu.Lock()
			defer n.mu.Unlock()
			n.successor = cmp.Or(n.successor, a.Successor)
		})
	}
	wg.Wait()
}

// wasSuperseded returns an error if a member has answered so, after recording it.
func (n *Node) wasSuperseded() error {
	n.mu.Lock()
	why := n.successor
	n.mu.Unlock()
	if why == "" {
		return nil
	}
	err := fmt.Errorf("%s: %w", why, ErrSuperseded)
	return errors.Join(err, n.markers.writeRemoved(err.Error()))
}

// watchSuccessor keeps asking the members that are silent: one of them may be the first
// node of a cluster that was recovered while this one was down. report then ends this
// node.
func (n *Node) watchSuccessor(ctx context.Context) {
	for job.Sleep(ctx, n.o.LeaseTTL) {
		n.askAround(ctx, n.silent)
	}
}

// silent reports whether the leader does not hear a server. While there is no leader,
// report asks all members.
func (n *Node) silent(id raft.ServerID) bool {
	_, led := n.groups[0].Leader()
	return led && slices.ContainsFunc(n.Members(), func(m Member) bool { return m.NodeID == nodeOf(id) && !m.Live })
}
