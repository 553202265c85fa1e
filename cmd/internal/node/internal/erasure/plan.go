package erasure

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// never stands for the end of a deleted account's events.
var never = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// stage is how far this node is with a task.
type stage int

const (
	stageOutbox  stage = iota // its events are to be removed from the outboxes
	stageHistory              // and then from the history
	stageFiles                // what is left of them is in raft logs and free pages
)

// task is an unfinished job.
type task struct {
	order time.Time
	of    string
	rule  *event.Erasure // nil: its term is gone, or cannot be decrypted
	// locked is its job while the term may yet be decrypted, and why says what is in the way.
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

// batch is some tasks, with the rules of those that have one.
type batch struct {
	tasks []*task
	rules []*event.Erasure
	ruled []*task // by the index of a rule
}

func (b *batch) add(t *task) {
	if b.tasks = append(b.tasks, t); t.rule != nil {
		b.rules, b.ruled = append(b.rules, t.rule), append(b.ruled, t)
	}
}

func (b *batch) count(rule int, ref event.Ref) { b.ruled[rule].count(ref) }

// account is the tasks of one.
type account struct {
	batch
	selection *event.Selection
	locked    bool
}

// plan is the work that one state of the configuration asks for. It does not change.
type plan struct {
	fsm.ErasureState
	ahead map[string]time.Time // see fsm.ErasureWork

	// In their order: the jobs whose events some member has yet to erase, and the others.
	batch
	erased   []*task
	accounts map[string]*account // of tasks
	locked   error               // why the term of one is not known yet
}

// planner keeps the plan up to date with this node's configuration.
type planner struct {
	o     *Options
	mu    sync.Mutex // one update at a time
	plan  atomic.Pointer[plan]
	index atomic.Uint64 // of the configuration, plus one: the plan is at least as new
}

// now returns the plan for all that this node has applied. It reads nothing unless the
// configuration has changed.
func (pl *planner) now() (*plan, error) {
	if pl.index.Load() == pl.o.Jobs.Index()+1 {
		return pl.plan.Load(), nil
	}
	return pl.refresh()
}

// refresh is apart from now because of its large frame, for which the stack of each connection
// would have to grow.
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
	if work.ErasureState != old.ErasureState || !maps.EqualFunc(work.Ahead, old.ahead, time.Time.Equal) || old != pl.plan.Load() {
		tasks := slices.DeleteFunc(slices.Concat(old.tasks, old.erased), func(t *task) bool {
			_, unfinished := slices.BinarySearchFunc(work.Orders, t.order, time.Time.Compare)
			return !unfinished
		})
		for _, x := range work.New {
			tasks = append(tasks, pl.open(x, false))
		}
		pl.plan.Store(pl.arrange(work.ErasureState, work.Ahead, tasks))
	}
	pl.index.Store(index)
	return pl.plan.Load(), nil
}

// arrange makes the next plan. The caller holds mu.
func (pl *planner) arrange(state fsm.ErasureState, ahead map[string]time.Time, tasks []*task) *plan {
	p := &plan{ErasureState: state, ahead: ahead, accounts: map[string]*account{}}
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
		if a.add(t); t.locked != nil {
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

// open decrypts the term of a job. One that no key opens must not hold up the jobs behind it.
func (pl *planner) open(x model.Erasure, keysReady bool) *task {
	t := &task{order: x.Order, of: x.Of}
	if x.Erased {
		return t
	}
	var term model.Secret
	var err error
	if x.Kind == model.ErasureOfSearch {
		// The operator can add a master key, and one that is not checked yet may be the wrong one.
		if term, err = pl.o.Jobs.Term(x); errors.Is(err, seal.ErrUnknownKey) || err != nil && !keysReady {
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

// unlock tries the terms again that could not be decrypted.
func (pl *planner) unlock(keysReady bool) *plan {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	p := pl.plan.Load()
	tasks := slices.Concat(p.tasks, p.erased)
	for i, t := range tasks {
		if t.locked != nil {
			tasks[i] = pl.open(*t.locked, keysReady)
		}
	}
	p = pl.arrange(p.ErasureState, p.ahead, tasks)
	pl.plan.Store(p)
	return p
}

// Selects is an outbox.Running. It counts the event, which the dispatcher may drop before a
// worker has come to it.
//
// INV erasure-in-effect-when-applied: it knows every erasure that this node has applied.
func (pl *planner) Selects(e *event.Event, acceptedAt time.Time) (bool, error) {
	p, err := pl.now()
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

// reach returns the order up to which all tasks are done, and the later ones up to which those of
// single accounts are, of the first fsm.MaxErasureStep.
func (p *plan) reach(done func(*task) bool) (all time.Time, ahead map[string]time.Time) {
	all, ahead = p.Newest, map[string]time.Time{}
	behind := map[string]bool{}
	for _, t := range p.tasks {
		switch {
		case behind[t.of]:
		case !done(t):
			if behind[t.of] = true; len(behind) == 1 {
				all = t.order.Add(-time.Millisecond)
			}
		case len(behind) > 0:
			mark(ahead, t)
		}
	}
	return all, ahead
}

func mark(ahead map[string]time.Time, t *task) {
	if _, has := ahead[t.of]; has || len(ahead) < fsm.MaxErasureStep {
		ahead[t.of] = t.order
	}
}
