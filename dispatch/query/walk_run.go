package query

import (
	"cmp"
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
	// Matches are counted for estimateTime before a job starts, and for countTime if only that is asked.
	estimateTime = time.Second
	countTime    = 5 * time.Second
	// A step has a tenth of a second's worth of events, and ends at maxStepBytes of payload.
	stepsPerSecond = 10
	maxStepBytes   = 1 << 20
	stepTimeout    = 10 * time.Second
)

// startWalk starts a job that walks the list of events. It is kept in one event group.
func (s *Service) startWalk(ctx context.Context, job event.ReplayJob) (event.ReplayJob, error) {
	w := walk{s: s, job: job}
	n, err := w.count(ctx, estimateTime)
	if err != nil {
		return event.ReplayJob{}, err
	}
	w.job.Total = n.Count // its first step corrects the total
	return s.job(ctx, s.o.Outbox.Home(job.Account), &outbox.StartReplay{At: s.o.Now(), Job: w.job})
}

// count checks that the job can start, and counts its deliveries for a while.
func (w *walk) count(ctx context.Context, most time.Duration) (n event.ReplayCount, err error) {
	o := &w.s.o
	switch level := o.Outbox.Store(o.Outbox.Home(w.job.Account)).Level(); {
	case level < model.LevelThree && w.job.Filter.CatchesUp():
		return n, outbox.ErrCatchUpLevel()
	case level < model.LevelTwo:
		return n, outbox.ErrLevelTwo()
	}
	w.job.CreatedAt = o.Now()
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	if err = w.begin(ctx); err == nil && w.catchUp != nil {
		err = w.catchUp.pin(&w.job)
	}
	if err != nil {
		return n, err
	}
	if _, n.Count, err = w.survey(ctx); err != nil && ctx.Err() == nil {
		return n, err
	}
	if n.More, n.Coverage = err != nil, w.lacks; w.catchUp != nil {
		n.AlreadySent = w.catchUp.had
	}
	return n, nil
}

// RunReplays drives the jobs of an event group that select more than dead letters, until
// ctx ends. It is a duty of the group's leader.
func (s *Service) RunReplays(ctx context.Context, group int, log hclog.Logger) {
	var walks sync.WaitGroup
	defer walks.Wait()
	running := map[string]context.CancelFunc{}
	for ok := true; ok; ok = pause(ctx, walkInterval) {
		jobs := slices.DeleteFunc(s.o.Outbox.Store(group).RunningReplays(), func(j event.ReplayJob) bool {
			return !j.Filter.Walks() || s.account(j.Account).disabled || mustWait(&s.o, group, &j) // it goes on from its position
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
		r := runner{walk: walk{s: s, job: job, grace: absenceGrace, at: s.o.Outbox.Store(group).ReplayPosition(job.Account, job.ID)}, group: group}
		err := r.run(ctx)
		if why, _ := whyStop(&s.o, &job); err != nil && why != "" { // else the error stands
			err = r.propose(ctx, &outbox.Resend{Step: outbox.Step{To: r.at, Stop: why}})
		}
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
	if err := cmp.Or(r.running(), r.begin(ctx)); err != nil {
		return err
	}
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
	x.Erasures = r.s.o.Outbox.ErasuresOf(r.job.Account)[r.group]
	all, left := found, r.left
	for len(found) > 0 && x.Step.Replayed < max(1, r.job.Rate/stepsPerSecond) && x.bytes < maxStepBytes {
		rec, err := r.event(ctx, found[0].eventID)
		if err != nil {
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
		if r.catchUp != nil {
			err = r.addNew(ctx, &x, &rec, found[0].place.AcceptedAt)
		} else {
			err = r.add(&x, &rec, ds)
		}
		if err != nil {
			return nil, err
		}
		r.left -= len(found[0].deliveryIDs)
		x.Step.To, found = found[0].place, found[1:]
	}
	for len(x.Events) > 0 && r.s.o.Room(r.job.Account) != nil {
		if !pause(ctx, walkBackoff) {
			return nil, context.Cause(ctx)
		}
		if err := r.running(); err != nil {
			return nil, err
		}
	}
	// Even a command that is refused puts its payloads into the log.
	if len(x.Events) > 0 && x.Erasures != r.s.o.Outbox.ErasuresOf(r.job.Account)[r.group] {
		r.left = left
		return all, nil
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
		case !d.Status.Final() || !d.SelectedBy(r.job.Filter.Status):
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

// addNew puts the delivery that a catch-up makes of an event into a step, if it still needs one.
func (r *runner) addNew(ctx context.Context, x *step, rec *event.Record, at time.Time) error {
	rec.AcceptedAt = at
	e, err := r.catchUp.missed(ctx, &r.walk, rec)
	if len(e.Copies) > 0 && len(e.Event.Payload) > 0 {
		x.Events, x.bytes, x.CatchUp = append(x.Events, e), x.bytes+len(e.Event.Payload), r.s.o.IdempotencyWindow
		x.Step.Replayed++
	}
	return err
}

// running returns an error if the job has ended, or must.
func (r *runner) running() error {
	why, err := whyStop(&r.s.o, &r.job)
	if job, gone := r.s.o.Outbox.Store(r.group).ReplayJob(r.job.Account, r.job.ID); why != "" || gone != nil || job.State != event.ReplayRunning {
		return model.Errorf(model.CodeConflict, "the replay has ended")
	}
	return err
}

// commit proposes a step. The job's position moves with the last command, which has the
// copies; the others can be repeated without harm.
func (r *runner) commit(ctx context.Context, x *step) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	s, account := r.s, r.job.Account
	if err := r.running(); err != nil {
		return err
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
	if err := r.propose(ctx, &x.Resend); err != nil {
		return err
	}
	if err := r.noteAhead(x.Events); err != nil {
		return err
	}
	if !r.woken && x.first != nil && r.job.Filter.ProfileID != "" { // once: a later Retry-After answers the job itself
		r.woken = true
		s.wake(ctx, account, x.first)
	}
	return nil
}

// propose completes the last command of a step, and moves the job's position.
func (r *runner) propose(ctx context.Context, c *outbox.Resend) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	c.At, c.Account = r.s.o.Now(), r.job.Account
	c.Step.JobID, c.Step.From, c.Step.Left, c.Step.Incomplete = r.job.ID, r.at, max(0, r.left), r.lacks.Incomplete
	if r.s.o.Outbox.Store(r.group).Level() >= model.LevelThree {
		c.Step.Gaps = r.lacks.Gaps
	}
	if _, err := r.s.propose(ctx, r.group, c); err != nil {
		return err
	}
	r.at = c.Step.To
	return nil
}
