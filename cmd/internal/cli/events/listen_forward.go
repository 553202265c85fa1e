package events

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/signature"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

const (
	// forwardTimeout is how long the application may take for an event.
	forwardTimeout = 30 * time.Second
	// maxForwardResponse is how much of its response is shown, in bytes.
	maxForwardResponse = 200
)

var errRefused = errors.New("the application rejected the event")

// heard is what "belfry listen" prints of an event.
type heard struct {
	*event.Polled
	Verified  bool       `json:"verified"`
	Forwarded *forwarded `json:"forwarded,omitempty"`
}

// forwarded is the response of the application.
type forwarded struct {
	StatusCode int    `json:"statusCode"`
	DurationMs int64  `json:"durationMs"`
	Response   string `json:"response,omitempty"`
	Skipped    bool   `json:"skipped,omitempty"` // it was refused for the last time
}

func (f *forwarded) refused() bool { return f != nil && f.StatusCode/100 != 2 }

// handle verifies, forwards and prints an event. After an error it must not be confirmed.
func (l *listener) handle(ctx context.Context, e *event.Polled) (err error) {
	if e.Request == nil {
		return fmt.Errorf("event %q arrived without its signed request", e.ID)
	}
	header := http.Header{"User-Agent": {"belfry/" + l.o.Version}}
	for name, value := range e.Request.Headers {
		header.Set(name, value)
	}
	h := heard{Polled: e, Verified: !l.secret.IsZero()}
	to := l.forward
	if h.Verified {
		if to, err = l.verify(header, e); err != nil {
			return fmt.Errorf("event %q was not forwarded: %w; check this machine's clock, or restart the command if the secret was rotated", e.ID, err)
		}
	}
	if l.forward != "" {
		if h.Forwarded, err = l.post(ctx, to, header, e.Request.Body); err != nil {
			return model.Errorf(model.CodeUnavailable, "cannot reach %s, so events stay pending: %v", l.forward, err)
		}
	}
	if h.Forwarded.refused() {
		l.refusals++
		h.Forwarded.Skipped = l.refusals == l.attempts
	}
	if err = l.show(h); err == nil && h.Forwarded.refused() && !h.Forwarded.Skipped {
		return errRefused
	}
	return err
}

// verify checks the signatures of a polled request, and returns the URL to forward it to. A scheme that
// signs the URL is signed here, because the node does not know it.
func (l *listener) verify(header http.Header, e *event.Polled) (to string, err error) {
	m, now := scheme.Message{URL: l.forward, ContentType: header.Get("Content-Type"), Body: []byte(e.Request.Body)}, time.Now()
	if err := signature.Beside(l.scheme, header, l.secret, m.Body, now); err != nil {
		return "", err
	}
	if !l.scheme.SignsURL() {
		return l.forward, signature.Scheme(l.scheme, header, l.secret, m, now)
	}
	key, err := l.scheme.Key.Of(l.secret.Reveal())
	m.URL = l.scheme.Address(m)
	l.scheme.Sign(header, m, key)
	return m.URL, err
}

// post makes one request. Like a node, it follows no redirect.
func (l *listener) post(ctx context.Context, to string, header http.Header, body string) (*forwarded, error) {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header, req.Close = header, true // applications in development restart often
	start := time.Now()
	resp, err := http.DefaultTransport.RoundTrip(req) //nolint:forbidigo // from the command line to the application of its user
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxForwardResponse)) // the status decides
	return &forwarded{StatusCode: resp.StatusCode, DurationMs: time.Since(start).Milliseconds(), Response: strings.TrimSpace(string(text))}, nil
}

// show prints in the form of --output; JSON is one object per line.
func (l *listener) show(h heard) error {
	switch l.Output {
	case cmdutil.OutputJSON:
		b, err := json.Marshal(h)
		if err == nil {
			_, err = l.o.Stdout.Write(append(cmdutil.ReadableJSON(b), '\n'))
		}
		return err
	case cmdutil.OutputYAML:
		fmt.Fprintln(l.o.Stdout, "---")
		return cmdutil.WriteYAML(l.o.Stdout, h)
	}
	parts := []string{timeOfDay(&l.Remote, h.AcceptedAt), h.Channel, h.Name, h.ID}
	if h.Verified {
		parts = append(parts, "verified")
	}
	if f := h.Forwarded; f != nil {
		parts = append(parts, fmt.Sprintf("status=%d %dms", f.StatusCode, f.DurationMs))
		if f.Skipped {
			parts = append(parts, fmt.Sprintf("response=%q skipped", f.Response))
		} else if f.refused() {
			parts = append(parts, fmt.Sprintf("response=%q retrying", f.Response))
		}
	}
	_, err := fmt.Fprintf(l.o.Stdout, "%s\n  %s\n", cmdutil.Escape(strings.Join(parts, " ")), cmdutil.Escape(string(h.Payload)))
	return err
}
