package rest

import (
	"regexp"
	"testing"
)

var keyForm = regexp.MustCompile(`^blf_([0-9a-z]{12})_([0-9A-Za-z]{43})$`)

func TestKeyID_asItsPattern(t *testing.T) {
	t.Parallel()
	key, _, _ := NewKey()
	for at := range len(key) {
		for c := range 256 {
			other := string([]byte{byte(c)})
			for _, k := range []string{key[:at], key[at:], key + other, key[:at] + other + key[at:], key[:at] + other + key[at+1:]} {
				want := keyForm.FindStringSubmatch(k)
				if id, ok := keyID(k); ok != (want != nil) || ok && id != want[1] {
					t.Fatalf("%q: %q, %v", k, id, ok)
				}
			}
		}
	}
}
