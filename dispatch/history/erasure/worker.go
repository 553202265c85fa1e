package erasure

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// checkEvery is how often a node looks for work, which reads a few rows.
	checkEvery = 200 * time.Millisecond
	// retryAfter is the pause after a step has failed.
	retryAfter = 2 * time.Second
	// cleanPause is the least time between two rounds that clean files. The jobs that arrive
	// meanwhile share the next one.
	cleanPause = time.Second
	// retentionEvery is how often the files of event groups are cleaned while an account has a
	// payload retention.
	retentionEvery = 10 * time.Minute
	// maxReportBytes is how many bytes of tallies end a report.
	maxReportBytes = 4 << 20
	// maxDropping limits the number of accounts whose events are removed from the outboxes at a time.
	maxDropping = 64
)

// Worker works off the erasures on one node. It keeps its progress in memory only: every step
// can be repeated, and a node that was replaced or rolled back cannot claim an earlier one's.
type Worker struct {
	planner
	wasCurrent atomic.Bool          // the node has had the leader's state since it started
	applying   chan struct{}        // a lock for applyPlan
	applied    atomic.Pointer[plan] // the last plan that applyPlan gave to the history logs
	dropping   *model.Turns

	mu       sync.Mutex
	progress model.ErasureProgress // its Ahead is replaced, never modified
	busy     map[lane]bool
	problems map[lane]string
}

// lane identifies one stage of one account's erasures. Lanes run independently, because pending deliveries must
// not wait for a long rewrite of the history, nor one account for another. A single lane cleans the files for all
// accounts.
//
// INV erasure-accounts-apart: a job waits for no job of another account.
type lane struct {
	of    string
	stage stage
}

func newWorker(o *Options) *Worker {
	w := &Worker{
		planner: planner{o: o}, applying: make(chan struct{}, 1), dropping: model.NewTurns(maxDropping),
		progress: model.ErasureProgress{Node: o.Cluster.NodeID()}, busy: map[lane]bool{}, problems: map[lane]string{},
	}
	w.plan.Store(&plan{})
	w.applied.Store(w.plan.Load())
	return w
}

// Run works until ctx ends.
func (w *Worker) Run(ctx context.Context) error {
	var all sync.WaitGroup
	all.Go(func() {
		w.repeat(ctx, lane{}, func(ctx context.Context, p *plan) error { w.assign(ctx, p, &all); return nil })
	})
	all.Go(func() { w.repeat(ctx, lane{stage: stageFiles}, (&cleaner{Worker: w}).round) })
	w.sweep(ctx)
	all.Wait()
	return nil
}

// stepError is a failed step. Only its name is shown in the API, whose callers may be customers.
type stepError struct {
	step string
	err  error
}

func (p stepError) Error() string { return fmt.Sprintf("%s: %v", p.step, p.err) }

func failed(step string, err error) error {
	if err == nil {
		return nil
	}
	return stepError{step, err}
}

// repeat calls step with the current plan every checkEvery, until ctx ends.
func (w *Worker) repeat(ctx context.Context, l lane, step func(context.Context, *plan) error) {
	for pause := time.Duration(0); job.Sleep(ctx, pause); pause = checkEvery {
		p, err := w.current(ctx)
		if err == nil {
			err = step(ctx, p)
		}
		w.noteProblem(ctx, l, err)
	}
}

// noteProblem stores the error of a lane for the progress report, and logs it if it is new. After an error it
// sleeps for retryAfter.
func (w *Worker) noteProblem(ctx context.Context, l lane, err error) {
	now, _ := errors.AsType[stepError](err)
	w.mu.Lock()
	news := now.step != "" && !slices.Contains(slices.Collect(maps.Values(w.problems)), now.step)
	w.problems[l] = now.step
	if now.step == "" {
		delete(w.problems, l)
	}
	w.mu.Unlock()
	if news && ctx.Err() == nil {
		w.o.Logger.Warn("an erasure is delayed, because this node "+now.step, "error", now.err)
	}
	if err != nil {
		job.Sleep(ctx, retryAfter)
	}
}

// current returns the plan for this node's configuration, after making sure that the history logs hide the events
// that the plan selects.
func (w *Worker) current(ctx context.Context) (*plan, error) {
	if w.o.Cluster.Fresh() {
		w.wasCurrent.Store(true)
	}
	p, err := w.latest()
	if err == nil && p.locked != nil {
		p = w.retryDecryption(w.o.KeysReady(ctx) == nil)
		err = failed("cannot decrypt search terms", p.locked)
	}
	if err != nil || p == w.applied.Load() {
		return p, err
	}
	return w.applyPlan(ctx)
}

