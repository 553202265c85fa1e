package subscriptions

import (
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// The wire types of the config API. Requests are decoded by strictjson; a
// member that can be null or absent with different meanings is an Opt.
type (
	subscriptionIn struct {
		SubscriptionID string `json:"subscriptionId"`
		subscriptionMembers
		Profile profileIn          `json:"profile" api:"required,open"`
		Channel strictjson.Ignored `json:"channel"` // lists have it; the path decides
	}

	// subscriptionUpdateIn takes the id of a profile and nothing else of it.
	subscriptionUpdateIn struct {
		subscriptionMembers
		Profile struct {
			ProfileID string `json:"profileId"`
		} `json:"profile" api:"required,open"`

		// Responses have these, and may be sent back. The path decides.
		SubscriptionID strictjson.Ignored `json:"subscriptionId"`
		Channel        strictjson.Ignored `json:"channel"`
	}

	// subscriptionMembers is closed, because a misspelt condition would be none.
	subscriptionMembers struct {
		strictjson.Closed
		Name        model.Opt[string]  `json:"name"`
		Events      []eventWire        `json:"events" api:"required"`
		Criteria    []client.Criterion `json:"criteria"`
		Resources   []string           `json:"resources"`
		Users       []string           `json:"users"`
		Keywords    []string           `json:"keywords"`
		GroupID     string             `json:"subscriptionGroupId"`
		Filter      string             `json:"filter"`      // an addition of ours
		AllAccounts bool               `json:"allAccounts"` // so is this
	}

	// profileIn hides the fields of ProfileUpdate that the server needs in more detail.
	profileIn struct {
		ProfileID string                `json:"profileId"`
		Webhook   model.Opt[webhookIn]  `json:"webhook"`
		Security  model.Opt[securityIn] `json:"security"`
		Retry     model.Opt[retryIn]    `json:"retry"`
		Signing   model.Opt[schemeIn]   `json:"signing"`
		client.ProfileUpdate

		// What responses say of a disabled profile may be sent back; see echoesDisabling.
		DisabledReason string `json:"disabledReason"`
		DisabledBy     string `json:"disabledBy"`
		DisabledAt     string `json:"disabledAt"`
		KeptUntil      string `json:"keptUntil"`
		// So may this; it has no effect.
		CertificateProblem string `json:"clientCertificateProblem"`
	}

	webhookIn struct {
		NotifyURL   model.Opt[string] `json:"notifyUrl"`
		ContentType model.Opt[string] `json:"contentType"`
	}

	schemeIn struct {
		Scheme string            `json:"scheme"`
		Secret model.Opt[string] `json:"secret"`
		Header string            `json:"header"`
	}

	retryIn struct {
		client.RetryPolicy
		// MaxAgeSeconds is another name for MaxAge in requests.
		MaxAgeSeconds int64 `json:"maxAgeSeconds,omitempty"`
	}

	securityIn struct {
		AuthID      string                   `json:"authId"`
		Type        model.Opt[string]        `json:"type"`
		Hosts       model.Opt[[]string]      `json:"hosts"` // an addition of ours
		Credentials model.Opt[credentialsIn] `json:"credentials"`
	}

	credentialsIn struct {
		Username          model.Opt[string]       `json:"username"`
		Password          model.Opt[model.Secret] `json:"password"`
		SecretKey         model.Opt[model.Secret] `json:"secretKey"`
		Algorithm         model.Opt[string]       `json:"algorithm"`
		HeaderName        model.Opt[string]       `json:"headerName"`
		Encoding          model.Opt[string]       `json:"encoding"`
		PreviousSecretKey model.Opt[model.Secret] `json:"previousSecretKey"`
		PreviousUntil     model.Opt[time.Time]    `json:"previousSecretKeyValidUntil"`
		TokenURL          model.Opt[string]       `json:"tokenUrl"`
		GrantType         model.Opt[string]       `json:"grantType"`
		ClientID          model.Opt[string]       `json:"clientId"`
		ClientSecret      model.Opt[model.Secret] `json:"clientSecret"`
		Scope             model.Opt[string]       `json:"scope"`
		Resource          model.Opt[string]       `json:"resource"`

		// Additions of ours.
		Audience         model.Opt[string]            `json:"audience"`
		Parameters       model.Opt[map[string]string] `json:"parameters"`
		ClientAuthMethod model.Opt[string]            `json:"clientAuthMethod"`

		RefreshToken model.Opt[model.Secret] `json:"refreshToken"`

		Headers model.Opt[map[string]model.Secret] `json:"headers"`
	}
)

// The answers of the config API.
type (
	idOnlySecurity struct {
		AuthID string `json:"authId"`
	}

	idOnlyProfile struct {
		ProfileID string          `json:"profileId"`
		Security  *idOnlySecurity `json:"security,omitempty"`
	}

	idOnlySubscription struct {
		SubscriptionID string        `json:"subscriptionId"`
		Profile        idOnlyProfile `json:"profile"`
	}

	subscriptionOut struct {
		SubscriptionID string             `json:"subscriptionId"`
		Name           string             `json:"name,omitempty"`
		Profile        idOnlyProfile      `json:"profile"`
		Events         []eventWire        `json:"events"`
		Criteria       []client.Criterion `json:"criteria"`
		Resources      []string           `json:"resources"`
		Users          []string           `json:"users"`
		Keywords       []string           `json:"keywords,omitempty"`
		GroupID        string             `json:"subscriptionGroupId,omitempty"`
		Filter         string             `json:"filter,omitempty"`      // an addition of ours
		AllAccounts    bool               `json:"allAccounts,omitempty"` // so is this
	}

	// channelSubscriptionOut is a subscription in a list over all channels.
	channelSubscriptionOut struct {
		Channel string `json:"channel"`
		subscriptionOut
	}

	// profileOut has a webhook even if it is empty, as the contract requires.
	profileOut struct {
		ProfileID string     `json:"profileId"`
		Webhook   webhookOut `json:"webhook"`
		client.Profile
	}

	webhookOut struct {
		NotifyURL   string `json:"notifyUrl"`
		ContentType string `json:"contentType"`
	}
)

// eventWire is one entry of an event list: a name, or {event, format}.
type eventWire struct {
	event, format string
	object        bool
}

var _ strictjson.Unmarshaler = (*eventWire)(nil)

// UnmarshalNode takes both forms.
func (e *eventWire) UnmarshalNode(node any, at string, v *model.Violations) {
	switch n := node.(type) {
	case string:
		if n == "" {
			v.Add(at, "must not be empty")
		}
		*e = eventWire{event: n}
	case *strictjson.Object:
		e.object = true
		for name, dst := range map[string]*string{"event": &e.event, "format": &e.format} {
			s, ok := n.Values[name].(string)
			if !ok || s == "" {
				v.Add(strictjson.Join(at, name), "must be a non-empty string")
			}
			*dst = s
		}
		known := []string{"event", "format"}
		if i := slices.IndexFunc(n.Names, func(name string) bool { return !slices.Contains(known, name) }); i >= 0 {
			v.Add(strictjson.Join(at, n.Names[i]), "%s", strictjson.NotKnown(n.Names[i], known))
		}
	default:
		v.Add(at, "must be an event name or an object with event and format")
	}
}

// MarshalJSON writes the form that was given.
func (e *eventWire) MarshalJSON() ([]byte, error) {
	if e.format == "" {
		return strictjson.Encode(e.event), nil
	}
	return strictjson.Encode(&strictjson.Object{Names: []string{"event", "format"}, Values: map[string]any{"event": e.event, "format": e.format}}), nil
}

func profileRef(profileID, authID string) idOnlyProfile {
	p := idOnlyProfile{ProfileID: profileID}
	if authID != "" {
		p.Security = &idOnlySecurity{AuthID: authID}
	}
	return p
}
