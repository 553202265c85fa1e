package console

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

// healthLag is how long a failure on one node may take to be part of the health on another.
const healthLag = 10 * time.Second

// troubleWord is how pages say a trouble: as a word in its tone, as what has been the
// case for some time, and as a sentence.
type troubleWord struct{ word, tone, what, why string }

var troubleWords = map[event.Trouble]troubleWord{
	event.TroubleFailing:  {"failing", "bad", "No successful deliveries", "The last attempt failed."},
	event.TroubleDegraded: {"degraded", "warn", "Some deliveries have failed", "Some deliveries are pending a retry or became dead letters."},
	event.TroubleBacklog:  {"backlog", "warn", "Deliveries delayed", "No failures, but deliveries have been pending longer than usual."},
	event.TroublePaused:   {"paused", "warn", "Deliveries paused", "Deliveries stay pending until the profile is resumed."},
	event.TroubleDisabled: {"disabled", "warn", "Disabled", "New events are skipped, and only a catch-up can send them later."},
}

// wordsOf says the trouble of a webhook, with who disabled it and why.
func wordsOf(w event.WebhookHealth) troubleWord {
	t := troubleWords[w.Trouble]
	switch {
	case w.AccountDisabled && w.Trouble == event.TroublePaused:
		t.word, t.why = "account disabled", waitsForAccount
	case w.DisabledReason != "":
		if t.tone, t.what, t.why = "bad", "Disabled automatically", sentence(w.DisabledReason)+"."; !w.DisabledAt.IsZero() { // else a version did it that keeps none
			t.why += " New events are kept as dead letters. You can replay them after you enable the profile."
		}
	case w.DisabledBy != "":
		t.what += " by " + w.DisabledBy
	}
	return t
}

// stoppedByPerson reports whether somebody has paused or disabled a profile, or its account, on purpose.
func stoppedByPerson(w event.WebhookHealth) bool {
	return w.Trouble == event.TroublePaused || w.Trouble == event.TroubleDisabled && w.DisabledReason == ""
}

// pageHealth is what needs attention, as one page says it.
//
// INV console-one-health: the status line, the overview, rows, cards and banners of a
// page take their verdicts from one answer of /events/1/health.
type pageHealth struct {
	read sync.Once
	mu   sync.Mutex // parts of a page learn in parallel
	client.EventHealth
	err error
}

// health reads the health of the page's account, or of all, once for the page. The
// first call decides how many entries its lists have; 0: the API's default.
func (v *visit) health(limit int) *pageHealth {
	h := &v.pageHealth
	h.read.Do(func() {
		h.EventHealth, h.err = v.api.EventHealth(v.ctx(), client.HealthFilter{AllAccounts: v.overseesAll(), Limit: limit})
	})
	return h
}

// find returns the entry of a webhook; nil: it has none. The caller holds mu.
func (h *pageHealth) find(account, profileID string) *event.WebhookHealth {
	if i := slices.IndexFunc(h.Webhooks, func(w event.WebhookHealth) bool { return w.Account == account && w.ProfileID == profileID }); i >= 0 {
		return &h.Webhooks[i]
	}
	return nil
}

// learn makes the health and the states of destinations agree. The node that delivers
// knows of a failure seconds before health does, and still remembers it when it is over.
func (h *pageHealth) learn(account string, st *event.DestinationStates) {
	h.mu.Lock()
	defer h.mu.Unlock()
	incomplete := h.At.IsZero() || h.Truncated
	for i := range st.Destinations {
		d := &st.Destinations[i]
		switch w := h.find(account, d.ProfileID); {
		case d.Incident == nil:
		case d.Pending == 0 && w != nil && stoppedByPerson(*w):
			d.Incident, d.Failed = nil, 0
		case incomplete || d.Pending > 0 || h.At.Sub(d.Incident.At) < healthLag:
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
func (h *pageHealth) addFailing(account, profileID string, pending int) {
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

// webhooks is what a page knows of some webhooks of one account.
type webhooks struct {
	event.DestinationStates
	account string
	health  *pageHealth
	// err is why the states could not be read.
	err error
}

// webhooks asks about profiles, as many as may be asked about at once. account is empty
// for that of the page.
func (v *visit) webhooks(account string, ids []string) webhooks {
	w := webhooks{account: cmp.Or(account, v.caller.AccountID), health: v.health(attentionMost)}
	if len(ids) > 0 {
		w.DestinationStates, w.err = v.apiOf(account).Destinations(v.ctx(), ids[:min(len(ids), event.MaxDestinations)]...)
		w.health.learn(w.account, &w.DestinationStates)
	}
	return w
}

// missing says what of the states could not be read; empty: nothing.
func (w webhooks) missing(v *visit) string {
	switch {
	case w.err != nil:
		return "destination states: " + w.err.Error()
	case len(w.Unreachable) > 0:
		return v.unreached("destination states", len(w.Unreachable))
	}
	return ""
}

// verdict is how a webhook is, in the words that every page uses.
type verdict struct {
	Words, Tone, Why string
	// Entry is its entry in the health; zero: it is in no trouble, or none is known.
	Entry event.WebhookHealth
	// Well: all nodes were heard, and it is in no trouble.
	Well bool
	// State is what the node knows that delivers to it; nil: nothing.
	State       *destinationState
	DeliveredAt time.Time
}

// Held reports whether something keeps requests back, which Words then name.
func (s destinationState) Held() bool {
	return s.Blocked != nil || blockedBefore(s.DestinationState).Reason != ""
}

// Of is the verdict on the webhook of a profile.
func (w webhooks) Of(profileID string) (out verdict) {
	var last event.Activity
	if i := slices.IndexFunc(w.Activity, func(a event.Activity) bool { return a.ProfileID == profileID }); i >= 0 {
		last = w.Activity[i]
	}
	for _, d := range w.Destinations {
		if d.ProfileID == profileID && (out.State == nil || out.State.Incident == nil && (d.Incident != nil || !out.State.Held())) {
			out.State = new(stateOf(d))
		}
	}
	w.health.mu.Lock()
	if entry := w.health.find(w.account, profileID); entry != nil {
		out.Entry = *entry
	}
	w.health.mu.Unlock()
	heard := w.err == nil && w.health.err == nil && len(w.Unreachable) == 0
	out.DeliveredAt, out.Well = last.DeliveredAt, heard && out.Entry.Trouble == ""
	switch t := wordsOf(out.Entry); {
	case t.word != "":
		out.Words, out.Tone, out.Why = t.word, t.tone, t.why
	case out.State != nil && out.State.Held():
		out.Words, out.Tone, out.Why = out.State.Words, out.State.Tone, out.State.Why
	case !heard: // INV console-no-false-green
		out.Words, out.Why = "unknown", "Could not load the current status."
	case last.DeliveredAt.IsZero() || last.Failing():
		out.Words, out.Why = "idle", "No recent deliveries."
	default:
		out.Words, out.Tone, out.Why = "healthy", "ok", "The last delivery succeeded."
	}
	return out
}
