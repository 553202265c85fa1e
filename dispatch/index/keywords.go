package index

import (
	"encoding/binary"
	"strings"
)

// appendKeywords packs a list of keywords. A long list is preceded by a one-byte tag for each keyword, so
// that a lookup scans the tags and compares only the keywords with the right tag.
func appendKeywords(b []byte, list []selector) []byte {
	tagged := group(len(list) > maxScanned, list)
	b = binary.AppendUvarint(b, uint64(len(tagged)))
	for _, k := range tagged {
		b = append(b, tag(k.text))
	}
	return appendSelectors(b, list)
}

func readKeywords(dst []selector, s string) []selector {
	_, s = text(s)
	dst, _ = readSelectors(dst, s)
	return dst
}

// selectsWord is like selects, for a list that appendKeywords has packed.
func selectsWord(s, word string) (ok, named bool, rest string) {
	tags, s := text(s)
	if tags == "" {
		return selects(s, word)
	}
	n, s := number(s)
	for i, wanted := 0, tag(word); !ok; i++ {
		skipped := strings.IndexByte(tags[i:], wanted)
		if skipped < 0 {
			break
		}
		i += skipped
		one, _ := readSelector(fromSelector(s, n, i))
		ok = one.text == word
	}
	return ok, ok, fromSelector(s, n, n)
}

// tag is a hash of one byte. It needs no seed: equal tags cost at most a pass over one list.
func tag(word string) (h byte) {
	for i := range len(word) {
		h = h*31 + word[i]
	}
	return h
}
