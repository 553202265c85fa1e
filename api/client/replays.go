package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"example.com/belfry/dispatch/event"
)

const (
	deadLettersPath = "/events/1/dead-letters"
	replaysPath     = "/events/1/replays"
)

// DeadLetter is a delivery that belfry has given up. It is kept until it is replayed or its
// retention ends.
type DeadLetter struct {
	// DeliveryID identifies the delivery.
	DeliveryID string `json:"deliveryId"`
	// ProfileID is the destination profile, or empty for a URL given with the event.
	ProfileID string `json:"profileId"`
	// SubscriptionIDs lists the subscriptions that matched the event.
	SubscriptionIDs []string `json:"subscriptionIds"`
	// Outranked lists the subscriptions of the profile that matched, and lost in their groups.
	// Only deliveries of release 0.5 have any.
	Outranked []string `json:"outrankedSubscriptionIds,omitempty"`
	// URL is the webhook URL that was given with the event, if any.
	URL string `json:"url"`
	// AcceptedAt is the time at which the cluster accepted the event.
	AcceptedAt time.Time `json:"acceptedAt"`
	// DeadAt is the time at which the delivery became a dead letter.
	DeadAt time.Time `json:"deadAt"`
	// Attempts is the number of attempts that were made.
	Attempts int `json:"attempts"`
	// Failure explains why the delivery was given up.
	Failure event.Failure `json:"failure"`
	// Unwanted explains why a replay would not send the delivery: its profile or all matching subscriptions were
	// deleted, or its filter had failed and does not pass it now. It is empty if the delivery would be sent.
	Unwanted string `json:"unwanted"`
	// Event is the undelivered event. Only Client.DeadLetter includes its payload.
	Event event.Event `json:"event"`
}

// DeadLetterList is one page of the result of [Client.DeadLetters].
type DeadLetterList struct {
	// DeadLetters holds the dead letters, newest first and without payloads.
	DeadLetters []DeadLetter `json:"deadLetters"`
	// NextCursor is the Part.Cursor for the next page, or empty on the last page. A page may be
	// short although more follow.
	NextCursor string `json:"nextCursor"`
	// Coverage is incomplete if the node may lack the newest dead letters.
	event.Coverage
}

// DeadLetters returns a page of the dead letters that match f, newest first.
//
// It calls GET /events/1/dead-letters and requires the scope events:read.
func (c *Client) DeadLetters(ctx context.Context, f event.DeadFilter, p Part) (DeadLetterList, error) {
	q, err := queryOf(f)
	if err != nil {
		return DeadLetterList{}, err
	}
	return get[DeadLetterList](ctx, c, deadLettersPath, p.add(q))
}

// DeadLetter returns one dead letter with the payload of its event.
//
// It calls GET /events/1/dead-letters/{deliveryId} and requires the scope events:read.
func (c *Client) DeadLetter(ctx context.Context, deliveryID string) (DeadLetter, error) {
	return get[DeadLetter](ctx, c, path(deadLettersPath, deliveryID), nil)
}

// ReplayDeadLetter makes one dead letter pending again, with a new series of attempts under the
// same webhook-id.
//
// It calls POST /events/1/dead-letters/{deliveryId}/replay and requires the scope events:resend.
func (c *Client) ReplayDeadLetter(ctx context.Context, deliveryID string) error {
	return c.do(ctx, call{method: http.MethodPost, path: path(deadLettersPath, deliveryID, "replay")})
}

// DiscardRequest selects dead letters to delete. It needs exactly one of ProfileID, Origin and All.
type DiscardRequest struct {
	// ProfileID selects the dead letters of a profile, which may have been deleted.
	ProfileID string `json:"profileId,omitempty"`
	// Origin selects those of events with their own URL on one host, such as "https://example.com".
	Origin string `json:"origin,omitempty"`
	// All selects those of every destination of the account.
	All bool `json:"all,omitempty"`
	// To, unless it is zero, spares the deliveries that became dead letters at this time or later.
	To time.Time `json:"to,omitzero"`
}

