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

// DeadLetter is a delivery that was given up.
type DeadLetter struct {
	DeliveryID      string        `json:"deliveryId"`
	ProfileID       string        `json:"profileId"`
	SubscriptionIDs []string      `json:"subscriptionIds"`
	URL             string        `json:"url"`
	AcceptedAt      time.Time     `json:"acceptedAt"`
	DeadAt          time.Time     `json:"deadAt"`
	Attempts        int           `json:"attempts"`
	Failure         event.Failure `json:"failure"`
	// Unwanted is why a replay would not be sent: what it was for was deleted.
	Unwanted string      `json:"unwanted"`
	Event    event.Event `json:"event"`
}

// DeadLetterList is a part of the list of dead letters, youngest first.
type DeadLetterList struct {
	DeadLetters []DeadLetter `json:"deadLetters"` // without payloads
	NextCursor  string       `json:"nextCursor"`
}

// DeadLetters lists the dead letters that fit f, youngest first.
func (c *Client) DeadLetters(ctx context.Context, f event.DeadFilter, p Part) (DeadLetterList, error) {
	q, err := queryOf(f)
	if err != nil {
		return DeadLetterList{}, err
	}
	return get[DeadLetterList](ctx, c, deadLettersPath, p.add(q))
}

// DeadLetter shows a dead letter with the payload of its event.
func (c *Client) DeadLetter(ctx context.Context, deliveryID string) (DeadLetter, error) {
	return get[DeadLetter](ctx, c, path(deadLettersPath, deliveryID), nil)
}

// ReplayDeadLetter sends a dead letter again.
func (c *Client) ReplayDeadLetter(ctx context.Context, deliveryID string) error {
	return c.do(ctx, call{method: http.MethodPost, path: path(deadLettersPath, deliveryID, "replay")})
}

// ReplayRequest says which dead letters to send again.
type ReplayRequest struct {
	Filter event.DeadFilter `json:"filter,omitzero"`
	Rate   int              `json:"rate,omitempty"` // deliveries per second; 0: the server's default
	All    bool             `json:"all,omitempty"`  // in place of a filter
}

// CountReplay counts the deliveries that StartReplay would send.
func (c *Client) CountReplay(ctx context.Context, r ReplayRequest) (n event.ReplayCount, err error) {
	return n, c.do(ctx, call{method: http.MethodPost, path: replaysPath + "/count", in: r, out: &n, repeatable: true})
}

// StartReplay makes a job that sends deliveries again. With a SubscriptionID in its filter, the
// job catches that subscription up on the kept events that it has missed.
func (c *Client) StartReplay(ctx context.Context, r ReplayRequest) (event.ReplayJob, error) {
	return post[event.ReplayJob](ctx, c, replaysPath, r)
}

// Replays lists the replays, newest first.
func (c *Client) Replays(ctx context.Context) ([]event.ReplayJob, error) {
	out, err := get[struct {
		Replays []event.ReplayJob `json:"replays"`
	}](ctx, c, replaysPath, nil)
	return out.Replays, err
}

// Replay shows a replay with its progress.
func (c *Client) Replay(ctx context.Context, id string) (event.ReplayJob, error) {
	return get[event.ReplayJob](ctx, c, path(replaysPath, id), nil)
}

// CancelReplay ends a replay; what it has sent again stays so.
func (c *Client) CancelReplay(ctx context.Context, id string) (job event.ReplayJob, err error) {
	return job, c.do(ctx, call{method: http.MethodPost, path: path(replaysPath, id, "cancel"), out: &job, repeatable: true})
}

// Missed says which dead letters a profile has because its webhook answered 410: those requests, and
// the events that were kept while belfry had it disabled. StartReplay with its Filter sends them.
func (c *Client) Missed(ctx context.Context, profileID string) (m event.Missed, err error) {
	err = c.do(ctx, call{method: http.MethodGet, path: path(eventProfilesPath, profileID, "missed"), out: &m})
	return m, err
}

// Resend sends a waiting delivery now, and a delivered or dead one again. eventID may be
// empty; it saves the server a search.
func (c *Client) Resend(ctx context.Context, deliveryID, eventID string) (resent event.Resent, err error) {
	err = c.do(ctx, call{method: http.MethodPost, path: path("/events/1/deliveries", deliveryID, "resend"), query: set(url.Values{}, "eventId", eventID), out: &resent})
	return resent, err
}

// RetryProfile has the next request to a profile's webhook sent now. If that succeeds,
// all that waits follows. It returns how many deliveries wait.
func (c *Client) RetryProfile(ctx context.Context, profileID string) (pending int, err error) {
	var out struct {
		Pending int `json:"pending"`
	}
	err = c.do(ctx, call{method: http.MethodPost, path: path(eventProfilesPath, profileID, "retry"), out: &out, repeatable: true})
	return out.Pending, err
}
