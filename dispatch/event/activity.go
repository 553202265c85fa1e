package event

import "time"

// Activity says when a profile last took a delivery and when a request to it last
// failed. A zero time means that none is known.
type Activity struct {
	ProfileID   string    `json:"profileId"`
	DeliveredAt time.Time `json:"lastDeliveredAt,omitzero"`
	FailedAt    time.Time `json:"lastFailedAt,omitzero"`
	// FailingSince is the first failure since the last success, while the webhook is failing.
	FailingSince time.Time `json:"failingSince,omitzero"`
}

// Failing reports whether nothing has been delivered since the last failure.
func (a Activity) Failing() bool { return a.FailedAt.After(a.DeliveredAt) }
