package query

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

const (
	// maxWalks is how many jobs of an event group run at a time; younger ones wait.
	maxWalks = 64
	// walkInterval is the time between two checks for new and cancelled jobs, and
	// walkBackoff the time before a job goes on after an error.
	walkInterval = 500 * time.Millisecond
	walkBackoff  = 5 * time.Second
	// estimateTime is how long matches are counted before a job starts.
	estimateTime = time.Second
	// A step has a tenth of a second's worth of events, and ends at maxStepBytes of payload.
	stepsPerSecond = 10
	maxStepBytes   = 1 << 20
	stepTimeout    = 10 * time.Second
)

// startWalk starts a job that walks the list of events. It is kept in one event group.
func (s *Service) startWalk(ctx context.Context, job event.ReplayJob) (event.ReplayJob, error) {
	home := s.o.Outbox.Home(job.Account)
	if s.o.Outbox.Store(home).Level() < model.LevelTwo {
		return event.ReplayJob{}, outbox.ErrLevelTwo()
	}
	job.CreatedAt = s.o.Now()
	estimate, cancel := context.WithTimeout(ctx, estimateTime)
	defer cancel()
	_, job.Total, _ = (&walk{s: s, job: job}).survey(estimate) // its first step corrects the total
	return s.job(ctx, home, &outbox.StartReplay{At: s.o.Now(), Job: job})
}

// RunReplays drives the jobs of an event group that select more than dead letters, until
// ctx ends. It is a duty of the group's leader.
func (s *Service) RunReplays(ctx context.Context, group int, log hclog.Logger) {
	var walks sync.WaitGroup
	defer walks.Wait()
	running := map[string]context.CancelFunc{}
	for ok := true; ok; ok = pause(ctx, walkInterval) {
		jobs := slices.DeleteFunc(s.o.Outbox.Store(group).RunningReplays(), func(j event.ReplayJob) bool {
			return !j.Filter.Walks() || s.account(j.Account).disabled // it goes on from its position
		})
		for id, cancel := range running {
			if !slices.ContainsFunc(jobs, func(j event.ReplayJob) bool { return j.ID == id }) {
				cancel()
				delete(running, id)
			}
		}
		for _, job := range jobs[:min(len(jobs), maxWalks)] {
			if running[job.ID] == nil {
				jobCtx, cancel := context.WithCancel(ctx)
				running[job.ID] = cancel
				walks.Go(func() { s.drive(jobCtx, group, job, log) })
			}
		}
	}
}

// drive runs a job to its end; after an error again from its replicated position.
func (s *Service) drive(ctx context.Context, group int, job event.ReplayJob, log hclog.Logger) {
	for logged := false; ; logged = true {
		r := runner{walk: walk{s: s, job: job, at: s.o.Outbox.Store(group).ReplayPosition(job.Account, job.ID)}, group: group}
		err := r.run(ctx)
		if err == nil || !pause(ctx, walkBackoff) {
			return
		}
		if !logged {
			log.Warn("a replay was interrupted, will retry", "account", model.AccountOf(job.Account), "replay", job.ID, "error", err)
		}
	}
}

// runner resends what a walk finds.
type runner struct {
	walk
	group int
	left  int // deliveries
	woken bool
	ahead ahead
}

// step is what a job does at once: first the dead letters, then the copies.
type step struct {
	outbox.Resend
	dead    map[int][]string // by event group
	waiting map[outbox.LaneKey][]string
	bytes   int
	first   *outbox.Target
}

func (r *runner) run(ctx context.Context) error {
	stretches, total, err := r.survey(ctx)
	if err != nil {
		return err
	}
	for _, x := range slices.Backward(stretches) {
		r.left, total = total, total-x.deliveries
		found, err := r.read(ctx, x)
		for err == nil && len(found) > 0 {
			found, err = r.advance(ctx, found)
		}
		if err != nil {
			return err
		}
	}
	r.left = 0
	return r.commit(ctx, &step{Resend: outbox.Resend{Step: outbox.Step{To: r.at, Done: true}}})
}

