package timeline

import (
	"math/bits"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Sign returns a byte of hash for each member of an event that a filter can name, and a last byte with four bits
// for each subscription of its delivery. mask has the bits that these values decide. The history stores signs, so
// they must not change.
func Sign(e *event.Event, subscriptionIDs ...string) (sign, mask uint64) {
	const golden = 0x9e3779b97f4a7c15 // multiplying by it mixes the high bits
	hash := func(value string) uint64 { return uint64(key(0, value)) * golden }
	for _, member := range [...]string{e.Channel, e.Name, model.ResourceKey(e.Resource), e.ApplicationID, e.EntityID, e.User, e.OrderingKey} {
		if member != "" {
			sign, mask = sign|hash(member)>>56, mask|0xff
		}
		sign, mask = sign<<8, mask<<8
	}
	for _, id := range subscriptionIDs {
		var own uint64 // as many bits as every other, so that none includes another
		for h := hash(id); id != "" && bits.OnesCount64(own) < 4; h = h*golden + 1 {
			own |= 1 << (h >> 61)
		}
		sign |= own
	}
	return sign, mask | sign&0xff
}

// SignOf returns what the Sign of every delivery that fits f has in the bits of mask.
func SignOf(f *event.Filter) (sign, mask uint64) { return Sign(membersOf(f), f.SubscriptionID) }
