package apitest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// SearchCall is what Search and DeadLetters were asked last.
type SearchCall struct {
	Account string
	Filter  event.Filter
	After   event.Ref
	Dead    event.DeadFilter
	Before  time.Time
	Limit   int
}

// FakeArchive keeps what it shows in memory, by account, and notes what it is
// asked.
type FakeArchive struct {
	mu    sync.Mutex
	Page  map[string]event.Page
	Dead  map[string][]event.DeadLetter
	Next  time.Time // of DeadLetters
	Jobs  map[string][]event.ReplayJob
	Asked SearchCall
	Again []string // account/delivery
	// Fail, when set, is what everything answers.
	Fail error
}

// NewFakeArchive returns an archive with a sample of each kind of record.
func NewFakeArchive() *FakeArchive {
	return &FakeArchive{Page: map[string]event.Page{}, Dead: map[string][]event.DeadLetter{}, Jobs: map[string][]event.ReplayJob{}}
}

var errUnbounded = errors.New("a change without a limit of time")

func bounded(ctx context.Context) error {
	if _, ok := ctx.Deadline(); !ok {
		return errUnbounded
	}
	return nil
}

// Search implements rest.Archive.
func (f *FakeArchive) Search(_ context.Context, account string, fl event.Filter, after event.Ref, limit int) (event.Page, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Asked = SearchCall{Account: account, Filter: fl, After: after, Limit: limit}
	return f.Page[account], f.Fail
}

// DeadLetters implements rest.Archive.
func (f *FakeArchive) DeadLetters(_ context.Context, account string, fl event.DeadFilter, before time.Time, limit int) (event.DeadPage, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Asked = SearchCall{Account: account, Dead: fl, Before: before, Limit: limit}
	return event.DeadPage{DeadLetters: f.Dead[account], Next: f.Next}, f.Fail
}

// DeadLetter implements rest.Archive.
func (f *FakeArchive) DeadLetter(_ context.Context, account, id string) (event.DeadLetter, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	i := slices.IndexFunc(f.Dead[account], func(d event.DeadLetter) bool { return d.DeliveryID == id })
	switch {
	case f.Fail != nil:
		return event.DeadLetter{}, f.Fail
	case i < 0:
		return event.DeadLetter{}, model.Errorf(model.CodeNotFound, "not there")
	}
	return f.Dead[account][i], nil
}

// Replay implements rest.Archive.
func (f *FakeArchive) Replay(ctx context.Context, account, id string) error {
	if _, err := f.DeadLetter(ctx, account, id); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Again = append(f.Again, JoinPath(account, id))
	return bounded(ctx)
}

// FakeRoom is filled by acme, and notes what it is asked to discard.
type FakeRoom struct {
	mu    sync.Mutex
	Asked []string
}

// HistoryFrom implements rest.Room.
func (*FakeRoom) HistoryFrom(string) time.Time { return time.Unix(1, 0).UTC() }

// Fillers implements rest.Room.
func (*FakeRoom) Fillers(account string) []event.Filler {
	if account != Acme && account != "" {
		return nil
	}
	return []event.Filler{{Account: Acme, ProfileID: "hook.acme.example", DeadLetters: 6, Bytes: 600, Remedy: "Repair it."}}
}

// Left implements rest.Room.
func (*FakeRoom) Left() event.Room {
	return event.Room{DeliveriesPerSecond: 1, Backlog: event.Space{Limit: 10, LastsSeconds: new(10.)}, DeadLetters: event.Space{Count: 7, Limit: 10, LastsSeconds: new(3.)}}
}

// Discard implements rest.Room.
func (f *FakeRoom) Discard(ctx context.Context, account, profileID, origin string, before time.Time) (n int, more bool, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Asked = append(f.Asked, account+"|"+profileID+"|"+origin+"|"+before.UTC().Format(time.DateOnly))
	return 3, true, bounded(ctx)
}

// Body knows the delivery d1 of acme, whose body says how it was asked for.
func (*FakeArchive) Body(_ context.Context, account string, ref event.AttemptRef) (event.SentBody, error) {
	if account != Acme || ref.DeliveryID != "d1" {
		return event.SentBody{}, model.Errorf(model.CodeNotFound, "there is no such delivery")
	}
	return event.SentBody{Attempt: 1, WebhookID: "d1", Body: fmt.Sprint("acme.example&", ref)}, nil
}

// StartReplay implements rest.Archive.
func (f *FakeArchive) StartReplay(ctx context.Context, job event.ReplayJob) (event.ReplayJob, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Fail != nil {
		return event.ReplayJob{}, f.Fail
	}
	job.State, job.CreatedAt, job.Total = event.ReplayRunning, time.Unix(0, 0).UTC(), 7
	f.Jobs[job.Account] = append([]event.ReplayJob{job}, f.Jobs[job.Account]...)
	return job, bounded(ctx)
}

// CountReplay implements rest.Archive.
func (f *FakeArchive) CountReplay(context.Context, string, event.DeadFilter) (n event.ReplayCount, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n.Count, n.AlreadySent = 7, 2
	n.Add(event.Gap{Reason: event.GapUnmatchedExpired, To: time.Unix(0, 0).UTC()})
	return n, f.Fail
}

// Replays implements rest.Archive.
func (f *FakeArchive) Replays(_ context.Context, account string) ([]event.ReplayJob, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.Jobs[account]), f.Fail
}

