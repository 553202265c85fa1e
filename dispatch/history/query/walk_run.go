package query

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/internal/unpause"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// walkInterval is the time between two checks for new and cancelled jobs, and
	// walkBackoff the time before a job goes on after an error.
	walkInterval = 500 * time.Millisecond
	walkBackoff  = 5 * time.Second
	// Matches are counted for estimateTime before a job starts, and for countTime if only that is asked.
	estimateTime = time.Second
	countTime    = 5 * time.Second
	// A job that walks starts after estimatePages, and counts the rest while it runs.
	estimatePages = 5
	// firstRead is how many events a step reads at first. It may end at any of them, so it reads twice as many each time.
	firstRead = 8
	// A step has a tenth of a second's worth of events, and ends at maxStepBytes of payload.
	stepsPerSecond = 10
	maxStepBytes   = 1 << 20
	stepTimeout    = 10 * time.Second
)

// startWalk starts a job that walks the list of events. It is kept in one event group.
func (s *Service) startWalk(ctx context.Context, job event.ReplayJob) (event.ReplayJob, error) {
	w := s.newWalk(s.o.Outbox.Home(job.Account), job)
	pages := estimatePages
	if w.level() < model.LevelSix { // see mayWithhold
		pages = math.MaxInt
	}
	n, err := w.count(ctx, estimateTime, pages)
	if err := cmp.Or(err, w.mayWithhold(&n)); err != nil {
		return event.ReplayJob{}, err
	}
	if c := w.recovery; c != nil && c.profile.Disabled {
		return event.ReplayJob{}, model.Errorf(model.CodeConflict, "the endpoint %q is disabled: enable it first", c.profile.ID)
	}
	w.job.Total = n.Count
	if n.More { // see withCounting
		w.job.Total = n.Kinds.Waiting
	}
	w.job.Recovered.Waiting = n.Kinds.Waiting
	w.job.MayRepeat = n.MayRepeat
	job, err = s.job(ctx, w.group, &outbox.StartReplay{At: s.replayCutoff(), Job: w.job})
	job.Counting = job.Counting && n.More
	if err == nil && n.Count > 0 {
		// The caller may resume the profile next. Its owner must know the job by then, or lets the
		// deliveries expire. A node that cannot catch up loses its partitions.
		s.replicasCurrent(ctx, job.Account, catchUpTime)
		ask(ctx, w.s.inquiry(), methodSync, job.Account, func(bool) {})
	}
	return job, err
}

// replayCutoff returns the time up to which a new job takes events. That is the outbox's log time if it is
// slightly ahead of this node's clock, because another event group may have dated events later. A leader rejects a
// time that is further ahead.
func (s *Service) replayCutoff() time.Time {
	now := s.o.Now()
	if logged := s.o.Outbox.LogTime(); logged.After(now) && !timeline.Leads(logged, now) {
		return logged
	}
	return now
}

// count checks that the job can start, and counts its deliveries for at most a time and a number of pages.
func (w *walk) count(ctx context.Context, most time.Duration, pages int) (n event.ReplayCount, err error) {
	defer w.slot.release()
	o := &w.s.o
	if _, err := o.Outbox.Levels.Raise(ctx, w.group); err != nil {
		return n, err
	}
	w.job.CreatedAt = latest(o.Now(), o.Outbox.LogTime()) // as the job will have it
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	w.s.inquiry().awaitOutbox(ctx, w.job.Account, nil) // or a dead letter that this replica lacks would seem gone
	if err = w.begin(ctx); err == nil && w.catchUp != nil {
		err = w.catchUp.pin(&w.job)
	}
	if err != nil {
		return n, err
	}
	survey := w.survey(false)
	for ; pages > 0 && err == nil && !survey.done(); pages-- {
		err = survey.next(ctx)
	}
	if err != nil && ctx.Err() == nil {
		return n, err
	}
	total := survey.total
	n = event.ReplayCount{Count: total.deliveries, More: !survey.done(), Skipped: total.skipped, MayRepeat: w.mayRepeat, Coverage: w.lacks}
	if c := w.catchUp; c != nil { // gaps tend to be among the oldest events, which it counts last
		hides := func(g event.Gap) bool { return !g.To.Before(w.job.Filter.From) && c.hiddenBy(g) }
		n.AlreadySent, n.MayRepeat = c.alreadySent, n.MayRepeat || n.More && slices.ContainsFunc(w.historyGaps, hides)
	}
	if c := w.recovery; c != nil {
		n.Kinds = event.Recovery{Failed: total.failed, NeverSent: total.deliveries - total.failed}
		if n.Kinds.Waiting, err = c.waiting(o); err != nil {
			return n, err
		}
		n.Count, n.Earlier = n.Kinds.Total(), c.earlier
	}
	return n, nil
}

