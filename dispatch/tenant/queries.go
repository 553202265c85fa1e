package tenant

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/fsm/model"
)

// Queries implements the interfaces through which the API asks about the events of an account.
type Queries struct {
	Config  Accounts
	Service *query.Service
}

func (q Queries) name(id string) string { return eventName(q.Config, id) }

// EventAt implements the API's Events.
func (q Queries) EventAt(ctx context.Context, account string, at event.Ref) (event.Record, error) {
	return q.Service.EventAt(ctx, q.name(account), at)
}

// Search implements the API's Archive.
func (q Queries) Search(ctx context.Context, account string, f event.Filter, after event.Ref, limit int) (event.Page, error) {
	return q.Service.Search(ctx, q.name(account), f, after, limit)
}

// DeadLetters implements the API's Archive.
func (q Queries) DeadLetters(ctx context.Context, account string, f event.DeadFilter, before time.Time, limit int) (event.DeadPage, error) {
	return q.Service.DeadLetters(ctx, q.name(account), f, before, limit)
}

// DeadLetter implements the API's Archive.
func (q Queries) DeadLetter(ctx context.Context, account, deliveryID string) (event.DeadLetter, error) {
	return q.Service.DeadLetter(ctx, q.name(account), deliveryID)
}

// Replay implements the API's Archive.
func (q Queries) Replay(ctx context.Context, account, deliveryID string) error {
	return q.Service.Replay(ctx, q.name(account), deliveryID)
}

// StartReplay implements the API's Archive.
func (q Queries) StartReplay(ctx context.Context, job event.ReplayJob) (event.ReplayJob, error) {
	job.Account = q.name(job.Account)
	return q.Service.StartReplay(ctx, job)
}

// CountReplay implements the API's Archive.
func (q Queries) CountReplay(ctx context.Context, account string, f event.DeadFilter) (event.ReplayCount, error) {
	return q.Service.CountReplay(ctx, q.name(account), f)
}

// Replays implements the API's Archive.
func (q Queries) Replays(ctx context.Context, account string) ([]event.ReplayJob, error) {
	return q.Service.Replays(ctx, q.name(account))
}

// ReplayJob implements the API's Archive.
func (q Queries) ReplayJob(ctx context.Context, account, id string) (event.ReplayJob, error) {
	return q.Service.ReplayJob(ctx, q.name(account), id)
}

// CancelReplay implements the API's Archive.
func (q Queries) CancelReplay(ctx context.Context, account, id string) (event.ReplayJob, error) {
	return q.Service.CancelReplay(ctx, q.name(account), id)
}

// Tail implements the API's Watcher.
func (q Queries) Tail(ctx context.Context, account string, f event.TailFilter, send func(event.TailBatch) error) error {
	return q.Service.Tail(ctx, q.name(account), f, send)
}

// Match implements the API's Watcher. It reads only the config, which knows accounts by their ids.
func (q Queries) Match(ctx context.Context, e *event.Event) (event.MatchReport, error) {
	return q.Service.Match(ctx, e)
}

// TestProfile implements the API's Watcher.
func (q Queries) TestProfile(ctx context.Context, account, profileID, channel, name string) (event.TestReport, error) {
	return q.Service.TestProfile(ctx, q.name(account), profileID, channel, name)
}

// Activity implements the API's Destinations.
func (q Queries) Activity(ctx context.Context, account string, profileIDs []string) (map[string]event.Activity, []string) {
	return q.Service.Activity(ctx, q.name(account), profileIDs)
}

// Destinations implements the API's Destinations.
func (q Queries) Destinations(ctx context.Context, account string, profileIDs []string) (event.DestinationStates, error) {
	return q.Service.Destinations(ctx, q.name(account), profileIDs)
}

// Body implements the API's Archive.
func (q Queries) Body(ctx context.Context, account string, ref event.AttemptRef) (event.SentBody, error) {
	return q.Service.Body(ctx, q.name(account), ref)
}

// Resend implements the API's Resender.
func (q Queries) Resend(ctx context.Context, account, deliveryID, eventID string) (event.Resent, error) {
	return q.Service.Resend(ctx, q.name(account), deliveryID, eventID)
}

// Retry implements the API's Resender.
func (q Queries) Retry(ctx context.Context, account, profileID string) (int, error) {
	return q.Service.Retry(ctx, q.name(account), profileID)
}

// Missed implements the API's Resender.
func (q Queries) Missed(account, profileID string, since time.Time) event.Missed {
	return q.Service.Missed(q.name(account), profileID, since)
}

// FindEvents implements the API's Finder. It leaves out the events of deleted accounts.
func (q Queries) FindEvents(ctx context.Context, account, text string, limit int) (event.Found, error) {
	if account != event.AnyAccount {
		account = q.name(account)
	}
	found, err := q.Service.Find(ctx, account, text, limit)
	if err != nil {
		return event.Found{}, err
	}
	var current []event.Record
	for _, rec := range found.Records {
		switch a, err := Lookup(q.Config, rec.Account); {
		case err == nil:
			rec.Account = a.ID
			current = append(current, rec)
		case model.CodeOf(err) != model.CodeNotFound:
			return event.Found{}, err
		}
	}
	found.Records = current
	return found, nil
}
