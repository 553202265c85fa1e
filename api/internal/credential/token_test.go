package credential

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
	"time"
)

// A token is taken only with the body that was signed. Base64 leaves bits of
// the last character open, so that a signature has several spellings.
func FuzzToken(f *testing.F) {
	s := Signer{Keys: func() [][]byte { return [][]byte{bytes.Repeat([]byte("k"), 32)} }, Now: func() time.Time { return time.Unix(1_800_000_000, 0) }}
	want := Claims{ID: "fixed", Kind: Bearer, Subject: "key:abc", Generation: 7, Expires: 1_800_000_001}
	b, _ := json.Marshal(want)
	body := base64.RawURLEncoding.EncodeToString(b)
	good := body + "." + base64.RawURLEncoding.EncodeToString(sign(s.Keys()[0], domain, body))
	for _, seed := range []string{good, good + ".", "." + good, good[:len(good)-1], strings.ToUpper(good), "", ".", "a.b", "e30.", strings.Replace(good, ".", "..", 1), good + "\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, token string) {
		c, ok := s.Parse(token)
		if token == good && !ok {
			t.Error("the token that was made is refused")
		}
		if ok && (c != want || !strings.HasPrefix(token, body+".")) {
			t.Errorf("parse(%q) = %+v", token, c)
		}
	})
}