// RunReplays runs the replay jobs of an event group that need the history, until ctx ends. It is a duty of the
// group's leader.
func (s *Service) RunReplays(ctx context.Context, group int, log hclog.Logger) {
	var walks sync.WaitGroup
	defer walks.Wait()
	var running map[[2]string]context.CancelFunc // by account and id
	for ok := true; ok; ok = job.Sleep(ctx, walkInterval) {
		ended := running
		running = map[[2]string]context.CancelFunc{}
		for _, job := range s.o.Outbox.Store(group).RunningReplays() {
			if !job.Filter.Walks() && job.Tally != event.TallyDue || s.whyWait(group, &job) != "" { // it goes on from its position
				continue
			}
			k := [2]string{job.Account, job.ID}
			if running[k] = ended[k]; running[k] == nil {
				jobCtx, cancel := context.WithCancel(ctx)
				running[k] = cancel
				walks.Go(func() { s.drive(jobCtx, group, job, log) })
			}
			delete(ended, k)
		}
		for _, cancel := range ended {
			cancel()
		}
	}
}

// drive runs a job to its end; after an error again from its replicated position.
func (s *Service) drive(ctx context.Context, group int, job event.ReplayJob, log hclog.Logger) {
	for logged := false; ; logged = true {
		r := runner{walk: s.newWalk(group, job)}
		r.grace, r.slot.onWait = absenceGrace, r.publishWait
		if job.Filter.Walks() {
			r.at = s.o.Outbox.Store(group).ReplayPosition(job.Account, job.ID)
		}
		err := r.run(ctx)
		if why, _ := s.whyStop(&job); err != nil && why != "" { // else the error stands
			err = r.propose(ctx, &outbox.Resend{Step: outbox.Step{To: r.at, Stop: why}})
		}
		if err == nil || !r.slot.sleep(ctx, waitRetry, walkBackoff) {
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
	counting *survey
	passed   int // deliveries that the survey has counted in the stretches that were read
	left     int // deliveries; 0 while that is unknown
	pace     pace
	lanes    unpause.Lanes
	ahead    ahead
}

// step is what a job does at once: first the dead letters, then the copies.
type step struct {
	outbox.Resend
	dead     map[int][]string // by event group
	waiting  map[outbox.LaneKey][]string
	unwanted []outbox.Delivery // see action.unwanted
	bytes    int
	conflict bool   // the result of runner.hasConflict before the step's events were read
	wait     string // the reason to report if the first event does not fit
}

func (r *runner) run(ctx context.Context) error {
	defer r.slot.release()
	if err := cmp.Or(r.running(), r.begin(ctx)); err != nil {
		return err
	}
	now, err := r.s.o.Outbox.Store(r.group).ReplayJob(r.job.Account, r.job.ID)
	if err == nil {
		r.left = now.Total - now.Replayed
		err = r.release(ctx)
	}
	r.counting = r.survey(r.job.Filter.Walks())
	last := step{Resend: outbox.Resend{Step: outbox.Step{Done: true}}}
	for found := []match(nil); err == nil; {
		switch s := r.counting; {
		case r.job.Filter.Walks() && len(s.ready)+len(found) > 0:
			found, err = r.advance(ctx, found)
		case !s.done():
			err = s.next(ctx)
		default:
			if !r.job.Filter.Walks() { // its dead letters are replayed, and this is the tally of those that were gone
				last.Step.Skipped = s.total.skipped
				last.Step.Skipped.Deleted = max(s.total.skipped.Deleted, r.job.Skipped.Deleted) // it may have dropped them
			}
			r.left, last.Step.To = 0, r.at
			return r.commit(ctx, &last)
		}
	}
	return err
}

// countFor lets the survey go on for a time, and sleeps for the rest of that once it is done.
func (r *runner) countFor(ctx context.Context, d time.Duration) error {
	end := time.Now().Add(d)
	for more := true; more && !r.counting.done(); more = time.Now().Before(end) {
		if err := r.counting.next(ctx); err != nil {
			return err
		}
	}
	r.slot.sleep(ctx, "", time.Until(end))
	return context.Cause(ctx)
}

// topUp appends the matches of the stretches that are counted to found, until that has n.
func (r *runner) topUp(ctx context.Context, found []match, n int) ([]match, error) {
	s := r.counting
	for ; len(found) < n && len(s.ready) > 0; s.ready = s.ready[1:] {
		more, err := r.read(ctx, s.ready[0])
		if err != nil {
			return nil, err
		}
		found, r.passed = append(found, more...), r.passed+s.ready[0].deliveries
	}
	if s.done() {
		r.left = s.total.deliveries - r.passed + deliveriesOf(found)
	}
	return found, nil
}

func deliveriesOf(found []match) (n int) {
	for i := range found {
		n += len(found[i].deliveryIDs)
	}
	return n
}

// advance makes one step, takes the time that the rate allows for it, and returns the
// remaining matches that it has read.
func (r *runner) advance(ctx context.Context, found []match) (rest []match, err error) {
	if found, err = r.topUp(ctx, found, 1); len(found) == 0 {
		return nil, err
	}
	size, err := r.awaitTurn(ctx, found[0].batches)
	began := time.Now()
	if err == nil {
		found, err = r.topUp(ctx, found, size)
	}
	if err := cmp.Or(err, r.slot.acquire(ctx)); err != nil {
		return nil, err
	}
	x := step{dead: map[int][]string{}, waiting: map[outbox.LaneKey][]string{}, conflict: r.hasConflict(), wait: waitOrder}
	x.Erasures = r.s.o.Outbox.ErasuresOf(r.job.Account)[r.group]
	switch rest, err = r.fillStep(ctx, &x, found, size); {
	case err != nil:
		return nil, err
	case len(rest) == len(found):
		r.slot.reportWait(ctx, x.wait)
		return found, r.countFor(ctx, walkInterval)
	case len(x.Events) > 0 && r.s.o.Room(r.job.Account) != nil:
		return found, r.awaitBacklog(ctx)
	case len(x.Events) > 0 && x.Erasures != r.s.o.Outbox.ErasuresOf(r.job.Account)[r.group]:
		return found, nil // even a command that is refused puts its payloads into the log
	}
	r.left -= deliveriesOf(found[:len(found)-len(rest)])
	if err := r.commit(ctx, &x); err != nil {
		return nil, err
	}
	took := time.Since(began)
	pause := time.Duration(x.Step.Replayed)*time.Second/time.Duration(r.job.Rate) - took
	if !r.counting.done() { // half of the time is for counting
		pause = max(pause, took)
	}
	return rest, r.countFor(ctx, pause)
}

// fillStep adds the first matches to a step, until that has size deliveries, and returns the others.
func (r *runner) fillStep(ctx context.Context, x *step, found []match, size int) (rest []match, err error) {
	var records []event.Record // of the first of rest
	n := firstRead
	for rest = found; len(rest) > 0 && x.Step.Replayed < size && x.bytes < maxStepBytes; rest, records = rest[1:], records[1:] {
		if len(records) == 0 {
			if records, err = r.events(ctx, rest[:min(n, len(rest), size-x.Step.Replayed)]); err != nil {
				return nil, err
			}
			n = min(2*n, walkPage)
		}
		if fits, err := r.fill(ctx, x, &rest[0], records[0]); !fits || err != nil {
			return rest, err
		}
		x.Step.To = rest[0].place
		x.Step.Skipped.Add(rest[0].skipped)
	}
	return rest, nil
}

// fill adds the deliveries of a match, whose event is rec, to a step. It reports false if they would overtake the
// deliveries of older events.
func (r *runner) fill(ctx context.Context, x *step, m *match, rec event.Record) (fits bool, err error) {
	if len(m.deliveryIDs) == 0 {
		return true, nil
	}
	if rec.Channel != "" && !rec.Erased && lacksPayload(&rec) {
		if rec, err = r.event(ctx, m.ref()); err != nil {
			return false, err
		}
	}
	if rec.Channel == "" { // it has left the history since its page was read
		for range m.deliveryIDs {
			r.skip(&event.Record{AcceptedAt: m.place.AcceptedAt}, &x.Step.Skipped)
		}
		return true, nil
	}
	if r.recovery != nil {
		return r.addMissed(ctx, x, &rec)
	}
	ds := slices.DeleteFunc(slices.Clone(rec.Deliveries), func(d event.Delivery) bool {
		return !slices.Contains(m.deliveryIDs, d.DeliveryID) || redelivered(&rec, &d)
	})
	if x.conflict && slices.ContainsFunc(ds, func(d event.Delivery) bool { return d.Status == event.StatusDead && !r.revives(d) }) {
		x.wait = waitConflict
		return false, nil
	}
	if len(x.Events) > 0 && slices.ContainsFunc(ds, r.revives) {
		return false, nil // it would overtake the copies
	}
	if overtakes, err := r.overtakes(&rec, ds); overtakes || err != nil {
		return false, err
	}
	if r.catchUp != nil {
		e, err := r.catchUp.missed(ctx, &r.walk, &rec, &x.Step.Skipped)
		r.addNew(x, &e)
		return true, err
	}
	return true, r.add(ctx, x, &rec, ds)
}

// revives reports whether a delivery is a dead letter that the outbox still has.
func (r *runner) revives(d event.Delivery) bool {
	if d.Status != event.StatusDead {
		return false
	}
	_, held, err := r.s.o.Outbox.Delivery(r.job.Account, d.DeliveryID)
	return held || err != nil // add reports the error
}

// awaitBacklog returns when the account's backlog may grow again.
func (r *runner) awaitBacklog(ctx context.Context) error {
	for r.slot.sleep(ctx, waitBacklog, walkBackoff) {
		if err := r.running(); err != nil || r.s.o.Room(r.job.Account) == nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// publishWait replicates the reason why the job waits, so that every node can show it. Errors are ignored: the job
// waits either way.
func (r *runner) publishWait(ctx context.Context, why string) {
	job, err := r.s.o.Outbox.Store(r.group).ReplayJob(r.job.Account, r.job.ID)
	if err != nil || job.State != event.ReplayRunning || job.WaitReason == why || ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	_, _ = r.s.propose(ctx, r.group, &outbox.Resend{At: r.s.o.Now(), Account: r.job.Account, Step: outbox.Step{JobID: r.job.ID, From: r.at, Wait: why}})
}

// add puts deliveries of an event into a step, each as it is now.
func (r *runner) add(ctx context.Context, x *step, rec *event.Record, ds []event.Delivery) error {
	e := r.s.resentEvent(rec)
	for i := range ds {
		d := &ds[i]
		held, ok, err := r.s.o.Outbox.Delivery(rec.Account, d.DeliveryID)
		withheld := ""
		if err == nil {
			withheld, err = r.s.withheld(ctx, rec, d)
		}
		switch {
		case err != nil:
			return err
		case ok && r.s.o.Deliveries.Orphaned(&held) != "": // since its page was read
			r.skipDeleted(rec, d, &x.Step.Skipped)
			continue
		case withheld != "":
			x.Step.Skipped.Filtered++
			continue
		case sentSince(d, r.job.CreatedAt): // for example in the request of another
		case ok && held.Status == event.StatusDead:
			x.dead[held.Group] = append(x.dead[held.Group], held.ID)
		case ok && !d.Status.Final():
			k := heldLane(&held)
			x.waiting[k] = append(x.waiting[k], held.ID)
		case !d.Status.Final() || !d.SelectedBy(r.job.Filter.Status):
			continue // it was delivered meanwhile
		default:
			if err := r.s.addCopy(&e, rec, d); model.CodeOf(err) == model.CodeConflict {
				if err := r.skipDelivery(rec, d, &x.Step.Skipped); err != nil {
					return err
				}
				continue
			} else if err != nil {
				return err
			}
		}
		x.Step.Replayed++
		if ok {
			r.lanes.Note(heldLane(&held), held.ID)
		}
	}
	if len(e.Copies) > 0 {
		x.Events, x.bytes = append(x.Events, e), x.bytes+len(e.Event.Payload)
	}
	return nil
}

// sentSince reports whether a delivery has had an attempt after the log time at. The delivery's end, which is a
// log time too, overrules an attempt dated by a clock that was ahead.
func sentSince(d *event.Delivery, at time.Time) bool {
	n := len(d.Attempts)
	return n > 0 && d.Attempts[n-1].At.After(at) && (d.Held || d.EndedAt.IsZero() || d.EndedAt.After(at))
}

// addNew adds an event with its new delivery to a step. It reports false if the event needs no delivery or has no
// payload.
func (r *runner) addNew(x *step, e *outbox.ResentEvent) bool {
	switch {
	case len(e.Copies) == 0:
		return false
	case len(e.Event.Payload) == 0:
		r.skip(&event.Record{AcceptedAt: e.AcceptedAt}, &x.Step.Skipped)
		return false
	}
	x.Events, x.bytes, x.CatchUp = append(x.Events, *e), x.bytes+len(e.Event.Payload), r.s.o.IdempotencyWindow
	x.Step.Replayed++
	return true
}

// running returns an error if the job has ended, or must.
func (r *runner) running() error {
	why, err := r.s.whyStop(&r.job)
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
			answer, err := s.propose(ctx, group, &outbox.Revive{At: s.o.Now(), Account: account, IDs: ids})
			if err == nil && r.recovery != nil {
				err = x.countRevived(answer)
			}
			if err != nil {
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
	for i := range x.Events {
		for _, c := range x.Events[i].Copies {
			r.lanes.Note(laneOf(account, &c.Target), c.Target.DeliveryID)
		}
	}
	r.lanes.Wake(ctx, s.o.Outbox, s.o.Now)
	return r.dropUnwanted(ctx, x)
}

// propose completes the last command of a step, and moves the job's position.
func (r *runner) propose(ctx context.Context, c *outbox.Resend) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	c.Step.Skipped, c.Step.MayRepeat = r.storable(c.Step.Skipped), r.mayRepeat
	c.At, c.Account = r.s.o.Now(), r.job.Account
	c.Step.JobID, c.Step.From, c.Step.Left, c.Step.Incomplete = r.job.ID, r.at, max(0, r.left), r.lacks.Incomplete
	c.Step.Gaps = r.lacks.Gaps
	if _, err := r.s.propose(ctx, r.group, c); err != nil {
		return err
	}
	r.at = c.Step.To
	return nil
}
