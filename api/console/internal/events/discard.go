package events

import (
	"cmp"
	"net/url"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// discardAddress returns the URL of the page that discards the dead letters matching f, or "" if the API
// cannot select just those.
func discardAddress(f event.DeadFilter) string {
	if f.Channel != "" || f.Name != "" || f.EventID != "" || !f.From.IsZero() {
		return ""
	}
	q := url.Values{"all": {"true"}}
	if f.ProfileID != "" {
		q = url.Values{"profileId": {f.ProfileID}}
	}
	if !f.To.IsZero() {
		q.Set("to", f.To.UTC().Format(time.RFC3339))
	}
	return web.Address(web.At("/discard-dead-letters"), q)
}

// discarding returns the request that the page's address stands for, and the question about it.
func discarding(v *web.Visit) (req client.DiscardRequest, k web.Confirmation, err error) {
	req = client.DiscardRequest{ProfileID: v.Query("profileId"), Origin: v.Query("origin"), All: v.Query("all") == "true"}
	k = web.Confirmation{
		Verb: "Discard dead letters", Cancel: web.At("/dead-letters"),
		Effects: []string{"They are deleted without being sent. This cannot be undone.", "Their events can be recovered only while the history has them."},
	}
	if !v.Can(model.ScopeEventsRead) {
		k.Cancel = web.At("/erasures")
	}
	k.Question = "Discard the dead letters of " + cmp.Or(req.ProfileID, req.Origin) + "?"
	if req.ProfileID == "" && req.Origin == "" {
		k.Question, k.Name = "Discard the dead letters of all destinations?", v.Caller.AccountID
	}
	if to := v.Query("to"); to != "" {
		if req.To, err = time.Parse(time.RFC3339, to); err != nil || req.To.IsZero() {
			return req, k, model.Invalid("to", "must be a time such as 2026-01-31T12:00:00Z")
		}
		k.Effects = append(k.Effects, "Those that failed at "+req.To.UTC().Format(time.DateTime)+" UTC or later are kept.")
	}
	return req, k, nil
}

func askDiscard(v *web.Visit) (*web.Answer, error) {
	_, k, err := discarding(v)
	if err != nil {
		return nil, err
	}
	if !v.Can(model.ScopeEventsRead) {
		return v.Confirm(k), nil
	}
	return v.Confirm(k).Under("Dead letters", k.Cancel), nil
}

func discardDeadLetters(v *web.Visit) (*web.Answer, error) {
	req, k, err := discarding(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.Confirmed(k); !yes {
		return again, nil
	}
	done, err := v.API.DiscardDeadLetters(v.Ctx(), req)
	if err != nil {
		return nil, err
	}
	count := format.Plural(done.Count, "dead letter was", "dead letters were")
	if done.More {
		return v.Warn(web.Address(web.At("/discard-dead-letters"), v.Request.URL.Query()), "%s discarded, and more are left. Confirm again to continue.", count), nil
	}
	return v.Done(k.Cancel, "%s discarded.", count), nil
}
