package client

import (
	"cmp"
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	profilesPath      = "/subscriptions/1/profiles"
	eventProfilesPath = "/events/1/profiles"
)

// Profile is a notification profile. Zero fields are left out.
type Profile struct {
	ProfileID           string            `json:"profileId,omitempty"`
	Webhook             *Webhook          `json:"webhook,omitempty"`
	Security            *Security         `json:"security,omitempty"`
	ClientCertificateID string            `json:"clientCertificateId,omitempty"`
	MaxBucketSize       int               `json:"maxBucketSize,omitempty"`
	WindowSize          int               `json:"windowSize,omitempty"`
	ConnectTimeout      int               `json:"connectTimeout,omitempty"` // ms
	ReadTimeout         int               `json:"readTimeout,omitempty"`    // ms
	EnabledSSLProtocols []string          `json:"enabledSSLProtocols,omitempty"`
	Headers             map[string]string `json:"headers,omitempty"`
	ResponseRegex       string            `json:"responseRegex,omitempty"`
	ResponseBodyRegex   string            `json:"responseBodyRegex,omitempty"`
	RateLimit           int               `json:"rateLimit,omitempty"` // requests/s
	Retry               *RetryPolicy      `json:"retry,omitempty"`
	Ordering            string            `json:"ordering,omitempty"`
	Enabled             *bool             `json:"enabled,omitempty"`
	DisabledReason      string            `json:"disabledReason,omitempty"`
	// DisabledBy and DisabledAt are in responses only, like DisabledReason, which is there if belfry
	// disabled the profile. New events are then kept as dead letters; otherwise they are skipped.
	DisabledBy string    `json:"disabledBy,omitempty"`
	DisabledAt time.Time `json:"disabledAt,omitzero"`
	// Paused keeps events waiting, new ones too.
	Paused bool `json:"paused,omitempty"`
	// Transform is a CEL expression that makes the payload to send.
	Transform string `json:"transform,omitempty"`
	// Delivery is PUSH, the default, or PULL: see Client.Poll. A Temporary pull profile is
	// deleted with its subscriptions when it is no longer polled.
	Delivery  model.DeliveryMode `json:"delivery,omitempty"`
	Temporary bool               `json:"temporary,omitempty"`
	// CACertificates are authorities that vouch for the webhook, in PEM form.
	CACertificates string `json:"caCertificates,omitempty"`

	Signing *ProfileSigning `json:"signing,omitempty"`
	// Envelope is RESULTS, the default, or NONE, which sends every payload alone and as it is.
	Envelope string `json:"envelope,omitempty"`
	// ComputedHeaders are CEL expressions over the event, by header name.
	ComputedHeaders map[string]string `json:"computedHeaders,omitempty"`
	UserAgent       string            `json:"userAgent,omitempty"`
	// HeaderPrefix replaces "Belfry-" in the names of the headers that describe a request; NONE omits them.
	HeaderPrefix string `json:"headerPrefix,omitempty"`

	// ClientCertificateProblem is in responses only, while the client certificate cannot work.
	ClientCertificateProblem model.CertificateProblem `json:"clientCertificateProblem,omitempty"`
}

// Pulls reports whether the receiver polls for the events of p.
func (p Profile) Pulls() bool { return p.Delivery == model.DeliveryPull }

// Explicit returns p, which is a response, with the built-in values spelled out where a platform
// can have defaults. A profile that is created from it behaves like p, whatever the defaults are.
func (p Profile) Explicit() Profile {
	signing := *cmp.Or(p.Signing, &ProfileSigning{})
	e := model.Profile{Signature: model.SigningScheme{Scheme: signing.Scheme, Header: signing.Header}, UserAgent: p.UserAgent, HeaderPrefix: p.HeaderPrefix}.Explicit()
	signing.Scheme, signing.Header = e.Signature.Scheme, e.Signature.Header
	p.Signing, p.UserAgent, p.HeaderPrefix = &signing, e.UserAgent, e.HeaderPrefix
	p.Retry = cmp.Or(p.Retry, &RetryPolicy{Policy: string(e.Retry.Policy)})
	return p
}

// Webhook is where a profile delivers to.
type Webhook struct {
	NotifyURL   string `json:"notifyUrl,omitempty"`
	ContentType string `json:"contentType,omitempty"`
}

// RetryPolicy is the retry policy of a profile.
type RetryPolicy struct {
	Policy      string  `json:"policy"`
	Schedule    []int64 `json:"schedule,omitempty"` // seconds
	MaxAttempts int     `json:"maxAttempts,omitempty"`
	MaxAge      int64   `json:"maxAge,omitempty"` // seconds
}

