package codec

import (
	"reflect"
	"testing"
)

func TestLists(t *testing.T) {
	t.Parallel()
	for stored, lists := range map[string][3][]string{
		"\x00":                            {},
		"\x02\x01s\x01t":                  {{"s", "t"}},
		"\x03\x01s\x00\x01o":              {{"s"}, {"o"}},
		"\x04\x01s\x00\x00\x00":           {{"s"}, nil, {""}},
		"\x06\x01s\x00\x01o\x00\x00\x01g": {{"s"}, {"o"}, {"", "g"}},
	} {
		if got := AppendLists(nil, lists[0], lists[1], lists[2]); string(got) != stored {
			t.Errorf("%q is stored as %q, want %q", lists, got, stored)
		}
		var got [3][]string
		got[0], got[1], got[2] = NewReader([]byte(stored)).Lists(1)
		if !reflect.DeepEqual(got, lists) {
			t.Errorf("%q is read as %q, want %q", stored, got, lists)
		}
	}
}
