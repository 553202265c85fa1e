package client

import (
	"context"
	"net/http"
)

// MasterKeys shows which master keys the nodes have and which are still needed. A master key
// encrypts the accounts' data keys, which encrypt their secrets.
type MasterKeys struct {
	// InUse is the number of the master key that encrypts the data keys of new accounts.
	InUse uint32 `json:"inUse"`
	// Nodes lists the master keys of each node, ordered by node ID.
	Nodes []NodeMasterKeys `json:"nodes"`
	// Unreachable lists the nodes that did not respond.
	Unreachable []string `json:"unreachableNodes"`
	// Accounts counts the accounts that need each master key, ordered by key number.
	Accounts []MasterKeyUse `json:"accounts"`
	// Damaged lists up to 20 accounts whose data key cannot be decrypted.
	Damaged []string `json:"damagedAccounts"`
}

// NodeMasterKeys lists the master keys of one node.
type NodeMasterKeys struct {
	// NodeID identifies the node.
	NodeID string `json:"nodeId"`
	// Keys lists the keys that the node has loaded.
	Keys []MasterKey `json:"keys"`
	// Problem explains why the node does not use the current contents of its master key file.
	Problem string `json:"problem,omitempty"`
}

// MasterKey identifies a master key without revealing it.
type MasterKey struct {
	// Number is the key's number in the master key file.
	Number uint32 `json:"number"`
	// Check is a check value in hex. It is equal only for identical keys.
	Check string `json:"check"`
}

// MasterKeyUse counts the accounts that need one master key.
type MasterKeyUse struct {
	// Number is the number of the master key.
	Number uint32 `json:"number"`
	// Accounts is the number of accounts whose data key it encrypts.
	Accounts int `json:"accounts"`
}

// MasterKeys makes every node read its master key file again, and returns which keys the nodes have
// and which are still needed.
//
// It calls GET /cluster/1/master-keys and requires the scope admin:cluster.
func (c *Client) MasterKeys(ctx context.Context) (MasterKeys, error) {
	return get[MasterKeys](ctx, c, "/cluster/1/master-keys", nil)
}

// RotateMasterKey switches the cluster to the newest master key, which every node must have. The
// accounts' data keys are encrypted with it within seconds after the call returns;
// [Client.MasterKeys] shows the progress.
//
// It calls POST /cluster/1/master-keys/rotate and requires the scope admin:cluster.
func (c *Client) RotateMasterKey(ctx context.Context) error {
	return c.do(ctx, call{method: http.MethodPost, path: "/cluster/1/master-keys/rotate", repeatable: true})
}
