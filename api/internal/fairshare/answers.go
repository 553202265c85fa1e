package fairshare

import (
	"context"
	"sync"
	"time"

	"example.com/belfry/fsm/model"
)

// MaxAnswerWait is how long a question waits for the earlier ones of its account.
const MaxAnswerWait = 10 * time.Second

// Answers works out costly answers, one at a time for each account. Equal questions that wait
// together share one answer, which none of them may change. The zero value is ready to use.
//
// INV api-fair-answers: an account's questions hold up no other account's, and no answer is older
// than its question.
type Answers[Q comparable, A any] struct {
	mu       sync.Mutex
	accounts map[string]*asker[Q, A]
}

// asker is an account with open questions.
type asker[Q comparable, A any] struct {
	turn    chan struct{}
	waiting map[Q]*answer[A] // not begun yet
	open    int
}

type answer[A any] struct {
	done  chan struct{}
	value A
	err   error
}

// Get returns what work does when it is the question's turn. CodeLimit: that took MaxAnswerWait.
func (s *Answers[Q, A]) Get(ctx context.Context, account string, q Q, work func(context.Context) (A, error)) (A, error) {
	from, a, first := s.join(account, q)
	if first {
		defer s.leave(account, from)
		defer close(a.done)
		s.settle(context.WithoutCancel(ctx), from, q, a, work) // others may wait for it
	} else {
		<-a.done
	}
	return a.value, a.err
}

// join returns the answer that a question waits for. first: the caller has to work it out.
func (s *Answers[Q, A]) join(account string, q Q) (from *asker[Q, A], a *answer[A], first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if from = s.accounts[account]; from == nil {
		if s.accounts == nil {
			s.accounts = map[string]*asker[Q, A]{}
		}
		from = &asker[Q, A]{turn: make(chan struct{}, 1), waiting: map[Q]*answer[A]{}}
		s.accounts[account] = from
	}
	if a = from.waiting[q]; a != nil {
		return from, a, false
	}
	// The error stands unless work returns.
	a = &answer[A]{done: make(chan struct{}), err: model.Errorf(model.CodeLimit, "earlier requests of the account for statistics are still running on this server: send fewer at a time")}
	from.waiting[q] = a
	from.open++
	return from, a, true
}

func (s *Answers[Q, A]) settle(ctx context.Context, from *asker[Q, A], q Q, a *answer[A], work func(context.Context) (A, error)) {
	patience := time.NewTimer(MaxAnswerWait)
	defer patience.Stop()
	admitted := false
	select {
	case from.turn <- struct{}{}:
		defer func() { <-from.turn }()
		admitted = true
	case <-patience.C:
	}
	s.mu.Lock()
	delete(from.waiting, q)
	s.mu.Unlock()
	if admitted {
		a.value, a.err = work(ctx)
	}
}

func (s *Answers[Q, A]) leave(account string, from *asker[Q, A]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if from.open--; from.open == 0 {
		delete(s.accounts, account)
	}
}
