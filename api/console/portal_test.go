package console

import (
	"strings"
	"testing"
)

func TestReadLogo(t *testing.T) {
	t.Parallel()
	largest := "<svg" + strings.Repeat(" ", MaxLogo-len("<svg"))
	for file, want := range map[string]string{largest: "image/svg+xml", largest + " ": "", "\x89PNG\r\n\x1a\n": "image/png", "<html>": "", "": ""} {
		if logo, err := ReadLogo(strings.NewReader(file)); logo.contentType != want || (err == nil) != (want != "") {
			t.Errorf("%.8q of %d bytes: %q, %v; want %q", file, len(file), logo.contentType, err, want)
		}
	}
}
