package erasure

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// never is the cutoff for the erasure of a deleted account, which covers all its events.
var never = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// stage is the next step that this node must do for a task.
type stage int

const (
	stageOutbox  stage = iota // remove the events from the outboxes
	stageHistory              // remove the events from the history
	stageFiles                // overwrite their remains in raft logs and free pages
)

// task is this node's state of an unfinished erasure job.
type task struct {
	order time.Time
	of    string
	rule  *event.Erasure // nil if the search term is deleted or cannot be decrypted
	// locked is the job while its search term cannot be decrypted yet, and why is the error.
	locked *model.Erasure
	why    error

	mu    sync.Mutex
	stage stage
	found tally
}

func (t *task) count(ref event.Ref) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.found.add(ref)
}

func (t *task) at() stage {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stage
}

func (t *task) advance() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stage++
}

func (t *task) tally() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.found.encode()
}

// batch is a list of tasks, with the rules of the tasks that have a rule.
type batch struct {
	tasks []*task
	rules []*event.Erasure
	ruled []*task // the task of each rule, by the rule's index
}

func (b *batch) add(t *task) {
	b.tasks = append(b.tasks, t)
	if t.rule != nil {
		b.rules, b.ruled = append(b.rules, t.rule), append(b.ruled, t)
	}
}

func (b *batch) count(rule int, ref event.Ref) { b.ruled[rule].count(ref) }

// account holds the tasks of one account.
type account struct {
	batch
	selection *event.Selection
	locked    bool
}

// plan lists the unfinished erasure jobs in one state of the configuration. It is immutable.
type plan struct {
	State
	ahead map[string]time.Time // see Work

	// batch has the jobs whose events some member has yet to erase, and erased has the other jobs. Both are sorted by
	// Order.
	batch
	erased   []*task
	accounts map[string]*account // the tasks of batch, by account
	locked   error               // why the search term of some task cannot be decrypted yet
}

// planner keeps the plan up to date with this node's configuration.
type planner struct {
	o     *Options
	mu    sync.Mutex // one update at a time
	plan  atomic.Pointer[plan]
	index atomic.Uint64 // one more than a config index that the plan includes
}

// latest returns the plan for the configuration that this node has applied. It reads nothing unless the
// configuration has changed.
func (pl *planner) latest() (*plan, error) {
	if pl.index.Load() == pl.o.Jobs.Index()+1 {
		return pl.plan.Load(), nil
	}
	return pl.refresh()
}

// refresh rebuilds the plan from the configuration. It is separate from latest because of its large stack frame,
// for which the stack of each connection would have to grow.
func (pl *planner) refresh() (*plan, error) {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	old, index := pl.plan.Load(), pl.o.Jobs.Index()+1
	if pl.index.Load() == index {
		return old, nil
	}
	work, err := pl.o.Jobs.Work(old.Newest)
	if err == nil && work.Newest.Before(old.Newest) { // a snapshot has taken the state back
		old = &plan{}
		work, err = pl.o.Jobs.Work(old.Newest)
	}
	if err != nil {
		return old, err
	}
	if work.State != old.State || !maps.EqualFunc(work.Ahead, old.ahead, time.Time.Equal) || old != pl.plan.Load() {
		tasks := slices.DeleteFunc(slices.Concat(old.tasks, old.erased), func(t *task) bool {
			_, unfinished := slices.BinarySearchFunc(work.Orders, t.order, time.Time.Compare)
			return !unfinished
		})
		for _, x := range work.New {
			tasks = append(tasks, pl.newTask(x, false))
		}
		pl.plan.Store(pl.build(work.State, work.Ahead, tasks))
	}
	pl.index.Store(index)
	return pl.plan.Load(), nil
}

