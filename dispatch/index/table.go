package index

import (
	"slices"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// Target is one profile that an event goes to.
type Target struct {
	ProfileID string
	// SubscriptionIDs are those that matched, in alphabetical order.
	SubscriptionIDs []string
	// Groups lists the groups that SubscriptionIDs have won, in the same order; "" is the default group.
	Groups []string
	// Undecided is set if the filters of all SubscriptionIDs have failed, and is the error of the first. The event must
	// not be sent.
	Undecided error
}

// Table is the matching table of one config state. It never changes, so any
// number of goroutines may read it and keep it.
//
// INV index-table-immutable: a published table never changes; readers take no
// lock. INV index-one-config-index: ConfigIndex, Match and Alive of one Table
// agree.
type Table struct {
	hash  hasher
	index uint64

	directory trie // of shards, by account and channel
	shards    wide[*shard]

	halted   trie // of profiles that are disabled or paused
	profiles wide[halted]
	off      int    // how many they are
	switches uint64 // see Switches

	platforms []string // see Platforms
}

// shard holds the subscriptions of one account and channel.
type shard struct {
	name         string // packed account and channel
	entries      trie
	records      pool[filtered]
	patterns     []counted[pattern] // of its postings
	cuts         []counted[cut]     // of its prefixes
	size         int
	withKeywords int32 // the number of subscriptions with keywords
	filters      int32 // the number of subscriptions with a filter
	best         bool  // subscriptions without a group compete in the default group
	edit         *edit
}

// ConfigIndex is the index of the config state that the table shows.
func (t *Table) ConfigIndex() uint64 { return t.index }

func (t *Table) shardKey(account, channel string) uint32 {
	return folded(mix(mix(mixer, t.hash.text(account)), t.hash.text(channel)))
}

func (t *Table) shard(account, channel string) (s *shard, ref uint32) {
	hash := t.shardKey(account, channel)
	for _, e := range t.directory.find(hash) {
		if e.hash != hash {
			continue
		}
		if s := t.shards.at(e.ref); s.is(account, channel) {
			return s, e.ref
		}
	}
	return nil, 0
}

func shardName(account, channel string) string {
	return string(appendText(appendText(nil, account), channel))
}

func (s *shard) is(account, channel string) bool {
	a, rest := text(s.name)
	c, _ := text(rest)
	return a == account && c == channel
}

// record finds a subscription by its id.
func (s *shard) record(h hasher, id string) (r record, ref uint32, ok bool) {
	hash := h.idKey(id)
	for _, e := range s.entries.find(hash) {
		if e.hash != hash {
			continue
		}
		if r := s.records.at(e.ref); r.id() == id {
			return r.record, e.ref, true
		}
	}
	return "", 0, false
}

// AliveAt reports whether one of the subscriptions that an event was matched
// with at that config index still exists, whatever it matches now and whether
// or not its profile is disabled. A later one with the same id is a different
// subscription.
func (t *Table) AliveAt(account, channel string, subscriptionIDs []string, matchedAt uint64) bool {
	for _, name := range shardsOf(channel) {
		s, _ := t.shard(model.AccountOf(account), name)
		for i := 0; s != nil && i < len(subscriptionIDs); i++ {
			if r, _, ok := s.record(t.hash, subscriptionIDs[i]); ok && r.created() <= matchedAt {
				return true
			}
		}
	}
	return false
}

// Match appends the targets of an event to dst, one per profile and sorted by
// id. It considers the account, channel, name, the five members that criteria can name
// and keywords, and then the filters and groups of the subscriptions that are left. Without
// keywords it allocates nothing when none is. The strings in the targets share memory with the table.
func (t *Table) Match(dst []Target, e *event.Event) []Target {
	return t.MatchWith(dst, e, &Filters{})
}

// MatchWith is Match, and notes in f, which must be new, how the filters went.
func (t *Table) MatchWith(dst []Target, e *event.Event, f *Filters) []Target {
	return t.match(dst, &search{event: e, filters: f})
}

// readsWord reports whether matching needs the first word of the event.
func (s *shard) readsWord(e *event.Event) bool {
	return s.withKeywords > 0 && e.Name == routing.InboundMessage
}

// posted appends the refs of the records that are posted under the event's keys, some possibly more than
// once. It uses only the patterns that include the members in need.
func (s *shard) posted(refs []uint32, h hasher, e *event.Event, word string, need pattern) []uint32 {
	var used pattern
	for _, pc := range s.patterns {
		used |= pc.key
	}
	var v values
	has := byEvent | byResource | byUser
	hash := func(i int, text string) {
		if used&(1<<i) != 0 {
			v[i] = h.text(text)
			if text != "" { // a tuple has no key for an open member
				has |= 1 << i
			}
		}
	}
	hash(0, e.Name)
	hash(1, e.ApplicationID)
	hash(2, e.EntityID)
	hash(3, e.CallsConfigurationID)
	hash(4, model.ResourceKey(e.Resource))
	hash(5, e.User)
	hash(6, word)
	refs = s.lookUp(refs, &v, has, need, 0)
	for _, c := range s.cuts {
		if prefix := c.key.of(e.Name); prefix != "" {
			v[0] = h.text(prefix)
			refs = s.lookUp(refs, &v, has, need, byPrefix)
		}
	}
	return refs
}

// lookUp appends the refs for the patterns of one kind, 0 or byPrefix. It uses the patterns that include
// the members in need, and no members beyond has.
func (s *shard) lookUp(refs []uint32, v *values, has, need, kind pattern) []uint32 {
	for _, pc := range s.patterns {
		if pc.key&^has != kind || pc.key&need != need {
			continue
		}
		hash := v.key(pc.key)
		for _, en := range s.entries.find(hash) {
			if en.hash == hash {
				refs = append(refs, en.ref)
			}
		}
	}
	return refs
}

// hit is a subscription that gets an event.
type hit struct {
	record

	group string
}

// targets groups sorted hits by profile. If best is set, hits without a group belong to the default group.
func targets(dst []Target, found []hit, best bool) []Target {
	found = slices.Compact(found)
	n, room := len(found), len(found)
	if best || slices.ContainsFunc(found, func(h hit) bool { return h.group != "" }) {
		room += n
	}
	names := make([]string, room) // one allocation for all lists
	ids, groups := names[:0:n], names[n:n]
	for len(found) > 0 {
		profile, _ := found[0].target()
		for ; len(found) > 0; found = found[1:] {
			p, id := found[0].target()
			if p != profile {
				break
			}
			ids = append(ids, id)
			if best || found[0].group != "" {
				groups = append(groups, found[0].group)
			}
		}
		t := Target{ProfileID: profile, SubscriptionIDs: slices.Clip(ids)}
		if len(groups) > 0 {
			t.Groups = slices.Clip(groups)
		}
		dst, ids, groups = append(dst, t), ids[len(ids):], groups[len(groups):]
	}
	return dst
}

// compareHits orders by profile, then by id.
func compareHits(a, b hit) int {
	ap, ai := a.target()
	bp, bi := b.target()
	if c := strings.Compare(ap, bp); c != 0 {
		return c
	}
	return strings.Compare(ai, bi)
}
