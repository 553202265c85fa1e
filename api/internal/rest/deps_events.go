package rest

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Events is the event plane as the API sees it.
type Events interface {
	// Publish takes all events or none. Receipts are in the order of es; they
	// come back only after the deliveries are on the disks of a quorum.
	// Errors: CodeConflict (same id, other content; Field "/<i>/eventId"),
	// CodeUnavailable, CodeUnknownOutcome, CodeLimit.
	Publish(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
	// PublishInParts is Publish for senders that cannot take their requests apart: it splits events that have
	// too many deliveries to be accepted at once.
	// If a part fails after another was accepted, the error is CodeUnknownOutcome.
	PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
	// Count counts events that were not published: those that were rejected, and the valid ones that
	// were refused with them.
	Count(rejected, refused int)
	// Rejected adds events to the health of their account. It sets the times.
	Rejected(r event.Rejection)
	// Repeats recognizes an event that was accepted before; see event.Options.Repeats.
	Repeats(e *event.Event) bool
	// EventAt gathers one event with its deliveries and attempts from all nodes. The time of at tells
	// events with the same id apart; zero: any. CodeNotFound when no node knows it.
	EventAt(ctx context.Context, account string, at event.Ref) (event.Record, error)
}

// Archive looks at events and dead letters, and sends dead letters again. It
// sees one account at a time.
type Archive interface {
	// Search returns the part of the list of events that follows after; the
	// zero Ref is its beginning. limit is from 1 to MaxSearch.
	Search(ctx context.Context, account string, f event.Filter, after event.Ref, limit int) (event.Page, error)
	// DeadLetters returns those that fit f and died before the instant; the zero
	// time is now.
	DeadLetters(ctx context.Context, account string, f event.DeadFilter, before time.Time, limit int) (event.DeadPage, error)
	// DeadLetter returns one. CodeNotFound: there is none of that delivery.
	DeadLetter(ctx context.Context, account, deliveryID string) (event.DeadLetter, error)
	// Replay sends one again, with the webhook-id it had, in a new series of
	// attempts. It returns after the change is on the disks of a quorum.
	// CodeNotFound as above.
	Replay(ctx context.Context, account, deliveryID string) error
	// StartReplay makes a job of job's Account, ID, Filter, Rate and CreatedBy.
	// CodeQuota: MaxRunningReplays of the account run already.
	StartReplay(ctx context.Context, job event.ReplayJob) (event.ReplayJob, error)
	// Replays are the jobs of the account, newest first.
	Replays(ctx context.Context, account string) ([]event.ReplayJob, error)
	// ReplayJob returns one job; CodeNotFound.
	ReplayJob(ctx context.Context, account, id string) (event.ReplayJob, error)
	// CancelReplay ends a job that runs; what it has sent again stays so. A job
	// that is over is returned as it is. CodeNotFound.
	CancelReplay(ctx context.Context, account, id string) (event.ReplayJob, error)
	// CountReplay counts what a replay would send. It refuses a filter for the reasons that StartReplay would.
	CountReplay(ctx context.Context, account string, f event.DeadFilter) (event.ReplayCount, error)
	// Body asks the nodes that keep an attempt for the body of its request. CodeNotFound: there is
	// no such attempt, or its body is not kept.
	Body(ctx context.Context, account string, ref event.AttemptRef) (event.SentBody, error)
}

// Room knows how full the history, the backlog and the dead letters are. It asks no other node.
type Room interface {
	// HistoryFrom and Fillers are those of event.Health, for an account or for all with "".
	HistoryFrom(account string) time.Time
	Fillers(account string) []event.Filler
	// Left is the room of all accounts together.
	Left() event.Room
	// Discard removes the dead letters of a profile, of an origin of events' own URLs, or else all. Unless before is
	// zero, later ones stay. It works for a limited time; more reports whether some may be left.
	Discard(ctx context.Context, account, profileID, origin string, before time.Time) (n int, more bool, err error)
}

// Watcher shows what happens and what would happen.
type Watcher interface {
	// Tail calls send with what happened since the call before, at least every
	// 15 seconds (then with no entries), until ctx ends or send fails. It
	// returns send's error, or nil.
	Tail(ctx context.Context, account string, f event.TailFilter, send func(event.TailBatch) error) error
	// Match says which deliveries e would have. Nothing is published.
	Match(ctx context.Context, e *event.Event) (event.MatchReport, error)
	// TestProfile makes one attempt to deliver a sample of the channel's event to
	// the profile, now, and reports it whatever came of it. CodeNotFound: there is
	// no such profile; CodeInvalid: the profile's contentType has no form of it.
	TestProfile(ctx context.Context, account, profileID, channel, name string) (event.TestReport, error)
	// Stats are the figures of the window that ends now; window is from one
	// minute to event.MaxStatsWindow. For event.AnyAccount they are those of all accounts.
	Stats(ctx context.Context, account string, window time.Duration) (event.Stats, error)
	// Series is the same step by step, of one profile or of all for "". A
	// profile that is not known has no figures.
	Series(ctx context.Context, account, profileID string, window time.Duration) (event.Series, error)
	// Usage is that of an account, or of each for event.AnyAccount, in the days from first to last.
	Usage(ctx context.Context, account string, first, last time.Time) event.Usage
}

// Intake decides when a post of events may use the processors.
type Intake interface {
	// Enter returns nil when a body of this size may be parsed, or else a refusal.
	Enter(ctx context.Context, account string, bytes int) error
	// Leave follows each Enter that returned nil, with the deliveries that the post has made.
	Leave(account string, bytes, deliveries int)
}

// Tracer records posts of events in distributed traces.
type Tracer interface {
	// Post starts a span. adopt gives the events of the request their traces; end
	// takes the status of the answer.
	Post(r *http.Request, account string) (adopt func([]*event.Event), end func(status int))
}

// Destinations says how the webhooks of profiles are, as the nodes know that
// deliver to them.
type Destinations interface {
	// Destinations asks all nodes, and names those that did not answer. A
	// profile of which nothing is known is missing. profileIDs are from 1 to
	// event.MaxDestinations.
	Destinations(ctx context.Context, account string, profileIDs []string) (event.DestinationStates, error)
	// Activity says when the given profiles, or all of the account's if none is given, last took a
	// delivery and last failed. It asks all nodes, and names the nodes that did not answer.
	Activity(ctx context.Context, account string, profileIDs []string) (latest map[string]event.Activity, unreachable []string)
}

// Erasures starts and reads the jobs that erase events. Accounts are named by their ids.
type Erasures interface {
	// Start returns when the job is committed. CodeLimit: too many are running.
	Start(ctx context.Context, by model.Actor, id string, d model.ErasureDraft) (model.Erasure, error)
	// Preview counts the events that Start would erase.
	Preview(ctx context.Context, d model.ErasureDraft) (model.ErasurePreview, error)
	Get(account, id string) (model.Erasure, error)
	List(account string, page, size int) (model.Page[model.Erasure], error)
	ListBefore(account string, before uint64, size int) (model.Part[model.Erasure], error)
	// Progress is what is known of the members while jobs are running.
	Progress() ([]model.ErasureProgress, error)
	// Serves returns CodeUnavailable while this node may have missed an erasure.
	Serves(ctx context.Context) error
}

// EventHealth knows what needs attention. It asks no other node.
type EventHealth interface {
	// Health is that of an account, or of all for "". Its lists have up to limit entries.
	Health(account string, limit int) (event.Health, error)
	// Refused notes a post with events of the account that was answered with 429 or 503.
	Refused(account, code, reason string)
}

// Puller serves the receivers of pull profiles. CodeNotFound: there is no such profile;
// CodeConflict: it cannot be polled; CodeInvalid: the cursor is not one of it.
type Puller interface {
	// Poll returns a page without events if ctx ends while it waits.
	Poll(ctx context.Context, account, profileID string, q event.Poll) (event.PollPage, error)
	// Confirm returns when the events that the cursor covers are settled.
	Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error)
}

// Resender sends deliveries ahead of their schedule, or again. Resend and Retry return when
// the change is on the disks of a quorum.
type Resender interface {
	// Resend sends a waiting delivery now, and a delivered or dead one again. eventID
	// may be empty. CodeNotFound; CodeConflict: it has no destination any more.
	Resend(ctx context.Context, account, deliveryID, eventID string) (event.Resent, error)
	// Retry has the next request to a profile's webhook sent now, and returns how many
	// deliveries wait. CodeNotFound; CodeConflict: the profile is disabled.
	Retry(ctx context.Context, account, profileID string) (pending int, err error)
	// Missed is what a profile has missed because its webhook answered 410, by this node's replica.
	// since is when the profile was created.
	Missed(account, profileID string, since time.Time) event.Missed
}

// Finder searches for whatever somebody has typed.
type Finder interface {
	// FindObjects reads the local config, and returns what fits best first.
	FindObjects(ctx context.Context, q model.ObjectSearch) ([]model.FoundObject, error)
	// FindEvents asks all nodes about one account, or about event.AnyAccount.
	FindEvents(ctx context.Context, account, text string, limit int) (event.Found, error)
}
