package erasure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/cmd/internal/node/internal/job"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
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
	// maxSweepPause is the longest pause between two looks for the history of deleted accounts.
	maxSweepPause = time.Hour
	// maxReportBytes is how many bytes of tallies end a report.
	maxReportBytes = 4 << 20
)

// never stands for the end of a deleted account's events.
var never = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// task is a job whose events some member has yet to erase.
type task struct {
	order time.Time
	rule  *event.Erasure // nil: its term cannot be decrypted
	found tally          // guarded by Worker.mu
}

// plan is the work that one state of the configuration asks for. It does not change.
type plan struct {
	fsm.ErasureState
	tasks []*task // in their order
}

// Worker works off the erasures on one node. It keeps its progress in memory only: every step
// can be repeated, and a node that was replaced or rolled back cannot claim an earlier one's.
type Worker struct {
	o          *Options
	planning   sync.Mutex
	plan       atomic.Pointer[plan]
	wasCurrent atomic.Bool // the node has had the leader's state since it started

	mu       sync.Mutex
	dropped  time.Time // the order up to which the outboxes are erased
	progress model.ErasureProgress
	problems [loops]string
}

// The loops of a worker. Pending deliveries must not wait for a long rewrite of the history.
const (
	loopOutbox = iota
	loopFiles
	loops
)

func newWorker(o *Options) *Worker {
	w := &Worker{o: o, progress: model.ErasureProgress{Node: o.Cluster.NodeID()}}
	w.plan.Store(&plan{})
	return w
}

// Run works until ctx ends.
func (w *Worker) Run(ctx context.Context) error {
	var all sync.WaitGroup
	all.Go(func() { w.repeat(ctx, loopOutbox, w.dropPending) })
	retained := time.Now()
	all.Go(func() {
		w.repeat(ctx, loopFiles, func(ctx context.Context, p *plan) error { return w.cleanFiles(ctx, p, &retained) })
	})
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

// repeat calls step with the current plan, and logs each problem once.
func (w *Worker) repeat(ctx context.Context, loop int, step func(context.Context, *plan) error) {
	for pause := time.Duration(0); job.Sleep(ctx, pause); {
		p, err := w.current(ctx)
		if err == nil {
			err = step(ctx, p)
		}
		now, _ := errors.AsType[stepError](err)
		w.mu.Lock()
		before := w.problems[loop]
		w.problems[loop] = now.step
		w.mu.Unlock()
		if now.step != "" && now.step != before && ctx.Err() == nil {
			w.o.Logger.Warn("an erasure is delayed, because this node "+now.step, "error", now.err)
		}
		if pause = checkEvery; err != nil {
			pause = retryAfter
		}
	}
}

// current returns the plan for the configuration that this node has, once its history hides
// what the plan covers.
func (w *Worker) current(ctx context.Context) (*plan, error) {
	if w.o.Cluster.Fresh() {
		w.wasCurrent.Store(true)
	}
	state, err := w.o.Jobs.State()
	if p := w.plan.Load(); err != nil || p.ErasureState == state {
		return p, err
	}
	w.planning.Lock()
	defer w.planning.Unlock()
	old := w.plan.Load()
	jobs, state, err := w.o.Jobs.Unfinished()
	if err != nil || old.ErasureState == state {
		return old, err
	}
	p := &plan{ErasureState: state}
	for _, x := range jobs {
		if x.Erased {
			continue
		}
		if i, known := slices.BinarySearchFunc(old.tasks, x.Order, byOrder); known {
			p.tasks = append(p.tasks, old.tasks[i])
			continue
		}
		t, err := w.newTask(ctx, x)
		if err != nil {
			return old, failed("cannot decrypt search terms", err)
		}
		p.tasks = append(p.tasks, t)
	}
	rules, _ := rulesOf(p.tasks)
	for _, h := range w.o.Histories {
		if err := h.DropUnerased(p.Erased); err != nil {
			return old, failed("cannot remove outdated history", err)
		}
		h.Hide(p.Newest, rules)
	}
	w.plan.Store(p)
	return p, nil
}

func byOrder(t *task, order time.Time) int { return t.order.Compare(order) }

// newTask opens the term of a job. One that no key opens must not hold up the jobs behind it.
func (w *Worker) newTask(ctx context.Context, x model.Erasure) (*task, error) {
	t := &task{order: x.Order}
	var term model.Secret
	var err error
	if x.Kind == model.ErasureOfSearch {
		// The operator can add a master key, and one that is not checked yet may be the wrong one.
		if term, err = w.o.Jobs.Term(x); errors.Is(err, seal.ErrUnknownKey) || err != nil && w.o.KeysReady(ctx) != nil {
			return nil, err
		}
	}
	if x.Before.IsZero() {
		x.Before = never
	}
	if err == nil {
		t.rule, err = event.NewErasure(x.Of, x.Before, x.EventID, term.Reveal())
	}
	if err != nil {
		w.o.Logger.Error("an erasure fails, because its search term cannot be decrypted", "account", x.Account, "erasure", x.ID, "error", err)
	}
	return t, nil
}

// rulesOf returns the rules of tasks, and the task of each.
func rulesOf(tasks []*task) (rules []*event.Erasure, of []*task) {
	for _, t := range tasks {
		if t.rule != nil {
			rules, of = append(rules, t.rule), append(of, t)
		}
	}
	return rules, of
}

func (w *Worker) counting(of []*task) func(int, event.Ref) {
	return func(x int, ref event.Ref) {
		w.mu.Lock()
		defer w.mu.Unlock()
		of[x].found.add(ref)
	}
}

func (p *plan) after(order time.Time) []*task {
	i, _ := slices.BinarySearchFunc(p.tasks, order.Add(time.Nanosecond), byOrder)
	return p.tasks[i:]
}

func (w *Worker) done() (dropped time.Time, progress model.ErasureProgress) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.dropped, w.progress
}

