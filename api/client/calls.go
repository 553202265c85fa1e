package client

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
)

// get, post, put and del make the calls of the typed methods.
func get[T any](ctx context.Context, c *Client, p string, q url.Values) (out T, err error) {
	return out, c.do(ctx, call{method: http.MethodGet, path: p, query: q, out: &out})
}

func post[T any](ctx context.Context, c *Client, p string, in any) (out T, err error) {
	return out, c.do(ctx, call{method: http.MethodPost, path: p, in: in, out: &out})
}

func put[T any](ctx context.Context, c *Client, p string, in any) (out T, err error) {
	return out, c.do(ctx, call{method: http.MethodPut, path: p, in: in, out: &out})
}

func (c *Client) del(ctx context.Context, p string) error {
	return c.do(ctx, call{method: http.MethodDelete, path: p})
}

// set adds the parameters that have a value to q; pairs are name, value.
func set(q url.Values, pairs ...string) url.Values {
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			q.Set(pairs[i], pairs[i+1])
		}
	}
	return q
}

func merge(a, b url.Values) url.Values {
	maps.Copy(a, b)
	return a
}

// queryOf turns a filter into parameters: its members have the same names and
// are all written as text.
func queryOf(filter any) (url.Values, error) {
	b, err := json.Marshal(filter)
	if err != nil {
		return nil, err
	}
	var members map[string]string
	if err := json.Unmarshal(b, &members); err != nil {
		return nil, err
	}
	q := url.Values{}
	for name, value := range members {
		q.Set(name, value)
	}
	return q, nil
}
