package rest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// maxSignOuts is how many ends of sessions may wait for a quorum on a node.
	maxSignOuts = 10_000
	// signOutPause is how long after a failure they are tried again.
	signOutPause = time.Second
)

// SignOut is the end of a session that no quorum has confirmed yet.
type SignOut struct {
	Token   model.RevokedToken `json:"token"`
	Actor   model.Actor        `json:"actor"`
	Account string             `json:"account"`
}

// signOut is a queued SignOut.
type signOut struct {
	SignOut
	// refused: trying again is of no use.
	refused bool
}

// SignOuts queues the sign-outs that wait for a quorum. This node refuses their tokens meanwhile, also after a
// restart.
type SignOuts struct {
	writer ConfigWriter
	now    func() time.Time
	store  SignOutStore
	log    hclog.Logger
	saving sync.Mutex // held while they are written

	mu      sync.Mutex
	waiting map[string]signOut
	wake    chan struct{} // has an element when there is something to do
}

func newSignOuts(opts Options, log hclog.Logger) *SignOuts {
	s := &SignOuts{writer: opts.Writer, now: opts.Now, store: opts.SignOuts, log: log, waiting: map[string]signOut{}, wake: make(chan struct{}, 1)}
	all, err := s.store.Load()
	if err != nil {
		log.Error("cannot read sign-outs from before the restart: sessions that were ended without a quorum may work until they expire", "error", err)
	}
	for _, o := range all {
		s.add(signOut{SignOut: o})
	}
	return s
}

// End revokes the tokens of a session on every node. Without a quorum it queues the sign-out, so that
// this node rejects them at once, and returns an error that says so.
//
// INV api-sign-out-holds: a sign-out without a quorum holds on its node, across restarts, and everywhere
// once there is a quorum.
func (s *SignOuts) End(ctx context.Context, out SignOut) error {
	o := signOut{SignOut: out}
	err := s.revoke(ctx, o)
	if err == nil {
		if s.done(o.Token.ID) {
			s.save()
		}
		return nil
	}
	if !unconfirmed(err) || !s.add(o) {
		return err
	}
	s.save()
	e := &model.Error{
		Code:    model.CodeUnknownOutcome,
		Message: "the session has ended on this node only, because there is no quorum: the other nodes will end it as soon as there is one",
	}
	if was, ok := errors.AsType[*model.Error](err); ok {
		e.Code, e.RetryAfter = was.Code, was.RetryAfter
	}
	return e.WithCause(err)
}

// add keeps o until it is done; false: there is no room.
func (s *SignOuts) add(o signOut) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, again := s.waiting[o.Token.ID]; !again && len(s.waiting) >= maxSignOuts {
		return false
	}
	s.waiting[o.Token.ID] = o
	job.Offer(s.wake, struct{}{})
	return true
}

// save writes down what is waiting now.
func (s *SignOuts) save() {
	s.saving.Lock()
	defer s.saving.Unlock()
	var all []SignOut
	for _, o := range s.all() {
		all = append(all, o.SignOut)
	}
	if err := s.store.Save(all); err != nil {
		s.log.Error("cannot store sign-outs that happened without a quorum: they are lost if this node restarts before there is one", "error", err)
	}
}

func (s *SignOuts) has(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.waiting[id]
	return ok
}

// done forgets one; false: it was not waiting.
func (s *SignOuts) done(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.waiting[id]
	delete(s.waiting, id)
	return ok
}

func (s *SignOuts) all() []signOut {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.waiting))
}

// Run ends the queued sessions on every node as soon as there is a quorum. It returns when ctx ends.
func (s *SignOuts) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.wake:
		}
		for s.finish(ctx) {
			if !job.Sleep(ctx, signOutPause) {
				return ctx.Err()
			}
		}
	}
}

// finish tries each once and reports whether some are left.
func (s *SignOuts) finish(ctx context.Context) (left bool) {
	some := false
	defer func() {
		if some {
			s.save()
		}
	}()
	for _, o := range s.all() {
		if !s.now().Before(o.Token.Until) {
			some = s.done(o.Token.ID) || some // its tokens are out of date
			continue
		}
		if o.refused {
			continue
		}
		err := s.revoke(ctx, o)
		switch {
		case err == nil:
			some = s.done(o.Token.ID) || some
		case unconfirmed(err):
			return true // the others would wait for the same
		default:
			s.log.Warn("cannot end a session on the other nodes; this node rejects its token", "account", o.Account, "actor", o.Actor.Name, "error", err)
			o.refused = true
			s.add(o)
		}
	}
	return false
}

func (s *SignOuts) revoke(ctx context.Context, o signOut) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return s.writer.RevokeToken(ctx, o.Actor, o.Account, o.Token)
}

// unconfirmed reports whether a change may work later, or has already.
func unconfirmed(err error) bool {
	code := model.CodeOf(err)
	return code == model.CodeUnavailable || code == model.CodeUnknownOutcome || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
}
