package event

import (
	"strings"
	"time"
)

// Record is what GET /events/1/events/{eventId} shows.
type Record struct {
	Event
	// AcceptedAt is when the event group took the event: log time, the same on
	// every node. Of an event without deliveries, or after the clocks have gone back, it is ReceivedAt.
	AcceptedAt time.Time  `json:"acceptedAt,omitzero"`
	Deliveries []Delivery `json:"deliveries"`
	// IDReused reports whether other events have had the same ID, so that only AcceptedAt tells them
	// apart.
	IDReused bool `json:"idReused,omitempty"`
	// Unmatched is set for an event without deliveries.
	Unmatched *Unmatched `json:"unmatched,omitempty"`
	// Unreachable names the nodes that did not answer. Coverage says whether that matters.
	Unreachable []string `json:"unreachableNodes,omitempty"`
	Coverage

	// Outlived reports whether all of one node's records of an Erased event are past the payload
	// retention, so that another node may have a younger record with the payload. It is in no response of
	// the API.
	Outlived bool `json:"outlived,omitempty"`
}

// Delivery is the view of one delivery of an event.
type Delivery struct {
	DeliveryID      string   `json:"deliveryId"` // also the webhook-id of a delivery that travels alone
	ProfileID       string   `json:"profileId,omitempty"`
	SubscriptionIDs []string `json:"subscriptionIds,omitempty"`
	URL             string   `json:"url"`
	Status          Status   `json:"status"`
	// Outranked lists the subscriptions of the profile that matched, and lost in their groups.
	// If the winners are deleted, a resend names one of them in SubscriptionIDs too.
	Outranked []string `json:"outrankedSubscriptionIds,omitempty"`
	// Reason is why the delivery ended, or will end, without another attempt: it is
	// not wanted any more, waited too long, or its destination was full.
	Reason string `json:"reason,omitempty"`
	// WaitReason is why a pending delivery is not made: its account is disabled, or its profile
	// disabled or paused. Clients then get no NextAttemptAt.
	WaitReason    string     `json:"waitReason,omitempty"`
	NextAttemptAt *time.Time `json:"nextAttemptAt,omitempty"`
	Attempts      []Attempt  `json:"attempts"`
	// FilterErrors says, by subscription id, why a filter could not decide.
	FilterErrors map[string]string `json:"filterErrors,omitempty"`
	// OutcomeUnknown: it has ended, and the history lacks how. Its Status is StatusDropped,
	// because clients reject a status that they do not know.
	OutcomeUnknown bool `json:"outcomeUnknown,omitempty"`

	// EndedAt is the log time of the final Status, or zero if that is unknown. A resent delivery ends more
	// than once, so nodes exchange this time. It is in no response of the API.
	EndedAt time.Time `json:"endedAt,omitzero"`
	// ConfigIndex is that of the Event for which it was made. It is in no response of the API.
	ConfigIndex uint64 `json:"configIndex,omitempty"`
	// Groups lists the subscription groups that the delivery's subscriptions won; "" is the default group.
	// It is in no response of the API.
	Groups []string `json:"groups,omitempty"`
	// Held: this node's outbox has it, with HeldAttempts attempts, and Status is the outbox's.
	Held         bool `json:"-"`
	HeldAttempts int  `json:"-"`
	// EndedAs and EndedWhy are the final Status and the Reason that this node's history has of a Held delivery.
	EndedAs  Status `json:"-"`
	EndedWhy string `json:"-"`
}

// SelectedBy reports whether the status of a replay's filter selects the delivery. One whose
// outcome is unknown was most likely delivered.
func (d Delivery) SelectedBy(s Status) bool {
	return s.Includes(d.Status) || d.OutcomeUnknown && s.Includes(StatusDelivered)
}

// Undecided reports whether the delivery became a dead letter because its filter failed.
func (d Delivery) Undecided() bool {
	return d.Status == StatusDead && strings.HasPrefix(d.Reason, FilterFailed)
}

// What an Attempt keeps of a receiver's answer and of the headers.
const (
	MaxResponse = 1 << 10 // bytes of the answer's body
	// MaxHeaders and MaxHeaderBytes bound the headers of the request, and those
	// of the answer: their number, and the bytes of their names and values.
	MaxHeaders     = 64
	MaxHeaderBytes = 4 << 10
)