// advance makes one step, takes the time that the rate allows for it, and returns the
// remaining matches.
func (r *runner) advance(ctx context.Context, found []match) (rest []match, err error) {
	began := time.Now()
	x := step{dead: map[int][]string{}, waiting: map[outbox.LaneKey][]string{}}
	for len(found) > 0 && x.Step.Replayed < max(1, r.job.Rate/stepsPerSecond) && x.bytes < maxStepBytes {
		var rec event.Record
		if err := r.insist(ctx, func() ([]string, error) {
			rec, _, err = r.s.gatherEvent(ctx, r.job.Account, found[0].eventID)
			return rec.Unreachable, err
		}); err != nil {
			return nil, err
		}
		ds := slices.DeleteFunc(slices.Clone(rec.Deliveries), func(d event.Delivery) bool { return !slices.Contains(found[0].deliveryIDs, d.DeliveryID) })
		if len(x.Events) > 0 && slices.ContainsFunc(ds, func(d event.Delivery) bool { return d.Status == event.StatusDead }) {
			break // it would overtake the copies
		}
		if overtakes, err := r.overtakes(&rec, ds); err != nil {
			return nil, err
		} else if overtakes && x.Step.To != (event.Ref{}) {
			break
		} else if overtakes {
			pause(ctx, walkInterval)
			return found, context.Cause(ctx)
		}
		if err := r.add(&x, &rec, ds); err != nil {
			return nil, err
		}
		r.left -= len(found[0].deliveryIDs)
		x.Step.To, found = found[0].place, found[1:]
	}
	for len(x.Events) > 0 && r.s.o.Room(r.job.Account) != nil {
		if !pause(ctx, walkBackoff) {
			return nil, context.Cause(ctx)
		}
	}
	if err := r.commit(ctx, &x); err != nil {
		return nil, err
	}
	pause(ctx, time.Duration(x.Step.Replayed)*time.Second/time.Duration(r.job.Rate)-time.Since(began))
	return found, nil
}

// add puts deliveries of an event into a step, each as it is now.
func (r *runner) add(x *step, rec *event.Record, ds []event.Delivery) error {
	e := r.s.resentEvent(rec)
	for i := range ds {
		d := &ds[i]
		held, ok, err := r.s.o.Outbox.Delivery(rec.Account, d.DeliveryID)
		switch n := len(d.Attempts); {
		case err != nil:
			return err
		case n > 0 && d.Attempts[n-1].At.After(r.job.CreatedAt):
			// It was sent since the job began, for example in the request of another.
		case ok && held.Status == event.StatusDead:
			x.dead[held.Group] = append(x.dead[held.Group], held.ID)
		case ok && !d.Status.Final():
			k := laneOf(rec.Account, &held.Target)
			x.waiting[k] = append(x.waiting[k], held.ID)
		case !d.Status.Final() || !r.job.Filter.Status.Includes(d.Status):
			continue // it was delivered meanwhile
		default:
			if err := r.s.addCopy(&e, rec, d); model.CodeOf(err) == model.CodeConflict {
				continue // it cannot be resent
			} else if err != nil {
				return err
			}
		}
		if x.Step.Replayed++; ok && x.first == nil {
			x.first = &held.Target
		}
	}
	if len(e.Copies) > 0 {
		x.Events, x.bytes = append(x.Events, e), x.bytes+len(e.Event.Payload)
	}
	return nil
}

// commit proposes a step. The job's position moves with the last command, which has the
// copies; the others can be repeated without harm.
func (r *runner) commit(ctx context.Context, x *step) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	s, account := r.s, r.job.Account
	if job, err := s.o.Outbox.Store(r.group).ReplayJob(account, r.job.ID); err != nil || job.State != event.ReplayRunning {
		return model.Errorf(model.CodeConflict, "the replay has ended")
	}
	for group := range s.o.Outbox.Of(account) {
		if ids := x.dead[group]; len(ids) > 0 {
			if _, err := s.propose(ctx, group, &outbox.Revive{At: s.o.Now(), Account: account, IDs: ids}); err != nil {
				return err
			}
		}
	}
	for k, ids := range x.waiting {
		if _, err := s.o.Outbox.Hasten(ctx, s.o.Now, outbox.Hasten{Lane: k, IDs: ids}); err != nil {
			return err
		}
	}
	x.At, x.Account = s.o.Now(), account
	x.Step.JobID, x.Step.From, x.Step.Left, x.Step.Incomplete = r.job.ID, r.at, max(0, r.left), r.incomplete
	if _, err := s.propose(ctx, r.group, &x.Resend); err != nil {
		return err
	}
	r.at = x.Step.To
	if err := r.noteAhead(x.Events); err != nil {
		return err
	}
	if !r.woken && x.first != nil && r.job.Filter.ProfileID != "" { // once: a later Retry-After answers the job itself
		r.woken = true
		s.wake(ctx, account, x.first)
	}
	return nil
}
