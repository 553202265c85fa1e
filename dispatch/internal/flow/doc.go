// Package flow decides how many requests a node has in flight. Each destination has a congestion [Window],
// a circuit [Breaker], and a [Silence] that tells when it has stopped responding. Accounts share each [Pool]
// of request slots fairly, and [Workers] send the requests. [Activity] counts the open requests and outcomes
// of each partition, for handovers. [Room] divides any limit among accounts.
package flow
