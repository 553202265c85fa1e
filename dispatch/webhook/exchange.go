package webhook

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/http/httptrace"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/webhook/internal/connpool"
	"example.com/belfry/dispatch/webhook/internal/egress"
)

const (
	// drainLimit and drainTimeout bound what is read of a body that decides
	// nothing, so that its connection can be used again.
	drainLimit   = 16 << 10
	drainTimeout = time.Second
	// minRequestBytes is less than any request of ours takes on the wire, and
	// more than the alert with which TLS closes a connection.
	minRequestBytes = 64
)

var errPacked = temporary(ErrorProtocol, "the response body cannot be decompressed as its Content-Encoding says", hintOther)

// outgoing is one POST, or the request of a connection test.
type outgoing struct {
	url    *target
	header http.Header
	body   []byte
	gap    time.Duration // longest time without a byte
	ends   time.Time     // of the attempt; zero: its context says
	// limit is how much of the body is read when decides; else drainLimit.
	limit   int
	decides bool
	permit  func() bool // nil: it may be written
	// alone: it has a connection of its own, so that it need not go out again because
	// a kept one has ended.
	alone bool
	// lookUp and fresh are Request.LookUp and Request.Fresh.
	lookUp, fresh bool
	// retry asks for a new connection if the host has failed repeatedly.
	retry bool
}

// answer is what came back.
type answer struct {
	status int
	header http.Header
	body   []byte
	// broken says why a body that decides ended early.
	broken *failure
	// unasked: the receiver did not ask for the client certificate, and cannot do so.
	unasked bool
	timing  *event.Timing // nil: nothing was sent; also beside a failure
	// over reports whether net/http has finished with the request. If not, it may still be writing it.
	over bool
}

// exchange sends o and reads the answer. Connections end at any time, and what
// they leave undone is no failure: see ending for when it sends again.
func (s *Sender) exchange(ctx context.Context, via route, o *outgoing) (answer, *failure) {
	receiver := o.url.origin
	began, untaken, refused, lost, madeWay := time.Now(), 0, 0, false, false
	for first := true; ; first = false {
		h := s.quirks.get(receiver)
		// The first repetition may find a kept connection; what fails again goes over
		// one that nobody has used.
		from := &source{route: via, dialer: s.dialer, to: o.url}
		from.key.origin, from.key.http1 = receiver, h.http1
		w := s.watches.Get()
		w.start(ctx, o.gap, o.ends)
		a, f, end := s.roundTrip(w, from, o, o.alone || h.single || lost || untaken > 1, madeWay)
		a.over = w.stop() && a.over && first
		a.timing, a.unasked = w.timing(), w.unasked()
		verdict := egress.OfDestination
		r := from.refusal.Load()
		judged := r != nil && a.timing == nil && f != errProxyDown
		if judged {
			verdict = s.dialer.proxy.Judge(ctx, r, refused)
		}
		switch {
		case verdict == egress.OfProxy:
			return answer{}, errProxyDown
		case verdict == egress.Again:
			refused++
		case end == endUntaken && untaken < maxUntaken:
			untaken++
		case end == endHTTP1 && !h.http1:
			s.quirks.add(receiver, quirks{http1: true})
		case end == endGarbled && !lost:
			s.quirks.add(receiver, quirks{single: true})
			lost = true
		case end == endLost && !lost:
			lost = true
		default:
			if end == endUntaken {
				f = errRefusedUnread
			}
			if !judged && (from.proxied.Load() || w.proxied()) && s.dialer.proxyFailed(cmp.Or(f, a.broken), began, a.timing == nil) {
				return answer{}, errProxyDown
			}
			repeatable := a.timing == nil || end == endUntaken || end == endDropped && !lost && !o.alone
			if f != nil && repeatable && !madeWay && turnedAway(f, r) && s.pool.MakeWay(ctx, from.request()) {
				madeWay = true
				continue
			}
			if f != nil || a.status >= http.StatusMultipleChoices {
				s.pool.Doubt(from.key, from.owner)
			}
			if a.over {
				w.reset()
				s.watches.Put(w)
			}
			return a, f
		}
	}
}

