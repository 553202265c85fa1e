package expr

import (
	"context"
	"errors"
	"runtime"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// MaxWait is how long after it first needs a turn a Work is refused.
	MaxWait = 20 * time.Second
	// FreeSteps is what a Work may take without a turn: about what a request costs anyway.
	FreeSteps = 1024
	// turnTime is after how long a Work lets others have their turn, and clockSteps how often it looks.
	turnTime   = time.Millisecond
	clockSteps = 512
)

// Purpose is what a Work is for. The purposes of an account take turns, so that a backlog of
// deliveries holds up neither its posts nor the change that mends a transform.
type Purpose int

// The purposes.
const (
	ForPost     Purpose = iota // filters of posted events
	ForDelivery                // transforms of a request to a webhook; once begun, it is not refused
	ForPoll                    // transforms of a page
	ForPeople                  // checks, previews and test events
	purposes
)

// Work is all that one request evaluates for one account. It belongs to one goroutine, which
// must not wait for anything else before End. The nil Work takes no turns.
//
// INV expr-load-changes-no-result: load makes a Work wait or be refused as a whole. If End
// returns nil, every result is what it would be on an idle node.
type Work struct {
	p       *Processors
	ctx     context.Context
	account string
	purpose Purpose

	steps    uint64    // since the last look at the clock
	allowed  uint64    // before the next one
	deadline time.Time // zero: it has not needed a turn
	since    time.Time // of its turn; zero: it has none
	granted  chan struct{}
	err      error
}

// Begin starts a Work for an account, which is given by its id or its EventName. It ends when
// ctx is cancelled; MaxWait takes the place of its deadline.
func (p *Processors) Begin(ctx context.Context, account string, purpose Purpose) *Work {
	return p.BeginPart(ctx, account, purpose, 1)
}

// BeginPart is Begin for one of n accounts in a request, which share its FreeSteps.
func (p *Processors) BeginPart(ctx context.Context, account string, purpose Purpose, n int) *Work {
	if p == nil {
		return nil
	}
	return &Work{p: p, ctx: ctx, account: model.AccountOf(account), purpose: purpose, allowed: uint64(FreeSteps / n)} //nolint:gosec // a count
}

// Input prepares e for expressions that run as a part of w.
func (w *Work) Input(e *event.Event) *Input {
	in := &Input{source: *e, work: w}
	in.stack = in.firstStack[:0]
	return in
}

// Check calls x.Check in a turn.
func (w *Work) Check(x interface{ Check() error }) error {
	if !w.turn() {
		return errNoTurn
	}
	return x.Check()
}

// TookTurns reports whether w went beyond its FreeSteps, and so may have waited.
func (w *Work) TookTurns() bool { return w != nil && !w.deadline.IsZero() }

// Err is why w was refused: CodeLimit with the name of the account, or CodeUnavailable if its
// context was cancelled. No result since then means anything.
func (w *Work) Err() error {
	if w == nil {
		return nil
	}
	return w.err
}

// End gives up the turn and returns Err. It may be called again.
func (w *Work) End() error {
	if w != nil && !w.since.IsZero() {
		w.p.leave(w)
	}
	return w.Err()
}

// spend counts steps before they are taken, and reports whether they may be.
func (w *Work) spend(steps uint64) bool {
	if w == nil {
		return true
	}
	if w.steps += steps; w.steps <= w.allowed {
		return w.err == nil
	}
	return w.turn()
}

// turn returns when w has a turn with time left, or false.
func (w *Work) turn() bool {
	if w == nil || w.err != nil {
		return w == nil
	}
	w.steps, w.allowed = 0, clockSteps
	begun := !w.since.IsZero()
	switch {
	case w.deadline.IsZero():
		w.deadline, w.granted = time.Now().Add(MaxWait), make(chan struct{}, 1)
	case begun && time.Since(w.since) < turnTime:
		return true
	default:
		runtime.Gosched() // with one processor nothing else would run meanwhile
	}
	if w.err = w.wait(begun); w.err != nil {
		w.p.leave(w)
	}
	return w.err == nil
}

func (w *Work) wait(begun bool) error {
	patient := begun && w.purpose == ForDelivery // or a large batch would never get through
	if errors.Is(w.ctx.Err(), context.Canceled) {
		return w.ended()
	}
	if !patient && !time.Now().Before(w.deadline) || !w.p.join(w) {
		return w.refused()
	}
	var late <-chan time.Time
	if len(w.granted) == 0 && !patient {
		timer := time.NewTimer(time.Until(w.deadline))
		defer timer.Stop()
		late = timer.C
	}
	for done := w.ctx.Done(); ; done = nil {
		select {
		case <-w.granted:
			w.since = time.Now()
			return nil
		case <-late:
			return w.refused()
		case <-done:
			if errors.Is(w.ctx.Err(), context.Canceled) {
				return w.ended()
			}
		}
	}
}

func (w *Work) ended() error {
	return model.Errorf(model.CodeUnavailable, "the request ended while the expressions of account %q were queued", w.account).WithCause(w.ctx.Err())
}

func (w *Work) refused() error {
	w.p.refusals.Inc()
	e := model.Errorf(model.CodeLimit, "the filters and transforms of account %q exceed its share of CPU on this server: simplify them, or retry later with fewer events", w.account)
	e.RetryAfter = 5
	return e
}
