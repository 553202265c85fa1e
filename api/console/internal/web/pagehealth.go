package web

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// HealthLag is how long a failure on one node may take to be part of the health on another.
const HealthLag = 10 * time.Second

// PageHealth is what needs attention, as one page says it.
//
// INV console-one-health: the status line, the overview, rows, cards and banners of a
// page take their verdicts from one answer of /events/1/health.
type PageHealth struct {
	read sync.Once
	mu   sync.Mutex // parts of a page learn in parallel
	client.EventHealth
	Err error
}

// Health reads the health of the page's account, or of all, once for the page. The
// first call decides how many entries its lists have; 0: the API's default.
func (v *Visit) Health(limit int) *PageHealth {
	h := &v.pageHealth
	h.read.Do(func() {
		h.EventHealth, h.Err = v.API.EventHealth(v.Ctx(), client.HealthFilter{AllAccounts: v.OverseesAll(), Limit: limit})
	})
	return h
}

// OverseesAll reports whether overview and status line are about all accounts.
func (v *Visit) OverseesAll() bool { return v.Can(model.ScopeAdminEvents) && !v.Viewing() }

// Entry returns the health of a webhook, or the zero value if it is in no known trouble.
func (h *PageHealth) Entry(account, profileID string) event.WebhookHealth {
	h.mu.Lock()
	defer h.mu.Unlock()
	return *cmp.Or(h.find(account, profileID), &event.WebhookHealth{})
}

// find returns the entry of a webhook; nil: it has none. The caller holds mu.
func (h *PageHealth) find(account, profileID string) *event.WebhookHealth {
	if i := slices.IndexFunc(h.Webhooks, func(w event.WebhookHealth) bool { return w.Account == account && w.ProfileID == profileID }); i >= 0 {
		return &h.Webhooks[i]
	}
	return nil
}

// Learn makes the health and the states of destinations agree. The node that delivers
// knows of a failure seconds before health does, and still remembers it when it is over.
func (h *PageHealth) Learn(account string, st *event.DestinationStates) {
	h.mu.Lock()
	defer h.mu.Unlock()
	incomplete := h.At.IsZero() || h.Truncated
	for i := range st.Destinations {
		d := &st.Destinations[i]
		switch w := h.find(account, d.ProfileID); {
		case d.Incident == nil:
		case d.Pending == 0 && w != nil && StoppedByPerson(*w):
			d.Incident, d.Failed = nil, 0
		case incomplete || d.Pending > 0 || h.At.Sub(d.Incident.At) < HealthLag:
			h.addFailing(account, d.ProfileID, d.Pending)
		case w == nil:
			d.Incident, d.Failed = nil, 0
		}
	}
	for _, a := range st.Activity {
		if incomplete && a.Failing() && h.find(account, a.ProfileID) == nil {
			h.addFailing(account, a.ProfileID, 0)
		}
	}
}

// addFailing leaves a worse or more exact trouble as it is. The caller holds mu.
func (h *PageHealth) addFailing(account, profileID string, pending int) {
	switch w := h.find(account, profileID); {
	case w == nil:
		h.Webhooks = append(h.Webhooks, event.WebhookHealth{Account: account, ProfileID: profileID, Trouble: event.TroubleFailing, Pending: pending})
		if !h.Truncated { // else it may be counted already
			h.Failing++
		}
	case w.Trouble == event.TroubleDegraded:
		w.Trouble, h.Failing, h.Degraded = event.TroubleFailing, h.Failing+1, h.Degraded-1
	case w.Trouble == event.TroubleBacklog:
		w.Trouble, h.Failing = event.TroubleFailing, h.Failing+1
	}
}

// StoppedByPerson reports whether somebody has paused or disabled a profile, or its account, on purpose.
func StoppedByPerson(w event.WebhookHealth) bool {
	return w.Trouble == event.TroublePaused || w.Trouble == event.TroubleDisabled && w.DisabledReason == ""
}