// build returns the plan for the given tasks. The caller holds mu.
func (pl *planner) build(state State, ahead map[string]time.Time, tasks []*task) *plan {
	p := &plan{State: state, ahead: ahead, accounts: map[string]*account{}}
	slices.SortFunc(tasks, func(a, b *task) int { return a.order.Compare(b.order) })
	for _, t := range tasks {
		if !t.order.After(p.Erased) || !t.order.After(ahead[t.of]) {
			p.erased = append(p.erased, &task{order: t.order, of: t.of}) // without its term
			continue
		}
		a := p.accounts[t.of]
		if a == nil {
			a = &account{}
			p.accounts[t.of] = a
		}
		p.add(t)
		a.add(t)
		if t.locked != nil {
			a.locked, p.locked = true, t.why
		}
	}
	old := pl.plan.Load().accounts
	for of, a := range p.accounts {
		if was := old[of]; was != nil && slices.Equal(was.tasks, a.tasks) {
			p.accounts[of] = was // with the index of its terms
		} else {
			a.selection = event.NewSelection(a.rules, pl.o.Held)
		}
	}
	return p
}

// newTask decrypts the search term of a job and returns its task. If the term can never be decrypted, the task has
// no rule, so that it does not hold up later jobs.
func (pl *planner) newTask(x model.Erasure, keysReady bool) *task {
	t := &task{order: x.Order, of: x.Of}
	if x.Erased {
		return t
	}
	var term model.Secret
	var err error
	if x.Kind == model.ErasureOfSearch {
		// The operator can add a master key, and one that is not checked yet may be the wrong one.
		if term, err = pl.o.Jobs.Term(x); pl.o.Jobs.LacksKey(err) || err != nil && !keysReady {
			t.locked, t.why = &x, err
			return t
		}
	}
	if x.Before.IsZero() {
		x.Before = never
	}
	if err == nil {
		t.rule, err = event.NewErasure(x.Of, x.Before, x.EventID, term.Reveal())
	}
	if err != nil {
		pl.o.Logger.Error("an erasure fails, because its search term cannot be decrypted", "account", x.Account, "erasure", x.ID, "error", err)
	}
	return t
}

// retryDecryption tries again to decrypt the terms of the locked tasks, and returns the new plan.
func (pl *planner) retryDecryption(keysReady bool) *plan {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	p := pl.plan.Load()
	tasks := slices.Concat(p.tasks, p.erased)
	for i, t := range tasks {
		if t.locked != nil {
			tasks[i] = pl.newTask(*t.locked, keysReady)
		}
	}
	p = pl.build(p.State, p.ahead, tasks)
	pl.plan.Store(p)
	return p
}

// Selects reports whether a running erasure selects an event; it is an outbox.Running. It also counts the event as
// erased, because the dispatcher may drop it before the worker reaches it.
//
// INV erasure-in-effect-when-applied: Selects knows every erasure that this node has applied.
func (pl *planner) Selects(e *event.Event, acceptedAt time.Time) (bool, error) {
	p, err := pl.latest()
	a := p.accounts[e.Account]
	switch {
	case err != nil:
		return false, err
	case a == nil:
		return false, nil
	}
	by, selected := a.selection.Selects(e, acceptedAt)
	if !selected && a.locked {
		return false, errBehind
	}
	for _, rule := range by {
		if !e.Erased {
			a.count(rule, event.Ref{AcceptedAt: acceptedAt, EventID: e.ID})
		}
	}
	return selected, nil
}

// doneUpTo returns the Order up to which all tasks are done. ahead has a later Order for each account that is
// further along, for at most maxStep accounts.
func (p *plan) doneUpTo(done func(*task) bool) (all time.Time, ahead map[string]time.Time) {
	all, ahead = p.Newest, map[string]time.Time{}
	behind := map[string]bool{}
	for _, t := range p.tasks {
		switch {
		case behind[t.of]:
		case !done(t):
			behind[t.of] = true
			if len(behind) == 1 {
				all = t.order.Add(-time.Millisecond)
			}
		case len(behind) > 0:
			markAhead(ahead, t)
		}
	}
	return all, ahead
}

func markAhead(ahead map[string]time.Time, t *task) {
	if _, has := ahead[t.of]; has || len(ahead) < maxStep {
		ahead[t.of] = t.order
	}
}
