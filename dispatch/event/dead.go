package event

import "time"

// Failure is what ended a delivery without success.
type Failure struct {
	Outcome    string `json:"outcome"`              // a webhook.Class; "expired": it waited too long; "overflow": too much waited for its destination; "disabled": belfry had disabled its profile; OutcomeFilter; OutcomeUnsubscribed
	StatusCode int    `json:"statusCode,omitempty"` // of the last answer; 0: none
	Error      string `json:"error,omitempty"`      // never holds a secret
}

const (
	// OutcomeFilter is the outcome of a delivery that was never sent because its filter failed.
	OutcomeFilter = "filter"
	// FilterFailed begins the error of such a delivery. Stored records are recognised by it, so it cannot change.
	FilterFailed = "the filter failed: "
	// OutcomeUnsubscribed is the outcome of a delivery whose subscriptions were deleted while no other subscription of
	// its profile matched the event.
	OutcomeUnsubscribed = "unsubscribed"
	// ReasonUnsubscribed is the error of such a delivery, and the reason why it cannot be sent again yet.
	ReasonUnsubscribed = "its subscriptions were deleted, and no other subscription of its endpoint matches the event"
)

// DeadLetter is a delivery that was given up. It is kept, with its event, in
// the replicated state until it is replayed or its retention is over.
type DeadLetter struct {
	DeliveryID      string
	ProfileID       string // empty with URL
	URL             string // webhook.url of the submit
	SubscriptionIDs []string
	Event           Event // with its payload
	AcceptedAt      time.Time
	// DeadAt is when it was given up: log time, unique among dead letters, and
	// its place in their list.
	DeadAt   time.Time
	Attempts int // in all series
	Failure  Failure
	// Outranked lists subscriptions that lost in their groups. Only deliveries of release 0.5 have any.
	Outranked []string
	// ConfigIndex is the config state that its target was matched at.
	ConfigIndex uint64
	// Unwanted is why a replay would not send it: its profile was deleted, ReasonUnsubscribed or, if
	// Withheld is set, its filter had failed and does not pass it now. Empty: it would be sent.
	Unwanted string
	Withheld bool
}

// DeadFilter selects dead letters of an account. Members that are empty select
// everything; the others must all hold.
type DeadFilter struct {
	ProfileID string    `json:"profileId,omitempty"`
	Channel   string    `json:"channel,omitempty"`
	Name      string    `json:"event,omitempty"`
	EventID   string    `json:"eventId,omitempty"`
	From      time.Time `json:"from,omitzero"` // DeadAt is not before
	To        time.Time `json:"to,omitzero"`   // DeadAt is before
	// Status is for replay jobs only: one of ReplayStatuses, StatusDead if empty. With
	// any other, From and To apply to AcceptedAt.
	Status Status `json:"status,omitempty"`
	// SubscriptionID is for replay jobs only, and makes one a catch-up: the subscription of Channel
	// gets new deliveries of the kept events that it matches and its profile has not had. From and
	// To apply to AcceptedAt. Status must be empty.
	SubscriptionID string `json:"subscriptionId,omitempty"`
	// Recover is for replay jobs only, and makes the job a recovery: the profile ProfileID gets each
	// event that it has missed between From and To; see Recovery. The other members must be empty.
	Recover bool `json:"recover,omitempty"`
	// ProfileIndex is as in Filter. It is not stored with a job.
	ProfileIndex uint64 `json:"-"`
}

// Walks reports whether a job with this filter walks the list of events, and not that of
// dead letters.
func (f *DeadFilter) Walks() bool { return f.Matching() || f.Status != "" && f.Status != StatusDead }

// Matching reports whether a job with this filter matches events anew, and so makes new deliveries.
func (f *DeadFilter) Matching() bool { return f.CatchesUp() || f.Recover }

// DefaultRate returns the rate of a job with this filter that was given none. A job that is Matching also
// keeps to the pace of its endpoint.
func (f *DeadFilter) DefaultRate() int {
	if f.Matching() {
		return MaxReplayRate
	}
	return DefaultReplayRate
}

// CatchesUp reports whether a job with this filter makes new deliveries for a subscription.
func (f *DeadFilter) CatchesUp() bool { return f.SubscriptionID != "" }

// Missed are the dead letters that a profile has because its webhook answered 410: those of the
// requests that got this answer, and the events that were kept while belfry had it disabled.
type Missed struct {
	DeadLetters int `json:"deadLetters"`
	// Filter selects them, and what else of the profile was given up between the first and the last.
	Filter DeadFilter `json:"filter,omitzero"`
}

