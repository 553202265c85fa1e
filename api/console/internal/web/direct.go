package web

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// direct is an http.RoundTripper that calls this node's API in process. The API sees the browser's IP
// address, which it needs for the address restrictions of keys and to limit guessing.
//
// Without a quorum, the configuration is read from this node's own copy,
// so that the pages work on every node during an outage. direct records how old
// that copy may be.
type direct struct {
	api    http.Handler
	remote string
	agent  string
	// account is the account in which requests are made, unless they name another. It is empty for the
	// caller's own.
	account string
	// stale makes reads use this node's copy instead of asking the leader.
	stale bool
	// refuse, if set, is the reason with which every change is rejected.
	refuse string
	// customer withholds the texts of the service's own failures.
	customer bool

	mu   sync.Mutex
	age  time.Duration // the greatest age of a stale response
	old  bool          // whether any response was stale
	node string        // ID of the node that responded
}

const (
	headerStaleness = "Belfry-Staleness-Ms"
	headerCode      = "Belfry-Error-Code"
	headerNode      = "Belfry-Node"
	headerAccount   = "Belfry-Account"
)

// streams are the Accept values that ask for a response of unknown length.
var streams = []string{"text/event-stream", string(client.CSV), string(client.NDJSON), client.BackupForm}

// RoundTrip makes one request. It returns a stream as soon as it begins, and any other response when
// it is complete.
func (d *direct) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := d.send(req)
	if err != nil || !d.customer || resp.StatusCode < http.StatusInternalServerError {
		return resp, err
	}
	// INV console-portal-words: customers are told why a request was rejected, but of a failure only its code.
	_ = resp.Body.Close() // in memory
	code, detail := model.Code(resp.Header.Get(headerCode)), "the service is temporarily unavailable"
	if code == model.CodeUnknownOutcome {
		detail = "the service did not respond in time"
	}
	return failure(req, resp.StatusCode, code, detail)
}

func (d *direct) send(req *http.Request) (*http.Response, error) {
	if slices.Contains(streams, req.Header.Get("Accept")) {
		return d.stream(req)
	}
	if d.refuse != "" && changes(req) { // INV console-outage-read-only
		return failure(req, http.StatusServiceUnavailable, model.CodeUnavailable, d.refuse)
	}
	stale := d.stale && readsConfig(req)
	resp, err := d.once(req, stale)
	if err == nil && !stale && readsConfig(req) && resp.StatusCode == http.StatusServiceUnavailable && resp.Header.Get(headerCode) == string(model.CodeUnavailable) {
		resp, err = d.once(req, true)
	}
	return resp, err
}

// changes reports whether a request changes something and so needs a quorum. Queries that are sent
// with a body do not.
func changes(req *http.Request) bool {
	return req.Method != http.MethodGet && req.URL.Path != matchPath && req.URL.Path != evaluatePath
}

// matchPath is the route that reports where an event would be delivered.
const matchPath = "/events/1/match"

// failure returns an error response like the API's.
func failure(req *http.Request, status int, code model.Code, detail string) (*http.Response, error) {
	body, err := json.Marshal(map[string]any{"detail": detail, "code": code})
	if err != nil {
		return nil, fmt.Errorf("write an error response: %w", err)
	}
	w := &buffer{header: http.Header{headerCode: {string(code)}, "Content-Type": {"application/problem+json"}}}
	w.WriteHeader(status)
	_, _ = w.Write(body) // into memory
	return w.response(req), nil
}

// readsConfig reports whether req reads the configuration, and so accepts the consistency parameter.
func readsConfig(req *http.Request) bool {
	return req.Method == http.MethodGet && (strings.HasPrefix(req.URL.Path, "/subscriptions/1/") || strings.HasPrefix(req.URL.Path, "/accounts/1/") || strings.HasPrefix(req.URL.Path, "/catalogue/1/"))
}

func (d *direct) once(req *http.Request, stale bool) (*http.Response, error) {
	in := d.incoming(req, stale)
	w := &buffer{header: http.Header{}}
	d.api.ServeHTTP(w, in)
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	// Without a quorum, responses that always come from this node's copy count as stale too.
	d.note(w.header, stale || d.stale && w.header.Get(headerStaleness) != "")
	return w.response(req), nil
}

// incoming returns req as the API's server would receive it. If stale is set, it asks for this node's
// own copy.
func (d *direct) incoming(req *http.Request, stale bool) *http.Request {
	in := req.Clone(req.Context())
	if stale {
		q := in.URL.Query()
		q.Set("consistency", "stale")
		in.URL.RawQuery = q.Encode()
	}
	in.RequestURI, in.RemoteAddr = in.URL.RequestURI(), d.remote
	in.Header.Set("User-Agent", d.agent)
	if d.account != "" && in.Header.Get(headerAccount) == "" && !beyondAccount(in, d.account) {
		in.Header.Set(headerAccount, d.account)
	}
	if in.Body == nil {
		in.Body = http.NoBody
	}
	return in
}

