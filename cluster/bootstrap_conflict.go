package cluster

import (
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// callerWait bounds reading the caller's first request.
	callerWait = time.Second
	// soloVoters is up to how many voters a cluster ends with its founder.
	soloVoters = 2
)

// caller is a member of a cluster that this node belonged to before it lost its disk.
type caller struct {
	id   raft.ServerID // empty: not known
	addr string        // of its peer port; empty: not known
}

// misdirected handles raft streams for another server. One for another incarnation of
// this node proves that the node was a member of the caller's cluster.
func (b *bootstrapper) misdirected(serverID string, c net.Conn) {
	if nodeOf(raft.ServerID(serverID)) != b.o.NodeID {
		return
	}
	select {
	case <-b.decided:
		if b.markers.has(foundedFile) && !b.recovered { // a recovered cluster answers its old members instead
			b.stopForConflict(callerOf(c))
		}
	default:
		if len(b.called) == 0 {
			job.Offer(b.called, callerOf(c))
		}
	}
}

// handshakeFailed is called for callers that fail the TLS handshake over certificates.
func (b *bootstrapper) handshakeFailed() { job.Offer(b.rejected, struct{}{}) }

// stopForConflict stops a node that created its cluster while all members of its earlier one
// were down, as there would be two clusters. If the new cluster has grown so far that it would
// continue without this node, the conflict is only logged.
func (b *bootstrapper) stopForConflict(c caller) {
	servers := b.groups[0].servers()
	if c.id == "" || len(servers) == 0 || hasServer(servers, c.id) {
		return
	}
	err := errTwoClusters(c)
	if len(votersIn(servers)) > soloVoters {
		b.reasons.warn(string(c.id), err.Error())
		return
	}
	b.tasks.fail(errors.Join(err, b.markers.write(calledFile, string(c.id)+" "+c.addr)))
}

func errTwoClusters(c caller) error {
	return model.Errorf(model.CodeConflict, "there are two clusters: this node lost its data and created a new one, but node %s at %s still belongs to the earlier one. "+
		"To keep the new one, stop the members of the earlier one and move their data directories aside. "+
		"To keep the earlier one, do this on every node of the new one: %s", nodeOf(c.id), c.addr, datafile.AdviceRejoin)
}

// checkConflict keeps a node that stopped because of an earlier cluster from serving while
// that cluster calls.
func (b *bootstrapper) checkConflict() error {
	if !b.markers.has(calledFile) {
		return nil
	}
	select {
	case c := <-b.called:
		return errTwoClusters(c)
	case <-time.After(b.o.FounderWait):
		return b.markers.remove(calledFile)
	}
}

// callerOf reads the caller's identity, which raft sends with every request.
func callerOf(c net.Conn) caller {
	in := &oneStream{conn: make(chan net.Conn, 1), done: make(chan struct{}), addr: c.LocalAddr()}
	in.conn <- c
	t := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: in, Timeout: callerWait, Logger: hclog.NewNullLogger()})
	defer func() { _ = t.Close() }()
	select {
	case rpc := <-t.Consumer():
		if r, ok := rpc.Command.(raft.WithRPCHeader); ok {
			h := r.GetRPCHeader()
			_, addr, _ := strings.Cut(string(h.Addr), "@") // see transport.RaftAddress
			return caller{raft.ServerID(h.ID), addr}
		}
	case <-time.After(callerWait):
	}
	return caller{}
}

// oneStream is a raft.StreamLayer with a single connection.
type oneStream struct {
	conn chan net.Conn
	done chan struct{}
	once sync.Once
	addr net.Addr
}

var errOneStream = errors.New("there is only one stream")

func (s *oneStream) Accept() (net.Conn, error) {
	select {
	case c := <-s.conn:
		return c, nil
	case <-s.done:
		return nil, net.ErrClosed
	}
}

func (s *oneStream) Close() error {
	s.once.Do(func() { close(s.done) })
	return nil
}

func (s *oneStream) Addr() net.Addr { return s.addr }

func (s *oneStream) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	return nil, errOneStream
}