// applyPlan makes the history logs hide the events that the latest plan selects, and has the live tail and the
// incidents forget the accounts with new jobs. Unlike the dispatcher and queries, these parts do not call Selects.
func (w *Worker) applyPlan(ctx context.Context) (*plan, error) {
	w.applying <- struct{}{}
	defer func() { <-w.applying }()
	p, old := w.plan.Load(), w.applied.Load()
	if p == old || p.locked != nil {
		return p, failed("cannot decrypt search terms", p.locked)
	}
	for _, h := range w.o.Histories {
		h.Hide(p.Newest, p.rules)
		if err := h.DropMissed(p.Erased, p.ahead); err != nil {
			return p, failed("cannot remove outdated history", err)
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTimeout)
	defer cancel()
	for of, a := range p.accounts {
		if a.tasks[len(a.tasks)-1].order.After(old.Newest) {
			_ = w.o.Replicas.Forget(ctx, of) // the dispatcher is not running, or Replicas.Erase does it
		}
	}
	w.applied.Store(p)
	return p, nil
}

// assign starts a goroutine for each idle lane that has tasks.
func (w *Worker) assign(ctx context.Context, p *plan, all *sync.WaitGroup) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.problems, func(l lane, _ string) bool { return l.of != "" && p.accounts[l.of] == nil })
	for of, a := range p.accounts {
		for _, l := range [...]lane{{of, stageOutbox}, {of, stageHistory}} {
			var b batch
			for _, t := range a.tasks {
				if !w.busy[l] && t.at() == l.stage {
					b.add(t)
				}
			}
			if len(b.tasks) == 0 {
				continue
			}
			w.busy[l] = true
			all.Go(func() {
				w.noteProblem(ctx, l, w.work(ctx, p, l, &b))
				w.mu.Lock()
				defer w.mu.Unlock()
				delete(w.busy, l)
			})
		}
	}
}

// work runs a lane's stage for the tasks in b, and advances them to the next stage.
func (w *Worker) work(ctx context.Context, p *plan, l lane, b *batch) (err error) {
	switch {
	case len(b.rules) == 0:
	case l.stage == stageOutbox:
		err = failed("cannot erase pending deliveries and dead letters", w.dropPending(ctx, l.of, b))
	default:
		last := b.tasks[len(b.tasks)-1].order
		upto, _ := p.doneUpTo(func(t *task) bool { return t.at() == stageFiles || t.of == l.of && !t.order.After(last) })
		for i := 0; i < len(w.o.Histories) && err == nil; i++ {
			err = failed("cannot rewrite its history", w.o.Histories[i].Erase(ctx, upto, b.rules, b.count))
		}
	}
	if err != nil {
		return err
	}
	w.mu.Lock() // so that assign sees all or none
	defer w.mu.Unlock()
	for _, t := range b.tasks {
		t.advance()
	}
	return nil
}

func (w *Worker) dropPending(ctx context.Context, of string, b *batch) error {
	if err := w.dropping.Take(ctx, of); err != nil {
		return err
	}
	defer w.dropping.Give()
	return w.o.Replicas.Erase(ctx, b.rules, b.count)
}

// cleaner is the lane that overwrites deleted data in raft logs, snapshots and free pages.
type cleaner struct {
	*Worker
	retains  bool      // an account has had a payload retention since the last cleaning
	retained time.Time // when the last cleaning began
}

