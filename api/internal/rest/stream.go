package rest

import (
	"bytes"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	// StreamPatience is how long a reader may take for one part of a stream.
	StreamPatience = 10 * time.Second
	// maxStreamBuffer is how much memory a stream may hold between two parts.
	maxStreamBuffer = 64 << 10
)

// Stream writes an answer part by part. It is used by one goroutine at a time.
type Stream struct {
	Request *Request
	Log     hclog.Logger
	rc      *http.ResponseController
	Buf     bytes.Buffer
	Broken  bool // the reader is gone or too slow
}

// NewStream begins a streamed response to r.
func NewStream(r *Request) Stream {
	return Stream{Request: r, Log: r.router.log, rc: http.NewResponseController(r.Response)}
}

// deadline gives the reader d from now, or as long as it likes for 0. A writer
// without a connection has no deadlines and needs none.
func (w *Stream) deadline(d time.Duration) error {
	var at time.Time
	if d > 0 {
		at = time.Now().Add(d) // of the connection, which knows no other clock
	}
	if err := w.rc.SetWriteDeadline(at); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	return nil
}

// End bounds what the server itself writes behind the stream.
func (w *Stream) End() { _ = w.deadline(StreamPatience) } // an error shows when it writes

// Flush brings what is buffered to the client within StreamPatience, and then
// waits without a limit for more: under HTTP/2 a deadline that passes ends a
// stream that is idle.
func (w *Stream) Flush() error {
	err := w.deadline(StreamPatience)
	if err == nil {
		_, err = w.Request.Response.Write(w.Buf.Bytes())
	}
	if err == nil {
		err = w.rc.Flush()
	}
	if err == nil {
		err = w.deadline(0)
	}
	w.Buf.Reset()
	if w.Buf.Cap() > maxStreamBuffer {
		w.Buf = bytes.Buffer{}
	}
	w.Broken = w.Broken || err != nil
	return err
}
