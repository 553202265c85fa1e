package webhook

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/webhook/internal/connpool"
)

// watch cuts a request off when nothing has moved for longer than gap, and at
// the end of its attempt. Until there is a connection the dialer's limit counts.
// HTTP/1 connections say themselves when bytes arrive, so that an answer whose
// headers come slowly is seen; one of HTTP/2 is shared, so there the steps of
// the request and the reads of its body count.
type watch struct {
	ctx     context.Context // it lives as long as the request
	cancel  context.CancelCauseFunc
	gap     time.Duration
	ends    time.Time // zero: with its context
	request http.Request
	// trace is a copy of hooks, because httptrace adds to it.
	trace, hooks httptrace.ClientTrace

	taken atomic.Bool  // the transport has read of the body
	heard atomic.Int64 // bytes that had come over it when the request was written

	mu       sync.Mutex
	body     bytes.Reader
	conn     *meteredConn // nil: none yet
	shared   bool         // HTTP/2
	reused   bool
	before   int64 // bytes written on conn before
	answered bool
	early    bool      // by what had come before the request was written, on HTTP/1
	wrote    time.Time // the request; zero: not all of it
	first    time.Time // the first byte of the answer came
	last     time.Time
	timer    *time.Timer
	stopped  bool
}

// start begins a request, with a watch that is new or was reset.
func (w *watch) start(ctx context.Context, gap time.Duration, ends time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.gap, w.ends = gap, ends
	w.heard.Store(-1)
	w.ctx, w.cancel = context.WithCancelCause(ctx)
	if w.timer != nil {
		w.timer.Reset(w.within(gap))
	} else {
		w.hooks = httptrace.ClientTrace{WroteRequest: w.wroteRequest, GotFirstResponseByte: w.firstByte}
		w.timer = time.AfterFunc(w.within(gap), w.expire)
	}
	w.trace = w.hooks
}

// reset clears the watch for reuse. Neither net/http nor the timer may still refer to its request.
func (w *watch) reset() { *w = watch{hooks: w.hooks, timer: w.timer} }

// within shortens d to the end of the attempt.
func (w *watch) within(d time.Duration) time.Duration {
	if w.ends.IsZero() {
		return d
	}
	return min(d, time.Until(w.ends))
}

// Read hands the body out to the transport.
func (w *watch) Read(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	n, err := w.body.Read(p)
	if n > 0 {
		w.taken.Store(true)
		w.last = time.Now()
	}
	return n, err
}

func (w *watch) gotConn(c *pooledConn, reused bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conn, w.shared, w.reused = c.Raw.(*meteredConn), c.Shared, reused
	w.before, w.last = w.conn.written.Load(), time.Now()
}

func (w *watch) touch() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.last = time.Now()
}

func (w *watch) wroteRequest(httptrace.WroteRequestInfo) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wrote = time.Now()
	w.last = w.wrote
}

// written reports whether net/http has finished reading the request. With HTTP/1, part of the request may
// still be in its write buffer.
func (w *watch) written() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.wrote.IsZero()
}

func (w *watch) firstByte() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answered = true
	// Nothing has come since the request was written, if it was: these are bytes of
	// before.
	if heard := w.heard.Load(); heard < 0 || heard == w.conn.received.Load() {
		w.early = true
	}
	w.first = time.Now()
	w.last = w.first
}

// timing says where the time went. The steps of a connection belong to the
// first request on it, whoever had it dialled.
func (w *watch) timing() *event.Timing {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.conn == nil {
		return nil
	}
	t := &event.Timing{Reused: w.reused}
	c := w.conn
	if !w.reused {
		t.DNSMs, t.ConnectMs, t.TLSMs = millis(c.resolving), millis(c.connecting), millis(c.handshake)
	}
	// A receiver may answer before it has read everything: then there was no
	// time in between.
	if w.answered && !w.wrote.IsZero() && w.first.After(w.wrote) {
		t.FirstByteMs = millis(w.first.Sub(w.wrote))
	}
	return t
}

// millis has three decimals.
func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// describe turns an error of the transport into words.
func (w *watch) describe(err error) *failure {
	f := describe(w.ctx, err, w.stage())
	_, ours := errors.AsType[*failure](err)
	var ofStream streamError // the connection goes on
	if f.where == ErrorReset && !ours && !errors.As(err, &ofStream) && w.refusedRecord() {
		return errAskedLate
	}
	return f
}

// refusedRecord reports whether crypto/tls ended the connection because of what
// came, when a late request for the client certificate is to be expected. The
// error that says so can be lost: net/http reports the one that it meets first,
// which may be that of a write after it.
func (w *watch) refusedRecord() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.conn != nil && w.conn.unasked.Load() && !w.conn.endedByReceiver()
}

func (w *watch) stage() stage {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.answered:
		return reading
	case w.conn != nil:
		return waiting
	}
	return connecting
}

func (w *watch) unasked() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.conn != nil && w.conn.unasked.Load()
}

func (w *watch) proxied() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.conn != nil && w.conn.proxied
}

// keepAlive is how long a connection may wait for its next request by the header
// Keep-Alive: a second less than the receiver waits, for the way to it.
func keepAlive(h http.Header) time.Duration {
	for part := range strings.SplitSeq(strings.Join(h.Values("Keep-Alive"), ","), ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		if !strings.EqualFold(strings.TrimSpace(name), "timeout") {
			continue
		}
		n, err := strconv.ParseUint(strings.Trim(value, "\" \t"), 10, 31)
		if err != nil {
			break
		}
		d := time.Duration(n) * time.Second
		return max(d-time.Second, d/2)
	}
	return connpool.IdleTimeout
}

func (w *watch) expire() {
	w.mu.Lock()
	if w.stopped {
		w.mu.Unlock()
		return
	}
	last := w.last
	switch {
	case w.conn == nil:
		last = time.Now()
	case !w.shared && w.conn.lastMoved().After(last):
		last = w.conn.lastMoved()
	}
	left := w.gap - time.Since(last)
	if wait := w.within(left); wait > 0 {
		w.timer.Reset(wait)
		w.mu.Unlock()
		return
	}
	cause := errNoAnswer
	if left > 0 {
		cause = errTooLong
	} else if w.answered {
		cause = errSlowAnswer
	}
	w.mu.Unlock()
	w.cancel(cause)
}

// stop ends the watch, and reports whether its timer had not fired yet.
func (w *watch) stop() bool {
	w.mu.Lock()
	w.stopped = true
	inTime := w.timer.Stop()
	w.mu.Unlock()
	w.cancel(errCutOff)
	return inTime
}
