package client

import (
	"context"
	"net/http"

	"example.com/belfry/dispatch/event"
)

// Evaluate tries expressions on recent events. Nothing is stored or sent.
func (c *Client) Evaluate(ctx context.Context, x Expressions) (out event.Evaluations, err error) {
	return out, c.do(ctx, call{method: http.MethodPost, path: "/events/1/evaluate", in: x, out: &out, repeatable: true})
}
