package api

import (
	"context"
	"strings"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// fakeResender knows the deliveries d1 and unrecorded, and the profile prof-1 of acme.
type fakeResender struct{}

func (fakeResender) Resend(_ context.Context, account, deliveryID, eventID string) (event.Resent, error) {
	was, known := map[string]event.Status{"d1": event.StatusDelivered, "unrecorded": event.StatusDropped}[deliveryID]
	if account != accAcme || !known {
		return event.Resent{}, model.Errorf(model.CodeNotFound, "there is no such delivery")
	}
	return event.Resent{DeliveryID: deliveryID, EventID: eventID, PreviousStatus: was}, nil
}

func (fakeResender) Retry(_ context.Context, account, profileID string) (int, error) {
	if account != accAcme || profileID != "prof-1" {
		return 0, model.Errorf(model.CodeNotFound, "there is no such profile")
	}
	return 141, nil
}

func TestResend(t *testing.T) {
	t.Parallel()
	h := sampleHarness(t)
	for _, tt := range []struct {
		path, body string
		status     int
		want       string
	}{
		{"deliveries/d1/resend?eventId=e1", "", 202, `{"deliveryId":"d1","eventId":"e1","previousStatus":"DELIVERED"}`},
		{"deliveries/unrecorded/resend?eventId=e1", "", 202, `"previousStatus":"DROPPED"`},
		{"deliveries/d2/resend", "", 404, "no such delivery"},
		{"profiles/prof-1/retry", "", 202, `{"pending":141}`},
		{"replays", `{"filter":{"status":"ANY"}}`, 202, `"status":"ANY"`},
		{"replays", `{"filter":{"status":"DROPPED"}}`, 400, "no longer have a destination"},
		{"replays", `{"filter":{"status":"ANY","profileId":"porf-1"}}`, 400, "check the spelling"},
	} {
		if got := h.must(t, "POST", "/events/1/"+tt.path, keyFull, tt.body, tt.status); !strings.Contains(got, tt.want) {
			t.Errorf("%s %s: %s", tt.path, tt.body, got)
		}
	}
}
