package hashed

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"testing"
)

func TestReader(t *testing.T) {
	t.Parallel()
	content := []byte("\x03abc")
	sum := sha256.Sum256(content)
	whole := slices.Concat(content, sum[:])
	for name, c := range map[string]struct {
		stream       []byte
		limit        uint32
		read, intact bool
	}{
		"whole":           {whole, 3, true, true},
		"over the limit":  {whole, 2, false, false},
		"cut in a field":  {whole[:3], 3, false, false},
		"cut in the sum":  {whole[:len(whole)-1], 3, true, false},
		"altered":         {slices.Concat([]byte("\x03abd"), sum[:]), 3, true, false},
		"with more after": {slices.Concat(whole, []byte{0}), 3, true, false},
	} {
		r := NewReader(bytes.NewReader(c.stream))
		field, err := r.Field(c.limit)
		if read, intact := err == nil && bytes.Equal(field, c.stream[1:4]), r.Intact(); read != c.read || intact != c.intact {
			t.Errorf("%s: read %q, %v; intact: %t", name, field, err, intact)
		}
	}
}
