package client

import (
	"context"
	"net/http"
)

// MasterKeys shows which master keys the nodes have and which are needed.
func (c *Client) MasterKeys(ctx context.Context) (MasterKeys, error) {
	return get[MasterKeys](ctx, c, "/cluster/1/master-keys", nil)
}

// RotateMasterKey has the cluster use the newest master key, which all nodes
// must have. It returns when that is so; the accounts follow in the next seconds.
func (c *Client) RotateMasterKey(ctx context.Context) error {
	return c.do(ctx, call{method: http.MethodPost, path: "/cluster/1/master-keys/rotate", repeatable: true})
}