// DeadPage is a part of the list of dead letters, from the youngest to the
// oldest.
type DeadPage struct {
	DeadLetters []DeadLetter
	// Next is the DeadAt after which the list goes on (only older ones follow);
	// zero: it ends here. A page is short before the end only if the search has run out of time.
	Next time.Time
	// Coverage is incomplete if the node could not catch up with the others.
	Coverage
}

// ReplayState is the state of a ReplayJob.
type ReplayState string

// The states of a replay job. The last two are final.
const (
	ReplayRunning   ReplayState = "RUNNING"
	ReplayDone      ReplayState = "DONE"
	ReplayCancelled ReplayState = "CANCELLED"
)

// Limits of replay jobs.
const (
	DefaultReplayRate = 100    // deliveries per second
	MaxReplayRate     = 10_000 // deliveries per second
	// MaxRunningReplays is how many jobs of one account may run at a time. It is
	// part of the replicated rules.
	MaxRunningReplays = 10
	// MaxReplays is how many jobs of one account are remembered; the oldest
	// finished one goes first. It is part of the replicated rules.
	MaxReplays = 100
)

// ReplayJob sends deliveries again: those that fit Filter and existed when
// it was created, oldest first. It is replicated: any node shows its progress,
// and it goes on when a node fails.
type ReplayJob struct {
	ID         string      `json:"replayId"`
	Account    string      `json:"-"`
	Filter     DeadFilter  `json:"filter"`
	Rate       int         `json:"rate"` // deliveries per second
	State      ReplayState `json:"state"`
	CreatedAt  time.Time   `json:"createdAt"`
	CreatedBy  string      `json:"createdBy"`
	FinishedAt time.Time   `json:"finishedAt,omitzero"`
	Total      int         `json:"total"`    // that fitted when it was created; see Counting
	Replayed   int         `json:"replayed"` // so far
	// Counting reports whether Total may be too low, because the job has not counted everything. It is not stored.
	Counting bool `json:"counting,omitempty"`
	// Incomplete: the history lacked something, so events may be left out. Gaps say why, from
	// feature level 3 on; the pointer keeps jobs comparable. See Coverage.
	Incomplete bool   `json:"incomplete,omitempty"`
	Gaps       *[]Gap `json:"gaps,omitempty"`
	// Reason is why belfry cancelled it; empty: it did not.
	Reason string `json:"reason,omitempty"`
	// ConfigIndex is the UpdatedIndex of the subscription that a catch-up was started for, or the
	// CreatedIndex of the profile of a recovery.
	ConfigIndex uint64 `json:"-"`

	// The members that follow are kept from feature level 4 on.

	// Skipped counts the events or deliveries that the job has left out so far.
	Skipped Skipped `json:"skipped,omitzero"`
	// MayRepeat reports whether receivers may get some of the job's events twice, because the history
	// cannot tell whether they were sent.
	MayRepeat bool `json:"mayRepeat,omitempty"`
	// WaitReason is why a running job does not advance. It is empty while the job advances.
	WaitReason string `json:"waitReason,omitempty"`
	// Recovered breaks Replayed down by kind, if the job is a recovery.
	Recovered Recovery `json:"recovered,omitzero"`
	// Tally is the stage of the final count, if the job replays dead letters.
	Tally Tally `json:"-"`
}

// Tally says when a job that replays dead letters counts the dead letters that are no longer kept. Only
// the history knows of them, and the limits may remove more while the job runs, so counting is the job's
// last step.
type Tally uint8

// The stages of a Tally.
const (
	TallyNone  Tally = iota // no count is needed, or it is done
	TallyLater              // after the remaining dead letters are replayed
	TallyDue                // now
)

// Coverage says what the history lacked for the job. Its Gaps may be changed.
func (j *ReplayJob) Coverage() (c Coverage) {
	if j.Gaps != nil {
		c.Add(*j.Gaps...)
	} else if j.Incomplete { // below feature level 3
		c.Add(Gap{Reason: GapUnreachable})
	}
	return c
}

// ReplayCount is what a replay job would send if it were started now.
type ReplayCount struct {
	Count int `json:"count"` // deliveries
	// More: counting took too long and was stopped, so there may be more.
	More bool `json:"more,omitempty"`
	// AlreadySent is how many matching events a catch-up leaves out because the profile has
	// a delivery of them: delivered, pending or dead.
	AlreadySent int `json:"alreadySent,omitempty"`
	// Skipped and MayRepeat are the values that the job would report.
	Skipped   Skipped `json:"skipped,omitzero"`
	MayRepeat bool    `json:"mayRepeat,omitempty"`
	// Kinds breaks Count down by kind, and Earlier counts the events that failed before From. Both are set
	// for recoveries only.
	Kinds   Recovery `json:"-"`
	Earlier int      `json:"-"`
	Coverage
}
