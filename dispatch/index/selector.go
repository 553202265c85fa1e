package index

import (
	"encoding/binary"
	"slices"
	"sort"
	"strings"

	"example.com/belfry/fsm/model"
)

// maxScanned is the longest list of selectors that a record has without offsets for a binary search.
const maxScanned = 8

const offsetBytes = 4

// selector is an item of a subscription's events: a name, or the beginning of names.
type selector struct {
	text   string
	prefix bool
}

// selectorOf reads an item. INV index-patterns-on-own-channels: on a built-in channel a "*" is
// a letter of an unknown name, as it has always been.
func selectorOf(channel, item string) selector {
	if text, ok := model.EventPrefix(item); ok && model.MayBeOwn(channel) {
		return selector{text, true}
	}
	return selector{text: item}
}

func (s selector) covers(name string) bool {
	return s.text == name || s.prefix && strings.HasPrefix(name, s.text)
}

// disjoint sorts selectors and drops those that another one covers. A name then has at most
// one, the last that does not sort after it. No selector is left of a list that covers all.
// covered are the names that a prefix replaced, which still count for the rank.
func disjoint(all []selector) (kept, covered []selector) {
	slices.SortFunc(all, func(a, b selector) int {
		switch {
		case a.text != b.text || a.prefix == b.prefix:
			return strings.Compare(a.text, b.text)
		case a.prefix:
			return -1
		}
		return 1
	})
	kept = all[:0]
	for _, s := range slices.Compact(all) {
		if len(kept) == 0 || !kept[len(kept)-1].covers(s.text) {
			kept = append(kept, s)
		} else if !s.prefix {
			covered = append(covered, s)
		}
	}
	if len(kept) > 0 && kept[0] == (selector{prefix: true}) {
		kept = kept[:0]
	}
	return kept, covered
}

// appendSelectors packs their count, in a long list the offsets of each and of the end, and
// the texts. The lowest bit of a length marks a prefix.
func appendSelectors(b []byte, list []selector) []byte {
	b = binary.AppendUvarint(b, uint64(len(list)))
	offsets := len(b)
	if len(list) > maxScanned {
		b = append(b, make([]byte, offsetBytes*(len(list)+1))...)
	}
	first := len(b)
	for i, s := range list {
		head := uint64(len(s.text)) << 1
		if s.prefix {
			head |= 1
		}
		b = append(binary.AppendUvarint(b, head), s.text...)
		if len(list) > maxScanned {
			binary.LittleEndian.PutUint32(b[offsets+offsetBytes*(i+1):], uint32(len(b)-first)) //nolint:gosec // a subscription is far smaller
		}
	}
	return b
}

func readSelector(s string) (_ selector, rest string) {
	head, s := number(s)
	return selector{s[:head>>1], head&1 != 0}, s[head>>1:]
}

func readSelectors(dst []selector, s string) (list []selector, rest string) {
	n, s := number(s)
	if n > maxScanned {
		s = s[offsetBytes*(n+1):]
	}
	for range n {
		var one selector
		one, s = readSelector(s)
		dst = append(dst, one)
	}
	return dst, s
}

// selects reads a list of selectors and reports whether it is open or covers the name, and whether
// it has that very name.
func selects(s, name string) (ok, named bool, rest string) {
	n, s := number(s)
	if n <= maxScanned {
		ok = n == 0
		for range n {
			var one selector
			one, s = readSelector(s)
			if !ok && one.covers(name) {
				ok, named = true, !one.prefix
			}
		}
		return ok, named, s
	}
	after := sort.Search(n, func(i int) bool {
		one, _ := readSelector(fromSelector(s, n, i))
		return one.text > name
	})
	one, _ := readSelector(fromSelector(s, n, max(after-1, 0)))
	return one.covers(name), one == selector{text: name}, fromSelector(s, n, n)
}

// fromSelector skips the offsets and the first i of a long list of n selectors.
func fromSelector(s string, n, i int) string {
	return s[offsetBytes*(n+1)+int(binary.LittleEndian.Uint32([]byte(s[offsetBytes*i:offsetBytes*(i+1)]))):]
}

// cut is the length and the last byte of a prefix. Prefixes tend to end in a separator, so
// few of a shard's cuts fit a name, and only those cost a lookup.
type cut uint32

func cutOf(prefix string) cut { return cut(len(prefix))<<8 | cut(prefix[len(prefix)-1]) } //nolint:gosec // names are short

// of returns the beginning of the name that has this cut, or "".
func (c cut) of(name string) string {
	if n := int(c >> 8); n <= len(name) && cutOf(name[:n]) == c {
		return name[:n]
	}
	return ""
}
