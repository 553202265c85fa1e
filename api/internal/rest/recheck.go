package rest

import (
	"context"
	"time"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// RecheckInterval is how long a tail, a poll or a backup outlives the credentials that opened it.
const RecheckInterval = 400 * time.Millisecond

// Recheck returns why the request would be refused now, or nil. need are scopes that its
// handler has asked for beside that of the route. It is safe beside the handler.
//
// INV api-rechecked: no events are handed out to credentials that this node knew to have lost
// the permission when it had read them.
func (r *Request) Recheck(need ...model.Scope) error {
	if err := r.requireLeader(); err != nil {
		return err
	}
	again := Request{router: r.router, HTTP: r.HTTP, Route: r.Route, ID: r.ID, params: r.params, Query: r.Query}
	again.Caller = Caller{Remote: r.Caller.Remote, passwordHash: r.Caller.passwordHash}
	if err := again.Identify(); err != nil {
		return err
	}
	if again.Caller.Account != r.Caller.Account { // the same secret was made a key of another one
		return Unauthorized()
	}
	for _, scope := range need {
		if !scope.Allows(again.Caller.Scopes) {
			return model.Errorf(model.CodeForbidden, "the scope %s is required", scope)
		}
	}
	return nil
}

// WhileAllowed returns a context that ends soon after Recheck fails, with that as its cause.
// stop must be called before the handler returns.
func (r *Request) WhileAllowed(ctx context.Context, need ...model.Scope) (_ context.Context, stop func()) {
	ctx, end := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for job.Sleep(ctx, RecheckInterval) {
			if err := r.Recheck(need...); err != nil {
				end(err)
			}
		}
	}()
	return ctx, func() {
		end(nil)
		<-done
	}
}
