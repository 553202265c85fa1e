package books

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"example.com/belfry/fsm/job"
)

// retryPause is between two tries of a request.
const retryPause = 200 * time.Millisecond

// client makes requests with one key. It repeats none by itself, because the model needs the
// outcome of each.
type client struct {
	o   *Options
	rng *rand.Rand
	key string
	who string // in the log
}

// request is a request to the API; an empty node is any.
type request struct {
	node, method, path string
	body               any
}

func get(path string) request { return request{method: http.MethodGet, path: path} }
func post(path string, body any) request {
	return request{method: http.MethodPost, path: path, body: body}
}

func put(path string, body any) request {
	return request{method: http.MethodPut, path: path, body: body}
}
func remove(path string) request { return request{method: http.MethodDelete, path: path} }

func (r request) at(node string) request {
	r.node = node
	return r
}

// object is a JSON object in a request.
type object = map[string]any

// answer is what came of a request.
type answer struct {
	request

	asked, answered time.Time
	status          int    // 0: none came
	code            string // of an error
	retryAfter      string
	unsent          bool // no connection was made
	text            []byte
}

func (a answer) String() string {
	return fmt.Sprintf("%s %s%s: %d %.300s", a.method, a.node, a.path, a.status, bytes.TrimSpace(a.text))
}

func (a answer) ok() bool { return a.status/100 == 2 }

// unavailable reports whether the node could not serve the request.
func (a answer) unavailable() bool { return a.status == 0 || a.status == http.StatusServiceUnavailable }

// unknown reports whether the request may have taken effect without saying so, or may yet.
func (a answer) unknown() bool {
	return a.status == 0 || a.status == http.StatusServiceUnavailable && a.code == "unknown_outcome"
}

// exists reports whether the id of a new object is taken.
func (a answer) exists() bool {
	return bytes.Contains(a.text, []byte("already exists")) || bytes.Contains(a.text, []byte("already in use"))
}

// into decodes the answer, which must be a success or have one of these statuses. v may be nil.
func (a answer) into(v any, also ...int) error {
	if !a.ok() && !slices.Contains(also, a.status) {
		return fmt.Errorf("%v", a)
	}
	if v == nil {
		return nil
	}
	if err := json.Unmarshal(a.text, v); err != nil {
		return fmt.Errorf("%v: %w", a, err)
	}
	return nil
}

// try makes a request once.
func (c *client) try(ctx context.Context, r request) answer {
	if r.node == "" {
		r.node = pick(c.rng, c.o.Nodes()...)
	}
	a := answer{request: r, asked: time.Now()}
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	if err := c.exchange(ctx, &a); err != nil {
		a.status, a.text, a.unsent = 0, []byte(err.Error()), !connected.Load()
	}
	a.answered = time.Now()
	if c.o.Log != nil {
		c.o.Log(fmt.Sprintf("%s: %s %s%s %v: %d %s", c.who, r.method, r.node, r.path, r.body, a.status, bytes.TrimSpace(a.text)))
	}
	return a
}

// exchange makes the request of a, and fills in the response.
func (c *client) exchange(ctx context.Context, a *answer) (err error) {
	r := a.request
	var body []byte
	if r.body != nil {
		if body, err = json.Marshal(r.body); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, r.method, r.node+r.path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "App "+c.key)
	req.Header.Set("Content-Type", "application/json")
	if strings.HasPrefix(r.path, usagePath) {
		req.Header.Set("Accept", "application/x-ndjson")
	}
	resp, err := c.o.Client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	a.status, a.code, a.retryAfter = resp.StatusCode, resp.Header.Get("Belfry-Error-Code"), resp.Header.Get("Retry-After")
	a.text, err = io.ReadAll(resp.Body)
	return err
}

// insist repeats a request until a node serves it or ctx ends, and counts the tries with an unknown outcome.
func (c *client) insist(ctx context.Context, r request) (a answer, unknown int) {
	for {
		if a = c.try(ctx, r); a.unknown() {
			unknown++
		}
		if !a.unavailable() || !job.Sleep(ctx, retryPause) {
			return a, unknown
		}
	}
}

// do insists on a request that may be repeated, and decodes its answer as answer.into does.
func (c *client) do(ctx context.Context, r request, v any, also ...int) error {
	a, _ := c.insist(ctx, r)
	return a.into(v, also...)
}

// create makes an object, unless it exists.
func (c *client) create(ctx context.Context, r request) error {
	a, _ := c.insist(ctx, r)
	if a.exists() {
		return nil
	}
	return a.into(nil)
}

func pick[T any](rng *rand.Rand, of ...T) T { return of[rng.IntN(len(of))] }
