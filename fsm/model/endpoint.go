package model

import (
	"fmt"
	"hash/fnv"
)

// MaxEndpointSubscriptions is how many subscriptions a profile can have and still be read, changed
// or deleted with them as one endpoint.
const MaxEndpointSubscriptions = 1000

// EndpointVersion returns the version of a profile together with its subscriptions. It is never zero,
// and differs once the profile or a subscription was changed, added or removed. The order of subs does
// not count.
func EndpointVersion(p Profile, subs []Subscription) uint64 {
	sum := p.Version()
	for _, s := range subs {
		h := fnv.New64a()
		fmt.Fprintf(h, "%d %s %s", s.Version(), s.Channel, s.ID)
		sum += h.Sum64()
	}
	return max(sum, 1)
}
