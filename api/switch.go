package api

import (
	"cmp"
	"strings"

	"example.com/belfry/fsm/model"
)

// headerAccount names the account that a request is made in, if that is not the
// account of its credentials.
const headerAccount = "Belfry-Account"

// own is the account of the caller's credentials, whichever account they act in.
func (c *caller) own() string { return cmp.Or(c.switchedFrom, c.account) }

// switchAccount moves the caller into the account that headerAccount names.
//
// INV api-switch-keeps-rights: a switch gives no scope, and rate limit and the name in the
// audit log stay the caller's. Without admin:accounts it reaches only what accountId does.
func (r *request) switchAccount() error {
	ids, there := r.http.Header[headerAccount], model.ScopesElsewhere(r.caller.scopes)
	switch {
	case len(ids) == 0 || len(ids) == 1 && ids[0] == r.caller.account:
		return nil
	case !r.route.openTo(there):
		return model.Errorf(model.CodeForbidden, "the scope %s is required to open another account; %s opens its events only", model.ScopeAdminAccounts, model.ScopeAdminEvents)
	case len(ids) > 1:
		return model.Invalid(headerAccount, "must be sent only once")
	}
	look := accounts{r: r}
	a, err := look.get(ids[0])
	switch {
	case model.CodeOf(err) == model.CodeNotFound: // an empty header too: a script's unset variable must not select its own account
		return model.Invalid(headerAccount, "is not the id of an existing account")
	case err != nil:
		return err
	case a.Disabled && (r.route.scope == model.ScopeEventsWrite || r.route.scope == model.ScopeEventsTest || r.route.scope == model.ScopeEventsResend):
		return model.Invalid(headerAccount, "names an account that is disabled: enable it first")
	}
	r.caller.switchedFrom, r.caller.account, r.caller.scopes = r.caller.account, a.ID, there
	return nil
}

// openTo reports whether a route answers in another account to the scopes that count there.
func (rt *route) openTo(there []model.Scope) bool {
	switch {
	case model.ScopeAdminAccounts.Allows(there):
		return true
	case rt.scope == scopeCaller: // of these, only what goes by the caller's scopes
		return len(there) > 0 && (rt.path == searchPath || strings.HasPrefix(rt.path, sessionPath))
	}
	return rt.scope.Allows(there)
}
