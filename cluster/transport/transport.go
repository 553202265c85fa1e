// Package transport carries all traffic between nodes, both raft streams and peer calls (RPCs),
// over one TCP port per node.
//
// [Open] returns a [Transport] on a [Network]: [TCP], or memnet in tests. The package knows
// neither leaders nor members; the caller supplies an address lookup. See DESIGN.md.
package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// The limits of the peer port.
const (
	// MaxBody is how many bytes a call or its reply may have.
	MaxBody = 16 << 20
	// MaxGroupName is how long the name of a raft group may be.
	MaxGroupName = 64
	// MaxServerID is how long the id of a raft server may be.
	MaxServerID = 128
	// MaxPending is how many accepted connections may be in their handshake
	// at once; further ones are closed.
	MaxPending = 256
	// MaxConnsPerPeer is how many connections carry calls to one peer.
	MaxConnsPerPeer = 256
	// HandshakeTimeout bounds TLS and the bytes that say what a connection
	// is for.
	HandshakeTimeout = 5 * time.Second
	// DialTimeout bounds one attempt to connect for a call.
	DialTimeout = 2 * time.Second
	// CallTimeout bounds a call whose context has no deadline.
	CallTimeout = 10 * time.Second

	maxHeaderBytes = 16 << 10
	acceptQueue    = 64
	idleTimeout    = 2 * time.Minute
)

// The first byte of a connection says what it carries. Numbers never change.
const (
	kindRaft byte = 1
	kindCall byte = 2
)

// Network makes raw connections: the operating system's, or one in memory for
// virtual time.
type Network interface {
	Listen(addr string) (net.Listener, error)
	Dial(ctx context.Context, addr string) (net.Conn, error)
}

// Handler answers one method of peer calls. from is the node id the caller
// gives; with TLS the caller has proved that it is a peer, not which one. A
// *model.Error reaches the caller as it is, any other error as CodeInternal.
type Handler func(ctx context.Context, from string, body []byte) (reply []byte, err error)

// Caller calls a method of another node, found by its id. Errors are
// *model.Error: what the handler returned, CodeUnavailable when the request
// provably did not leave this node, CodeUnknownOutcome when it may have been
// carried out. A call is never repeated once it may have arrived.
type Caller interface {
	Call(ctx context.Context, nodeID, method string, body []byte) (reply []byte, err error)
}

// Options configures a Transport. All fields are required, unless they say otherwise.
type Options struct {
	NodeID string
	// ServerID is the raft identity of this node. Raft streams that are meant
	// for another one are refused.
	ServerID string
	// Cluster returns the id of this node's cluster, or "" while that is not known.
	// Calls for a node of the same name in another cluster are refused.
	Cluster func() string
	// Misdirected is called with every raft stream that is meant for
	// another server, and may read what it begins with. It must not take longer
	// than HandshakeTimeout; the stream is closed when it returns.
	Misdirected func(serverID string, c net.Conn)
	// Unproven is called when a caller could not authenticate itself:
	// one of the two does not accept the other's certificate. It must not block.
	Unproven func()
	// Newcomer, when it is set, answers callers without a certificate; TLS must be set.
	Newcomer Newcomer
	// Listen is the address to bind; port 0 picks one.
	Listen string
	// Advertise is the address peers dial; default: the bound address.
	Advertise string
	// Groups are the names of the raft groups on this port.
	Groups []string
	// TLS nil means plaintext.
	TLS *TLS
	// Resolve gives the peer address of a node. It must not block.
	Resolve func(nodeID string) (addr string, ok bool)
	Network Network
	Logger  hclog.Logger // nil: none
	// Observe is told the outcome of every call.
	Observe func(code model.Code)
}

