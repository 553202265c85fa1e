package model

import "testing"

func TestShorten(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ name, text, want string }{
		{"at the limit", "12345678", "12345678"},
		{"above the limit", "123456789", "12345…"},
		{"inside a character", "1234ä6789", "1234…"},
	} {
		if got := Shorten(tt.text, 8); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
