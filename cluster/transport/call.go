package transport

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/model"
)

const (
	headerFrom = "Belfry-From"
	// headerTo names the node that a call is for; none: whoever listens there.
	headerTo = "Belfry-To"
	// headerCluster goes with headerTo; none: the caller does not know its cluster yet.
	headerCluster = "Belfry-Cluster"
	pathPrefix    = "/call/"
	// statusError marks a reply whose body is a *model.Error.
	statusError = http.StatusUnprocessableEntity
	// writeBuffer lets a usual proposal go out in one write.
	writeBuffer = 16 << 10
)

// Handle registers the handler of method, replacing an earlier one.
func (t *Transport) Handle(method string, h Handler) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.handlers[method] = h
}

func (t *Transport) newHTTP(fresh bool) *http.Transport {
	return &http.Transport{
		Proxy: nil, // peers are never reached through the environment's proxy
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, DialTimeout)
			defer cancel()
			return t.dial(ctx, addr, []byte{kindCall})
		},
		DisableKeepAlives: fresh, DisableCompression: true,
		MaxIdleConnsPerHost: MaxConnsPerPeer, MaxConnsPerHost: MaxConnsPerPeer,
		IdleConnTimeout: idleTimeout / 2, MaxResponseHeaderBytes: maxHeaderBytes,
		WriteBufferSize: writeBuffer,
	}
}

// Call calls a method of another node over a pooled connection.
func (t *Transport) Call(ctx context.Context, nodeID, method string, body []byte) ([]byte, error) {
	addr, ok := t.o.Resolve(nodeID)
	if !ok {
		return nil, t.count(model.Errorf(model.CodeUnavailable, "the address of node %q is not known", nodeID))
	}
	reply, err := t.do(ctx, t.pooled.of(addr), peer{nodeID, addr}, method, body)
	return reply, t.count(err)
}

// Query is Call for a method that may be carried out twice: a request that
// got lost is sent once more over a fresh connection, because after a peer
// has vanished every pooled connection to it may be dead without a sign.
func (t *Transport) Query(ctx context.Context, nodeID, method string, body []byte) ([]byte, error) {
	addr, ok := t.o.Resolve(nodeID)
	if !ok {
		return nil, t.count(model.Errorf(model.CodeUnavailable, "the address of node %q is not known", nodeID))
	}
	return t.query(ctx, peer{nodeID, addr}, method, body)
}

// QueryAddr is Query to an address, whoever listens there: for nodes that are not
// members yet, and to find out who it is.
func (t *Transport) QueryAddr(ctx context.Context, addr, method string, body []byte) ([]byte, error) {
	return t.query(ctx, peer{addr: addr}, method, body)
}

// peer is where a call goes, and to which node; none: to any.
type peer struct{ node, addr string }

func (t *Transport) query(ctx context.Context, to peer, method string, body []byte) ([]byte, error) {
	reply, err := t.do(ctx, t.pooled.of(to.addr), to, method, body)
	if errors.Is(err, errLost) && ctx.Err() == nil {
		reply, err = t.do(ctx, t.fresh, to, method, body)
	}
	return reply, t.count(err)
}

func (t *Transport) count(err error) error {
	t.o.Observe(model.CodeOf(err))
	return err
}

// errLost marks failures of the connection, as opposed to errors that the peer returned.
var errLost = errors.New("the connection to the peer was lost")

// TraceSent returns a context for one call, and a function that reports whether the call may
// have left this node. Until then, ending the context fails it with CodeUnavailable.
func TraceSent(ctx context.Context) (context.Context, func() bool) {
	// INV transport-unavailable-means-unsent: CodeUnavailable means that the request was not sent.
	// net/http repeats an attempt that wrote nothing on another connection, so only the last attempt
	// counts.
	var sent atomic.Bool
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { sent.Store(false) },
		GotConn: func(httptrace.GotConnInfo) { sent.Store(true) },
	}), sent.Load
}

