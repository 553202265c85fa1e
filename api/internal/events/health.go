package events

import (
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	eventHealthPath = "/events/1/health"
	// certificateWarning is how long before its end a client certificate needs attention.
	certificateWarning = advice.ExpiringWithin
)

// eventHealthHandler serves the health of deliveries.
type eventHealthHandler struct {
	reader rest.ConfigReader
	health rest.EventHealth
	room   rest.Room
	now    func() time.Time
	drill  func() bool
}

func (h *eventHealthHandler) routes() []rest.Route {
	return []rest.Route{{Method: http.MethodGet, Path: eventHealthPath, Scope: model.ScopeEventsRead, Frequent: true, Handle: h.showEventHealth}}
}

func (h *eventHealthHandler) showEventHealth(r *rest.Request) error {
	p := r.StrictQuery()
	account, limit := r.Caller.Account, p.Limit()
	of, err := p.AccountOrAll()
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
	state.Webhooks, state.Refusals, state.Unreachable = rest.NonNil(state.Webhooks), rest.NonNil(state.Refusals), rest.NonNil(state.Unreachable)
	fillers := h.room.Fillers(of)
	state.HistoryFrom, state.Fillers, state.Truncated = h.room.HistoryFrom(of), fillers[:min(len(fillers), limit)], state.Truncated || len(fillers) > limit
	// INV api-room-for-operators. An operator who names another account sees what that account sees.
	if r.ReachesAllAccounts() && account == r.Caller.OwnAccount() {
		state.Room = new(h.room.Left())
	}
	out := client.EventHealth{Health: state, Drill: h.drill()}
	if model.ScopeSubscriptionsRead.Allows(r.Caller.Scopes) {
		if out.ExpiredCertificates, out.ExpiringCertificates, err = h.endingCertificates(account); err != nil {
			return err
		}
	}
	return r.JSON(http.StatusOK, out)
}

func (h *eventHealthHandler) endingCertificates(account string) (expired, expiring int, err error) {
	soon, err := h.reader.ListCertificates(account, model.CertificateFilter{InUse: true, ExpiresBefore: h.now().Add(certificateWarning)}, 0, 1)
	if err != nil || soon.Total == 0 {
		return 0, 0, err
	}
	over, err := h.reader.ListCertificates(account, model.CertificateFilter{InUse: true, ExpiresBefore: h.now()}, 0, 1)
	return over.Total, max(soon.Total-over.Total, 0), err
}