func (w *Worker) reached(mark *time.Time, order time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	*mark = order
}

// dropPending erases pending deliveries and dead letters.
func (w *Worker) dropPending(ctx context.Context, p *plan) error {
	dropped, _ := w.done()
	if !p.Newest.After(dropped) {
		return nil
	}
	if rules, of := rulesOf(p.after(dropped)); len(rules) > 0 {
		if err := w.o.Replicas.Erase(ctx, rules, w.counting(of)); err != nil {
			return failed("cannot erase pending deliveries and dead letters", err)
		}
	}
	w.reached(&w.dropped, p.Newest)
	return nil
}

// cleanFiles does both stages in one round, for all jobs that are ready for them.
//
// INV erasure-clean-after-all: the files of event groups are cleaned again when all members have
// erased, because until then one of them could resend a payload from its history.
func (w *Worker) cleanFiles(ctx context.Context, p *plan, retained *time.Time) error {
	dropped, progress := w.done()
	// Without a new job the history is told too, so that it accepts copies.
	first := dropped.After(progress.Erased) && !dropped.After(p.Newest)
	tasks := p.after(progress.Erased)
	tasks = tasks[:len(tasks)-min(len(tasks), len(p.after(dropped)))]
	if first {
		rules, of := rulesOf(tasks)
		for _, h := range w.o.Histories {
			if err := h.Erase(ctx, dropped, rules, w.counting(of)); err != nil {
				return failed("cannot rewrite its history", err)
			}
		}
	}
	second := p.Unfinished > len(p.tasks) && p.Erased.After(progress.Cleaned)
	cleans := first && len(tasks) > 0 || second
	if cleans {
		if err := w.o.RemoveOldFiles(); err != nil {
			return failed("cannot remove old copies of its files", err)
		}
	}
	if cleans || p.Retention && time.Since(*retained) >= retentionEvery {
		if err := w.o.Replicas.CleanEvents(ctx); err != nil {
			return failed("cannot clean the files of its event groups", err)
		}
		*retained = time.Now()
	}
	if first {
		w.reached(&w.progress.Erased, dropped)
	}
	if second {
		if err := w.o.Replicas.CleanConfig(ctx); err != nil {
			return failed("cannot clean the files of its configuration", err)
		}
		w.reached(&w.progress.Cleaned, p.Erased)
	}
	if cleans {
		job.Sleep(ctx, cleanPause)
	}
	return nil
}

// sweep starts the jobs of accounts that were deleted below feature level three. The history
// says which there are. It may still be migrating at first, so the pauses grow.
func (w *Worker) sweep(ctx context.Context) {
	for pause := time.Second; job.Sleep(ctx, pause); {
		if !w.o.Jobs.AnyDeleted() || !w.o.Cluster.Fresh() {
			continue
		}
		var names []string
		for _, h := range w.o.Histories {
			names = append(names, h.Accounts()...)
		}
		switch err := w.o.Jobs.EraseDeleted(ctx, names); {
		case err == nil:
			pause = min(2*pause, maxSweepPause)
		case !job.Transient(err) && ctx.Err() == nil:
			w.o.Logger.Warn("cannot start the erasures of deleted accounts", "error", err)
		}
	}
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

// report has the tallies of the jobs after an order, and claims no progress beyond them.
func (w *Worker) report(after time.Time) report {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := report{ErasureProgress: w.progress}
	if step := cmp.Or(w.problems[:]...); step != "" {
		r.Problem = step + ": see its log"
	}
	size := 0
	for _, t := range w.plan.Load().after(after) {
		if t.order.After(r.Erased) {
			break
		}
		if f := (found{t.order, t.found.encode(), t.rule == nil}); len(f.Tally) > 0 || f.Unreadable {
			r.Found = append(r.Found, f)
			if size += len(f.Tally); size >= maxReportBytes {
				r.Erased = t.order
			}
		}
	}
	return r
}
