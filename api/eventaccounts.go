package api

import (
	"strconv"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// anyAccount reports whether the caller may name the account whose events it posts
// and sees. To all others accountId is as unknown as any other wrong name.
//
// INV api-other-accounts-events: events of another account are reached through here,
// or after switchAccount.
func (r *request) anyAccount() bool { return model.ScopeAdminEvents.Allows(r.caller.scopes) }

// accounts looks accounts up for one request.
type accounts struct {
	r       *request
	current bool // this node has heard what others know
}

// get reads an account. CodeNotFound: there is none, even after this node has heard
// what others know, for which the leader is asked once.
func (l *accounts) get(id string) (model.Account, error) {
	if model.CheckID(id) != "" { // INV api-ids-checked
		return model.Account{}, errNoAccount()
	}
	a, err := l.r.s.o.Reader.Account(id)
	if model.CodeOf(err) != model.CodeNotFound || l.current {
		return a, err
	}
	if err := l.r.catchUp(); err != nil {
		return a, err
	}
	l.current = true
	return l.r.s.o.Reader.Account(id)
}

// checkAccounts refuses events of accounts that do not exist or are disabled, each
// by its place in the request.
func (r *request) checkAccounts(es []*event.Event) error {
	wrong := map[string]string{r.caller.account: ""}
	look := accounts{r: r}
	var v model.Violations
	for i, e := range es {
		msg, known := wrong[e.Account]
		if !known {
			a, err := look.get(e.Account)
			switch {
			case model.CodeOf(err) == model.CodeNotFound:
				msg = "names an account that does not exist: correct it, or create the account first"
			case err != nil:
				return err
			case a.Disabled:
				msg = "names an account that is disabled: enable it, or leave its events out"
			}
			wrong[e.Account] = msg
		}
		if msg != "" {
			v.Add("/"+strconv.Itoa(i)+"/accountId", "%s", msg)
		}
	}
	return v.Err()
}

// account gives the account that a query is about: the caller's own unless another
// one is named by a caller who may. One that is disabled can be looked at.
func (p *queryReader) account() string {
	own := p.r.caller.account
	if !p.r.anyAccount() {
		return own
	}
	id := p.text("accountId")
	if id == "" || id == own {
		return own
	}
	if scope := p.r.route.scope; !scope.Allows(model.ScopesElsewhere(p.r.caller.scopes)) {
		p.failed = model.Errorf(model.CodeForbidden, "the scope %s is required in another account; your other scopes count in your own only", scope)
		return id
	}
	look := accounts{r: p.r}
	switch _, err := look.get(id); {
	case model.CodeOf(err) == model.CodeNotFound:
		p.v.Add("accountId", "is not an existing account")
	case err != nil:
		p.failed = err
	case p.r.route.scope == model.ScopeEventsRead:
		p.failed = p.r.auditView(id)
	}
	return id
}

// activeAccount is account for a request that has something delivered, which a
// disabled one cannot.
func (p *queryReader) activeAccount() string {
	id := p.account()
	if id == p.r.caller.account || !p.v.Empty() || p.failed != nil {
		return id
	}
	switch a, err := p.r.s.o.Reader.Account(id); {
	case err != nil:
		p.failed = err
	case a.Disabled:
		p.v.Add("accountId", "is disabled: enable the account first")
	}
	return id
}

// onlyActiveAccount is onlyAccount for a request that has something delivered.
func (r *request) onlyActiveAccount() (string, error) {
	p := r.strictQuery()
	account := p.activeAccount()
	return account, p.err()
}

// onlyAccount gives the account of a query that may hold nothing else.
func (r *request) onlyAccount() (string, error) {
	p := r.strictQuery()
	account := p.account()
	return account, p.err()
}