func (d *direct) note(h http.Header, stale bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.node = h.Get(headerNode)
	if !stale {
		return
	}
	d.old = true
	if ms, err := strconv.ParseInt(h.Get(headerStaleness), 10, 64); err == nil {
		d.age = max(d.age, time.Duration(ms)*time.Millisecond)
	} else {
		d.age = unknownAge
	}
}

// answeredBy returns the ID of this node, or "" before the first response.
func (d *direct) answeredBy() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.node
}

// unknownAge is the age of a stale response that does not say how old it is.
const unknownAge = time.Duration(1<<63 - 1)

// staleness reports whether any response was stale, and the greatest age.
func (d *direct) staleness() (age time.Duration, old bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.age, d.old
}

// buffer is a ResponseWriter in memory.
type buffer struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (b *buffer) Header() http.Header { return b.header }

func (b *buffer) WriteHeader(status int) {
	if b.status == 0 {
		b.status = status
	}
}

func (b *buffer) Write(p []byte) (int, error) {
	b.WriteHeader(http.StatusOK)
	return b.body.Write(p)
}

func (b *buffer) response(req *http.Request) *http.Response {
	b.WriteHeader(http.StatusOK)
	return &http.Response{
		Status: strconv.Itoa(b.status) + " " + http.StatusText(b.status), StatusCode: b.status, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: b.header, Body: io.NopCloser(&b.body), ContentLength: int64(b.body.Len()), Request: req,
	}
}

// stream returns a response whose body is read while the handler writes it. Closing the body ends the
// handler.
func (d *direct) stream(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(req.Context())
	pr, pw := io.Pipe()
	w := &pipe{header: http.Header{}, out: pw, begun: make(chan struct{})}
	go func() {
		defer func() {
			if p := recover(); p != nil { // the handler gave up on a stream that had begun
				_ = pw.CloseWithError(errAborted)
			}
			w.begin(http.StatusOK)
		}()
		d.api.ServeHTTP(w, d.incoming(req.WithContext(ctx), d.stale && readsConfig(req)))
		_ = pw.Close()
	}()
	select {
	case <-w.begun:
	case <-ctx.Done():
		cancel()
		_ = pr.Close()
		return nil, context.Cause(ctx)
	}
	b := buffer{header: w.sent, status: w.status}
	resp := b.response(req)
	resp.ContentLength, resp.Body = -1, &streamBody{PipeReader: pr, cancel: cancel}
	return resp, nil
}

var errAborted = errors.New("the stream was aborted")

type streamBody struct {
	*io.PipeReader
	cancel context.CancelFunc
}

// Close ends the handler.
func (b *streamBody) Close() error {
	b.cancel()
	return b.PipeReader.Close()
}

// pipe is a ResponseWriter whose body is read while it is written.
type pipe struct {
	header, sent http.Header
	status       int
	out          *io.PipeWriter
	once         sync.Once
	begun        chan struct{} // closed when status and headers are there
}

func (p *pipe) begin(status int) {
	p.once.Do(func() {
		p.status, p.sent = status, p.header.Clone()
		close(p.begun)
	})
}

func (p *pipe) Header() http.Header { return p.header }

func (p *pipe) WriteHeader(status int) { p.begin(status) }

func (p *pipe) Write(b []byte) (int, error) {
	p.begin(http.StatusOK)
	return p.out.Write(b)
}

// Flush has nothing to do: the reader has everything already.
func (p *pipe) Flush() { p.begin(http.StatusOK) }

// probe caches the result of the readiness check.
type probe struct {
	mu    sync.Mutex
	until time.Time
	found readiness
}

// readiness holds the reason why this node has no quorum, and any other reason why it rejects events.
// Both are empty on a healthy node.
type readiness struct{ noQuorum, refusing string }

// probeFor is how long the result of the readiness check is cached.
const probeFor = time.Second

// readiness returns the result of /readyz, from the cache if that is recent. A change is never rejected
// for an outage in the cache, which may have ended.
func (c *Server) readiness(ctx context.Context, change bool) readiness {
	now := c.now()
	c.probe.mu.Lock()
	defer c.probe.mu.Unlock()
	if now.Before(c.probe.until) && (!change || c.probe.found.noQuorum == "") {
		return c.probe.found
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/readyz", http.NoBody)
	if err != nil {
		return readiness{}
	}
	req.Header.Set("Accept", "application/json")
	w := &buffer{header: http.Header{}}
	c.api.ServeHTTP(w, req)
	var out struct {
		Checks []struct {
			Name    string `json:"name"`
			Warning string `json:"warning"`
			Error   string `json:"error"`
		} `json:"checks"`
	}
	c.probe.until, c.probe.found = now.Add(probeFor), readiness{}
	if json.Unmarshal(w.body.Bytes(), &out) == nil {
		for _, k := range out.Checks {
			switch k.Name {
			case "cluster":
				c.probe.found.noQuorum = k.Error
			case "config", "disk":
				c.probe.found.refusing = cmp.Or(c.probe.found.refusing, k.Error, k.Warning)
			}
		}
	}
	return c.probe.found
}

// evaluatePath is the route that tests expressions. It changes nothing.
const evaluatePath = "/events/1/evaluate"
