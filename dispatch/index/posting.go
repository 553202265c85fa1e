package index

import (
	"cmp"
	"hash/maphash"
	"math/bits"
	"slices"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// maxPostings bounds the postings of one subscription, unless it has more events. It is
// above the longest other list, so that any one list can be part of the key.
const maxPostings = 256

// pattern says which members of an event are part of a key.
type pattern uint16

const (
	byEvent pattern = 1 << iota
	byApplication
	byEntity
	byCalls
	byResource
	byUser
	byKeyword
	// byPrefix comes with byEvent, and makes that the beginning of the name.
	byPrefix

	// byID marks the entry that finds a subscription by its id.
	byID pattern = 1 << 8

	members            = 7
	allMembers pattern = 1<<members - 1
)

// notInbound is the keyword under which events other than inbound messages are looked up. No message has
// it as its first word.
const notInbound = " "

// values are the hashes of an event's members, in the order of the patterns.
type values [members]uint64

// hasher hashes texts under a seed of the process: tenants choose the texts.
type hasher struct{ seed maphash.Seed }

func (h hasher) text(s string) uint64 { return maphash.String(h.seed, s) }

const mixer = 0x9e3779b97f4a7c15

func mix(h, v uint64) uint64 {
	h = (h ^ v) * mixer
	return h ^ h>>29
}

func folded(h uint64) uint32 { return uint32(h>>32) ^ uint32(h) } //nolint:gosec // a hash

// key is the hash of the members that the pattern names.
func (v *values) key(p pattern) uint32 {
	h := mix(mixer, uint64(p))
	for p &= allMembers; p != 0; p &= p - 1 {
		h = mix(h, v[bits.TrailingZeros16(uint16(p))])
	}
	return folded(h)
}

func (h hasher) idKey(id string) uint32 {
	return folded(mix(mix(mixer, uint64(byID)), h.text(id)))
}

// posting is one key under which a subscription is found.
type posting struct {
	pattern pattern
	hash    uint32
}

// groups are the lists of a subscription as bits, in the order in which they
// are left out when there are too many combinations.
const (
	groupEvents = 1 << iota
	groupUsers
	groupResources
	groupCriteria
	groupKeywords
)

// keyed chooses the lists that become part of the key: as many of keywords, criteria,
// resources and users as there may be combinations of, the events if there is
// room for them too; of equals the choice with the fewest combinations.
func (p *packer) keyed() int {
	sizes := []int{len(p.events), len(p.users), len(p.resources), len(p.narrowing()), len(p.keywords) + 1}
	if len(p.keywords) == 0 {
		sizes = sizes[:len(sizes)-1]
	}
	limit := max(maxPostings, len(p.events))
	best, bestScore, bestN := 0, -1, 0
	for groups := range 1 << len(sizes) {
		n, score := 1, 0
		for i, size := range sizes {
			if groups&(1<<i) == 0 || n > limit {
				continue
			}
			n *= max(size, 1)
			if size > 0 {
				score += 2
				if 1<<i == groupEvents {
					score--
				}
			}
		}
		if n <= limit && (score > bestScore || score == bestScore && n < bestN) {
			best, bestScore, bestN = groups, score, n
		}
	}
	return best
}

// narrowing returns the criteria that can be part of a key. There are none if one criterion is empty, and
// so matches every event; an empty one sorts first.
func (p *packer) narrowing() []model.Criterion {
	return group(len(p.criteria) > 0 && p.criteria[0] != model.Criterion{}, p.criteria)
}

// words returns the keywords under which the subscription is posted for one event selector.
func (p *packer) words(event selector) (words []string) {
	if event != (selector{text: routing.InboundMessage}) {
		words = append(words, notInbound)
	}
	for _, k := range group(event.covers(routing.InboundMessage), p.keywords) {
		words = append(words, k.text)
	}
	return words
}

// postings appends the keys of the subscription that was packed or unpacked
// last, sorted and without repetitions. They depend on the record alone, so
// they can be made again to take them out.
func (p *packer) postings(h hasher, dst []posting) []posting {
	groups := p.keyed()
	var v values
	events := group(groups&groupEvents != 0, p.events)
	resources := group(groups&groupResources != 0, p.resources)
	users := group(groups&groupUsers != 0, p.users)
	criteria := group(groups&groupCriteria != 0, p.narrowing())
	var one pattern
	for i := range max(len(events), 1) {
		event, words := selector{prefix: true}, []string(nil)
		if len(events) > 0 {
			event = events[i]
			v[0], one = h.text(event.text), byEvent
			if event.prefix {
				one |= byPrefix
			}
		}
		if groups&groupKeywords != 0 {
			words = p.words(event)
		}
		for j := range max(len(resources), 1) {
			if len(resources) > 0 {
				v[4] = h.text(model.ResourceKey(resources[j]))
				one |= byResource
			}
			for k := range max(len(users), 1) {
				one = set(one, &v, h, 5, users, k)
				for w := range max(len(words), 1) {
					dst = v.appendEach(dst, h, set(one, &v, h, 6, words, w), criteria)
				}
			}
		}
	}
	slices.SortFunc(dst, func(a, b posting) int {
		return cmp.Or(cmp.Compare(a.pattern, b.pattern), cmp.Compare(a.hash, b.hash))
	})
	return slices.Compact(dst)
}

// appendEach appends the posting of a pattern with each criterion, or alone if there is none.
func (v *values) appendEach(dst []posting, h hasher, one pattern, criteria []model.Criterion) []posting {
	if len(criteria) == 0 {
		return append(dst, posting{one, v.key(one)})
	}
	for _, c := range criteria {
		all := one
		for m, t := range [...]string{c.ApplicationID, c.EntityID, c.CallsConfigurationID} {
			if t != "" {
				v[1+m] = h.text(t)
				all |= byApplication << m
			}
		}
		dst = append(dst, posting{all, v.key(all)})
	}
	return dst
}

// group is the list when it is part of the key.
func group[T any](keyed bool, list []T) []T {
	if !keyed {
		return nil
	}
	return list
}

// set puts item i of a list that is part of the key into member m of v.
func set(p pattern, v *values, h hasher, m int, list []string, i int) pattern {
	if len(list) == 0 {
		return p
	}
	v[m] = h.text(list[i])
	return p | 1<<m
}
