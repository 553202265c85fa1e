package webhook

import (
	"errors"
	"net/http"
	"strings"

	"example.com/belfry/dispatch/webhook/internal/egress"
)

// maxUntaken is how often a request goes out again that receivers refuse
// without having looked at it.
const maxUntaken = 5

// ending is what became of a request, as far as it says whether it goes out
// again at once.
type ending int

const (
	endFinal   ending = iota // it counts, whatever it is
	endUntaken               // the receiver cannot have processed it
	// endLost: a kept connection ended before an answer began. The receiver may
	// have closed it because nothing came for long; whether it has read the request
	// cannot be known.
	endLost
	endGarbled // endLost: what came belongs to the answer before
	endHTTP1   // the receiver wants it over HTTP/1.1
	// endDropped: a new connection ended before an answer began. The receiver may have had
	// no room for it, or have read the request.
	endDropped
)

// What net/http says when an HTTP/2 receiver refuses a request. It has no types
// for it, or hides them in a text; the tests notice when the words change.
const (
	textGoAway        = "received Server's graceful shutdown GOAWAY"
	textHTTP1Required = "HTTP_1_1_REQUIRED"
	// textUnusable: the connection was closed or going away when the request had its turn.
	textUnusable = "client conn not usable"
)

// streamError is what net/http lets its own error for a stream be seen as.
type streamError struct {
	StreamID uint32
	Code     uint32
	Cause    error
}

func (e streamError) Error() string { return "the stream was reset" }

// The error codes REFUSED_STREAM and HTTP_1_1_REQUIRED of RFC 9113, section 7.
const (
	codeRefusedStream = 0x7
	codeHTTP1Required = 0xd
)

// ending judges an error of the transport.
//
// INV webhook-safe-repeat: a request goes out again where the receiver cannot have
// processed it, and once where a connection ended before an answer began: a kept one, or a
// new one for which another has then made way.
func (w *watch) ending(err error) ending {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.ctx.Err() != nil:
		return endFinal
	case w.shared:
		return w.endingHTTP2(err)
	case w.conn.ignored.Load():
		return endUntaken
	case !w.reused && !w.answered:
		return endDropped
	case !w.reused:
		return endFinal
	case w.answered && w.early:
		return endGarbled
	case w.answered && describeNet(err, reading) == nil:
		// What is no answer in HTTP may be the rest of the one before.
		return endGarbled
	case w.answered:
		return endFinal
	case w.conn.written.Load()-w.before < minRequestBytes:
		// net/http ends its writing before it returns, so the count is final.
		return endUntaken
	}
	return endLost
}

func (w *watch) endingHTTP2(err error) ending {
	var reset streamError
	isReset := errors.As(err, &reset)
	text := err.Error()
	switch {
	case isReset && reset.Code == codeHTTP1Required:
		return endHTTP1
	case !isReset && !w.answered && strings.Contains(text, textHTTP1Required):
		return endHTTP1
	case isReset && reset.Code == codeRefusedStream, strings.Contains(text, textGoAway), strings.Contains(text, textUnusable):
		return endUntaken
	case w.answered || isReset:
		return endFinal
	case !w.reused:
		return endDropped
	case w.body.Size() > 0 && !w.taken.Load():
		return endUntaken
	}
	return endLost
}

// turnedAway reports whether f, the failure of a request, is what a server without room for another
// connection causes. r is the proxy's refusal, or nil; some proxies do not tell refused from unreachable.
func turnedAway(f *failure, r *egress.RefusalError) bool {
	return f == errRefusedUnread || f.hint == hintRefused || f.hint == hintClosed || r != nil && r.Kind == egress.Unreachable
}

// answerEnding judges an answer. On a kept connection it may be one to the request
// before, or to none: servers that have waited long enough for a request say 408
// and close.
func (w *watch) answerEnding(resp *http.Response) ending {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.shared || !w.reused:
		return endFinal
	case resp.StatusCode == http.StatusRequestTimeout && resp.Close:
		return endLost
	case w.early:
		return endGarbled
	}
	return endFinal
}
