package dispatch

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/internal/unpause"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// MaxReplayBatch is how many dead letters one command replays.
	MaxReplayBatch = 500
	// replayInterval is the time between two batches of replay jobs, and
	// idleInterval between two checks for a job.
	replayInterval = 100 * time.Millisecond
	idleInterval   = time.Second
	// purgeInterval is the time between two searches for what deleted accounts have left.
	purgeInterval = 15 * time.Second
	// replayBurst: a job may replay this fraction 1/n of a second's worth at
	// once.
	replayBurst = 5
	// replayLag is how long a job waits for this node to apply its start in earlier
	// event groups.
	replayLag = 5 * time.Second
	// advanceRounds is how many times in a row advanceRetries acts after the cluster's time has gone back. A
	// single round would miss the retries whose settlement was in flight.
	advanceRounds = 3
)

// UpkeepOptions of NewUpkeep. Groups, Disabled, Deleted and Orphaned are required.
type UpkeepOptions struct {
	// Groups are all event groups, which share EventIDs. Group is the number of the one to keep.
	Groups *outbox.Set
	Group  int
	// DeadAge is how long dead letters are kept; that of the leader applies.
	DeadAge time.Duration
	// MaxBacklog is the limit on pending deliveries, at which the replay jobs of accounts that have their share wait; 0: none.
	MaxBacklog int
	// EventIDs is how many settled event ids are remembered; 0: unchanged.
	EventIDs int
	// Disabled reports whether an account is, which makes its replay jobs wait.
	Disabled func(account string) bool
	// Deleted returns those accounts that are certainly deleted.
	Deleted func(ctx context.Context, accounts []string) ([]string, error)
	// Orphaned says why a dead letter cannot be sent: as Dispatcher.Orphaned does, or because its filter does not pass
	// it. Replay jobs skip such dead letters.
	Orphaned func(context.Context, *outbox.Delivery) (string, error)
	Now      func() time.Time // the cluster's time; nil: time.Now
	Logger   hclog.Logger     // nil: none
}

// Upkeep is a duty of the event group's leader: it applies the configured
// age of dead letters and limit on event ids, drives the replay jobs, and removes both
// of deleted accounts.
//
// INV dispatch-replay-progress-replicated: a replay job advances only by
// commands that include its progress, so a new leader continues where the
// previous one was.
type Upkeep struct {
	opts     UpkeepOptions
	store    *outbox.Store
	log      hclog.Logger
	running  map[string]*replaying // by account and id
	purged   time.Time             // when deleted accounts last had nothing left
	failed   model.Code
	advanced int // rounds of advanceRetries since the time went back
}

// replaying is what the leader keeps of a running job.
type replaying struct {
	rate  *rate.Limiter
	lanes unpause.Lanes
}