func (o *Options) validate() error {
	if o.NodeID == "" || o.Listen == "" || o.Resolve == nil {
		return errors.New("transport: NodeID, Listen and Resolve are required")
	}
	for _, g := range o.Groups {
		if g == "" || len(g) > MaxGroupName {
			return fmt.Errorf("transport: group name %q must have 1 to %d bytes", g, MaxGroupName)
		}
	}
	if len(o.ServerID) > MaxServerID {
		return fmt.Errorf("transport: server id %q is longer than %d bytes", o.ServerID, MaxServerID)
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	return nil
}

// Transport is one node's end of the peer network. It is safe for concurrent
// use.
type Transport struct {
	o       Options
	log     hclog.Logger
	ln      net.Listener
	addr    string
	tls     atomic.Pointer[tlsConfigs] // nil: plaintext
	calls   *listener
	pending chan struct{}
	server  *http.Server
	pooled  pools
	fresh   *http.Transport
	ctx     context.Context //nolint:containedctx // ends with Close; it bounds handshakes and handlers
	cancel  context.CancelFunc
	wg      sync.WaitGroup

	mu       sync.Mutex
	groups   map[string]*listener // unchanged once closed
	handlers map[string]Handler
	arrivals map[*arrival]struct{}
	conns    map[net.Conn]struct{}
	closed   bool
}

var _ Caller = (*Transport)(nil)

// Open binds the listener and serves it until Close.
func Open(o Options) (*Transport, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	t := &Transport{
		o: o, log: o.Logger, groups: map[string]*listener{}, arrivals: map[*arrival]struct{}{},
		pending: make(chan struct{}, MaxPending), handlers: map[string]Handler{}, conns: map[net.Conn]struct{}{},
	}
	if o.TLS != nil {
		c, err := o.TLS.Read()
		if err != nil {
			return nil, fmt.Errorf("peer TLS: %w", err)
		}
		t.tls.Store(t.configs(c))
	}
	ln, err := o.Network.Listen(o.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen for peers on %s: %w", o.Listen, err)
	}
	t.ln, t.addr = ln, o.Advertise
	if t.addr == "" {
		t.addr = ln.Addr().String()
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	for _, g := range o.Groups {
		t.groups[g] = newListener(address(t.addr))
	}
	t.calls = newListener(address(t.addr))
	t.pooled.open = func() *http.Transport { return t.newHTTP(false) }
	t.fresh = t.newHTTP(true)
	t.server = &http.Server{
		Handler: http.HandlerFunc(t.serve), ReadHeaderTimeout: HandshakeTimeout, IdleTimeout: idleTimeout,
		MaxHeaderBytes: maxHeaderBytes, BaseContext: func(net.Listener) context.Context { return t.ctx },
		ErrorLog: t.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	t.wg.Go(t.accept)
	t.wg.Go(func() {
		if err := t.server.Serve(t.calls); err != nil && !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
			t.log.Error("peer calls are no longer served", "err", err)
		}
	})
	return t, nil
}

// Addr is the address peers reach this node at.
func (t *Transport) Addr() string { return t.addr }

// Close ends the listener, every connection and the contexts of handlers, and
// waits for handlers and goroutines.
func (t *Transport) Close() error {
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return nil
	}
	t.closed = true
	conns := slices.Collect(maps.Keys(t.conns))
	t.mu.Unlock()
	t.cancel()
	err := t.ln.Close()
	for _, g := range t.groups {
		_ = g.Close()
	}
	_ = t.calls.Close()
	for _, c := range conns {
		_ = c.Close()
	}
	_ = t.server.Close()
	t.pooled.closeIdle()
	t.fresh.CloseIdleConnections()
	t.wg.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (t *Transport) accept() {
	for {
		c, err := t.ln.Accept()
		if err != nil {
			if !job.Sleep(t.ctx, 50*time.Millisecond) {
				return
			}
			t.log.Warn("cannot accept a peer connection", "err", err) // for example no file descriptor left
			continue
		}
		select {
		case t.pending <- struct{}{}:
		default:
			t.log.Warn("too many peer connections in handshake", "limit", MaxPending)
			_ = c.Close()
			continue
		}
		t.wg.Go(func() {
			defer func() { <-t.pending }()
			t.route(c)
		})
	}
}

// route does the handshake of one accepted connection and passes it to what
// it is for. An error closes this connection and affects nothing else.
func (t *Transport) route(raw net.Conn) {
	c := t.track(raw)
	if c == nil {
		return
	}
	ok := false
	defer func() {
		if !ok {
			_ = c.Close()
		}
	}()
	ctx, cancel := context.WithTimeout(t.ctx, HandshakeTimeout)
	defer cancel()
	if err := c.SetDeadline(time.Now().Add(HandshakeTimeout)); err != nil {
		return
	}
	var conn net.Conn = c
	if cfg := t.tls.Load(); cfg != nil {
		tc := tls.Server(c, cfg.server)
		if err := tc.HandshakeContext(ctx); err != nil {
			t.log.Warn("rejected a peer connection", "remote", c.RemoteAddr().String(), "err", err)
			if overCertificates(err) {
				t.o.Unproven()
			}
			return
		}
		conn = tc
		if isNewcomer(tc) {
			t.receive(tc)
			return
		}
	}
	kind, group, target, err := readPrefix(conn)
	if err != nil {
		t.log.Debug("rejected a peer connection", "remote", c.RemoteAddr().String(), "err", err)
		return
	}
	if err := c.SetDeadline(time.Time{}); err != nil {
		return
	}
	ln := t.calls
	if kind == kindRaft {
		if ln = t.group(group); ln == nil {
			t.log.Debug("a peer asked for a raft group that this node has not opened", "group", group)
			return
		}
		// INV transport-right-server: raft knows servers by address when it sends; a node
		// that lost its disk must not be taken for what it was before.
		if target != t.o.ServerID {
			t.log.Debug("a peer asked for another server at this address", "group", group, "want", target, "have", t.o.ServerID)
			t.o.Misdirected(target, conn)
			return
		}
	}
	ok = ln.give(t.ctx, conn)
}

// readPrefix reads what a connection is for: the kind, and for raft the name
// of the group and the id of the server it is meant for, each after its length.
func readPrefix(c io.Reader) (kind byte, group, target string, err error) {
	var b [1]byte
	if _, err = io.ReadFull(c, b[:]); err != nil {
		return 0, "", "", err
	}
	switch kind = b[0]; kind {
	case kindCall:
		return kind, "", "", nil
	case kindRaft:
		if group, err = readString(c, MaxGroupName); err != nil {
			return 0, "", "", fmt.Errorf("group name: %w", err)
		}
		if target, err = readString(c, MaxServerID); err != nil {
			return 0, "", "", fmt.Errorf("server id: %w", err)
		}
		return kind, group, target, nil
	default:
		return 0, "", "", fmt.Errorf("unknown kind of connection %#x", kind)
	}
}

func readString(c io.Reader, limit int) (string, error) {
	var n [1]byte
	if _, err := io.ReadFull(c, n[:]); err != nil {
		return "", err
	}
	if int(n[0]) > limit {
		return "", fmt.Errorf("%d bytes are over the limit of %d", n[0], limit)
	}
	b := make([]byte, n[0])
	_, err := io.ReadFull(c, b)
	return string(b), err
}

// dial connects to addr and says what the connection is for.
func (t *Transport) dial(ctx context.Context, addr string, prefix []byte) (net.Conn, error) {
	raw, err := t.o.Network.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	c := t.track(raw)
	if c == nil {
		return nil, net.ErrClosed
	}
	var conn net.Conn = c
	if cfgs := t.tls.Load(); cfgs != nil {
		cfg := cfgs.client
		if cfg.ServerName == "" {
			host, _, err := net.SplitHostPort(addr)
			if err != nil {
				_ = c.Close()
				return nil, fmt.Errorf("peer address %q: %w", addr, err)
			}
			cfg = cfg.Clone()
			cfg.ServerName = host
		}
		tc := tls.Client(c, cfg)
		if err := tc.HandshakeContext(ctx); err != nil {
			_ = c.Close()
			return nil, fmt.Errorf("handshake with peer %s: %w", addr, err)
		}
		conn = tc
	}
	// INV transport-abandoned-stays-unsent: once a caller has given up, its kernel sends no more of
	// the call. After an ordinary close, it would go on retransmitting the call, and deliver it when a
	// partition heals.
	if tcp, ok := raw.(*net.TCPConn); ok && prefix[0] == kindCall {
		_ = tcp.SetLinger(0) // if the connection is broken, the write says so
	}
	if d, ok := ctx.Deadline(); ok {
		_ = conn.SetWriteDeadline(d)
	}
	if _, err := conn.Write(prefix); err != nil {
		_ = c.Close()
		return nil, fmt.Errorf("write to peer %s: %w", addr, err)
	}
	return conn, conn.SetWriteDeadline(time.Time{})
}

// AddGroup accepts the streams of a raft group that is not in Options.Groups.
func (t *Transport) AddGroup(name string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.closed:
		return net.ErrClosed
	case name == "" || len(name) > MaxGroupName || t.groups[name] != nil:
		return fmt.Errorf("transport: group name %q must be new and have 1 to %d bytes", name, MaxGroupName)
	}
	t.groups[name] = newListener(address(t.addr))
	return nil
}

func (t *Transport) group(name string) *listener {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.groups[name]
}

// Raft gives the stream layer of one group. Closing it ends only the group.
func (t *Transport) Raft(group string) (raft.StreamLayer, error) {
	ln := t.group(group)
	if ln == nil {
		return nil, fmt.Errorf("transport: no raft group %q", group)
	}
	return &stream{listener: ln, t: t, prefix: append([]byte{kindRaft, byte(len(group))}, group...)}, nil //nolint:gosec // MaxGroupName bounds it
}

type stream struct {
	*listener
	t      *Transport
	prefix []byte
}

// RaftAddress is an address for Dial that only the given server accepts.
func RaftAddress(serverID, addr string) string { return serverID + "@" + addr }

// Dial connects to the same group of another node; addr is what RaftAddress
// gives.
func (s *stream) Dial(addr raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	if closed(s.done) {
		return nil, net.ErrClosed
	}
	ctx, cancel := context.WithTimeout(s.t.ctx, timeout)
	defer cancel()
	target, host, ok := strings.Cut(string(addr), "@")
	if !ok || target == "" || len(target) > MaxServerID {
		return nil, fmt.Errorf("transport: %q does not name a server of 1 to %d bytes", addr, MaxServerID)
	}
	prefix := append(slices.Clone(s.prefix), byte(len(target))) //nolint:gosec // bounded above
	return s.t.dial(ctx, host, append(prefix, target...))
}
