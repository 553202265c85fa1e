package outbox

import (
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// Accept is the command that takes events with their targets. The accepting
// node proposes it and stamps every time in it: Apply reads no clock.
type Accept struct {
	At          time.Time // the proposer's clock; Apply forces it monotonic
	ConfigIndex uint64    // config index that the targets were matched at
	NodeID      string
	Events      []AcceptedEvent
	// OverflowError explains the overflow in the dead letters; cut to
	// MaxFailureError. Ignored without overflow.
	OverflowError string
	// MakeUp: the events are repetitions, and only those of their targets get a delivery to which
	// one is owed, see Set.Owes. Their results say Accepted if there was any. It needs feature
	// level 3, and excludes Overflow, Kept and Undecided.
	MakeUp bool
}

// AcceptedEvent is one event with its deliveries.
type AcceptedEvent struct {
	Event event.Event
	// Request is the number of the caller's request that the event came in.
	// Neighbours with the same number are accepted all or none.
	Request int
	Digest  [32]byte // SHA-256 over the event's content, for idempotency
	// ForgetAt is when the event id may be forgotten (end of the idempotency
	// window).
	ForgetAt time.Time
	Targets  []Target // one per delivery
	// Overflow lists, in ascending order, the indexes in Targets of deliveries
	// that are dead letters from the start, because the backlog of their
	// destination is full. The accepting node decides that: Apply must not
	// depend on local state. It needs feature level 2.
	Overflow []int
	// Kept lists in the same way other deliveries, which are dead letters from the start because
	// belfry has disabled their profile. It needs feature level 3.
	Kept []int
	// Undecided lists yet other deliveries, in ascending order of their targets. It needs feature level 6.
	Undecided []Undecided
	// FirstAt is the original acceptance time of an event in a MakeUp, which the event keeps; zero: now. It needs
	// feature level 4.
	FirstAt time.Time
}

// Target is one delivery of an event: to a profile, or to a URL given with the
// event.
type Target struct {
	DeliveryID      string
	Partition       int
	ProfileID       string // empty with URL
	URL             string // webhook.url of the event; empty with ProfileID
	ContentType     string // given with the event, with URL only
	SubscriptionIDs []string
	// Outranked are subscriptions that lost in their groups, as release 0.5 has stored them. No rule reads them.
	Outranked []string
	// Groups are the subscription groups that SubscriptionIDs won; "" is the default group. It needs feature level
	// 5.
	Groups []string
}

// Matched returns SubscriptionIDs and Outranked, which both take room.
func (t Target) Matched() []string { return append(slices.Clip(t.SubscriptionIDs), t.Outranked...) }

// Result is the answer for one event of an Accept.
type Result struct {
	Status     event.Acceptance
	Deliveries int
	// At is the instant of an accepted event: from feature level 3 on, and from level 6 on also without targets.
	At       time.Time
	Conflict bool // the id is known with other content; the event was not accepted
	// Refused: another event of the same request is in conflict, so this one
	// was not accepted either.
	Refused bool
	// Moved: an account of the request belongs to another event group by now, so
	// none of its events was accepted. See Fence.
	Moved bool
}

// Delivery is one event for one destination, as the outbox holds it.
type Delivery struct {
	ID          string
	Seq         uint64 // acceptance order, unique in its event group
	Group       int    // number of that group; set by the methods of Set
	Partition   int
	Destination string
	Target      Target
	Event       event.Event // Account, ids, payload
	AcceptedAt  time.Time
	// ConfigIndex is the config index that its target was matched at. A node
	// with an older config cannot tell whether the target still exists.
	ConfigIndex uint64

	Status  event.Status
	Attempt int       // attempts settled so far
	NextAt  time.Time // when it is due; zero: at once
	// WebhookID is the id of the request that it belongs to: the last one it
	// was sent in or, before that, the one a Bundle assigned. The same members
	// are sent under the same id. Empty: no request is on record.
	WebhookID string
	// Mark identifies the request that a pending delivery belongs to: members
	// of one request have the same, and it changes with every new request. 0:
	// no request is on record. Used by Bundle.
	Mark uint64
	// Base is the Attempt at which the current series began: 0, or the attempts
	// that a replayed dead letter had. Retry policies count from it.
	Base int
	// SeriesAt is when the current series began: AcceptedAt, or the time of the
	// replay.
	SeriesAt time.Time
	// Throttled is of the current series.
	Throttled Throttling
	// Failure is why it died, with StatusDead.
	Failure event.Failure
}

// OutcomeExpired is the outcome of a delivery that exceeded maxAge, or waited
// too long for a destination that is down, without a last attempt.
const OutcomeExpired = "expired"

// Reason returns why d became a dead letter, if no failed attempt was the cause. Otherwise it returns "".
func (d *Delivery) Reason() string {
	if f := &d.Failure; d.Attempt == 0 || f.Outcome == OutcomeExpired || f.Outcome == OutcomeOverflow || f.Outcome == OutcomeDisabled || f.Outcome == event.OutcomeUnsubscribed {
		return f.Error
	}
	return ""
}

// Order determines which deliveries of a lane Take may hand out.
type Order uint8

// The orders.
const (
	// OrderNone: all that are due.
	OrderNone Order = iota
	// OrderKey: for each ordering key only the oldest unresolved delivery.
	// Events without a key are not ordered.
	OrderKey
	// OrderStrict: a run of the oldest unresolved deliveries, while none of the
	// lane is taken.
	OrderStrict
)

// TakeOptions of Take.
type TakeOptions struct {
	Limit    int // about how many deliveries
	MaxBytes int // about how many bytes of payload
	Order    Order
	// FreshOnly leaves out deliveries that were tried before.
	FreshOnly bool
}

// Settlement is the outcome of one attempt of one delivery. It is absolute, so
// applying it twice changes nothing.
type Settlement struct {
	DeliveryID string
	Partition  int
	Epoch      uint64 // of the partition's owner; others are refused
	Status     event.Status
	Attempt    int
	NextAt     time.Time  // for StatusRetrying
	Throttled  Throttling // for StatusRetrying
	WebhookID  string
	Failure    event.Failure // for StatusDead; its Error is cut to MaxFailureError
}

// MaxFailureError is how many bytes of a failure's text a dead letter keeps.
const MaxFailureError = 256

// Settle is the command that records outcomes of attempts, and which deliveries
// the next requests carry. Its answer has one verdict per settlement, then one
// per bundle.
type Settle struct {
	At          time.Time // the proposer's clock; Apply forces it monotonic
	Settlements []Settlement
	Bundles     []Bundle // applied after the settlements
	// Outages updates the record of failing webhooks: it has the observations of these requests, or says which
	// notices have been published. It needs feature level 4.
	Outages OutageChange
}

// Bundle records, before a request is sent, its webhook-id and deliveries. From
// then on Take hands these out together, so any owner of the partition sends
// the same request. It is applied whole or not at all, and does not count as an
// attempt.
type Bundle struct {
	Partition int
	Epoch     uint64 // of the partition's owner; others are refused
	WebhookID string // not empty
	Members   []Member
}

// Member is a delivery of a Bundle.
type Member struct {
	DeliveryID string
	// Mark is that of the delivery when it was taken. If it has changed, the
	// delivery belongs to another request and the bundle is refused.
	Mark uint64
}

// Claim is the command by which the owner named in the partition table raises a
// partition's epoch, which fences the previous owner. Its answer is the
// previous epoch; 0: the partition was never claimed.
type Claim struct {
	Partition int
	Owner     string
	Epoch     uint64
}

// Verdict is the answer for one settlement, one bundle, or one id of a Revive.
type Verdict uint8

// The verdicts. For a Revive, Superseded means that the delivery is not a dead
// letter of the account; for a Bundle, that a member is resolved or belongs to
// another request, possibly because the same bundle was applied before.
const (
	// Settled: the settlement or bundle was applied.
	Settled Verdict = iota
	// Superseded: the delivery is unknown or resolved, or a later attempt is on
	// record. Nothing changed and nothing is left to do.
	Superseded
	// Fenced: the epoch is not the partition's. Nothing changed; the current
	// owner will send the delivery, perhaps again.
	Fenced
	// Exhausted: the dead letter has too many attempts, see MaxReplayAttempt.
	// Nothing changed.
	Exhausted
)
