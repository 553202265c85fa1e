package api

import (
	"io"

	"example.com/belfry/api/internal/ratelimit"
	"example.com/belfry/fsm/model"
)

// countedBody takes room for what is read of it. It is used by one goroutine.
type countedBody struct {
	io.ReadCloser
	r   *request
	key string // whose room it is; known when it is read first
	n   int64
}

// Read refuses with CodeLimit what there is no room for.
func (c *countedBody) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	if n == 0 {
		return n, err
	}
	if c.key == "" {
		if c.key = c.r.caller.account; c.key == "" {
			c.key = ratelimit.Network(c.r.caller.remote).String()
		}
	}
	if !c.r.router.bodies.Take(c.key, int64(n)) {
		e := model.Errorf(model.CodeLimit, "the account has too much request data in flight on this server: try again shortly, or send smaller requests")
		e.RetryAfter = 1
		return 0, e
	}
	c.n += int64(n)
	return n, err
}

// done gives the room back when the request is answered.
func (c *countedBody) done() {
	if c.n > 0 {
		c.r.router.bodies.Give(c.key, c.n)
		c.n = 0
	}
}
