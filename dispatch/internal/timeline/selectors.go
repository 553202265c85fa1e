package timeline

import (
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// MaxGroupKeys is the most keys in a group of SelectedBy. An index is asked for each, so a larger group is
// left out.
const MaxGroupKeys = 1000

// SelectedBy returns keys that every event has which one of the subscriptions matches, or may have matched
// before it was erased.
func SelectedBy(subs []model.Subscription) (keys event.Keys) {
	const ways = 3 // in which a subscription names whose events it wants
	var types []uint32
	var subjects [ways][]uint32
	named := true
	for i := range subs {
		s := &subs[i]
		types = append(types, typeKeys(s)...)
		own := slices.DeleteFunc([][]uint32{criteriaKeys(s.Criteria), listKeys(kindResource, s.Resources), listKeys(kindUser, s.Users)},
			func(group []uint32) bool { return group == nil })
		named = named && len(own) > 0
		for way := 0; named && way < ways; way++ {
			subjects[way] = append(subjects[way], own[way%len(own)]...)
		}
	}
	keys = event.Keys{types}
	for way := 0; named && way < ways; way++ {
		keys = append(keys, append(subjects[way], key(kindErased)))
	}
	for i := range keys {
		slices.Sort(keys[i])
		keys[i] = slices.Compact(keys[i])
	}
	return slices.DeleteFunc(slices.CompactFunc(keys, slices.Equal), func(group []uint32) bool { return len(group) > MaxGroupKeys })
}

func typeKeys(s *model.Subscription) (group []uint32) {
	isPattern := func(e model.EventRef) bool {
		_, open := model.EventPrefix(e.Event)
		return open
	}
	if len(s.Events) == 0 || slices.ContainsFunc(s.Events, isPattern) {
		return []uint32{key(kindChannel, s.Channel)}
	}
	for _, e := range s.Events {
		group = append(group, key(kindType, s.Channel, e.Event))
	}
	return group
}

// criteriaKeys returns one key of each criterion, or nil if the criteria take every event.
func criteriaKeys(criteria []model.Criterion) (group []uint32) {
	for _, c := range criteria {
		keys := appendKey(appendKey(appendKey(nil, kindEntity, c.EntityID), kindCallsConfiguration, c.CallsConfigurationID), kindApplication, c.ApplicationID)
		if keys == nil {
			return nil
		}
		group = append(group, keys[0])
	}
	return group
}

// listKeys returns the keys of a subscription's resources or users, or nil if it also takes events without one.
func listKeys(k kind, values []string) (group []uint32) {
	for _, v := range values {
		if v == "" {
			return nil
		}
		if k == kindResource {
			v = model.ResourceKey(v)
		}
		group = append(group, key(k, v))
	}
	return group
}
