package accounts

import (
	"testing"

	"example.com/belfry/fsm/model"
)

func TestAuditWire_masksURLs(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ member, value, want string }{
		{"url", "https://h.example/in/Xq7tok51c9e07aZm3Kd82Lpw", "https://h.example/in/********"},
		{"url", "https://h.example/in/Xq7tok51…", "https://h.example/in/…"},
		{"url", "https://h.example/in?a=b/c&token=Xq7…", "https://h.example/in?a=********&token=********"},
		{"tokenUrl", "https://h.example/token?key=abc", "https://h.example/token?key=********"},
		{"description", "Who?me", "Who?me"},
	} {
		got := auditWire(model.AuditRecord{Changes: []model.AuditChange{{Member: tc.member, Before: tc.value, After: tc.value}}}).Changes[0]
		if got.Before != tc.want || got.After != tc.want {
			t.Errorf("%s %q: %+v, want %q", tc.member, tc.value, got, tc.want)
		}
	}
}
