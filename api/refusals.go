package api

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// refusalPause is the least time between two lines of the log about the same
// refusal.
const refusalPause = time.Minute

// refusedFor is what requests of an account are refused for.
type refusedFor struct {
	account, route string
	code           model.Code
	reason         string
}

// tellRefusal has the log say why requests are refused that might be taken at
// another time: events and all others. There is one line a minute for each
// account, route and reason, with the number of those left out, however many there
// are.
func (r *request) tellRefusal(status int, e *model.Error) {
	if r.route != nil && r.route.posts && isRejection(e) && !r.post.told {
		r.tellRejectedRequest(e)
	}
	if status != http.StatusTooManyRequests && status != http.StatusServiceUnavailable || r.route == nil || r.route.quiet {
		return
	}
	r.countRefusal(e)
	leftOut, ok := r.router.refusals.Turn(refusedFor{r.caller.account, r.routePath(), e.Code, withoutFigures(e.Message)}, 1, r.router.o.Now())
	if !ok {
		return
	}
	r.router.log.Warn("requests are refused", "account", r.caller.account, "method", safeMethod(r.http.Method), "route", r.routePath(),
		"status", status, "code", e.Code, "reason", e.Message, "left_out_before", leftOut, "requestId", r.id)
}

// withoutFigures is what stays the same of a reason that comes with other figures.
func withoutFigures(reason string) string {
	return strings.Map(func(c rune) rune {
		if '0' <= c && c <= '9' {
			return -1
		}
		return c
	}, reason)
}

// Batches serves senders that cannot take their requests apart, and may not read the responses.
type Batches interface {
	// PublishInParts is Events.Publish, but splits events that have too many deliveries to be accepted
	// at once. If a part fails after another was accepted, the error is CodeUnknownOutcome.
	PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
	// Count counts events that were not published: those that were rejected, and the valid ones that
	// were refused with them.
	Count(rejected, refused int)
	// Rejected adds events to the health of their account. It sets the times.
	Rejected(r event.Rejection)
}

// isRejection reports whether an error of a post says that its events will never be accepted as they are.
func isRejection(err error) bool {
	code := model.CodeOf(err)
	return code == model.CodeInvalid || code == model.CodeTooLarge || code == codeMediaType
}

// withOthers is why the valid events of a strict post are rejected.
const withOthers = "was valid, but another in its request was not: post with the header Prefer: handling=lenient to have it accepted"

// tellRejections shows the faults of a post in metrics, health and log. rejected of them are yet to be
// counted, and refused valid events have failed with them.
func (r *request) tellRejections(b event.Batch, rejected, refused int) {
	var all []event.Rejection
	var ids []string // of the last event of each
	at := map[event.Rejection]int{}
	// INV api-rejections-stay-in-account: an account is shown only what it has posted, and the faults of
	// its own events.
	shown := map[string]bool{r.poster(): true} // whether an account is shown the events that name it
	for i, e := range b.Events {
		if b.Faults[i] == nil {
			continue
		}
		x := rejectionOf(e, b.Faults[i])
		if _, known := shown[e.Account]; !known {
			shown[e.Account] = r.anyAccount() && !r.named.taken && r.hasAccount(e.Account)
		}
		if !shown[e.Account] {
			if x.Account = r.caller.own(); model.CheckID(e.Account) == "" {
				x.PostedFor = e.Account
			}
		}
		k, known := at[x.Kind()]
		if !known {
			k, at[x.Kind()] = len(all), len(all)
			all, ids = append(all, event.Rejection{}), append(ids, "")
		}
		if all[k], ids[k] = all[k].Plus(x), ""; e.GivenID {
			ids[k] = e.ID
		}
	}
	for k, x := range all {
		r.tellRejection(x, x.Reason, "event_id", ids[k], "valid_events_refused", refused)
	}
	if batches := r.router.o.Batches; batches != nil {
		if batches.Count(rejected, refused); refused > 0 {
			batches.Rejected(event.Rejection{Account: r.poster(), Reason: withOthers, Events: refused})
		}
	}
}

// rejectionOf has what may be kept of a fault.
//
// INV api-rejections-hide-payloads: no erasure reaches health and log, so nothing of a payload does.
func rejectionOf(e *event.Event, f *event.Error) event.Rejection {
	x := event.Rejection{Account: e.Account, Field: f.Pointer, Reason: withoutOffset(f.Reason), Events: 1, Channel: e.Channel, Event: e.Name}
	if f.BySchema {
		member, _, _ := strings.Cut(strings.TrimPrefix(f.Pointer, "/"), "/")
		x.Field, x.Reason = "/"+member, "does not match the schema of its event type"
	}
	return x
}

// withoutOffset drops the place in a body that only its sender has.
func withoutOffset(reason string) string {
	reason, _, _ = strings.Cut(reason, " near byte ")
	return strings.TrimSuffix(reason, ",")
}

// poster is the account of a post, or that of its credentials if it names one that does not exist.
func (r *request) poster() string {
	if r.caller.switchedFrom != "" && !r.hasAccount(r.caller.account) {
		return r.caller.switchedFrom
	}
	return r.caller.account
}

// tellRejectedRequest is tellRejections for a post that has failed as a whole. One that was not taken
// apart counts as one event.
func (r *request) tellRejectedRequest(e *model.Error) {
	if r.ctx().Err() != nil { // the sender is gone, so it knows that it has to post again
		return
	}
	// Size and encoding are checked before the credentials. Strangers must not raise an alert.
	if r.caller.own() == "" && r.identify() != nil {
		return
	}
	x := event.Rejection{Account: r.poster(), Reason: "was in a request that failed: " + withoutOffset(e.Error()), Events: max(1, len(r.posted))}
	if x.Account != r.caller.account && model.CheckID(r.caller.account) == "" {
		x.PostedFor = r.caller.account
	}
	r.tellRejection(x, withoutFigures(e.Message))
	if r.router.o.Batches != nil && r.posted == nil { // else the publisher has counted them
		r.router.o.Batches.Count(1, 0)
	}
}

// tellRejection writes one line a minute for each account that posts and each kind of reason, with the
// number of events left out. Field names and accounts of events are the sender's choice, and add none.
func (r *request) tellRejection(x event.Rejection, kind string, more ...any) {
	if r.post.told = true; r.router.o.Batches != nil {
		r.router.o.Batches.Rejected(x)
	}
	leftOut, ok := r.router.refusals.Turn(refusedFor{r.caller.own(), r.routePath(), model.CodeInvalid, kind}, x.Events, r.router.o.Now())
	if !ok {
		return
	}
	r.router.log.Warn("events are rejected", append([]any{
		"account", cmp.Or(x.PostedFor, x.Account), "actor", r.caller.actor.Name, "events", x.Events, "field", x.Field, "reason", x.Reason,
		"left_out_before", leftOut, "requestId", r.id,
	}, more...)...)
}
