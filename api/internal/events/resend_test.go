package events_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
)

func TestResend(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	for _, tt := range []struct {
		path, body string
		status     int
		want       string
	}{
		{"deliveries/d1/resend?eventId=e1", "", 202, `{"deliveryId":"d1","eventId":"e1","previousStatus":"DELIVERED"}`},
		{"deliveries/unrecorded/resend?eventId=e1", "", 202, `"previousStatus":"DROPPED"`},
		{"deliveries/d2/resend", "", 404, "no such delivery"},
		{"profiles/prof-1/retry", "", 202, `{"pending":141}`},
		{"replays", `{"filter":{"status":"ANY","from":"2026-01-01T00:00:00Z"}}`, 202, `"status":"ANY"`},
		{"replays", `{"filter":{"status":"DELIVERED","eventId":"e1"}}`, 202, `"status":"DELIVERED"`},
		{"replays", `{"filter":{"status":"ANY"}}`, 400, "/filter/from"},
		{"replays", `{"filter":{"status":"DELIVERED","profileId":"prof-1","to":"2026-01-01T00:00:00Z"}}`, 400, "/filter/from"},
		{"replays/count", `{"filter":{"status":"ANY"}}`, 200, `"count"`},
		{"replays", `{"filter":{"status":"DROPPED"}}`, 400, "no longer have a destination"},
		{"replays", `{"filter":{"status":"ANY","from":"2026-01-01T00:00:00Z","profileId":"porf-1"}}`, 400, "check the spelling"},
	} {
		if got := h.Must(t, "POST", "/events/1/"+tt.path, apitest.KeyFull, tt.body, tt.status); !strings.Contains(got, tt.want) {
			t.Errorf("%s %s: %s", tt.path, tt.body, got)
		}
	}
}
