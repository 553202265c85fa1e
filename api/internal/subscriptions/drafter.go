package subscriptions

import (
	"errors"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// drafter turns request bodies into validated drafts and patches,
// for single requests and configurations alike.
type drafter struct {
	urls       rest.URLPolicy
	processors *expr.Processors
	now        func() time.Time
}

// checkURL asks the policy about a URL and reports whether it may be saved. The URL that the object has stored may
// stay even if it is plain HTTP, or its other fields could not be changed.
func (dr *drafter) checkURL(raw, stored, at string, v *model.Violations) bool {
	if raw == "" {
		v.Add(at, "must not be empty")
		return false
	}
	if raw != stored && model.IsMaskedURL(raw) {
		v.Add(at, "%s", model.MaskedURLProblem)
		return false
	}
	if err := dr.urls.CheckURL(raw); err != nil && (raw != stored || !errors.Is(err, event.ErrPlainHTTP)) {
		e, _ := rest.AsError(err)
		v.Add(at, "%s", e.Message)
		return false
	}
	return true
}