// Discarded is the result of [Client.DiscardDeadLetters].
type Discarded struct {
	// Count is the number of dead letters that the request has deleted.
	Count int `json:"count"`
	// More reports whether some may be left. Repeat the request until it is false.
	More bool `json:"more"`
}

// DiscardDeadLetters deletes dead letters without sending them, oldest first, for up to a few
// seconds. It cannot be undone.
//
// It calls DELETE /events/1/dead-letters and requires the scope events:erase.
func (c *Client) DiscardDeadLetters(ctx context.Context, r DiscardRequest) (out Discarded, _ error) {
	q, err := queryOf(DiscardRequest{ProfileID: r.ProfileID, Origin: r.Origin, To: r.To}) // it takes only texts
	if err != nil {
		return out, err
	}
	if r.All {
		q.Set("all", "true")
	}
	err = c.do(ctx, call{method: http.MethodDelete, path: deadLettersPath, query: q, out: &out})
	return out, err
}

// ReplayRequest selects the deliveries that a replay job sends again. It needs either Filter or
// All.
type ReplayRequest struct {
	// Filter selects dead letters or, with its Status, other deliveries. With its SubscriptionID
	// the job is a catch-up.
	Filter event.DeadFilter `json:"filter,omitzero"`
	// Rate is the maximum number of deliveries per second, at most 10,000. Zero means 100 or, for a
	// catch-up, as fast as its endpoint takes them.
	Rate int `json:"rate,omitempty"`
	// All selects every dead letter of the account.
	All bool `json:"all,omitempty"`
}

// CountReplay counts the deliveries that [Client.StartReplay] would send for r. It sends nothing.
//
// It calls POST /events/1/replays/count and requires the scope events:read.
func (c *Client) CountReplay(ctx context.Context, r ReplayRequest) (n event.ReplayCount, err error) {
	return n, c.do(ctx, call{method: http.MethodPost, path: replaysPath + "/count", in: r, out: &n, repeatable: true})
}

// StartReplay starts a background job that sends the deliveries selected by r again, oldest first.
// Follow its progress with [Client.Replay].
//
// If r.Filter has a SubscriptionID, Channel and From, the job is a catch-up: it sends the
// subscription the kept events that it matches and that its profile has no delivery for. A catch-up
// also requires the scope events:read.
//
// It calls POST /events/1/replays and requires the scope events:resend.
func (c *Client) StartReplay(ctx context.Context, r ReplayRequest) (event.ReplayJob, error) {
	return post[event.ReplayJob](ctx, c, replaysPath, r)
}

// RecoveryRequest says which events a profile gets back.
type RecoveryRequest struct {
	// From is required. It selects the events that were accepted or given up since then. Those
	// that still wait are selected whatever From and To say.
	From time.Time `json:"from"`
	// SinceCreation moves a From that is before the profile's creation to that time. The receiver
	// may have got older events through another profile.
	SinceCreation bool `json:"sinceCreation,omitempty"`
	// To leaves out the events that were accepted at or after it. Zero means now.
	To time.Time `json:"to,omitzero"`
	// Rate is the maximum number of events per second, at most 10,000. Zero means as fast as the endpoint takes them.
	Rate int `json:"rate,omitempty"`
}

// RecoveryCount is the result of [Client.CountRecovery]. No event is counted twice.
type RecoveryCount struct {
	// Recovery says how many events failed, are waiting and were never sent.
	event.Recovery
	// From is the time since which it has counted. It is set only with SinceCreation.
	From time.Time `json:"from,omitzero"`
	// Count is the sum of these: the number of events that a recovery would send.
	Count int `json:"count"`
	// Unrecoverable is the number of missed events whose payload is gone.
	Unrecoverable int `json:"unrecoverable"`
	// Skipped divides Unrecoverable by reason.
	Skipped event.Skipped `json:"skipped,omitzero"`
	// Earlier is the number of dead letters from before From. An earlier From would include them.
	Earlier int `json:"earlier,omitempty"`
	// More reports whether counting was stopped after 5 seconds, so that the numbers may be higher.
	More bool `json:"more,omitempty"`
	// MayRepeat reports whether the history cannot tell if some of the events were delivered.
	MayRepeat bool `json:"mayRepeat,omitempty"`
	// Coverage says what the history lacks in the range.
	event.Coverage
}

