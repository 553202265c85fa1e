package event

import (
	"strings"
	"time"
)

const (
	// HealthWindow is how long a refusal, a rejection or a dead letter counts for Health.
	HealthWindow = 5 * time.Minute
	// BacklogAge is how long a delivery has to wait before Health calls it a backlog.
	BacklogAge = time.Minute
	// PullBacklogAge is the same for a pull profile, which may be polled once a night.
	PullBacklogAge = 25 * time.Hour
)

// Trouble is what is wrong with a webhook.
type Trouble string

// The troubles, worst first. Profiles that a person disabled come last of all.
const (
	TroubleDisabled  Trouble = "DISABLED"   // the profile is, by belfry or by a person; listed for as long as that lasts
	TroubleFailing   Trouble = "FAILING"    // its failures since the last success are more than a blip
	TroublePlainHTTP Trouble = "PLAIN_HTTP" // its webhook or token endpoint has an http URL, and HTTPS is required; listed for as long as that lasts
	TroubleDegraded  Trouble = "DEGRADED"   // it is not failing, but deliveries wait for a retry or were given up
	TroubleBacklog   Trouble = "BACKLOG"    // nothing failed, but deliveries have waited for BacklogAge
	TroublePaused    Trouble = "PAUSED"     // the profile is, or deliveries wait because the account is disabled; listed for as long as that lasts
)

// Health is what needs attention in one account, or in all.
type Health struct {
	At time.Time `json:"at"`
	// Failing and Degraded count webhooks, and Pending deliveries, listed or not.
	Failing  int `json:"failing"`
	Degraded int `json:"degraded"`
	Pending  int `json:"pending"`
	// Disabled counts the profiles that belfry has disabled, listed or not.
	Disabled int `json:"disabled,omitempty"`
	// PlainHTTP counts the profiles with TroublePlainHTTP, listed or not.
	PlainHTTP int `json:"plainHttp,omitempty"`
	// Webhooks are sorted by their trouble, then by the deliveries that it affects.
	Webhooks []WebhookHealth `json:"webhooks"`
	// Refusals have one entry for an account, the most requests first.
	Refusals []Refusal `json:"refusals"`
	// Rejections have one entry for an account and a fault, the most events first.
	Rejections []Rejection `json:"rejections,omitempty"`
	// Unmatched has the kinds of events that have stopped matching, the most events first.
	Unmatched []Unmatching `json:"unmatched,omitempty"`
	// Fillers are listed once the dead letters of all accounts have reached half of their limit, the largest first.
	Fillers []Filler `json:"deadLetterFillers,omitempty"`
	// HistoryFrom is how far back the history reaches on the node that has answered.
	HistoryFrom time.Time `json:"historyFrom,omitzero"`
	// Room is that of all accounts together. It is nil for a caller who may not see them all.
	Room *Room `json:"room,omitempty"`
	// Truncated says that one of the lists may go on.
	Truncated bool `json:"truncated"`
	// Unreachable names the nodes whose latest attempts and refusals are missing.
	Unreachable []string `json:"unreachableNodes"`
}

// WebhookHealth is a profile in trouble. All URLs that came with events count as
// the profile "".
type WebhookHealth struct {
	Account     string  `json:"accountId"`
	AccountName string  `json:"accountName,omitempty"`
	ProfileID   string  `json:"profileId"`
	Trouble     Trouble `json:"trouble"`
	Pending     int     `json:"pending"`
	Dead        int     `json:"dead"` // within HealthWindow, or all that it has Missed while belfry has it disabled
	// WaitingSince, Channel and Event are of the oldest pending delivery.
	WaitingSince time.Time `json:"waitingSince,omitzero"`
	Channel      string    `json:"channel,omitempty"`
	Event        string    `json:"event,omitempty"`
	// LastSuccessAt is zero if none is known of the last hour.
	LastSuccessAt time.Time `json:"lastSuccessAt,omitzero"`
	// AccountDisabled says that nothing is delivered before the account is enabled.
	AccountDisabled bool `json:"accountDisabled,omitempty"`
	// DisabledBy, DisabledAt and DisabledReason are those of a disabled profile. It has a reason
	// if belfry disabled it; without one a person did, and its new events are skipped.
	DisabledBy     string    `json:"disabledBy,omitempty"`
	DisabledAt     time.Time `json:"disabledAt,omitzero"`
	DisabledReason string    `json:"disabledReason,omitempty"`
	// KeptUntil is when a profile that belfry disabled stopped keeping new events, or zero.
	KeptUntil time.Time `json:"keptUntil,omitzero"`
	// Remedy says which http URL of the profile must be changed, because HTTPS is required. A profile that is also
	// disabled or paused has it too.
	Remedy string `json:"remedy,omitempty"`
}

