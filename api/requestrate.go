package api

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// allowance is the request rate of a caller.
type allowance struct {
	model.Rate
	// of is the actor whose requests are counted.
	of string
}

// countCaller counts a request and returns 0, or how long the caller has to wait.
//
// A bucket starts full when its rate changes. So a rate that the customer has chosen has a
// bucket of its own, in front of that of the operator's rate.
func (l *rateLimits) countCaller(h http.Header, a allowance) time.Duration {
	limit, granted := a.Limit(l.usual), cmp.Or(a.Granted, l.usual)
	if limit == granted {
		return l.callers.Count(h, a.of, limit)
	}
	if wait := l.callers.Count(h, "chosen "+a.of, limit); wait > 0 {
		return wait
	}
	return l.callers.Count(nil, a.of, granted)
}

// portalAllowance has a portal session count as requests of the customer's key or user that
// created its link, if that has a rate of its own: links would multiply it otherwise. The
// sessions that a platform gives its customers count each by itself.
func (a *authenticator) portalAllowance(l model.PortalLink) (allowance, error) {
	var creator caller
	switch kind, id, _ := strings.Cut(l.CreatedBy, ":"); kind {
	case "key":
		k, err := a.reader.Key(id)
		if err != nil {
			return allowance{}, notLetIn(err)
		}
		creator = keyCaller(k)
	case "user":
		u, err := a.reader.User(id)
		if err != nil {
			return allowance{}, notLetIn(err)
		}
		creator = userCaller(u)
	}
	if creator.rate.Rate == (model.Rate{}) || model.ScopeAdminAccounts.Allows(creator.scopes) || creator.account != l.Account {
		return allowance{of: subjectPortal + ":" + l.ID}, nil
	}
	return creator.rate, nil
}

// newKeyRate is the requestRate of a key that the caller creates, where 0 asks for the default.
// That of a caller who is held to less is the caller's.
//
// INV api-rate-granted: only admin:accounts raises a request rate above the operator's.
func (h *keyHandler) newKeyRate(r *request, wanted int) (int, error) {
	usual := h.defaultRate
	switch ceiling := r.caller.rate.Ceiling(usual); {
	case model.ScopeAdminAccounts.Allows(r.caller.scopes):
	case wanted > ceiling:
		return 0, errRateAbove(ceiling)
	case wanted == 0 && ceiling < usual:
		return ceiling, nil
	}
	return wanted, nil
}

// mayChangeRate refuses to raise the rate of a key beyond the operator's.
func (h *keyHandler) mayChangeRate(r *request, k model.Key, wanted model.Opt[int]) error {
	usual := h.defaultRate
	most := max(k.Rate().Limit(usual), k.Rate().Ceiling(usual))
	if !wanted.Set || wanted.Value == k.RequestRate || cmp.Or(wanted.Value, usual) <= most || model.ScopeAdminAccounts.Allows(r.caller.scopes) {
		return nil
	}
	return errRateAbove(most)
}

func errRateAbove(most int) error {
	e := model.Errorf(model.CodeForbidden, "must be between 1 and %d requests per second: a higher rate requires the scope %s", most, model.ScopeAdminAccounts)
	e.Field = "requestRate"
	return e
}
