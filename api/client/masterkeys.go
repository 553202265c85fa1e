package client

import (
	"context"
	"net/http"
)

// MasterKeys lists the master keys of the nodes, ordered by node id, and the accounts
// that need them, ordered by key number.
type MasterKeys struct {
	// InUse is the number of the key that wraps the data keys of new accounts.
	InUse       uint32           `json:"inUse"`
	Nodes       []NodeMasterKeys `json:"nodes"`
	Unreachable []string         `json:"unreachableNodes"`
	// Accounts are all accounts by the key that wraps their data keys.
	Accounts []MasterKeyUse `json:"accounts"`
	// Damaged are accounts, up to 20, whose data key cannot be opened.
	Damaged []string `json:"damagedAccounts"`
}

// NodeMasterKeys are the master keys of one node.
type NodeMasterKeys struct {
	NodeID string      `json:"nodeId"`
	Keys   []MasterKey `json:"keys"`
	// Problem is why the node does not use its file as it is now.
	Problem string `json:"problem,omitempty"`
}

// MasterKey identifies a key. Two keys with one number are the same if Check is equal.
type MasterKey struct {
	Number uint32 `json:"number"`
	Check  string `json:"check"`
}

// MasterKeyUse is how many accounts need a key.
type MasterKeyUse struct {
	Number   uint32 `json:"number"`
	Accounts int    `json:"accounts"`
}

// MasterKeys shows which master keys the nodes have and which are needed.
func (c *Client) MasterKeys(ctx context.Context) (MasterKeys, error) {
	return get[MasterKeys](ctx, c, "/cluster/1/master-keys", nil)
}

// RotateMasterKey has the cluster use the newest master key, which all nodes
// must have. It returns when that is so; the accounts follow in the next seconds.
func (c *Client) RotateMasterKey(ctx context.Context) error {
	return c.do(ctx, call{method: http.MethodPost, path: "/cluster/1/master-keys/rotate", repeatable: true})
}
