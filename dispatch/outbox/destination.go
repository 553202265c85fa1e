package outbox

import (
	"strings"

	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/model"
)

// The prefixes of destinations.
const (
	toProfile = "p:"
	toOrigin  = "u:"
)

// Destination is the lane key of the target within its account: its profile, or the origin of its URL.
func (t Target) Destination() string {
	if t.ProfileID != "" {
		return toProfile + t.ProfileID
	}
	return toOrigin + originOf(t.URL)
}

// ProfileOf returns the profile of a Target.Destination, or "" for a URL that was given with events.
func ProfileOf(destination string) string {
	if id, ok := strings.CutPrefix(destination, toProfile); ok {
		return id
	}
	return ""
}

// OriginOf returns the origin of a Target.Destination, such as "https://example.com:8443", or "" for a profile.
func OriginOf(destination string) string {
	if address, ok := strings.CutPrefix(destination, toOrigin); ok {
		return originOf(address)
	}
	return ""
}

// originOf returns the scheme, host and port of a URL in lower case, without the scheme's usual port. Apply depends
// on it, so it does without packages url and unicode, whose rules change between versions of Go.
func originOf(address string) string {
	scheme, host, _ := strings.Cut(address, "://")
	if end := strings.IndexAny(host, "/?#"); end >= 0 {
		host = host[:end]
	}
	origin := strings.Map(lowerASCII, scheme+"://"+host[strings.LastIndexByte(host, '@')+1:])
	if strings.HasPrefix(origin, "https:") {
		return strings.TrimSuffix(origin, ":443")
	}
	return strings.TrimSuffix(origin, ":80")
}

func lowerASCII(c rune) rune {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// laneKey returns the lane of a target. That of a URL follows from its origin alone, since earlier releases have
// stored a partition for each URL.
//
// INV outbox-lane-by-origin: from feature level 6, an account's deliveries to the URLs of one origin are one lane.
func (st *state) laneKey(account string, t *Target) LaneKey {
	k := LaneKey{Partition: t.Partition, Account: account, Destination: t.Destination()}
	switch {
	case t.ProfileID != "":
	case st.level < model.LevelSix:
		k.Destination = toOrigin + t.URL
	default:
		k.Partition = partition.Of(account, k.Destination)
	}
	return k
}

// elsewhere is the verdict on a delivery that is not in the partition that its command names. It may have moved to the
// lane of its origin since it was taken, which says nothing against the partition's owner.
func (st *state) elsewhere(l *lane) Verdict {
	if st.level >= model.LevelSix && ProfileOf(l.key.Destination) == "" {
		return Superseded
	}
	return Fenced
}
