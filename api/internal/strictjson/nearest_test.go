package strictjson

import (
	"strings"
	"testing"
)

func TestNotKnown(t *testing.T) {
	t.Parallel()
	known := strings.Fields("subscriptionId name events criteria resources users keywords subscriptionGroupId filter allAccounts profile")
	for typed, want := range map[string]string{
		"resource": "resources", "filters": "filter", "Filter": "filter", "fitler": "filter", "criterion": "criteria", "eventTypes": "events",
		"groupId": "subscriptionGroupId", "subscription_id": "subscriptionId", "user": "users", "profileId": "profile", "": "subscriptionId",
	} {
		if got := NotKnown(typed, known); !strings.Contains(got, "(the nearest is "+want+")") {
			t.Errorf("%q %s, want %s", typed, got, want)
		}
	}
	if got := NotKnown("a", nil); strings.Contains(got, "nearest") {
		t.Errorf("without known fields: %s", got)
	}
}
