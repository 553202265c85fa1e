package configfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestBatch_limits(t *testing.T) {
	t.Parallel()
	for above := range 2 {
		if _, n := (Planned{}).Batch(Profiles, slices.Repeat([]map[string]any{{}}, MaxBatch+above)); n != MaxBatch {
			t.Errorf("%d above the limit: %d objects", above, n)
		}
		// What the second one refers to counts too.
		profiles, setting := []map[string]any{{}, {"security": map[string]any{"authId": "a"}}}, map[string]any{"authId": "a", "x": ""}
		setting["x"] = strings.Repeat("x", maxBatchSize+above-jsonSize(profiles[0])-jsonSize(profiles[1])-jsonSize(setting))
		planned := Planned{}
		planned.Add(SecuritySettings, setting)
		if body, n := planned.Batch(Profiles, profiles); n != 2-above || len(body) != 2-above {
			t.Errorf("%d bytes above the limit: %d objects, %d lists", above, n, len(body))
		}
	}
	if _, n := (Planned{}).Batch(Profiles, []map[string]any{{"x": strings.Repeat("x", maxBatchSize)}, {}}); n != 1 {
		t.Errorf("a large object is one of %d", n)
	}
}

func TestSplit(t *testing.T) {
	t.Parallel()
	const subscription = "  - {channel: SMS, subscriptionId: s%d, profile: {profileId: p}}\n"
	var file strings.Builder
	file.WriteString("routing: BEST\nsecuritySettings: [{authId: a}]\nprofiles: [{profileId: p, security: {authId: a}}, {profileId: unused}]\nsubscriptions:\n")
	for i := range MaxBatch + 1 {
		fmt.Fprintf(&file, subscription, i)
	}
	var s Set
	if err := s.Add("f", []byte(file.String())); err != nil {
		t.Fatal(err)
	}
	parts, err := s.Split(nil)
	if err != nil || len(parts) != 5 || fmt.Sprint(parts[0].Body) != "map[routing:BEST]" {
		t.Fatalf("%d parts, %v", len(parts), err)
	}
	const own = "subscriptions:[map[channel:SMS profile:map[profileId:p] subscriptionId:s1000]]"
	last := parts[4]
	if fmt.Sprint(last.Body) != "map["+own+"]" || fmt.Sprint(last.Check) != "map[profiles:[map[profileId:p security:map[authId:a]]] routing:BEST securitySettings:[map[authId:a]] "+own+"]" {
		t.Errorf("the last part is %v, checked as %v", last.Body, last.Check)
	}
	if got := last.Pointer("/subscriptions/0/name"); got != "/subscriptions/1000/name" {
		t.Errorf("the pointer is %s", got)
	}
	if err := s.Add("g", fmt.Appendf(nil, "subscriptions:\n"+subscription, 0)); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Split(nil); model.CodeOf(err) != model.CodeInvalid || !strings.Contains(err.Error(), "duplicate of subscriptions[0]") {
		t.Errorf("a duplicate in another part: %v", err)
	}
}