// Filler is the destination with the most dead letters in an account that has a large part of them.
type Filler struct {
	Account     string `json:"accountId"`
	AccountName string `json:"accountName,omitempty"`
	// Either ProfileID is set, or the Origin of URLs that came with events.
	ProfileID string `json:"profileId,omitempty"`
	Origin    string `json:"origin,omitempty"`
	// DeadLetters and Bytes are those of the destination.
	DeadLetters int64 `json:"deadLetters"`
	Bytes       int64 `json:"bytes"`
	// Remedy says what makes room.
	Remedy string `json:"remedy"`
}

// Room says how much of the limits on pending deliveries and dead letters is used.
type Room struct {
	// DeliveriesPerSecond is the average of the last day.
	DeliveriesPerSecond float64 `json:"deliveriesPerSecond"`
	Backlog             Space   `json:"backlog"`
	// DeadLetters has a lower Limit than the configured count if fewer of their average size fit the limit on bytes.
	DeadLetters Space `json:"deadLetters"`
}

// Space is the use of one limit.
type Space struct {
	Count int64 `json:"count"`
	Limit int64 `json:"limit"`
	// LastsSeconds is how long the rest would last if every delivery ended up there. It is nil without deliveries.
	LastsSeconds *float64 `json:"lastsSeconds,omitempty"`
}

// Unmatching is a kind of events of an account that used to match a subscription, and
// of which unusually many in a row have matched none.
type Unmatching struct {
	Account     string `json:"accountId"`
	AccountName string `json:"accountName,omitempty"`
	Channel     string `json:"channel"`
	Event       string `json:"event"`
	// Events counts those since LastMatchAt, of which Since is the first and LastAt the latest.
	Events      int       `json:"events"`
	Since       time.Time `json:"since"`
	LastAt      time.Time `json:"lastAt"`
	LastMatchAt time.Time `json:"lastMatchAt"`
}

// Refusal sums up the posts of an account's events that were answered with 429 or
// 503, since the last pause of HealthWindow.
type Refusal struct {
	// Account is empty for the accounts that a node had no room to tell apart.
	Account     string    `json:"accountId"`
	AccountName string    `json:"accountName,omitempty"`
	Requests    int       `json:"requests"`
	Since       time.Time `json:"since"`
	// LastAt, Code and Reason are of the latest one.
	LastAt time.Time `json:"lastAt"`
	Code   string    `json:"code"`
	Reason string    `json:"reason"`
}

// Plus sums up two refusals of one account. r may be zero.
func (r Refusal) Plus(o Refusal) Refusal {
	if !o.LastAt.Before(r.LastAt) {
		r, o = o, r
	}
	r.Requests += o.Requests
	if o.Requests > 0 && o.Since.Before(r.Since) {
		r.Since = o.Since
	}
	return r
}

// Rejection sums up the events of one account that were permanently rejected for the same fault, since the
// last pause of HealthWindow. It contains nothing of their payloads.
type Rejection struct {
	// Account is the account of the events. If they name none that the credentials may post for, it is the
	// account of the credentials. It is empty for the accounts beyond the number that a node tracks
	// separately.
	Account     string `json:"accountId"`
	AccountName string `json:"accountName,omitempty"`
	// Field and Reason are as in a Receipt.
	Field  string `json:"field,omitempty"`
	Reason string `json:"reason"`
	// Events is the number of events. A request that could not be split into events counts as one.
	Events int       `json:"events"`
	Since  time.Time `json:"since"`
	// LastAt, Channel and Event describe the latest event, and PostedFor is the account that it named if
	// that is not Account. The names are as they were posted, and may not exist.
	LastAt    time.Time `json:"lastAt"`
	Channel   string    `json:"channel,omitempty"`
	Event     string    `json:"event,omitempty"`
	PostedFor string    `json:"postedFor,omitempty"`
}

// Kind returns r with only the fields that two rejections must share to be summed up.
func (r Rejection) Kind() Rejection {
	return Rejection{Account: r.Account, Field: r.Field, Reason: r.Reason}
}

// Plus sums up two rejections of one Kind. r may be zero.
func (r Rejection) Plus(o Rejection) Rejection {
	if !o.LastAt.Before(r.LastAt) {
		r, o = o, r
	}
	r.Events += o.Events
	if o.Events > 0 && o.Since.Before(r.Since) {
		r.Since = o.Since
	}
	return r
}

// Why returns Field and Reason as one statement.
func (r Rejection) Why() string { return why(r.Field, r.Reason) }

// Latest describes the latest event, as in "SMS DELIVERY for acme". It may be empty.
func (r Rejection) Latest() string {
	text := strings.TrimSpace(r.Channel + " " + r.Event)
	if r.PostedFor != "" {
		text += " for " + r.PostedFor
	}
	return strings.TrimSpace(text)
}
