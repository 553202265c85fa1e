package event

import (
	"strings"
	"testing"
)

func TestMainAccount(t *testing.T) {
	t.Parallel()
	const a, b, c, none = `{"accountId":"a"}`, `{"accountId":"b"}`, `{"accountId":"c"}`, `{"event":"plain"}`
	large := `{"payload":{"accountId":"c","text":"` + strings.Repeat("x", 20*MaxBatchEvents) + `"}, "accountId" : "\u0061"}`
	for _, tc := range []struct {
		name, body string
		form       Form
		want       string
	}{
		{"one event", " " + a, FormJSON, "a"},
		{"most events", "[ " + b + " ,\n" + a + "," + a + "]", FormJSON, "a"},
		{"most bytes", "[" + b + "," + b + "," + large + "]", FormJSON, "a"},
		{"lines", b + "\r\n" + a + "\n\n" + a + "\n", FormNDJSON, "a"},
		{"a CloudEvent", `{"accountId":"b","accountid":"a"}`, FormCloudEvent, "a"},
		{"CloudEvents", `[{"accountid":"a"}]`, FormCloudBatch, "a"},
		{"no majority", "[" + a + "," + b + "," + c + "]", FormJSON, ""},
		{"most name none", "[" + a + "," + none + "," + none + "]", FormJSON, ""},
		{"only in the payload", `{"payload":` + a + `}`, FormJSON, ""},
		{"no string", `{"accountId":1}`, FormJSON, ""},
		{"the last event of a request", strings.Repeat(b, MaxBatchEvents-1) + large, FormNDJSON, "a"},
		{"one event more", strings.Repeat(b, MaxBatchEvents) + large, FormNDJSON, ""},
	} {
		if got := MainAccount([]byte(tc.body), tc.form); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
	const whole = `[{"payload":{"a":["\""]},"accountId":"a"}`
	for n := range len(whole) {
		if got := MainAccount([]byte(whole[:n]), FormJSON); got != "" {
			t.Errorf("%s: got %q", whole[:n], got)
		}
	}
}
