package subscriptions_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
)

func TestMissed(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	const filter = `"deadLetters":680,"filter":{"profileId":"prof-1","from":"2026-11-25T10:00:00Z"`
	if got := h.Must(t, "GET", "/events/1/profiles/prof-1/missed", apitest.KeyFull, "", 200); !strings.Contains(got, filter+`,"to":"2026-11-25T11:00:00Z"},"replayUrl":"/events/1/replays"`) {
		t.Errorf("missed: %s", got)
	}
	h.Must(t, "GET", "/events/1/profiles/none/missed", apitest.KeyFull, "", 404)
	for body, offers := range map[string]bool{`{"enabled":true}`: true, `{"enabled":null}`: true, `{"enabled":false}`: false, `{"rateLimit":5}`: false} {
		got := h.Must(t, "PUT", "/subscriptions/1/profiles/prof-1", apitest.KeyFull, body, 200)
		if strings.Contains(got, "missed") != offers || offers && !strings.Contains(got, filter+"}") {
			t.Errorf("%s: %s", body, got)
		}
	}
}
