package api

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func (fakeResender) Missed(account, profileID string, _ time.Time) event.Missed {
	if account != accAcme || profileID != "prof-1" {
		return event.Missed{}
	}
	from := time.Date(2026, 11, 25, 10, 0, 0, 0, time.UTC)
	return event.Missed{DeadLetters: 680, Filter: event.DeadFilter{ProfileID: profileID, From: from, To: from.Add(time.Hour)}}
}

func TestMissed(t *testing.T) {
	t.Parallel()
	h := sampleHarness(t)
	const filter = `"deadLetters":680,"filter":{"profileId":"prof-1","from":"2026-11-25T10:00:00Z"`
	if got := h.must(t, "GET", "/events/1/profiles/prof-1/missed", keyFull, "", 200); !strings.Contains(got, filter+`,"to":"2026-11-25T11:00:00Z"},"replayUrl":"/events/1/replays"`) {
		t.Errorf("missed: %s", got)
	}
	h.must(t, "GET", "/events/1/profiles/none/missed", keyFull, "", 404)
	for body, offers := range map[string]bool{`{"enabled":true}`: true, `{"enabled":null}`: true, `{"enabled":false}`: false, `{"rateLimit":5}`: false} {
		got := h.must(t, "PUT", "/subscriptions/1/profiles/prof-1", keyFull, body, 200)
		if strings.Contains(got, "missed") != offers || offers && !strings.Contains(got, filter+"}") {
			t.Errorf("%s: %s", body, got)
		}
	}
}