func (t *Transport) do(ctx context.Context, rt http.RoundTripper, to peer, method string, body []byte) ([]byte, error) {
	if len(body) > MaxBody {
		return nil, model.Errorf(model.CodeTooLarge, "a call of %d bytes to a peer is over the limit of %d", len(body), MaxBody)
	}
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, CallTimeout)
		defer cancel()
	}
	ctx, sent := TraceSent(ctx)
	u := url.URL{Scheme: "http", Host: to.addr, Path: pathPrefix + method} // TLS is below, in dial
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, u.String(), bytes.NewReader(body))
	if err != nil {
		return nil, model.Errorf(model.CodeUnavailable, "the peer address %q is not valid", to.addr).WithCause(err)
	}
	req.Header.Set(headerFrom, t.o.NodeID)
	if to.node != "" {
		req.Header.Set(headerTo, to.node)
		req.Header.Set(headerCluster, t.o.Cluster())
	}
	responses := t.pooled.of(to.addr).responses.Load()
	resp, err := rt.RoundTrip(req)
	if err != nil {
		return nil, t.lost(ctx, sent(), to.addr, responses, err)
	}
	defer resp.Body.Close()
	reply, err := readAll(io.LimitReader(resp.Body, MaxBody+1), resp.ContentLength)
	if err != nil {
		return nil, t.lost(ctx, true, to.addr, responses, err)
	}
	if len(reply) > MaxBody {
		return nil, model.Errorf(model.CodeUnknownOutcome, "the reply of a peer is over the limit of %d bytes", MaxBody)
	}
	switch resp.StatusCode {
	case http.StatusOK:
		return reply, nil
	case statusError:
		e := new(model.Error)
		if err := json.Unmarshal(reply, e); err != nil || e.Code == "" {
			return nil, model.Errorf(model.CodeUnknownOutcome, "a peer's error could not be read").WithCause(err)
		}
		return nil, e
	default:
		return nil, model.Errorf(model.CodeUnknownOutcome, "a peer returned status %d", resp.StatusCode)
	}
}

// readAll reads a body, with one allocation if its length is known and allowed.
func readAll(body io.Reader, length int64) ([]byte, error) {
	if length < 0 || length > MaxBody {
		return io.ReadAll(body)
	}
	b := make([]byte, length)
	_, err := io.ReadFull(body, b)
	return b, err
}

// lost returns the error of a call that failed in transit. responses is how many responses the
// address's pool had received when the call began.
func (t *Transport) lost(ctx context.Context, sent bool, addr string, responses uint64, err error) error {
	// The next call dials: what broke one pooled connection broke its siblings. A caller that only
	// stopped waiting, for a connection or for a peer that still responds, has found nothing broken,
	// and new handshakes would make a slow peer slower.
	if p := t.pooled.of(addr); ctx.Err() == nil || sent && p.responses.Load() == responses {
		p.CloseIdleConnections()
	}
	cause := errors.Join(errLost, err)
	if !sent {
		return model.Errorf(model.CodeUnavailable, "the peer at %s cannot be reached", addr).WithCause(cause)
	}
	return model.Errorf(model.CodeUnknownOutcome, "the response of the peer at %s was lost", addr).WithCause(cause)
}

// serve answers calls from peers.
func (t *Transport) serve(w http.ResponseWriter, r *http.Request) {
	method, ok := strings.CutPrefix(r.URL.Path, pathPrefix)
	t.mu.Lock()
	h, closed := t.handlers[method], t.closed
	if !closed {
		t.wg.Add(1) // Close waits: what a handler uses may be closed next
		defer t.wg.Done()
	}
	t.mu.Unlock()
	if closed {
		t.fail(w, model.Errorf(model.CodeUnavailable, "this node is stopping"))
		return
	}
	// INV transport-answered-by-named-node: a node may have another one's former address.
	if to := r.Header.Get(headerTo); to != "" && to != t.o.NodeID {
		t.fail(w, model.Errorf(model.CodeUnavailable, "a call for node %s reached node %s instead", to, t.o.NodeID))
		return
	}
	if theirs, own := r.Header.Get(headerCluster), t.o.Cluster(); theirs != "" && own != "" && theirs != own {
		t.fail(w, model.Errorf(model.CodeUnavailable, "a call for node %s reached a node of that name in another cluster", t.o.NodeID))
		return
	}
	if !ok || h == nil || r.Method != http.MethodPost {
		t.fail(w, model.Errorf(model.CodeUnavailable, "this node has no peer method %q", method))
		return
	}
	arrived := t.arriving(r.Header.Get(headerFrom), method)
	body, err := readAll(http.MaxBytesReader(w, r.Body, MaxBody), r.ContentLength)
	arrived()
	if err != nil {
		code := model.CodeUnavailable
		if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
			code = model.CodeTooLarge
		}
		t.fail(w, model.Errorf(code, "the call of a peer could not be read; the limit is %d bytes", MaxBody))
		return
	}
	reply, err := h(r.Context(), r.Header.Get(headerFrom), body)
	if err != nil {
		e, ok := errors.AsType[*model.Error](err)
		if !ok {
			level := hclog.Error
			if r.Context().Err() != nil { // the caller has given up, as when a client closes a live tail
				level = hclog.Debug
			}
			t.log.Log(level, "a peer's call failed", "method", method, "err", err)
			e = model.Errorf(model.CodeInternal, "internal error")
		}
		t.fail(w, e)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	_, _ = w.Write(reply)
}

func (t *Transport) fail(w http.ResponseWriter, e *model.Error) {
	b, err := json.Marshal(e)
	if err != nil { // strings and ints always encode
		panic(err)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(statusError)
	_, _ = w.Write(b)
}
