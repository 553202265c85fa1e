package client

import (
	"encoding/json"
	"errors"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// EventName is one entry of a subscription's event list; with a Format it is
// written as an object.
type EventName struct{ Event, Format string }

// MarshalJSON writes a name, or an object when there is a format.
func (e EventName) MarshalJSON() ([]byte, error) {
	if e.Format == "" {
		return json.Marshal(e.Event)
	}
	return json.Marshal(map[string]string{"event": e.Event, "format": e.Format})
}

// UnmarshalJSON reads both forms.
func (e *EventName) UnmarshalJSON(b []byte) error {
	if len(b) > 0 && b[0] == '"' {
		e.Format = ""
		return json.Unmarshal(b, &e.Event)
	}
	var o struct{ Event, Format string }
	err := json.Unmarshal(b, &o)
	e.Event, e.Format = o.Event, o.Format
	return err
}

type (

	// Subscription is a subscription with its profile: by id alone to reuse
	// one, in full to create it as well.
	Subscription struct {
		SubscriptionID string      `json:"subscriptionId,omitempty"`
		Name           string      `json:"name,omitempty"`
		Events         []EventName `json:"events"`
		Criteria       []Criterion `json:"criteria,omitempty"`
		Resources      []string    `json:"resources,omitempty"`
		Users          []string    `json:"users,omitempty"`
		Profile        Profile     `json:"profile"`
		// Filter is a CEL expression that events must pass too.
		Filter string `json:"filter,omitempty"`
		// SubscriptionGroupID names the group in which only the best match gets an event.
		SubscriptionGroupID string `json:"subscriptionGroupId,omitempty"`
		// Keywords select inbound messages by their first word.
		Keywords []string `json:"keywords,omitempty"`
	}

	// ChannelSubscription is a subscription with its channel.
	ChannelSubscription struct {
		Channel string `json:"channel"`
		Subscription
	}

	// Filter narrows a list of subscriptions; all that is set must match.
	Filter struct {
		// Search is a part of the id, the name or the profile's id, in the list of
		// all channels also of the channel; case does not count.
		Search string
		// ProfileID is the profile it goes through, Event one that it takes.
		ProfileID, Event string

		ApplicationIDs, EntityIDs, CallsConfigurationIDs, Resources, Users []string
	}

	// ProfileFilter narrows a list of profiles; all that is set must match.
	ProfileFilter struct {
		// Search is a part of the id, the URL, or the id of the setting or the
		// certificate; case does not count.
		Search string
		// AuthID and ClientCertificateID are those that it uses.
		AuthID, ClientCertificateID string
	}

	// SecurityFilter narrows a list of settings; all that is set must match.
	SecurityFilter struct {
		Search string // part of the id or the type; case does not count
		Unused bool   // no profile uses it
	}

	// Refs are the ids in the answer to a change.
	Refs struct {
		SubscriptionID string  `json:"subscriptionId"`
		Profile        Profile `json:"profile"`
	}

	// NewCertificate is an upload.
	NewCertificate struct {
		CertificateID string `json:"certificateId,omitempty"`
		Content       string `json:"certificateContent"` // base64
		Passphrase    string `json:"passphrase,omitempty"`
	}

	// ConnectionTest is the outcome of a connection test.
	ConnectionTest struct {
		CertificateID string   `json:"certificateId"`
		WebhookURL    string   `json:"webhookUrl"`
		Result        string   `json:"result"`
		FailReasons   []string `json:"failReasons"`
		Hint          string   `json:"hint"`
	}
)

type (
	// Account owns everything else.
	Account struct {
		AccountID string    `json:"accountId"`
		Name      string    `json:"name,omitempty"`
		Disabled  bool      `json:"disabled,omitempty"`
		CreatedAt time.Time `json:"createdAt,omitzero"`
		UpdatedAt time.Time `json:"updatedAt,omitzero"`
		// PayloadRetentionSeconds is how long the history keeps payloads; 0: until they are
		// delivered; nil: as long as their events.
		PayloadRetentionSeconds *int64 `json:"payloadRetentionSeconds,omitempty"`
		// Routing says how subscriptions without a group share events.
		Routing model.Routing `json:"routing,omitempty"`
	}

	// NewKey is an API key to be made.
	NewKey struct {
		Name      string        `json:"name,omitempty"`
		Scopes    []model.Scope `json:"scopes"`
		ExpiresAt time.Time     `json:"expiresAt,omitzero"`
		CIDRs     []string      `json:"cidrs,omitempty"`
		Disabled  bool          `json:"disabled,omitempty"`
		// RequestRate is how many requests per second a node accepts; 0: its default.
		RequestRate int `json:"requestRate,omitempty"`
	}
	// KeyUpdate changes a key: zero members stay, model.Null clears.
	KeyUpdate struct {
		Name        model.Opt[string]        `json:"name,omitzero"`
		Scopes      model.Opt[[]model.Scope] `json:"scopes,omitzero"`
		ExpiresAt   model.Opt[time.Time]     `json:"expiresAt,omitzero"`
		CIDRs       model.Opt[[]string]      `json:"cidrs,omitzero"`
		Disabled    model.Opt[bool]          `json:"disabled,omitzero"`
		RequestRate model.Opt[int]           `json:"requestRate,omitzero"`
	}

	// NewUser is a user to be made.
	NewUser struct {
		Username string        `json:"username"`
		Password string        `json:"password"`
		Scopes   []model.Scope `json:"scopes"`
		Disabled bool          `json:"disabled,omitempty"`
	}
	// UserUpdate changes a user: zero members stay.
	UserUpdate struct {
		Password model.Opt[string]        `json:"password,omitzero"`
		Scopes   model.Opt[[]model.Scope] `json:"scopes,omitzero"`
		Disabled model.Opt[bool]          `json:"disabled,omitzero"`
	}

	// RenewedToken is a token that came of another one, of the same scheme.
	RenewedToken struct {
		Token          model.Secret
		TokenExpiresAt time.Time
		SessionEndsAt  time.Time // no renewal lasts longer
	}

	// Token is a Bearer token.
	Token struct {
		AccessToken model.Secret
		ExpiresIn   time.Duration
		Scope       string
	}

	// Readiness is what GET /readyz says.
	Readiness struct {
		Status string `json:"status"` // ok or failed
		Checks []struct {
			Name  string `json:"name"`
			OK    bool   `json:"ok"`
			Error string `json:"error"`
		} `json:"checks"`
		// Warnings are what the node cannot do although it serves, by check.
		Warnings map[string]string `json:"-"`
	}
)

// UnmarshalJSON reads the answer of GET /readyz.
func (r *Readiness) UnmarshalJSON(b []byte) error {
	type plain Readiness
	var more struct {
		Checks []struct{ Name, Warning string }
	}
	if err := errors.Join(json.Unmarshal(b, (*plain)(r)), json.Unmarshal(b, &more)); err != nil {
		return err
	}
	r.Warnings = map[string]string{}
	for _, c := range more.Checks {
		if c.Warning != "" {
			r.Warnings[c.Name] = c.Warning
		}
	}
	return nil
}

// Event is an event to publish, as event.Event; its ID makes publishing
// repeatable.
type Event struct {
	EventID string `json:"eventId,omitempty"`
	// AccountID names the account that the event is of, which needs the scope
	// admin:events; empty: that of the credentials.
	AccountID string `json:"accountId,omitempty"`
	// Channel may be empty if exactly one own channel has the event.
	Channel              string         `json:"channel,omitempty"`
	Event                string         `json:"event"`
	Format               string         `json:"format,omitempty"`
	ApplicationID        string         `json:"applicationId,omitempty"`
	EntityID             string         `json:"entityId,omitempty"`
	CallsConfigurationID string         `json:"callsConfigurationId,omitempty"`
	Resource             string         `json:"resource,omitempty"`
	User                 string         `json:"user,omitempty"`
	OccurredAt           time.Time      `json:"occurredAt,omitzero"`
	OrderingKey          string         `json:"orderingKey,omitempty"`
	Webhook              *event.Webhook `json:"webhook,omitempty"`
	// Payload is encoded as JSON and must give an object.
	Payload any `json:"payload"`
}

// Model returns the subscription as the package fsm/model/routing takes it.
func (s ChannelSubscription) Model() model.Subscription {
	out := model.Subscription{
		Channel: s.Channel, ID: s.SubscriptionID, Name: s.Name, ProfileID: s.Profile.ProfileID,
		Resources: s.Resources, Users: s.Users, Filter: s.Filter, GroupID: s.SubscriptionGroupID, Keywords: s.Keywords,
	}
	for _, e := range s.Events {
		out.Events = append(out.Events, model.EventRef(e))
	}
	for _, c := range s.Criteria {
		out.Criteria = append(out.Criteria, model.Criterion(c))
	}
	return out
}
