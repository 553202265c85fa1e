package timeline

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// This file has the keys by which the indexes of the history and the outbox find what a filter selects. A key
// is a hash, so whoever finds one still checks the event. The history stores keys: they must not change.

// kind says what a key stands for.
type kind byte

const (
	kindChannel kind = iota + 1
	kindName
	kindType // channel and name
	kindResource
	kindApplication
	kindEntity
	kindCallsConfiguration
	kindUser
	kindOrderingKey
	kindErased
	kindProfile
	kindSubscription
	kindStatus
	kindIndexLength // of the config index, in bits
	kindIndexPrefix
)

// key is the FNV-1a hash of a kind and its values.
func key(k kind, values ...string) uint32 {
	const basis, prime = 2166136261, 16777619
	hash := (basis ^ uint32(k)) * prime
	for _, v := range values {
		for i := range len(v) {
			hash = (hash ^ uint32(v[i])) * prime
		}
		hash *= prime
	}
	return hash
}

// appendKey appends the key of a value that is set.
func appendKey(keys []uint32, k kind, value string) []uint32 {
	if value == "" {
		return keys
	}
	return append(keys, key(k, value))
}

func appendMembers(keys []uint32, e *event.Event) []uint32 {
	keys = appendKey(keys, kindResource, model.ResourceKey(e.Resource))
	keys = appendKey(keys, kindApplication, e.ApplicationID)
	keys = appendKey(keys, kindEntity, e.EntityID)
	keys = appendKey(keys, kindCallsConfiguration, e.CallsConfigurationID)
	keys = appendKey(keys, kindUser, e.User)
	return appendKey(keys, kindOrderingKey, e.OrderingKey)
}

// AppendEventKeys appends the keys of an event, without the values that a Term finds.
func AppendEventKeys(keys []uint32, e *event.Event) []uint32 {
	keys = append(keys, key(kindChannel, e.Channel), key(kindName, e.Name), key(kindType, e.Channel, e.Name))
	if e.Erased {
		keys = append(keys, key(kindErased))
	}
	keys = append(keys, lengthKey(bits.Len64(e.ConfigIndex)))
	for b := range bits.Len64(e.ConfigIndex) {
		if e.ConfigIndex>>b&1 == 0 {
			keys = append(keys, prefixKey(b, e.ConfigIndex))
		}
	}
	return appendMembers(keys, e)
}

// MatchedBefore returns the group of keys that selects the events that were matched below a config index, or
// at an unknown one. A smaller number has fewer bits, or a 0 in the first place where it differs.
func MatchedBefore(index uint64) (group []uint32) {
	for b := range bits.Len64(index) {
		group = append(group, lengthKey(b))
		if index>>b&1 == 1 && index>>b > 1 {
			group = append(group, prefixKey(b, index))
		}
	}
	return group
}

func lengthKey(n int) uint32 { return key(kindIndexLength, string(rune(n))) } //nolint:gosec // at most 64

// prefixKey stands for the bits of an index above bit b.
func prefixKey(b int, index uint64) uint32 {
	var prefix [9]byte
	prefix[0] = byte(b) //nolint:gosec // below 64
	binary.BigEndian.PutUint64(prefix[1:], index>>b>>1)
	return key(kindIndexPrefix, string(prefix[:]))
}

// AppendDeliveryKeys appends the keys of a delivery, without that of its status.
func AppendDeliveryKeys(keys []uint32, profileID string, subscriptionIDs ...string) []uint32 {
	for _, id := range subscriptionIDs {
		keys = appendKey(keys, kindSubscription, id)
	}
	return appendKey(keys, kindProfile, profileID)
}

// StatusKey returns the key of a delivery's status.
func StatusKey(s event.Status) uint32 { return key(kindStatus, string(s)) }

// each returns a group for each key.
func each(keys []uint32) event.Keys { return slices.Collect(slices.Chunk(keys, 1)) }

func membersOf(f *event.Filter) *event.Event {
	return &event.Event{
		Channel: f.Channel, Name: f.Name, Resource: f.Resource, ApplicationID: f.ApplicationID, EntityID: f.EntityID, User: f.User, OrderingKey: f.OrderingKey,
	}
}

// EventKeysOf returns what the events that fit f have among AppendEventKeys.
func EventKeysOf(f *event.Filter) event.Keys {
	keys := appendMembers(nil, membersOf(f))
	if f.Channel != "" && f.Name != "" {
		keys = append(keys, key(kindType, f.Channel, f.Name))
	} else {
		keys = appendKey(appendKey(keys, kindChannel, f.Channel), kindName, f.Name)
	}
	if f.Keys == nil {
		return each(keys)
	}
	return append(each(keys), *f.Keys...)
}

// DeliveryKeysOf returns what the deliveries that fit f have among AppendDeliveryKeys.
func DeliveryKeysOf(f *event.Filter) event.Keys {
	return each(AppendDeliveryKeys(nil, f.ProfileID, f.SubscriptionID))
}

// HasKeys reports whether an event has the Keys of f.
func HasKeys(f *event.Filter, e *event.Event) bool {
	if f.Keys == nil {
		return true
	}
	has := AppendEventKeys(make([]uint32, 0, 32), e)
	return !slices.ContainsFunc(*f.Keys, func(group []uint32) bool {
		return !slices.ContainsFunc(group, func(k uint32) bool { return slices.Contains(has, k) })
	})
}