// CountRecovery counts the events that [Client.Recover] would send for r. It sends nothing.
//
// It calls POST /events/1/profiles/{profileId}/recover/count and requires the scope events:read.
func (c *Client) CountRecovery(ctx context.Context, profileID string, r RecoveryRequest) (n RecoveryCount, err error) {
	return n, c.do(ctx, call{method: http.MethodPost, path: path(eventProfilesPath, profileID, "recover", "count"), in: r, out: &n, repeatable: true})
}

// Recover starts a replay job that sends a profile each event that it has missed, once and oldest
// first: those that failed, are waiting or were never sent, in all its channels. Follow its
// progress with [Client.Replay]. The same request within two seconds returns the same job. A disabled
// profile is refused, and the job of a paused one waits.
//
// It calls POST /events/1/profiles/{profileId}/recover and requires the scopes events:resend and events:read.
func (c *Client) Recover(ctx context.Context, profileID string, r RecoveryRequest) (event.ReplayJob, error) {
	return post[event.ReplayJob](ctx, c, path(eventProfilesPath, profileID, "recover"), r)
}

// Replays returns the account's last 100 replay jobs, newest first.
//
// It calls GET /events/1/replays and requires the scope events:read.
func (c *Client) Replays(ctx context.Context) ([]event.ReplayJob, error) {
	out, err := get[struct {
		Replays []event.ReplayJob `json:"replays"`
	}](ctx, c, replaysPath, nil)
	return out.Replays, err
}

// Replay returns one replay job with its progress. It does not start one; see [Client.StartReplay].
//
// It calls GET /events/1/replays/{replayId} and requires the scope events:read.
func (c *Client) Replay(ctx context.Context, id string) (event.ReplayJob, error) {
	return get[event.ReplayJob](ctx, c, path(replaysPath, id), nil)
}

// CancelReplay stops a replay job. Deliveries that it has already replayed are not recalled.
//
// It calls POST /events/1/replays/{replayId}/cancel and requires the scope events:resend.
func (c *Client) CancelReplay(ctx context.Context, id string) (job event.ReplayJob, err error) {
	return job, c.do(ctx, call{method: http.MethodPost, path: path(replaysPath, id, "cancel"), out: &job, repeatable: true})
}

// Missed counts the dead letters that a profile has because belfry disabled it: the
// rejected deliveries, and the events that arrived while belfry had the profile disabled. To send
// them, pass the result's Filter to [Client.StartReplay].
//
// It calls GET /events/1/profiles/{profileId}/missed and requires the scope events:read.
func (c *Client) Missed(ctx context.Context, profileID string) (m event.Missed, err error) {
	err = c.do(ctx, call{method: http.MethodGet, path: path(eventProfilesPath, profileID, "missed"), out: &m})
	return m, err
}

// Resend sends a pending delivery now, or queues a delivered or dead one again. The eventID is
// optional; it saves the node a search of the history.
//
// It calls POST /events/1/deliveries/{deliveryId}/resend and requires the scope events:resend.
func (c *Client) Resend(ctx context.Context, deliveryID, eventID string) (resent event.Resent, err error) {
	err = c.do(ctx, call{method: http.MethodPost, path: path("/events/1/deliveries", deliveryID, "resend"), query: set(url.Values{}, "eventId", eventID), out: &resent})
	return resent, err
}

// RetryProfile sends a profile's next pending request now, regardless of its retry schedule and
// circuit breaker. If that succeeds, the other pending deliveries follow. It returns the number of
// pending deliveries.
//
// It calls POST /events/1/profiles/{profileId}/retry and requires the scope events:resend.
func (c *Client) RetryProfile(ctx context.Context, profileID string) (pending int, err error) {
	var out struct {
		Pending int `json:"pending"`
	}
	err = c.do(ctx, call{method: http.MethodPost, path: path(eventProfilesPath, profileID, "retry"), out: &out, repeatable: true})
	return out.Pending, err
}