// roundTrip sends o once; alone: over a connection of its own; entitled: over one that another has made way for.
func (s *Sender) roundTrip(w *watch, from *source, o *outgoing, alone, entitled bool) (answer, *failure, ending) {
	wish := from.request()
	wish.Alone, wish.Entitled, wish.LookUp, wish.Fresh, wish.Retry = alone, entitled, o.lookUp, o.fresh, o.retry
	conn, reused, err := s.pool.Get(w.ctx, wish)
	if err != nil {
		return answer{}, w.describe(err), endFinal
	}
	keep, outcome := connpool.IdleTimeout, connpool.Unknown
	defer func() { conn.Done(keep, outcome) }()
	s.metrics.connection(reused)
	w.gotConn(conn, reused)
	w.gate(o.permit)
	req := &w.request
	*req = *o.url.post.WithContext(httptrace.WithClientTrace(w.ctx, &w.trace))
	w.body.Reset(o.body)
	// net/http writes headers and body at once only for readers that it knows. On
	// HTTP/1 the connection tells what the watch would learn from the body.
	var body io.Reader = &w.body
	if conn.Shared {
		body = w
	}
	req.Header, req.Body, req.ContentLength = o.header, io.NopCloser(body), int64(len(o.body))
	if req.Method != http.MethodPost {
		req.Body = http.NoBody // the request of a connection test
	}
	req.Close = alone
	// RoundTrip and not Client.Do: nothing follows a redirect (INV webhook-no-redirect-no-proxy).
	//mutant:redirect-followed
	resp, err := conn.RoundTrip(req)
	if err != nil {
		f, end := w.describe(err), w.ending(err)
		if (end == endFinal || end == endDropped) && f.where != ErrorCut {
			outcome = connpool.Failed
		}
		return answer{}, f, end
	}
	defer func() { _ = resp.Body.Close() }()
	if end := w.answerEnding(resp); end != endFinal {
		keep = 0
		return answer{}, errClosedEarly, end
	}
	a := answer{status: resp.StatusCode, header: resp.Header}
	outcome = outcomeOf(a.status)
	a.body, a.broken = w.readBody(resp, o, s.unpacker)
	if conn.Shared {
		a.over = w.written()
	} else {
		keep, a.over = keepAlive(resp.Header), conn.Ready()
	}
	return a, nil, endFinal
}

func outcomeOf(status int) connpool.Outcome {
	switch {
	case status >= http.StatusInternalServerError:
		return connpool.Failed
	case status >= http.StatusMultipleChoices:
		return connpool.Rejected
	}
	return connpool.Accepted
}

// gate has permit decide whether the request is written; nil: it is. On HTTP/1
// it is asked in the call that writes the first bytes: a process that is stopped
// between an earlier look and the socket would send a request that nobody wants
// any more when it goes on. A connection of HTTP/2 is shared; there the context
// is looked at before the headers are written.
//
// INV webhook-permit-before-write: without its permit nothing of a request is written.
func (w *watch) gate(permit func() bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	ask := func() error {
		if permit == nil || permit() {
			return nil
		}
		w.cancel(errCutOff)
		return errCutOff
	}
	//mutant:permit-before-the-write
	if w.shared {
		_ = ask() // it has cancelled the request
		return
	}
	conn, reused := w.conn, w.reused
	conn.http1.Store(true)
	first := func() error {
		if reused && !quiet(conn.Conn) {
			return errClosedEarly
		}
		w.heard.Store(conn.received.Load())
		return ask()
	}
	conn.first.Store(&first)
}

// readBody reads as much of the response body as is needed, and decompresses it. The limits apply to the
// decompressed bytes.
func (w *watch) readBody(resp *http.Response, o *outgoing, u *unpacker) ([]byte, *failure) {
	// After a 101 the body is the connection itself, and no context ends a read from it.
	if resp.Body == http.NoBody || resp.StatusCode == http.StatusSwitchingProtocols {
		return nil, nil
	}
	limit := o.limit
	if !o.decides {
		limit = drainLimit
		cancel := w.cancel // w may have its next request by then
		t := time.AfterFunc(drainTimeout, func() { cancel(errDrained) })
		defer t.Stop()
	}
	codings, most := parseCodings(resp.Header["Content-Encoding"]), limit
	if codings != nil && o.decides {
		most = packedSize(limit)
	}
	// One byte more, to see the end of a body that is just as long.
	b, err := io.ReadAll(io.LimitReader(touchingReader{resp.Body, w}, int64(most)+1))
	cut := len(b) > most
	var broken *failure
	// HTTP/2 reports more bytes than were announced; those that were are there.
	if err != nil && o.decides && !cut && int64(len(b)) != resp.ContentLength {
		broken = describe(w.ctx, err, reading)
	}
	if codings == nil {
		return b[:min(len(b), limit)], broken
	}
	if b, err = u.Body(codings, b, cut, limit); err != nil && o.decides {
		broken = cmp.Or(broken, errPacked)
	}
	return b, broken
}

type touchingReader struct {
	io.Reader
	w *watch
}

func (r touchingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if n > 0 {
		r.w.touch()
	}
	return n, err
}
