package health

import (
	"cmp"
	"slices"
	"time"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/dispatch/event"
)

// troubleWord holds the texts for one kind of trouble: a label and its tone, a phrase that a start
// time can follow (what), and an explaining sentence (why).
type troubleWord struct{ word, tone, what, why string }

var troubleWords = map[event.Trouble]troubleWord{
	event.TroubleFailing:   {"failing", "bad", "No successful deliveries", "Deliveries keep failing."},
	event.TroublePlainHTTP: {"plain HTTP", "bad", "Deliveries blocked", waitsForHTTPS},
	event.TroubleDegraded:  {"degraded", "warn", "Some deliveries have failed", "Some deliveries are pending a retry or became dead letters."},
	event.TroubleBacklog:   {"backlog", "warn", "Deliveries delayed", "No failures, but deliveries have been pending longer than usual."},
	event.TroublePaused:    {"paused", "warn", "Deliveries paused", "Deliveries stay pending until it is resumed."},
	event.TroubleDisabled:  {"disabled", "warn", "Disabled", advice.SkipsEvents},
}

// wordsOf returns the texts for a webhook's trouble, including who disabled it and why.
func wordsOf(w event.WebhookHealth) troubleWord {
	t := troubleWords[w.Trouble]
	switch {
	case w.AccountDisabled && w.Trouble == event.TroublePaused:
		t.word, t.why = "account disabled", waitsForAccount
	case w.Trouble == event.TroublePaused && w.Pending > 0: // the time that follows is not that of the pause
		t.what = "Deliveries pending"
	case w.Trouble == event.TroublePlainHTTP:
		t.why += " " + w.Remedy
	case w.DisabledReason != "":
		t.tone, t.what, t.why = "bad", "Disabled automatically", format.Sentence(w.DisabledReason)+"."
		if !w.DisabledAt.IsZero() { // zero if a version that keeps no events disabled it
			_, effect := advice.Halt(true, true, false, w.KeptUntil)
			t.why += " " + effect
		}
	case w.DisabledBy != "":
		t.what += " by " + w.DisabledBy
	}
	return t
}

// webhooks holds the states and health of some webhooks of one account.
type webhooks struct {
	event.DestinationStates
	account string
	health  *web.PageHealth
	// err is the error from loading the states.
	err error
}

// readWebhooks loads the states of the first event.MaxDestinations profiles in ids. account is empty
// for the page's account.
func readWebhooks(v *web.Visit, account string, ids []string) webhooks {
	w := webhooks{account: cmp.Or(account, v.Caller.AccountID), health: v.Health(attentionMost)}
	if len(ids) > 0 {
		w.DestinationStates, w.err = apiOf(v, account).Destinations(v.Ctx(), ids[:min(len(ids), event.MaxDestinations)]...)
		w.health.Learn(w.account, &w.DestinationStates)
	}
	return w
}

// missing explains why states could not be loaded, or returns "" if all were.
func (w webhooks) missing(v *web.Visit) string {
	switch {
	case w.err != nil:
		return "destination states: " + w.err.Error()
	case len(w.Unreachable) > 0:
		return v.Unreached("destination states", len(w.Unreachable))
	}
	return ""
}

// verdict describes the health of a webhook in the words that every page uses.
type verdict struct {
	Words, Tone, Why string
	// Entry is the webhook's entry in the page's health. It is zero if no trouble is known.
	Entry event.WebhookHealth
	// State is the state on the node that delivers to the webhook, or nil if there is none.
	State       *destinationState
	DeliveredAt time.Time
}

// Held reports whether requests are blocked. If so, Words names the reason.
func (s destinationState) Held() bool {
	return s.Blocked != nil || blockedBefore(s.DestinationState).Reason != ""
}

// Of returns the verdict on the webhook of a profile.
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
	out.Entry = w.health.Entry(w.account, profileID)
	heard := w.err == nil && w.health.Err == nil && len(w.Unreachable) == 0
	out.DeliveredAt = last.DeliveredAt
	switch t := wordsOf(out.Entry); {
	case t.word != "":
		out.Words, out.Tone, out.Why = t.word, t.tone, t.why
	case out.State != nil && out.State.Held():
		out.Words, out.Tone, out.Why = out.State.Words, out.State.Tone, out.State.Why
	case !heard: // INV console-no-false-green
		out.Words, out.Why = "unknown", "Could not load the current status."
	case last.Failing():
		out.Words, out.Tone, out.Why = "last attempt failed", "warn", "Nothing was delivered since the last failure."
	case last.DeliveredAt.IsZero():
		out.Words, out.Why = "idle", "No recent deliveries."
	default:
		out.Words, out.Tone, out.Why = "healthy", "ok", "The last delivery succeeded."
	}
	return out
}