// round cleans the files once for all jobs that are ready: those that this node has erased, and those that all
// members have erased.
//
// INV erasure-clean-after-all: the files of event groups are cleaned again when all members have
// erased, because until then one of them could resend a payload from its history.
func (c *cleaner) round(ctx context.Context, p *plan) error {
	was := c.reached()
	next, ahead := was, model.ErasuresAhead{Cleaned: map[string]time.Time{}}
	next.Erased, ahead.Erased = p.doneUpTo(func(t *task) bool { return t.at() == stageFiles })
	next.Cleaned, next.Ahead = p.Erased, &ahead
	for _, t := range p.erased {
		if t.order.After(p.Erased) {
			markAhead(ahead.Cleaned, t)
		}
	}
	// Without a new job the history is told too, so that it accepts copies.
	if !sameProgress(was, next) {
		for _, h := range c.o.Histories {
			if err := h.Erased(next.Erased, ahead.Erased); err != nil {
				return failed("cannot rewrite its history", err)
			}
		}
	}
	first, second := advances(p.tasks, false, was, next), advances(p.erased, true, was, next)
	if err := c.clean(ctx, p, first || second); err != nil {
		return err
	}
	if second {
		if err := c.o.Replicas.CleanConfig(ctx); err != nil {
			return failed("cannot clean the files of its configuration", err)
		}
	}
	c.mu.Lock()
	c.progress = next
	c.mu.Unlock()
	if first || second {
		job.Sleep(ctx, cleanPause)
	}
	return nil
}

// advances reports whether one of the tasks waits for this node at the progress was, and no longer at the progress
// next. erased says whether all members have erased the tasks' events.
func advances(tasks []*task, erased bool, was, next model.ErasureProgress) bool {
	return slices.ContainsFunc(tasks, func(t *task) bool {
		x := model.Erasure{Of: t.of, Order: t.order, Erased: erased}
		return x.WaitsFor(was) && !x.WaitsFor(next)
	})
}

// clean cleans the files of the event groups if jobs is true, or if a payload retention requires it. A retention
// does so every retentionEvery, after a start, and once more when the last retention has ended.
func (c *cleaner) clean(ctx context.Context, p *plan, jobs bool) error {
	c.retains = c.retains || p.Retention
	if jobs {
		if err := c.o.RemoveOldFiles(); err != nil {
			return failed("cannot remove old copies of its files", err)
		}
	} else if !c.retains || p.Retention && time.Since(c.retained) < retentionEvery || !c.wasCurrent.Load() {
		return nil
	}
	began := time.Now()
	if err := c.o.Replicas.CleanEvents(ctx); err != nil {
		return failed("cannot clean the files of its event groups", err)
	}
	c.retains, c.retained = p.Retention, began
	return nil
}

func (w *Worker) reached() model.ErasureProgress {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.progress
}

// report is what a member tells the leader.
type report struct {
	model.ErasureProgress
	Found []found `json:"found,omitempty"`
}

// found is what a member has found for one job.
type found struct {
	Order      time.Time `json:"order"`
	Tally      []byte    `json:"tally,omitempty"`
	Unreadable bool      `json:"unreadable,omitempty"`
}

// accountKey returns the key under which the leader records how many of a node's tallies it has for an account
// that is ahead of the others. The key for all accounts is the node's id.
func accountKey(node, of string) string { return node + " " + of }

// report returns this node's progress with the tallies that the leader lacks according to heard. It claims no
// progress for jobs whose tallies do not fit into the report.
func (w *Worker) report(heard map[string]time.Time) report {
	r := report{ErasureProgress: w.reached()}
	w.mu.Lock()
	if len(w.problems) > 0 {
		r.Problem = slices.Min(slices.Collect(maps.Values(w.problems))) + ": see its log"
	}
	w.mu.Unlock()
	if a := r.Ahead; a != nil && len(a.Erased)+len(a.Cleaned) == 0 {
		r.Ahead = nil
	}
	size := 0
	for _, t := range w.plan.Load().tasks {
		if (model.Erasure{Of: t.of, Order: t.order}).WaitsFor(r.ErasureProgress) || !t.order.After(heard[r.Node]) || !t.order.After(heard[accountKey(r.Node, t.of)]) {
			continue
		}
		if f := (found{t.order, t.tally(), t.rule == nil}); len(f.Tally) > 0 || f.Unreadable {
			r.Found = append(r.Found, f)
			if size += len(f.Tally); size >= maxReportBytes {
				capErased(&r.ErasureProgress, t.order)
			}
		}
	}
	return r
}

// capErased lowers the progress p so that it reports no job after order as erased.
func capErased(p *model.ErasureProgress, order time.Time) {
	if p.Erased.After(order) {
		p.Erased = order
	}
	if p.Ahead == nil {
		return
	}
	p.Ahead = &model.ErasuresAhead{Erased: maps.Clone(p.Ahead.Erased), Cleaned: p.Ahead.Cleaned}
	for of, at := range p.Ahead.Erased {
		if at.After(order) {
			p.Ahead.Erased[of] = order
		}
	}
}
