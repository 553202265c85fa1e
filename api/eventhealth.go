package api

import (
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/api/internal/submission"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	eventHealthPath = "/events/1/health"
	// certificateWarning is how long before its end a client certificate needs attention.
	certificateWarning = advice.ExpiringWithin
)

// EventHealth knows what needs attention. It asks no other node.
type EventHealth interface {
	// Health is that of an account, or of all for "". Its lists have up to limit entries.
	Health(account string, limit int) (event.Health, error)
	// Refused notes a post with events of the account that was answered with 429 or 503.
	Refused(account, code, reason string)
}

// eventHealthHandler serves the health of deliveries.
type eventHealthHandler struct {
	reader ConfigReader
	health EventHealth
	now    func() time.Time
	drill  func() bool // nil: never
}

func (h *eventHealthHandler) routes() []route {
	return requires(h.health, "delivery health is not available on this node yet: try again later", []route{{method: http.MethodGet, path: eventHealthPath, scope: model.ScopeEventsRead, frequent: true, handle: h.showEventHealth}})
}

func (h *eventHealthHandler) showEventHealth(r *request) error {
	p := r.strictQuery()
	account, limit := r.caller.account, p.limit()
	of, err := p.accountOrAll()
	if err != nil {
		return err
	}
	if of == event.AnyAccount {
		of = ""
	}
	state, err := h.health.Health(of, limit)
	if err != nil {
		return err
	}
	state.Webhooks, state.Refusals, state.Unreachable = listOf(state.Webhooks), listOf(state.Refusals), listOf(state.Unreachable)
	out := client.EventHealth{Health: state, Drill: h.drill != nil && h.drill()}
	if model.ScopeSubscriptionsRead.Allows(r.caller.scopes) {
		if out.ExpiredCertificates, out.ExpiringCertificates, err = h.endingCertificates(account); err != nil {
			return err
		}
	}
	return r.json(http.StatusOK, out)
}

// troublesOf has the troubles of an account's webhooks by profile; complete: of all that have one.
func (ls *lister) troublesOf(account string) (troubles map[string]event.Trouble, complete bool, err error) {
	if ls.health == nil {
		return nil, false, nil
	}
	h, err := ls.health.Health(account, MaxSearch)
	troubles = map[string]event.Trouble{}
	for _, w := range h.Webhooks {
		if troubles[w.ProfileID] = w.Trouble; w.DisabledReason != "" { // disabled because it failed
			troubles[w.ProfileID] = event.TroubleFailing
		}
	}
	return troubles, !h.Truncated, err
}

func (h *eventHealthHandler) endingCertificates(account string) (expired, expiring int, err error) {
	soon, err := h.reader.ListCertificates(account, model.CertificateFilter{InUse: true, ExpiresBefore: h.now().Add(certificateWarning)}, 0, 1)
	if err != nil || soon.Total == 0 {
		return 0, 0, err
	}
	over, err := h.reader.ListCertificates(account, model.CertificateFilter{InUse: true, ExpiresBefore: h.now()}, 0, 1)
	return over.Total, max(soon.Total-over.Total, 0), err
}

// countRefusal notes a refused post for every account that had events in it, or for the
// caller's if it was not read. A reason that is about one of them is told to that one alone.
func (r *request) countRefusal(e *model.Error) {
	health := r.router.o.EventHealth
	if health == nil || !r.route.posts || r.caller.account == "" {
		return
	}
	if len(r.posted) == 0 {
		health.Refused(r.caller.account, string(e.Code), e.Message)
		return
	}
	var about string
	if i, _, ok := submission.CutPlace(e.Field); ok && i < len(r.posted) && r.posted[i] != nil {
		about = r.posted[i].Account
	}
	told := map[string]bool{}
	for _, posted := range r.posted {
		if posted == nil {
			continue
		}
		reason := e.Message
		if about != "" && posted.Account != about {
			reason = "they were in the same request as other events that were rejected"
		}
		if !told[posted.Account] {
			told[posted.Account] = true
			health.Refused(posted.Account, string(e.Code), reason)
		}
	}
}
