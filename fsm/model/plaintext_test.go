package model

import "testing"

func TestPlainText(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"":                         "",
		"é":                        "é",
		"\ufeffé\r\n":              "é\r\n",
		"\xff\xfe\xe9\x00\n\x00":   "é\n",
		"\xfe\xff\xd8\x3d\xdd\x14": "🔔",
		"\xff\xfea\x00b":           "a\ufffd",
		"0\x82\x00\xff":            "0\x82\x00\xff", // DER
		"\ufeffj\xfcrgen":          "j\xfcrgen",     // its reader names the line
	} {
		if got := string(PlainText([]byte(file))); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}