// HeaderField is one header of a request or of an answer, its secrets masked.
type HeaderField struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Attempt is the view of one attempt of a delivery.
type Attempt struct { //nolint:recvcheck // api/client exposes Confirmed with a value receiver
	Attempt    int       `json:"attempt"` // from 1; a replay goes on counting
	At         time.Time `json:"at"`
	DurationMs int64     `json:"durationMs"`
	Timing     *Timing   `json:"timing,omitempty"`     // nil: nothing was sent
	StatusCode int       `json:"statusCode,omitempty"` // 0: no answer
	Outcome    string    `json:"outcome"`              // a webhook.Class
	// ErrorClass says at which step the attempt failed: a webhook.ErrorClass.
	ErrorClass string `json:"errorClass,omitempty"`
	Error      string `json:"error,omitempty"` // never holds a secret
	// Response is the first KiB of the answer, with what is not UTF-8 replaced
	// and the secrets of the attempt masked.
	Response string `json:"response,omitempty"`
	// RequestHeaders are those that belfry made, as they went out, and
	// ResponseHeaders those of the answer, both by name; what is secret is
	// "***". Empty: nothing was sent, or nothing came back.
	RequestHeaders  []HeaderField `json:"requestHeaders,omitempty"`
	ResponseHeaders []HeaderField `json:"responseHeaders,omitempty"`
	// HeadersCut: there were more, or longer ones, than are kept.
	HeadersCut bool `json:"headersCut,omitempty"`

	NodeID    string `json:"nodeId"`
	WebhookID string `json:"webhookId,omitempty"`
}

// Timing splits the time of an attempt, in milliseconds with three decimals.
// Name, connection and TLS are 0 where a kept connection was used.
type Timing struct {
	DNSMs       float64 `json:"dnsMs"`
	ConnectMs   float64 `json:"connectMs"`
	TLSMs       float64 `json:"tlsMs"`
	FirstByteMs float64 `json:"firstByteMs"` // from the request on the wire to the first byte of the answer
	Reused      bool    `json:"reused"`
}

// Ref is a place in the list of an account's events, which runs from the
// newest to the oldest: by AcceptedAt, then by EventID, both descending. The
// zero Ref is before the newest.
type Ref struct {
	AcceptedAt time.Time `json:"acceptedAt"`
	EventID    string    `json:"eventId"`
}

// After reports whether r comes after o in the list: it is older.
func (r Ref) After(o Ref) bool {
	switch {
	case o == Ref{}:
		return r != Ref{}
	case r == Ref{}:
		return false
	case r.AcceptedAt.Equal(o.AcceptedAt):
		return r.EventID < o.EventID
	}
	return r.AcceptedAt.Before(o.AcceptedAt)
}

// Filter selects events. Members that are empty select everything; the others
// must all hold.
type Filter struct {
	EventID       string `json:"eventId,omitempty"`
	Channel       string `json:"channel,omitempty"`
	Name          string `json:"event,omitempty"`
	Resource      string `json:"resource,omitempty"`
	ApplicationID string `json:"applicationId,omitempty"`
	EntityID      string `json:"entityId,omitempty"`
	User          string `json:"user,omitempty"`
	OrderingKey   string `json:"orderingKey,omitempty"`

	// Search is a Term. The methods of Filter leave it to who has the payload.
	Search string `json:"search,omitempty"`

	// One delivery must fit these three together.
	Status         Status `json:"status,omitempty"`
	ProfileID      string `json:"profileId,omitempty"`
	SubscriptionID string `json:"subscriptionId,omitempty"`
	// ProfileIndex is the CreatedIndex of ProfileID, which leaves out earlier profiles with that id;
	// zero: they fit too. Nodes set it, and apply it with Predates.
	ProfileIndex uint64 `json:"profileIndex,omitempty"`
	// DeliveryID is for scans of a node's own history only.
	DeliveryID string `json:"-"`
	// Keys, unless nil, lets a scan leave out the events that do not have them. Nodes set it for their
	// jobs, and the methods of Filter ignore it.
	Keys *Keys `json:"keys,omitempty"`

	From time.Time `json:"from,omitzero"` // AcceptedAt is not before
	To   time.Time `json:"to,omitzero"`   // AcceptedAt is before
}

// Keys selects events in an index. An event must have one key of each group.
type Keys [][]uint32

// Scan is what one source found of a Filter.
type Scan struct {
	Refs []Ref `json:"refs"` // in the order of the list
	// Upto: everything before this place was looked at. Sources bound how much
	// they look at in one go, so Refs may be short of the limit.
	Upto Ref `json:"upto"`
	// Done: everything was looked at, and Upto means nothing.
	Done bool `json:"done"`
}

// Page is a part of the list of events.
type Page struct {
	Records []Record
	// Next is where the list goes on; the zero Ref: it ends here. A page is
	// short before the end only if the search has run out of time.
	Next        Ref
	Unreachable []string // nodes that did not answer
	Coverage
}
