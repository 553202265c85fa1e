package certfile

import (
	"encoding/pem"
	"slices"
	"strings"
	"testing"
)

func TestSameChain(t *testing.T) {
	t.Parallel()
	block := func(der string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: typeCertificate, Bytes: []byte(der)}))
	}
	leaf, inter, root := block("leaf"), block("inter"), block("root")
	same := []string{leaf + inter + root, leaf + root + inter}
	for _, chain := range append([]string{inter + leaf + root, leaf + inter, ""}, same...) {
		if got := SameChain([]byte(chain), []byte(same[0])); got != slices.Contains(same, chain) {
			t.Errorf("a chain of %d is the same: %t", strings.Count(chain, "BEGIN"), got)
		}
	}
}
