package event

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
)

func FuzzCompact(f *testing.F) {
	f.Add([]byte(`{"a":1}`))
	f.Add([]byte("{ \"a b\" :\t[ 1 ,\r\n\"\\\" \\\\\" , \"é\u2028<\" ] }\n"))
	f.Fuzz(func(t *testing.T, v []byte) {
		var want bytes.Buffer
		if json.Compact(&want, v) == nil && !bytes.Equal(compact(v), want.Bytes()) {
			t.Errorf("%q: %q, want %q", v, compact(v), &want)
		}
	})
}

func TestPlainRun_everyPairOfBytes(t *testing.T) {
	t.Parallel()
	for at := range 10 {
		b := []byte("abcdefghijk")
		for pair := range 1 << 16 {
			b[at], b[at+1] = byte(pair>>8), byte(pair)
			want := slices.IndexFunc(b, func(c byte) bool { return c < 0x20 || c == '"' || c == '\\' })
			if want < 0 {
				want = len(b)
			}
			if got := plainRun(b); got != want {
				t.Fatalf("%q: %d, want %d", b, got, want)
			}
		}
	}
}
