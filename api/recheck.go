package api

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// tailRecheck is how long a tail, a poll or a backup outlives the credentials that opened it.
const tailRecheck = 400 * time.Millisecond

// recheck returns why the request would be refused now, or nil. need are scopes that its
// handler has asked for beside that of the route. It is safe beside the handler.
//
// INV api-rechecked: no events are handed out to credentials that this node knew to have lost
// the permission when it had read them.
func (r *request) recheck(need ...model.Scope) error {
	again := request{router: r.router, http: r.http, route: r.route, id: r.id, params: r.params, query: r.query}
	again.caller = caller{remote: r.caller.remote, passwordHash: r.caller.passwordHash}
	if err := again.identify(); err != nil {
		return err
	}
	if again.caller.account != r.caller.account { // the same secret was made a key of another one
		return errUnauthorized()
	}
	for _, scope := range need {
		if !scope.Allows(again.caller.scopes) {
			return model.Errorf(model.CodeForbidden, "the scope %s is required", scope)
		}
	}
	return nil
}

// whileAllowed returns a context that ends soon after recheck fails, with that as its cause.
// stop must be called before the handler returns.
func (r *request) whileAllowed(ctx context.Context, need ...model.Scope) (_ context.Context, stop func()) {
	ctx, end := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		t := time.NewTicker(tailRecheck)
		defer t.Stop()
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-t.C:
				if err := r.recheck(need...); err != nil {
					end(err)
				}
			}
		}
	}()
	return ctx, func() {
		end(nil)
		<-done
	}
}
