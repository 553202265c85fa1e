package model

import (
	"slices"
	"strings"
	"testing"
)

func TestMaskURL(t *testing.T) {
	t.Parallel()
	short, long := strings.Repeat("s", SecretSegmentLength-1), strings.Repeat("L", SecretSegmentLength)
	for _, tc := range []struct {
		url, want string
		secrets   []string
	}{
		{"", "", nil},
		{"https://a-host-with-a-long-name.example:8443", "https://a-host-with-a-long-name.example:8443", nil},
		{"https://h.example/in/" + short, "https://h.example/in/" + short, nil},
		{"https://h.example/in/" + long, "https://h.example/in/********", []string{long}},
		{"https://h.example/" + long + "//send/", "https://h.example/********//send/", []string{long}},
		{"https://h.example/in?token=abc&id=7", "https://h.example/in?token=********&id=********", []string{"token=abc", "id=7"}},
		{"https://h.example?sig=" + long + "%2F", "https://h.example?sig=********", []string{long + "%2F", long + "/"}},
		{"https://h.example/in?next=https://b.example/?k=v", "https://h.example/in?next=********", []string{"https://b.example/?k=v"}},
		{"https://h.example/in?token=YQ==", "https://h.example/in?token=********", []string{"token=YQ=="}},
		{"https://h.example/in?c2VjcmV0MQ==&bare", "https://h.example/in?********&********", []string{"c2VjcmV0MQ==", "bare"}},
		{"https://h.example/in?", "https://h.example/in?", nil},
	} {
		got := MaskURL(tc.url)
		if got != tc.want || MaskURL(got) != got || IsMaskedURL(got) != (got != tc.url) {
			t.Errorf("MaskURL(%q) = %q, want %q, also when masked again", tc.url, got, tc.want)
		}
		if got := URLSecrets(tc.url); !slices.Equal(got, tc.secrets) {
			t.Errorf("URLSecrets(%q) = %q, want %q", tc.url, got, tc.secrets)
		}
	}
}

func FuzzMaskURL(f *testing.F) {
	f.Add("in/hooks", "a=b&c")
	f.Fuzz(func(t *testing.T, path, query string) {
		const secret = "Xq7tok51c9e07aZm3Kd82Lpw"
		if strings.Contains(path, "?") || strings.Contains(query, secret) {
			return
		}
		if got := MaskURL("https://h.example/" + path + secret + "?" + query + "&token=" + secret); strings.Contains(got, secret) {
			t.Errorf("the secret is in %q", got)
		}
	})
}
