package index

import (
	"slices"
	"strconv"
	"testing"
)

// INV index-exact-match: a thousand words share 256 tags.
func TestKeywords_equalTags(t *testing.T) {
	t.Parallel()
	words := make([]selector, 1000)
	for i := range words {
		words[i].text = "W" + strconv.Itoa(i)
	}
	for _, n := range []int{0, 1, maxScanned, maxScanned + 1, 500} {
		packed := string(appendKeywords(nil, words[:n])) + "rest"
		if got := readKeywords(nil, packed); !slices.Equal(got, words[:n]) {
			t.Errorf("%d keywords are read as %v", n, got)
		}
		for i, w := range words {
			if ok, named, rest := selectsWord(packed, w.text); named != (i < n) || ok != (named || n == 0) || rest != "rest" {
				t.Fatalf("%s among %d keywords: selected %t, named %t, rest %q", w.text, n, ok, named, rest)
			}
		}
	}
}
