package sample

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// The portal shows examples as they are. Test events keep the values that were released.
func TestExample_unbranded(t *testing.T) {
	t.Parallel()
	for _, c := range model.Channels() {
		for _, name := range c.Events {
			got := bytes.ToLower(Example(c.Name, name))
			if !json.Valid(got) || bytes.Contains(got, []byte("belfry")) || bytes.Contains(got, []byte("infobip")) || bytes.Contains(got, []byte("{test")) {
				t.Errorf("%s %s: %s", c.Name, name, got)
			}
		}
	}
	sent := Payload("RCS", "SUGGESTION")
	for _, want := range []string{`"to":"Belfry"`, `"text":"A test of belfry"`, `"postbackData":"belfry-test"`, `"messageId":"` + IDPrefix + "rcs-"} {
		if !bytes.Contains(sent, []byte(want)) {
			t.Errorf("the test event lacks %s: %s", want, sent)
		}
	}
}

// The example of a notice has the members of a real one, and its test event has at least these.
func TestExample_notices(t *testing.T) {
	t.Parallel()
	members := func(payload []byte) []string {
		var m map[string]any
		if err := json.Unmarshal(payload, &m); err != nil {
			t.Fatal(err)
		}
		return slices.Sorted(maps.Keys(m))
	}
	for name, want := range map[string]string{
		"certificate.expiring":  "certificateId days issuedTo serialNumber validUntil",
		"deadletters.filling":   "bytes deadLetters profileId remedy",
		"delivery.dead":         "acceptedAt attempts channel deliveryId error event eventId outcome profileId statusCode subscriptionIds",
		"destination.failing":   "at error outcome profileId statusCode",
		"destination.recovered": "at error outcome profileId statusCode",
		"profile.disabled":      "profileId reason",
	} {
		shown, sent := members(Example(model.ChannelNotices, name)), members(Payload(model.ChannelNotices, name))
		if strings.Join(shown, " ") != want || slices.ContainsFunc(shown, func(m string) bool { return !slices.Contains(sent, m) }) {
			t.Errorf("%s is shown with %v and tested with %v, want %s", name, shown, sent, want)
		}
	}
	if sent := Payload(model.ChannelNotices, "profile.disabled"); !bytes.Contains(sent, []byte(`"statusCode":410`)) {
		t.Errorf("the test event lacks what was released: %s", sent)
	}
}
