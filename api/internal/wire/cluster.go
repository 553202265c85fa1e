package wire

import "slices"

// Node is a member of the cluster.
type Node struct {
	NodeID       string `json:"nodeId"`
	APIAddress   string `json:"apiAddress"`
	PeerAddress  string `json:"peerAddress"`
	Role         string `json:"role"` // LEADER or FOLLOWER
	Voter        bool   `json:"voter"`
	Live         bool   `json:"live"`
	Draining     bool   `json:"draining"` // or about to stop
	AppliedIndex uint64 `json:"appliedIndex"`
}

// Partition is a group of destinations and the node that delivers to them.
type Partition struct {
	Partition int    `json:"partition"`
	Owner     string `json:"owner"`
	Epoch     uint64 `json:"epoch"`
}

// EventGroups are the raft groups that store events.
type EventGroups struct {
	Count    int          `json:"count"`
	MaxCount int          `json:"maxCount"`
	Groups   []EventGroup `json:"groups"`
}

// Changing reports whether a change of the number is still under way.
func (g EventGroups) Changing() bool {
	return slices.ContainsFunc(g.Groups, func(x EventGroup) bool { return x.Changing })
}

// Added returns the groups after the first, which Digests knows as GroupEvents.
func (g EventGroups) Added() []EventGroup { return g.Groups[min(1, len(g.Groups)):] }

// EventGroup is one raft group that stores events.
type EventGroup struct {
	Group  string `json:"group"`
	Leader string `json:"leader,omitempty"` // empty: none is known
	// Changing: it has not switched to the current number of groups yet.
	Changing    bool `json:"changing"`
	Pending     int  `json:"pending"`
	DeadLetters int  `json:"deadLetters"`
}

// Digests are the state digests of the nodes, ordered by node id.
type Digests struct {
	Digests     []Digest `json:"digests"`
	Unreachable []string `json:"unreachableNodes"`
}

// Digest is the SHA-256, in hex, of a group's state after the command at Index, with
// secrets sealed. It is equal on all nodes at the same index.
type Digest struct {
	NodeID string `json:"nodeId"`
	Group  string `json:"group"`
	Index  uint64 `json:"index"`
	SHA256 string `json:"sha256,omitempty"`
	// Error is why there is no digest.
	Error string `json:"error,omitempty"`
}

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
