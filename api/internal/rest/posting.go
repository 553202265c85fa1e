package rest

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// countRefusal notes a refused post for every account that had events in it, or for the
// caller's if it was not read. A reason that is about one of them is told to that one alone.
func (r *Request) countRefusal(e *model.Error) {
	health := r.router.o.EventHealth
	if !r.Route.Posts || r.Caller.Account == "" {
		return
	}
	if len(r.Posted) == 0 {
		health.Refused(r.Caller.Account, string(e.Code), e.Message)
		return
	}
	var about string
	if i, _, ok := CutPlace(e.Field); ok && i < len(r.Posted) && r.Posted[i] != nil {
		about = r.Posted[i].Account
	}
	told := map[string]bool{}
	for _, posted := range r.Posted {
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

// The media types of CloudEvents, and the preference of RFC 7240 that a post may have, also as a query parameter.
const (
	TypeCloudEvent          = "application/cloudevents+json"
	TypeCloudBatch          = "application/cloudevents-batch+json"
	ParamHandling           = "handling"
	HandlingLenient         = "lenient"
	HeaderPreferenceApplied = "Preference-Applied"
)

// Posting is what the chain knows of a post of events. It is zero for other requests.
type Posting struct {
	// Lenient: events are rejected one by one, also those of a disabled account that the request names.
	Lenient bool
	// Fresh: the node had every change that was answered before the credentials were read.
	Fresh bool
	// Reported: what was rejected is in metrics, health and log.
	Reported bool
}

func (r *Request) postingOf() Posting {
	if !r.Route.Posts {
		return Posting{}
	}
	handling := cmp.Or(r.Query.Get(ParamHandling), Preference(r.HTTP.Header["Prefer"], ParamHandling))
	if !strings.EqualFold(handling, HandlingLenient) {
		return Posting{}
	}
	return Posting{Lenient: true, Fresh: r.StateIsFresh()}
}

// binaryMode reports whether a request is a CloudEvent whose attributes are headers.
func binaryMode(h http.Header) bool {
	t := MediaType(h.Get("Content-Type"))
	return t != TypeCloudEvent && t != TypeCloudBatch && event.Binary(h)
}

// IsRejection reports whether an error of a post says that its events will never be accepted as they are.
func IsRejection(err error) bool {
	code := model.CodeOf(err)
	return code == model.CodeInvalid || code == model.CodeTooLarge || code == CodeMediaType
}

// RejectedWithOthers is why the valid events of a strict post are rejected.
const RejectedWithOthers = "was valid, but another in its request was not: post with the header Prefer: handling=lenient to have it accepted"

// ReportRejections records the faults of a post in metrics, health and log. rejected is the number of invalid
// events that the publisher has not counted; refused is the number of valid events that failed with them.
func (r *Request) ReportRejections(b event.Batch, rejected, refused int) {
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
			shown[e.Account] = r.ReachesAllAccounts() && !r.Named.Selects && r.HasAccount(e.Account)
		}
		if !shown[e.Account] {
			x.Account = r.Caller.OwnAccount()
			if model.CheckID(e.Account) == "" {
				x.PostedFor = e.Account
			}
		}
		k, known := at[x.Kind()]
		if !known {
			k, at[x.Kind()] = len(all), len(all)
			all, ids = append(all, event.Rejection{}), append(ids, "")
		}
		all[k], ids[k] = all[k].Plus(x), ""
		if e.GivenID {
			ids[k] = e.ID
		}
	}
	for k, x := range all {
		r.reportRejection(x, x.Reason, "event_id", ids[k], "valid_events_refused", refused)
	}
	r.router.o.Events.Count(rejected, refused)
	if refused > 0 {
		r.router.o.Events.Rejected(event.Rejection{Account: r.poster(), Reason: RejectedWithOthers, Events: refused})
	}
}

// rejectionOf returns the part of an event's fault that may be shown in health and log.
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

// withoutOffset drops the byte position from a reason: it is of use only to the sender, who has the body.
func withoutOffset(reason string) string {
	reason, _, _ = strings.Cut(reason, " near byte ")
	return strings.TrimSuffix(reason, ",")
}

// poster returns the account that a post acts in, or the account of its credentials if it names one that does
// not exist.
func (r *Request) poster() string {
	if r.Caller.SwitchedFrom != "" && !r.HasAccount(r.Caller.Account) {
		return r.Caller.SwitchedFrom
	}
	return r.Caller.Account
}

// ReportRejectedRequest is ReportRejections for a post that has failed as a whole. A post whose body could not
// be decoded counts as one event.
func (r *Request) ReportRejectedRequest(e *model.Error) {
	if r.Context().Err() != nil { // the sender is gone, so it knows that it has to post again
		return
	}
	// Size and encoding are checked before the credentials. Strangers must not raise an alert.
	if r.Caller.OwnAccount() == "" && r.Identify() != nil {
		return
	}
	x := event.Rejection{Account: r.poster(), Reason: "was in a request that failed: " + withoutOffset(e.Error()), Events: max(1, len(r.Posted))}
	if x.Account != r.Caller.Account && model.CheckID(r.Caller.Account) == "" {
		x.PostedFor = r.Caller.Account
	}
	r.reportRejection(x, withoutDigits(e.Message))
	if r.Posted == nil { // else the publisher has counted them
		r.router.o.Events.Count(1, 0)
	}
}

// reportRejection adds a rejection to the account's health, and logs one line a minute for each posting
// account and kind of reason, with the number of events left out. The sender chooses field names and the
// accounts of events, so these must not cause further lines.
func (r *Request) reportRejection(x event.Rejection, kind string, more ...any) {
	r.Post.Reported = true
	r.router.o.Events.Rejected(x)
	leftOut, ok := r.router.refusals.Turn(refusedFor{r.Caller.OwnAccount(), r.routePath(), model.CodeInvalid, kind}, x.Events, r.router.o.Now())
	if !ok {
		return
	}
	r.router.RefusalLog.Warn("events are rejected", append([]any{
		"account", cmp.Or(x.PostedFor, x.Account), "actor", r.Caller.Actor.Name, "events", x.Events, "field", x.Field, "reason", x.Reason,
		"left_out_before", leftOut, "requestId", r.ID,
	}, more...)...)
}

// CutPlace splits a pointer into the position of an event and the rest.
func CutPlace(pointer string) (i int, rest string, ok bool) {
	place, _, _ := strings.Cut(strings.TrimPrefix(pointer, "/"), "/")
	i, err := strconv.Atoi(place)
	return i, strings.TrimPrefix(pointer, "/"+place), err == nil && i >= 0
}
