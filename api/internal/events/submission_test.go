package events

import (
	"slices"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// mixed is a post whose first event is too large.
func mixed() *submission {
	in := &submission{Batch: event.Batch{Events: []*event.Event{{ID: "large", GivenID: true}, {ID: "good"}, {ID: "used"}}}}
	in.Reject(0, &event.Error{Reason: "is too large", TooLarge: true})
	return in
}

func TestSubmission_Settle(t *testing.T) {
	t.Parallel()
	good := event.Receipt{EventID: "good", Status: event.Accepted, Deliveries: 1}
	got := mixed().Settle([]event.Receipt{good, {EventID: "used", Status: event.Duplicate, Conflict: true}})
	want := []event.Receipt{
		{EventID: "large", Status: event.Rejected, TooLarge: true, Reason: "is too large"},
		good,
		{EventID: "used", Status: event.Rejected, Conflict: true, Field: "/eventId", Reason: usedID},
	}
	if !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

// The publisher counts only the valid events.
func TestSubmission_Place(t *testing.T) {
	t.Parallel()
	in := mixed()
	if got, want := in.Place(model.Invalid("/1/user", "is wrong")), model.Invalid("/2/user", "is wrong"); got.Error() != want.Error() {
		t.Errorf("%v, want %v", got, want)
	}
	if got := in.InPlace(); !slices.Equal(got, []*event.Event{nil, in.Events[1], in.Events[2]}) {
		t.Errorf("in place: %v", got)
	}
}
