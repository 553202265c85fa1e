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

// HealthLag is how long a failure on one node may take to appear in the health that another node
// reports.
const HealthLag = 10 * time.Second

// PageHealth is the delivery health that all parts of one page share.
//
// INV console-one-health: the status line, the overview, rows, cards and banners of a
// page take their verdicts from one answer of /events/1/health.
type PageHealth struct {
	read sync.Once
	mu   sync.Mutex // parts of a page call Learn in parallel
	client.EventHealth
	// Err is the error of reading the health, if any.
	Err error
}

// Health returns the health of the page's account, or of all accounts if [Visit.OverseesAll]. It is
// read once per request, so only the first call's limit applies. limit bounds the entries of its
// lists; zero means the API's default.
func (v *Visit) Health(limit int) *PageHealth {
	h := &v.pageHealth
	h.read.Do(func() {
		h.EventHealth, h.Err = v.API.EventHealth(v.Ctx(), client.HealthFilter{AllAccounts: v.OverseesAll(), Limit: limit})
	})
	return h
}

// OverseesAll reports whether the overview and the status line cover all accounts.
func (v *Visit) OverseesAll() bool { return v.Can(model.ScopeAdminEvents) && !v.Viewing() }

// Entry returns the health of a webhook, or the zero value if it is in no known trouble.
func (h *PageHealth) Entry(account, profileID string) event.WebhookHealth {
	h.mu.Lock()
	defer h.mu.Unlock()
	return *cmp.Or(h.find(account, profileID), &event.WebhookHealth{})
}

// find returns the entry of a webhook, or nil if it has none. The caller holds mu.
func (h *PageHealth) find(account, profileID string) *event.WebhookHealth {
	if i := slices.IndexFunc(h.Webhooks, func(w event.WebhookHealth) bool { return w.Account == account && w.ProfileID == profileID }); i >= 0 {
		return &h.Webhooks[i]
	}
	return nil
}

// Learn reconciles h with the destination states st, and may modify both. Their Activity says that a webhook is
// failing seconds before the health does. The delivering node also knows of a blip, and remembers what is over.
func (h *PageHealth) Learn(account string, st *event.DestinationStates) {
	h.mu.Lock()
	defer h.mu.Unlock()
	incomplete := h.At.IsZero() || h.Truncated
	for i := range st.Destinations {
		d := &st.Destinations[i]
		at := slices.IndexFunc(st.Activity, func(a event.Activity) bool { return a.ProfileID == d.ProfileID && !a.FailingSince.IsZero() })
		failing := at >= 0
		if failing && d.Incident != nil && st.Activity[at].FailingSince.Before(d.Incident.Since) { // the node has taken over since
			d.Incident.Since = st.Activity[at].FailingSince
		}
		switch w := h.find(account, d.ProfileID); {
		case d.Incident == nil:
		case d.Pending == 0 && w != nil && StoppedByPerson(*w):
			d.Incident, d.Failed = nil, 0
		case incomplete || d.Pending > 0 || h.At.Sub(d.Incident.At) < HealthLag:
			if failing {
				h.addFailing(account, d.ProfileID, d.Pending)
			}
		case w == nil:
			d.Incident, d.Failed = nil, 0
		}
		if w := h.find(account, d.ProfileID); d.Incident != nil && !failing && (w == nil || w.Trouble != event.TroubleFailing) {
			d.Incident.Since = time.Time{}
		}
	}
	for _, a := range st.Activity {
		if incomplete && !a.FailingSince.IsZero() && h.find(account, a.ProfileID) == nil {
			h.addFailing(account, a.ProfileID, 0)
		}
	}
}

// addFailing marks a webhook as failing, unless it has a worse or more specific trouble. The caller
// holds mu.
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