// NewUpkeep checks the options. Nothing runs before Run.
func NewUpkeep(o UpkeepOptions) (*Upkeep, error) {
	if o.Groups == nil || o.Disabled == nil || o.Deleted == nil || o.Orphaned == nil {
		return nil, errors.New("dispatch: UpkeepOptions lacks a collaborator")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	return &Upkeep{opts: o, store: o.Groups.Store(o.Group), log: o.Logger.Named("upkeep")}, nil
}

// Name names the duty.
func (u *Upkeep) Name() string { return "outbox upkeep" }

// Run works until ctx ends; then it returns nil. It must run on the leader of
// the event group only, after everything of previous terms has been applied.
func (u *Upkeep) Run(ctx context.Context, term uint64) error {
	log := u.log.With("term", term)
	for pause := time.Duration(0); job.Sleep(ctx, pause); {
		err := u.look(ctx)
		code := model.CodeOf(err)
		if err != nil && code != u.failed && ctx.Err() == nil { // logged once, not ten times a second
			log.Warn("replays or the retention of dead letters could not be applied, will retry", "code", code, "error", err)
		}
		u.failed = code
		pause = idleInterval
		if len(u.running) > 0 {
			pause = replayInterval
		}
	}
	return nil
}

func (u *Upkeep) look(ctx context.Context) error {
	if err := u.retain(ctx); err != nil {
		return err // retried with the next look
	}
	if n := u.opts.Groups.Allowance(u.opts.Group, u.opts.EventIDs); n > 0 && n != u.store.EventIDs() {
		if err := u.propose(ctx, &outbox.Remember{At: u.opts.Now(), EventIDs: n}); err != nil {
			return err
		}
	}
	errs := []error{u.advanceRetries(ctx), u.purge(ctx)}
	jobs := u.store.RunningReplays()
	running := map[string]*replaying{}
	for i := range jobs {
		job := &jobs[i]
		if job.Filter.Walks() || job.Tally == event.TallyDue {
			continue // it needs the history of all nodes, see package query
		}
		id := job.Account + "/" + job.ID
		r := u.running[id]
		if r == nil {
			r = &replaying{rate: rate.NewLimiter(rate.Limit(job.Rate), max(1, job.Rate/replayBurst))}
		}
		running[id] = r
		if u.opts.Disabled(job.Account) || u.opts.Groups.Crowded(job.Account, u.opts.MaxBacklog) {
			continue
		}
		errs = append(errs, u.replay(ctx, job, r))
	}
	u.running = running
	return errors.Join(errs...)
}

// retain applies the configured retention, and removes expired dead letters
// when no other command moves log time. The largest count and size keep a group below level 6 from removing any for room.
func (u *Upkeep) retain(ctx context.Context) error {
	now, r := u.opts.Now(), outbox.Retention{Age: u.opts.DeadAge, Bytes: outbox.MaxRetainBytes, Count: outbox.MaxRetainCount}
	if u.store.Retention() == r && !u.store.RetentionDue(now) {
		return nil
	}
	return u.propose(ctx, &outbox.Retain{At: now, Retention: r})
}

// advanceRetries makes retries due that were scheduled before the cluster's time went back.
// They are due around log time or later, and would wait until the clock gets there again.
func (u *Upkeep) advanceRetries(ctx context.Context) error {
	logged, now := u.opts.Groups.LogTime(), u.opts.Now()
	lead := logged.Sub(now)
	if lead <= timeline.MaxLead {
		u.advanced = 0
		return nil
	}
	if u.advanced == advanceRounds {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout) // the next look goes on
	defer cancel()
	for _, k := range u.opts.Groups.DueAfter(u.opts.Group, now.Add(lead/2)) {
		c := outbox.Hasten{Lane: k, Select: outbox.SelectAll, Spare: lead / 2, Urge: outbox.UrgeWake}
		if _, err := u.opts.Groups.Hasten(ctx, u.opts.Now, c); err != nil {
			return err
		}
	}
	if u.advanced++; u.advanced == advanceRounds {
		u.log.Warn("the cluster's time has gone back: check the clocks; until it reaches logTime, dead letters and replay jobs get that date", "logTime", logged.Format(time.RFC3339))
	}
	return nil
}

// purge removes dead letters and replay jobs of deleted accounts, a command's worth at each look.
func (u *Upkeep) purge(ctx context.Context) error {
	now := u.opts.Now()
	if now.Sub(u.purged).Abs() < purgeInterval {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	deleted, err := u.opts.Deleted(asking, u.store.Keeping())
	if len(deleted) == 0 {
		u.purged = now
		return err
	}
	return u.propose(ctx, &outbox.Purge{At: now, Accounts: deleted[:min(len(deleted), outbox.MaxPurgeAccounts)]})
}

// replay proposes the next dead letters of a job, as many as its rate allows.
func (u *Upkeep) replay(ctx context.Context, job *event.ReplayJob, r *replaying) error {
	now, l := u.opts.Now(), r.rate
	n := min(int(l.TokensAt(now)), MaxReplayBatch)
	if n < 1 || u.runsEarlier(job, now) {
		return nil
	}
	ids, upto, done, err := u.store.ReplayBatch(*job, n)
	if err != nil {
		return err
	}
	if len(ids) == 0 && !done && upto.IsZero() {
		return nil
	}
	send, drop, err := u.splitOrphaned(ctx, job, ids, &r.lanes)
	if err == nil && len(drop) > 0 { // the dispatcher drops them, and the job does not count them as replayed
		err = u.propose(ctx, &outbox.Revive{At: now, Account: job.Account, IDs: drop})
	}
	if err != nil {
		return err
	}
	err = u.propose(ctx, &outbox.Revive{At: now, Account: job.Account, JobID: job.ID, IDs: send, Upto: upto, Done: done})
	if err != nil && model.CodeOf(err) != model.CodeConflict { // cancelled meanwhile
		return err
	}
	r.lanes.Wake(ctx, u.opts.Groups, u.opts.Now)
	// Requests are not split, so there may be more ids than the burst, which is
	// the most that one reservation can take: reserve the rest as well.
	for left := len(send) + len(drop); left > 0; left -= l.Burst() {
		l.ReserveN(now, min(left, l.Burst()))
	}
	return nil
}

// splitOrphaned splits dead letters into those that a job sends and those that it drops. Orphaned dead letters
// are in neither list and stay for a recovery, unless the job was started for a deleted profile: such a job
// has no other purpose than to drop them. It notes the lanes of those to send.
func (u *Upkeep) splitOrphaned(ctx context.Context, job *event.ReplayJob, ids []string, lanes *unpause.Lanes) (send, drop []string, _ error) {
	for _, id := range ids {
		d, held, err := u.store.Delivery(id)
		why := ""
		if held && err == nil {
			why, err = u.opts.Orphaned(ctx, &d)
		}
		switch {
		case err != nil:
			return nil, nil, err
		case why == "":
			send = append(send, id)
			lanes.Note(outbox.LaneKey{Partition: d.Partition, Account: job.Account, Destination: d.Destination}, id)
		case why == orphanProfile && job.Filter.ProfileID != "" && job.Total == 0 && d.Failure.Outcome != event.OutcomeFilter:
			drop = append(drop, id)
		}
	}
	return send, drop, nil
}

// runsEarlier reports whether a job is not over in the event groups that its account has
// left. They go first: so the oldest dead letters do, and the rate holds for the whole job.
func (u *Upkeep) runsEarlier(job *event.ReplayJob, now time.Time) bool {
	for g, store := range u.opts.Groups.Of(job.Account) {
		if g >= u.opts.Group {
			break
		}
		there, err := store.ReplayJob(job.Account, job.ID)
		if there.State == event.ReplayRunning || err != nil && now.Sub(job.CreatedAt).Abs() < replayLag {
			return true
		}
	}
	return false
}

func (u *Upkeep) propose(ctx context.Context, c outbox.Command) error {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	_, _, err := u.opts.Groups.Proposer(u.opts.Group).Propose(ctx, outbox.Encode(c))
	return err
}
