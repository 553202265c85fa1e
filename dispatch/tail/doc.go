// Package tail buffers this node's latest events for the live tail. A [Ring] keeps entries
// only for accounts that a client is following, and only in memory. The history is in
// package history.
package tail
