package routing

import (
	"iter"
	"math"
	"slices"
	"sort"

	"example.com/belfry/fsm/model"
)

// maxUnsplit is the size up to which a bucket is scanned instead of being split by a field.
const maxUnsplit = 8

// Set holds some of an account's subscriptions, and finds those that compete with another one without
// reading the rest. It is not safe for concurrent use.
type Set struct {
	subs   []model.Subscription
	mode   model.Routing
	groups map[[2]string]*bucket
	added  int
}

// NewSet returns an empty set. Its methods take positions in subs. Of equal creation indexes, the
// first in subs is older.
func NewSet(subs []model.Subscription, mode model.Routing) *Set {
	return &Set{subs: subs, mode: mode, groups: map[[2]string]*bucket{}}
}

// Add adds subs[i], if it competes.
func (s *Set) Add(i int) {
	if _, competes := Group(&s.subs[i], s.mode); competes {
		r := candidateAt(s.subs, i)
		s.added++
		r.added = s.added
		s.group(r).add(r)
	}
}

func (s *Set) group(r *candidate) *bucket { return bucketAt(s.groups, [2]string{r.Channel, r.GroupID}) }

// Contests yields the overlaps of subs[i] with the members that have another profile, in the order in
// which the members were added.
func (s *Set) Contests(i int) iter.Seq[Overlap] {
	r := candidateAt(s.subs, i)
	return s.overlaps(r, r.search, true)
}

// ContestsIf is like Contests, but may leave out a member if wanted is false for every pair of ranks
// with which subs[i] and that member can match an event.
func (s *Set) ContestsIf(i int, wanted func(own, other Rank) bool) iter.Seq[Overlap] {
	r := candidateAt(s.subs, i)
	return s.overlaps(r, r.searchIf(wanted), true)
}

func (s *Set) overlaps(r *candidate, sought search, otherProfiles bool) iter.Seq[Overlap] {
	return func(yield func(Overlap) bool) {
		ignored := func(m *candidate) bool { return otherProfiles && m.ProfileID == r.ProfileID }
		for m := range union(s.group(r).narrow(nil, 0, sought), ignored) {
			older, younger := m, r
			if byAge(m, r) > 0 {
				older, younger = r, m
			}
			for _, o := range older.overlaps(younger) {
				if !yield(o) {
					return
				}
			}
		}
	}
}

// bucket is a node of the index. It lists candidates in the order in which they were added.
type bucket struct {
	members []member
	splits  map[splitKey]*split // each is made by the first search that needs it
}

// splitKey identifies a split of a bucket: the field, and how many leading bytes of its keys count.
type splitKey struct {
	field  field
	length int
}

// member is a candidate in a bucket.
type member struct {
	*candidate
	run int // numbers the runs of consecutive members with the same profile
}

// split divides the members of a bucket by their keys in one field.
type split struct {
	byKey map[string]*bucket
	open  bucket // the members without keys, which match any value
	done  int    // how many of the bucket's members it has so far
}

func bucketAt[K comparable](buckets map[K]*bucket, key K) *bucket {
	if buckets[key] == nil {
		buckets[key] = &bucket{}
	}
	return buckets[key]
}

func (b *bucket) add(r *candidate) {
	m := member{candidate: r}
	if n := len(b.members); n > 0 {
		last := b.members[n-1]
		m.run = last.run
		if last.ProfileID != r.ProfileID {
			m.run++
		}
	}
	b.members = append(b.members, m)
}

// by returns a split of the bucket, after adding the members that it lacks.
func (b *bucket) by(c splitKey) *split {
	if b.splits == nil {
		b.splits = map[splitKey]*split{}
	}
	s := b.splits[c]
	if s == nil {
		s = &split{byKey: map[string]*bucket{}}
		b.splits[c] = s
	}
	for _, m := range b.members[s.done:] {
		keys := m.keys(c.field)
		if len(keys) == 0 {
			s.open.add(m.candidate)
		}
		for i, key := range keys {
			keys[i] = key[:min(len(key), c.length)]
		}
		for _, key := range slices.Compact(keys) {
			bucketAt(s.byKey, key).add(m.candidate)
		}
	}
	s.done = len(b.members)
	return s
}

// narrow appends to lists the member lists that a query has to scan. They include every member that,
// in each field from f on, has no keys or a key that is sought. A field is used only if it shortens
// the lists, so long lists of keys do not multiply.
func (b *bucket) narrow(lists [][]member, f field, sought search) [][]member {
	for ; f < fields && len(b.members) > maxUnsplit; f++ {
		keys, prefixes := sought(f)
		if len(keys) == 0 {
			continue
		}
		s := b.by(splitKey{f, math.MaxInt})
		parts, size := []*bucket{&s.open}, len(s.open.members)
		for _, key := range keys {
			if part := s.byKey[key]; part != nil {
				parts, size = append(parts, part), size+len(part.members)
			}
		}
		for _, prefix := range prefixes {
			if part := b.by(splitKey{f, len(prefix)}).byKey[prefix]; part != nil {
				parts, size = append(parts, part), size+len(part.members)
			}
		}
		if size < len(b.members) {
			for _, part := range parts {
				lists = part.narrow(lists, f+1, sought)
			}
			return lists
		}
	}
	return append(lists, b.members)
}

// union yields the members of lists once each, in the order in which they were added. ignored must
// depend on the profile alone, because a whole run is skipped with its first member.
func union(lists [][]member, ignored func(*candidate) bool) iter.Seq[*candidate] {
	return func(yield func(*candidate) bool) {
		for {
			if lists = slices.DeleteFunc(lists, func(l []member) bool { return len(l) == 0 }); len(lists) == 0 {
				return
			}
			next := slices.MinFunc(lists, func(a, b []member) int { return a[0].added - b[0].added })[0].candidate
			skip := ignored(next)
			for i, l := range lists {
				switch {
				case l[0].candidate != next:
				case skip:
					lists[i] = l[sort.Search(len(l), func(j int) bool { return l[j].run > l[0].run }):]
				default:
					lists[i] = l[1:]
				}
			}
			if !skip && !yield(next) {
				return
			}
		}
	}
}
