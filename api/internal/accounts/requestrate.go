package accounts

import (
	"cmp"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// newKeyRate is the requestRate of a key that the caller creates, where 0 asks for the default.
// That of a caller who is held to less is the caller's.
//
// INV api-rate-granted: only admin:accounts raises a request rate above the operator's.
func (h *keyHandler) newKeyRate(r *rest.Request, wanted int) (int, error) {
	usual := h.defaultRate
	switch ceiling := r.Caller.Rate.Ceiling(usual); {
	case model.ScopeAdminAccounts.Allows(r.Caller.Scopes):
	case wanted > ceiling:
		return 0, errRateAbove(ceiling)
	case wanted == 0 && ceiling < usual:
		return ceiling, nil
	}
	return wanted, nil
}

// mayChangeRate refuses to raise the rate of a key beyond the operator's.
func (h *keyHandler) mayChangeRate(r *rest.Request, k model.Key, wanted model.Opt[int]) error {
	usual := h.defaultRate
	most := max(k.Rate().Limit(usual), k.Rate().Ceiling(usual))
	if !wanted.Set || wanted.Value == k.RequestRate || cmp.Or(wanted.Value, usual) <= most || model.ScopeAdminAccounts.Allows(r.Caller.Scopes) {
		return nil
	}
	return errRateAbove(most)
}

func errRateAbove(most int) error {
	e := model.Errorf(model.CodeForbidden, "must be between 1 and %d requests per second: a higher rate requires the scope %s", most, model.ScopeAdminAccounts)
	e.Field = "requestRate"
	return e
}