// job finds one; the caller holds the lock.
func (f *FakeArchive) job(account, id string) (*event.ReplayJob, error) {
	i := slices.IndexFunc(f.Jobs[account], func(j event.ReplayJob) bool { return j.ID == id })
	switch {
	case f.Fail != nil:
		return nil, f.Fail
	case i < 0:
		return nil, model.Errorf(model.CodeNotFound, "not there")
	}
	return &f.Jobs[account][i], nil
}

// ReplayJob implements rest.Archive.
func (f *FakeArchive) ReplayJob(_ context.Context, account, id string) (event.ReplayJob, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	j, err := f.job(account, id)
	if err != nil {
		return event.ReplayJob{}, err
	}
	return *j, nil
}

// CancelReplay implements rest.Archive.
func (f *FakeArchive) CancelReplay(ctx context.Context, account, id string) (event.ReplayJob, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	j, err := f.job(account, id)
	if err != nil {
		return event.ReplayJob{}, err
	}
	j.State, j.FinishedAt = event.ReplayCancelled, time.Unix(1, 0).UTC()
	return *j, bounded(ctx)
}

// FakeWatcher shows what tests put in, and notes what it is asked.
type FakeWatcher struct {
	mu sync.Mutex
	// OnTail, when set, runs a tail; else it sends one entry and ends.
	OnTail       func(ctx context.Context, send func(event.TailBatch) error) error
	Filter       event.TailFilter
	Account      string
	Matched      *event.Event
	Report       event.MatchReport
	Tested       []string // account/profile/channel/event
	Result       event.TestReport
	Window       time.Duration
	StatsResult  event.Stats
	Profile      string // of a series
	SeriesResult event.Series
	UsageResult  []event.UsageDay
	Fail         error
	// Only, when set, is the account that it shows anything of.
	Only string
}

func (f *FakeWatcher) hides(account string) bool { return f.Only != "" && account != f.Only }

// Tail implements rest.Watcher.
func (f *FakeWatcher) Tail(ctx context.Context, account string, fl event.TailFilter, send func(event.TailBatch) error) error {
	f.mu.Lock()
	f.Account, f.Filter = account, fl
	run, fail := f.OnTail, f.Fail
	f.mu.Unlock()
	switch {
	case fail != nil:
		return fail
	case run != nil:
		return run(ctx, send)
	case f.hides(account):
		return send(event.TailBatch{})
	}
	return send(event.TailBatch{Entries: []event.TailEntry{TailEntry("e1")}})
}

// TailEntry is an entry of the live tail about the event id.
func TailEntry(id string) event.TailEntry {
	return event.TailEntry{Kind: event.TailAccepted, At: time.Unix(0, 0).UTC(), NodeID: "n1", EventID: id, Channel: "SMS", Name: "DELIVERY", Deliveries: new(2)}
}

// Match implements rest.Watcher.
func (f *FakeWatcher) Match(_ context.Context, e *event.Event) (event.MatchReport, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Matched = e
	if f.hides(e.Account) {
		return event.MatchReport{}, f.Fail
	}
	return f.Report, f.Fail
}

// TestProfile implements rest.Watcher.
func (f *FakeWatcher) TestProfile(ctx context.Context, account, profile, channel, name string) (event.TestReport, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Tested = append(f.Tested, JoinPath(account, profile, channel, name))
	switch {
	case f.Fail != nil:
		return event.TestReport{}, f.Fail
	case account != Acme:
		return event.TestReport{}, model.Errorf(model.CodeNotFound, "not there")
	}
	return f.Result, bounded(ctx)
}

// Stats implements rest.Watcher.
func (f *FakeWatcher) Stats(_ context.Context, account string, window time.Duration) (event.Stats, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Account, f.Window = account, window
	if f.hides(account) {
		return event.Stats{}, f.Fail
	}
	return f.StatsResult, f.Fail
}

// Series implements rest.Watcher.
func (f *FakeWatcher) Series(_ context.Context, account, profile string, window time.Duration) (event.Series, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Account, f.Profile, f.Window = account, profile, window
	s := f.SeriesResult
	if f.hides(account) {
		s = event.Series{}
	}
	if s.StepSeconds == 0 {
		s.StepSeconds = 60
	}
	return s, f.Fail
}

// WatchHarness is a harness over an archive and a watcher.
func WatchHarness(t *testing.T, change ...func(*api.Options)) (*Harness, *FakeArchive, *FakeWatcher) {
	t.Helper()
	a, w := NewFakeArchive(), &FakeWatcher{}
	return New(t, append([]func(*api.Options){func(o *api.Options) { o.Archive, o.Watcher = a, w }}, change...)...), a, w
}

// SampleDead is a dead letter of account acme.
func SampleDead() event.DeadLetter {
	at := time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC)
	return event.DeadLetter{
		DeliveryID: "d1", ProfileID: "prof-1", SubscriptionIDs: []string{"sub-1"}, AcceptedAt: at, DeadAt: at.Add(time.Minute), Attempts: 3,
		Event:   event.Event{Account: Acme, ID: "e1", Channel: "SMS", Name: "DELIVERY", ReceivedAt: at, Payload: []byte(`{"text":"of acme.example"}`)},
		Failure: event.Failure{Outcome: "temporary", StatusCode: 503, Error: "the receiver answered 503"},
	}
}

// Usage implements rest.Watcher.
func (f *FakeWatcher) Usage(_ context.Context, account string, first, last time.Time) event.Usage {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Account, f.Window = account, last.Sub(first)
	days := f.UsageResult
	if f.hides(account) {
		days = nil
	}
	return event.Usage{Days: slices.Values(days), Unreachable: f.StatsResult.Unreachable, IncompleteBefore: f.StatsResult.IncompleteBefore}
}