// ProfileSigning says how the requests of a profile are signed, besides the Standard
// Webhooks headers.
type ProfileSigning struct {
	Scheme string `json:"scheme,omitempty"`
	// Secret is one that the receiver already has; empty: belfry makes one. Responses mask it.
	Secret string `json:"secret,omitempty"`
	// Header is another name for the scheme's signature header.
	Header string `json:"header,omitempty"`
}

// ProfileUpdate changes a profile: zero fields stay, model.Null clears.
type ProfileUpdate struct {
	Delivery  model.Opt[model.DeliveryMode] `json:"delivery,omitzero"`
	Temporary model.Opt[bool]               `json:"temporary,omitzero"`

	Webhook             model.Opt[Webhook]           `json:"webhook,omitzero"`
	Security            model.Opt[Security]          `json:"security,omitzero"`
	ClientCertificateID model.Opt[string]            `json:"clientCertificateId,omitzero"`
	MaxBucketSize       model.Opt[int]               `json:"maxBucketSize,omitzero"`
	WindowSize          model.Opt[int]               `json:"windowSize,omitzero"`
	ConnectTimeout      model.Opt[int]               `json:"connectTimeout,omitzero"`
	ReadTimeout         model.Opt[int]               `json:"readTimeout,omitzero"`
	EnabledSSLProtocols model.Opt[[]string]          `json:"enabledSSLProtocols,omitzero"`
	Headers             model.Opt[map[string]string] `json:"headers,omitzero"`
	ResponseRegex       model.Opt[string]            `json:"responseRegex,omitzero"`
	ResponseBodyRegex   model.Opt[string]            `json:"responseBodyRegex,omitzero"`
	RateLimit           model.Opt[int]               `json:"rateLimit,omitzero"`
	Retry               model.Opt[RetryPolicy]       `json:"retry,omitzero"`
	Ordering            model.Opt[string]            `json:"ordering,omitzero"`
	Enabled             model.Opt[bool]              `json:"enabled,omitzero"`
	Paused              model.Opt[bool]              `json:"paused,omitzero"`
	Transform           model.Opt[string]            `json:"transform,omitzero"`
	CACertificates      model.Opt[string]            `json:"caCertificates,omitzero"`

	Signing         model.Opt[ProfileSigning]    `json:"signing,omitzero"`
	Envelope        model.Opt[string]            `json:"envelope,omitzero"`
	ComputedHeaders model.Opt[map[string]string] `json:"computedHeaders,omitzero"`
	UserAgent       model.Opt[string]            `json:"userAgent,omitzero"`
	HeaderPrefix    model.Opt[string]            `json:"headerPrefix,omitzero"`
}

// ProfileFilter narrows a list of profiles; all that is set must match.
type ProfileFilter struct {
	// Search is a part of the id, the URL, or the id of the setting or the
	// certificate; case does not count.
	Search string
	// AuthID and ClientCertificateID are those that it uses.
	AuthID, ClientCertificateID string
}

// Profiles lists the profiles.
func (c *Client) Profiles(ctx context.Context, f ProfileFilter, r Read) (Page[Profile], error) {
	return get[Page[Profile]](ctx, c, profilesPath, set(r.query(), "search", f.Search, "authId", f.AuthID, "clientCertificateId", f.ClientCertificateID))
}

// Profile shows one profile.
func (c *Client) Profile(ctx context.Context, id string, r Read) (Profile, error) {
	return get[Profile](ctx, c, path(profilesPath, id), r.query())
}

// CreateProfile makes a profile and the setting it brings inline.
func (c *Client) CreateProfile(ctx context.Context, p Profile) (Profile, error) {
	return post[Profile](ctx, c, profilesPath, p)
}

// UpdateProfile changes what u names.
func (c *Client) UpdateProfile(ctx context.Context, id string, u ProfileUpdate) (Profile, error) {
	return put[Profile](ctx, c, path(profilesPath, id), u)
}

// DeleteProfile deletes a profile that nothing refers to.
func (c *Client) DeleteProfile(ctx context.Context, id string) error {
	return c.del(ctx, path(profilesPath, id))
}

// TestProfile sends a sample of an event to a profile, now, and reports what
// came of it.
func (c *Client) TestProfile(ctx context.Context, profileID, channel, name string) (event.TestReport, error) {
	in := struct {
		Channel string `json:"channel"`
		Event   string `json:"event"`
	}{channel, name}
	return post[event.TestReport](ctx, c, path(eventProfilesPath, profileID, "test"), in)
}
