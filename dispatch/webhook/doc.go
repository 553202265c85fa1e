// Package webhook makes one delivery attempt. [Sender.Send] checks the address, connects, adds
// credentials and signatures, sends the request and returns a classified [Result].
//
// In a node, only this package connects to addresses that customers choose. Deliveries, token
// requests and connection tests all pass one [Guard] against server-side request forgery.
//
// It does not schedule retries, keeps no queue and reads no config: see package dispatch,
// and DESIGN.md.
package webhook
