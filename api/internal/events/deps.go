package events

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The interfaces of package api document these methods.

// Activities is what this package uses of api.Activities.
type Activities interface {
	Activity(ctx context.Context, account string, profileIDs []string) (latest map[string]event.Activity, unreachable []string)
}

// Archive is what this package uses of api.Archive.
type Archive interface {
	Search(ctx context.Context, account string, f event.Filter, after event.Ref, limit int) (event.Page, error)
	DeadLetters(ctx context.Context, account string, f event.DeadFilter, before time.Time, limit int) (event.DeadPage, error)
	DeadLetter(ctx context.Context, account, deliveryID string) (event.DeadLetter, error)
	Replay(ctx context.Context, account, deliveryID string) error
	StartReplay(ctx context.Context, job event.ReplayJob) (event.ReplayJob, error)
	Replays(ctx context.Context, account string) ([]event.ReplayJob, error)
	ReplayJob(ctx context.Context, account, id string) (event.ReplayJob, error)
	CancelReplay(ctx context.Context, account, id string) (event.ReplayJob, error)
}

// Batches is what this package uses of api.Batches.
type Batches interface {
	PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
}

// Cluster is what this package uses of api.Cluster.
type Cluster interface {
	Nodes() []client.Node
}

// ConfigReader is what this package uses of api.ConfigReader.
type ConfigReader interface {
	Subscription(account, channel, id string) (model.Subscription, error)
	ListSubscriptions(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error)
	Profile(account, id string) (model.Profile, error)
	ListCertificates(account string, f model.CertificateFilter, page, size int) (model.Page[model.Certificate], error)
	Account(id string) (model.Account, error)
}

// DatedEvents is what this package uses of api.DatedEvents.
type DatedEvents interface {
	EventAt(ctx context.Context, account string, at event.Ref) (event.Record, error)
}

// Destinations is what this package uses of api.Destinations.
type Destinations interface {
	Destinations(ctx context.Context, account string, profileIDs []string) (event.DestinationStates, error)
}

// Erasures is what this package uses of api.Erasures.
type Erasures interface {
	Start(ctx context.Context, by model.Actor, id string, d model.ErasureDraft) (model.Erasure, error)
	Preview(ctx context.Context, d model.ErasureDraft) (model.ErasurePreview, error)
	Get(account, id string) (model.Erasure, error)
	List(account string, page, size int) (model.Page[model.Erasure], error)
	ListBefore(account string, before uint64, size int) (model.Part[model.Erasure], error)
	Progress() ([]model.ErasureProgress, error)
	Serves(ctx context.Context) error
}

// EventHealth is what this package uses of api.EventHealth.
type EventHealth interface {
	Health(account string, limit int) (event.Health, error)
}

// Events is what this package uses of api.Events.
type Events interface {
	Publish(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
	Event(ctx context.Context, account, eventID string) (event.Record, error)
}

// Finder is what this package uses of api.Finder.
type Finder interface {
	FindObjects(ctx context.Context, q model.ObjectSearch) ([]model.FoundObject, error)
	FindEvents(ctx context.Context, account, text string, limit int) (event.Found, error)
}

// Intake is what this package uses of api.Intake.
type Intake interface {
	Enter(ctx context.Context, account string, bytes int) error
	Leave(bytes, deliveries int)
}

// Meter is what this package uses of api.Meter.
type Meter interface {
	Usage(ctx context.Context, account string, first, last time.Time) event.Usage
}

// Puller is what this package uses of api.Puller.
type Puller interface {
	Poll(ctx context.Context, account, profileID string, q event.Poll) (event.PollPage, error)
	Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error)
}

// RepeatFinder is what this package uses of api.RepeatFinder.
type RepeatFinder interface {
	Repeats(e *event.Event) bool
}

// ReplayCounter is what this package uses of api.ReplayCounter.
type ReplayCounter interface {
	CountReplay(ctx context.Context, account string, f event.DeadFilter) (event.ReplayCount, error)
}

// Resender is what this package uses of api.Resender.
type Resender interface {
	Resend(ctx context.Context, account, deliveryID, eventID string) (event.Resent, error)
	Retry(ctx context.Context, account, profileID string) (pending int, err error)
}

// SentBodies is what this package uses of api.SentBodies.
type SentBodies interface {
	Body(ctx context.Context, account string, ref event.AttemptRef) (event.SentBody, error)
}

// Tracer is what this package uses of api.Tracer.
type Tracer interface {
	Post(r *http.Request, account string) (adopt func([]*event.Event), end func(status int))
}

// URLPolicy is what this package uses of api.URLPolicy.
type URLPolicy interface {
	CheckURL(raw string) error
}

// Watcher is what this package uses of api.Watcher.
type Watcher interface {
	Tail(ctx context.Context, account string, f event.TailFilter, send func(event.TailBatch) error) error
	Match(ctx context.Context, e *event.Event) (event.MatchReport, error)
	TestProfile(ctx context.Context, account, profileID, channel, name string) (event.TestReport, error)
	Stats(ctx context.Context, account string, window time.Duration) (event.Stats, error)
	Series(ctx context.Context, account, profileID string, window time.Duration) (event.Series, error)
}
