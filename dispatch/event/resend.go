package event

import (
	"fmt"
	"strings"
)

// Groups of statuses, for the filter of a replay job. No delivery has them.
const (
	StatusUndelivered = "UNDELIVERED" // pending, retrying or dead
	StatusAny         = "ANY"         // these, and delivered
)

// ReplayStatuses lists what the filter of a replay job can select. Dropped deliveries
// have no destination any more.
func ReplayStatuses() []Status {
	return []Status{StatusDead, StatusPending, StatusRetrying, StatusDelivered, StatusUndelivered, StatusAny}
}

// Includes reports whether s, which may be a group, selects a delivery's status.
func (s Status) Includes(of Status) bool {
	return s == of || of != StatusDropped && (s == StatusAny || s == StatusUndelivered && of != StatusDelivered)
}

// Resent is the answer to a request to resend a delivery.
type Resent struct {
	DeliveryID string `json:"deliveryId"`
	EventID    string `json:"eventId"`
	// PreviousStatus is what the delivery was before; now it is pending.
	PreviousStatus Status `json:"previousStatus"`
}

// Recovery counts the events that a recovery sends to a profile, each under one of three kinds.
type Recovery struct { //nolint:recvcheck // templates call its other methods on values
	Failed    int `json:"failed"`    // given up, whether or not the dead letter is still kept
	Waiting   int `json:"waiting"`   // pending or retrying
	NeverSent int `json:"neverSent"` // matched by its subscriptions now, and without a delivery that is still for it
}

// Add adds other counts.
func (r *Recovery) Add(other Recovery) {
	r.Failed, r.Waiting, r.NeverSent = r.Failed+other.Failed, r.Waiting+other.Waiting, r.NeverSent+other.NeverSent
}

// Total is the sum of all kinds.
func (r Recovery) Total() int { return r.Failed + r.Waiting + r.NeverSent }

// Skipped counts the matches that a replay leaves out, by reason. A catch-up counts events, including
// events of which too little is kept to match them. Other jobs count deliveries.
type Skipped struct { //nolint:recvcheck // templates call its other methods on values
	Retention int `json:"retention,omitempty"` // older than the account's payload retention
	Erased    int `json:"erased,omitempty"`    // removed by an erasure
	NotKept   int `json:"notKept,omitempty"`   // such as a dead letter that has expired
	Deleted   int `json:"deleted,omitempty"`   // its profile or subscriptions were deleted or replaced
	Filtered  int `json:"filtered,omitempty"`  // its filter fails, or had failed and is false now
}

// Add adds other counts.
func (s *Skipped) Add(other Skipped) {
	s.Retention, s.Erased, s.NotKept = s.Retention+other.Retention, s.Erased+other.Erased, s.NotKept+other.NotKept
	s.Deleted, s.Filtered = s.Deleted+other.Deleted, s.Filtered+other.Filtered
}

// Total is the sum of all reasons.
func (s Skipped) Total() int { return s.Retention + s.Erased + s.NotKept + s.Deleted + s.Filtered }

// Why describes the counts in words. It returns "" if all are zero.
func (s Skipped) Why() string {
	var parts []string
	add := func(n int, why string) {
		if n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", why))
		}
	}
	add(s.Retention, "past the payload retention")
	add(s.Erased, "erased")
	add(s.NotKept, "not kept")
	add(s.Deleted, "for a deleted subscription or endpoint")
	add(s.Filtered, "not passed by a filter")
	return strings.Join(parts, ", ")
}
