package archive

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/model"
)

// eventLine is a line of unmatched/, and the beginning of one of deliveries/. docs/reference/storage.md
// describes the fields. Every line has all of them, because readers guess columns from a sample.
type eventLine struct {
	RecordID          string  `json:"recordId"`
	Account           string  `json:"account"`
	AccountGeneration uint64  `json:"accountGeneration"`
	EventID           string  `json:"eventId"`
	Channel           string  `json:"channel"`
	Event             string  `json:"event"`
	OccurredAt        *string `json:"occurredAt"`
	AcceptedAt        *string `json:"acceptedAt"`
	Erased            bool    `json:"erased"`
	*contents                 // only with Options.Payloads
}

// contents is what an erasure removes.
type contents struct {
	ApplicationID        *string `json:"applicationId"`
	EntityID             *string `json:"entityId"`
	CallsConfigurationID *string `json:"callsConfigurationId"`
	Resource             *string `json:"resource"`
	User                 *string `json:"user"`
	OrderingKey          *string `json:"orderingKey"`
	// Payload is a string: as JSON, one that a reader rejects would spoil the whole file.
	Payload *string `json:"payload"`
}

type deliveryLine struct {
	eventLine
	DeliveryID      string        `json:"deliveryId"`
	ProfileID       *string       `json:"profileId"`
	SubscriptionIDs []string      `json:"subscriptionIds"`
	Host            *string       `json:"host"` // path and query may be secrets
	Status          event.Status  `json:"status"`
	Reason          *string       `json:"reason"`
	FinishedAt      *string       `json:"finishedAt"`
	AttemptCount    int           `json:"attemptCount"`
	Attempts        []attemptLine `json:"attempts"`
}

type attemptLine struct {
	Attempt    int     `json:"attempt"`
	At         *string `json:"at"`
	DurationMs int64   `json:"durationMs"`
	StatusCode int     `json:"statusCode"`
	Outcome    string  `json:"outcome"`
	ErrorClass *string `json:"errorClass"`
	NodeID     string  `json:"nodeId"`
	WebhookID  *string `json:"webhookId"`
	*answer            // only with Options.Payloads
}

type answer struct {
	Error    *string `json:"error"`
	Response *string `json:"response"`
}

// lineOf returns when a record finished, and its line.
//
// INV archive-no-contents: without payloads a line has only what an erasure leaves, and no line
// has a header or more of a URL than its host.
func lineOf(kind string, r *history.Stored, attempts []event.Attempt, payloads bool) (time.Time, any) {
	e, entry := &r.Event, &r.Entry
	accepted, finished := cmp.Or(entry.AcceptedAt, e.ReceivedAt, r.Made), r.Made
	if kind == kindUnmatched {
		finished = accepted
	} else if !entry.NextAt.IsZero() { // whichever node has recorded the end
		finished = entry.NextAt
	} else if a := entry.Attempt; a != nil {
		finished = a.At.Add(time.Duration(a.DurationMs) * time.Millisecond)
	}
	// All holders of a record, and all its versions, agree on these.
	id := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %d", e.Account, e.ID, entry.DeliveryID, finished.UnixNano()))
	head := eventLine{
		RecordID: hex.EncodeToString(id[:12]), Account: model.AccountOf(e.Account), EventID: e.ID, Channel: e.Channel, Event: e.Name,
		OccurredAt: timestamp(e.OccurredAt), AcceptedAt: timestamp(accepted), Erased: e.Erased,
	}
	if len(e.Account) > len(head.Account) {
		head.AccountGeneration, _ = strconv.ParseUint(e.Account[len(head.Account)+1:], 10, 64) // EventName wrote it
	}
	if payloads {
		head.contents = &contents{
			ApplicationID: text(e.ApplicationID), EntityID: text(e.EntityID), CallsConfigurationID: text(e.CallsConfigurationID),
			Resource: text(e.Resource), User: text(e.User), OrderingKey: text(e.OrderingKey), Payload: text(string(e.Payload)),
		}
	}
	if kind == kindUnmatched {
		return finished, &head
	}
	line := &deliveryLine{
		eventLine: head, DeliveryID: entry.DeliveryID, ProfileID: text(entry.ProfileID), SubscriptionIDs: append([]string{}, entry.SubscriptionIDs...),
		Status: entry.Status, Reason: text(entry.Reason), FinishedAt: timestamp(finished), Attempts: make([]attemptLine, len(attempts)),
	}
	// The URL that came with an event is among what an erasure removes.
	if u, err := url.Parse(entry.URL); err == nil && (entry.ProfileID != "" || payloads && !e.Erased) {
		line.Host = text(u.Host)
	}
	for i, a := range attempts {
		line.AttemptCount = a.Attempt
		line.Attempts[i] = attemptLine{
			Attempt: a.Attempt, At: timestamp(a.At), DurationMs: a.DurationMs, StatusCode: a.StatusCode, Outcome: a.Outcome,
			ErrorClass: text(a.ErrorClass), NodeID: a.NodeID, WebhookID: text(a.WebhookID),
		}
		if e.Erased { // the node that made an earlier attempt may not have come to it yet
			a.Erase()
		}
		if payloads {
			line.Attempts[i].answer = &answer{Error: text(a.Error), Response: text(a.Response)}
		}
	}
	return finished, line
}

// text is null for an empty string.
func text(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func timestamp(t time.Time) *string {
	if t.IsZero() {
		return nil
	}
	return text(t.UTC().Format("2006-01-02T15:04:05.000Z"))
}
