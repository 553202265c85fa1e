package client

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	profilesPath      = "/subscriptions/1/profiles"
	eventProfilesPath = "/events/1/profiles"
)

// Profile is a notification profile: it says where and how the events of its subscriptions are
// delivered.
//
// A new profile needs a ProfileID and, unless Delivery is PULL, a Webhook. Fields left at zero are
// not sent, and take their defaults. The platform can change the defaults of Retry, Signing,
// UserAgent and HeaderPrefix; see [ProfileDefaults].
type Profile struct {
	// ProfileID identifies the profile within its account. The caller chooses it, from letters,
	// digits and the characters "-_.~", and it cannot be changed.
	ProfileID string `json:"profileId,omitempty"`
	// Description says what the profile is for, in up to 1,000 characters. It may have several
	// lines, and has no effect on deliveries.
	Description string `json:"description,omitempty"`
	// Webhook is the URL and content type of the requests.
	Webhook *Webhook `json:"webhook,omitempty"`
	// Security is the authentication setting for the requests, or nil for none. Set only its AuthID
	// to use an existing setting, or define it in full to create it with the profile. Responses
	// hold only the AuthID.
	Security *Security `json:"security,omitempty"`
	// ClientCertificateID names the uploaded certificate to present for mutual TLS.
	ClientCertificateID string `json:"clientCertificateId,omitempty"`
	// MaxBucketSize is the maximum number of events in one request, from 1 to 2,000. The default is
	// 100. Only batched event types share a request.
	MaxBucketSize int `json:"maxBucketSize,omitempty"`
	// WindowSize is the maximum number of requests in flight, from 20 to 10,000. The default is 20.
	WindowSize int `json:"windowSize,omitempty"`
	// ConnectTimeout is the timeout for connecting, in milliseconds, from 300 to 30,000. The
	// default is 10,000.
	ConnectTimeout int `json:"connectTimeout,omitempty"`
	// ReadTimeout is the longest wait for response data, in milliseconds, from 1,000 to 90,000. The
	// default is 10,000.
	ReadTimeout int `json:"readTimeout,omitempty"`
	// EnabledSSLProtocols lists the allowed TLS versions, "TLSv1.2" and "TLSv1.3". By default both
	// are allowed.
	EnabledSSLProtocols []string `json:"enabledSSLProtocols,omitempty"`
	// Headers holds up to 64 headers that are sent with every request. The values of headers with
	// secret names, such as X-Api-Key, are stored encrypted.
	Headers map[string]string `json:"headers,omitempty"`
	// ResponseRegex is an RE2 expression that is searched for in the response's status code. A
	// match counts as success. By default any 2xx status does.
	ResponseRegex string `json:"responseRegex,omitempty"`
	// ResponseBodyRegex is an RE2 expression that must also match within the first 64 KiB of the
	// response body for the attempt to succeed.
	ResponseBodyRegex string `json:"responseBodyRegex,omitempty"`
	// RateLimit is the maximum number of requests per second, from 1 to 5,000. By default there is
	// no limit.
	RateLimit int `json:"rateLimit,omitempty"`
	// Retry is the schedule for repeating failed deliveries. The default policy is "infobip".
	Retry *RetryPolicy `json:"retry,omitempty"`
	// Ordering is "NONE", the default, for no order; "KEY" to deliver events with the same
	// OrderingKey in the order of their acceptance; or "STRICT" to deliver all events in that
	// order, one request at a time.
	Ordering string `json:"ordering,omitempty"`
	// Enabled disables the profile if it points to false; nil means enabled. A disabled profile
	// holds its pending deliveries and skips new events, unless DisabledReason is set. Use Paused
	// to keep new events.
	Enabled *bool `json:"enabled,omitempty"`
	// DisabledReason explains why belfry itself disabled the profile. New events are then kept as
	// dead letters, up to KeptUntil. It is empty if a person disabled the profile. Only responses set it.
	DisabledReason string `json:"disabledReason,omitempty"`
	// DisabledBy identifies who disabled the profile, in the form of AuditRecord.Actor. Only
	// responses set it.
	DisabledBy string `json:"disabledBy,omitempty"`
	// DisabledAt is the time at which the profile was disabled. Only responses set it.
	DisabledAt time.Time `json:"disabledAt,omitzero"`
	// KeptUntil is the time at which a profile that belfry disabled stopped keeping new events,
	// because its account had used half of its share of dead letters. Later events can be recovered
	// from the history. Only responses set it.
	KeptUntil time.Time `json:"keptUntil,omitzero"`
	// Paused stops sending and polling. Existing and new deliveries stay pending, up to the backlog
	// limit and Retry.MaxAge.
	Paused bool `json:"paused,omitempty"`
	// Transform is a CEL expression over payload and event that produces the payload to send. By
	// default the payload is sent as it was posted.
	Transform string `json:"transform,omitempty"`
	// Delivery is "PUSH", the default, to send events to the webhook, or "PULL" to let the receiver
	// fetch them with Client.Poll.
	Delivery model.DeliveryMode `json:"delivery,omitempty"`
	// Temporary makes belfry delete a pull profile, with its subscriptions, once it has not been
	// polled for 5 minutes.
	Temporary bool `json:"temporary,omitempty"`
	// CACertificates holds up to 32 private CA certificates in PEM form. They are trusted for the
	// webhook and the OAuth token endpoint, in addition to those that the node trusts.
	CACertificates string `json:"caCertificates,omitempty"`

	// Signing selects the scheme and the secret that sign requests. The default scheme is
	// "standard".
	Signing *ProfileSigning `json:"signing,omitempty"`
	// Envelope is "RESULTS", the default, to send batched events in a "results" array, or "NONE" to
	// send each payload alone as the whole body. "NONE" cannot be combined with XML.
	Envelope string `json:"envelope,omitempty"`
	// FormStyle says how a payload becomes a form, and has no effect with other content types.
	// "BRACKETS" sends a[b]=1&c[]=2&c[]=3, "REPEATED" sends a={"b":1}&c=2&c=3, and "JSON" sends the
	// whole payload in the field payload. The default is "REPEATED" with the scheme "twilio" and
	// "JSON" with "github". It is "BRACKETS" with other schemes, with a Transform, and for a profile
	// that has sent forms since release 0.3. In a response, empty means "BRACKETS".
	FormStyle string `json:"formStyle,omitempty"`
	// ComputedHeaders maps header names to CEL expressions over payload and event. If it is set,
	// every request carries one event. An empty result omits the header.
	ComputedHeaders map[string]string `json:"computedHeaders,omitempty"`
	// UserAgent is the User-Agent header of requests, unless Headers has one. The default is
	// "belfry", which stands for belfry and its version.
	UserAgent string `json:"userAgent,omitempty"`
	// HeaderPrefix replaces "Belfry-" in the names of the headers that describe a request, such as
	// Belfry-Event. It must end with a dash. "NONE" omits these headers.
	HeaderPrefix string `json:"headerPrefix,omitempty"`

	// ClientCertificateProblem explains why the client certificate cannot work: "EXPIRED",
	// "NOT_YET_VALID", or "HTTP_URL" if the webhook does not use TLS. Only responses set it.
	ClientCertificateProblem model.CertificateProblem `json:"clientCertificateProblem,omitempty"`
}

// Pulls reports whether p is a pull profile, whose receiver polls for events.
func (p Profile) Pulls() bool { return p.Delivery == model.DeliveryPull }

// Explicit returns a copy of p, a profile from a response, with the built-in values filled in for
// every unset field that [ProfileDefaults] could supply. A profile created from the copy behaves
// like p, whatever the platform's defaults are.
func (p Profile) Explicit() Profile {
	signing := *cmp.Or(p.Signing, &ProfileSigning{})
	e := model.Profile{Signature: model.SigningScheme{Scheme: signing.Scheme, Header: signing.Header}, UserAgent: p.UserAgent, HeaderPrefix: p.HeaderPrefix}.Explicit()
	signing.Scheme, signing.Header = e.Signature.Scheme, e.Signature.Header
	p.Signing, p.UserAgent, p.HeaderPrefix = &signing, e.UserAgent, e.HeaderPrefix
	p.Retry = cmp.Or(p.Retry, &RetryPolicy{Policy: string(e.Retry.Policy)})
	return p
}

// Webhook is the HTTP endpoint to which a profile delivers events.
type Webhook struct {
	// NotifyURL is an http or https URL without user name or fragment. It may be empty in a pull
	// profile.
	NotifyURL string `json:"notifyUrl,omitempty"`
	// ContentType is "application/json", the default, "application/xml" or
	// "application/x-www-form-urlencoded". Event types without an XML form are sent as JSON instead
	// of XML.
	ContentType string `json:"contentType,omitempty"`
}

// RetryPolicy says when a failed delivery is attempted again, and when it becomes a dead letter. It
// needs a Policy or a MaxAge. Only MaxAge applies to a pull profile.
type RetryPolicy struct {
	// Policy is "infobip", which waits 1 + n² minutes between attempts; "standard", which follows
	// the Standard Webhooks recommendation; or "custom", which uses Schedule.
	Policy string `json:"policy"`
	// Schedule lists the delays between attempts in seconds, for the policy "custom" only. It has
	// up to 100 entries of at most 7 days each.
	Schedule []int64 `json:"schedule,omitempty"`
	// MaxAttempts limits the number of attempts, including the first, to at most 1,000. Zero means
	// as many as the policy has.
	MaxAttempts int `json:"maxAttempts,omitempty"`
	// MaxAge is the number of seconds after which a delivery becomes a dead letter, at most 31
	// days. Zero means no limit, or 7 days in a pull profile.
	MaxAge int64 `json:"maxAge,omitempty"`
}

// ProfileSigning configures how a profile's requests are signed. The Standard Webhooks headers are
// sent with every scheme.
type ProfileSigning struct {
	// Scheme is "standard", "svix", "stripe", "github", "shopify", "twilio", "base64" or "polar".
	Scheme string `json:"scheme,omitempty"`
	// Secret is a signing secret that the receiver already has. If it is empty, belfry generates
	// one. Responses mask it; use Client.SigningSecret to read it.
	Secret string `json:"secret,omitempty"`
	// Header overrides the name of the scheme's signature header.
	Header string `json:"header,omitempty"`
}

// ProfileUpdate is a partial update of a [Profile], which documents the values and defaults. A
// field left at zero is unchanged, [model.Some] sets it, and [model.Null] resets it to its default.
type ProfileUpdate struct {
	// Description sets the description. Null or an empty text removes it.
	Description model.Opt[string] `json:"description,omitzero"`

	// Delivery switches between push and pull, also for pending deliveries.
	Delivery model.Opt[model.DeliveryMode] `json:"delivery,omitzero"`
	// Temporary sets whether a pull profile is deleted when it is no longer polled.
	Temporary model.Opt[bool] `json:"temporary,omitzero"`

	// Webhook sets the URL, which a push profile requires. An empty ContentType is left unchanged.
	Webhook model.Opt[Webhook] `json:"webhook,omitzero"`
	// Security sets the authentication setting to the existing one with this AuthID. Null removes
	// it.
	Security model.Opt[Security] `json:"security,omitzero"`
	// ClientCertificateID sets the client certificate. Null removes it.
	ClientCertificateID model.Opt[string] `json:"clientCertificateId,omitzero"`
	// MaxBucketSize sets the maximum number of events in one request.
	MaxBucketSize model.Opt[int] `json:"maxBucketSize,omitzero"`
	// WindowSize sets the maximum number of requests in flight.
	WindowSize model.Opt[int] `json:"windowSize,omitzero"`
	// ConnectTimeout sets the timeout for connecting, in milliseconds.
	ConnectTimeout model.Opt[int] `json:"connectTimeout,omitzero"`
	// ReadTimeout sets the longest wait for response data, in milliseconds.
	ReadTimeout model.Opt[int] `json:"readTimeout,omitzero"`
	// EnabledSSLProtocols replaces the allowed TLS versions.
	EnabledSSLProtocols model.Opt[[]string] `json:"enabledSSLProtocols,omitzero"`
	// Headers replaces all fixed request headers.
	Headers model.Opt[map[string]string] `json:"headers,omitzero"`
	// ResponseRegex sets the pattern for successful status codes.
	ResponseRegex model.Opt[string] `json:"responseRegex,omitzero"`
	// ResponseBodyRegex sets the pattern for successful response bodies.
	ResponseBodyRegex model.Opt[string] `json:"responseBodyRegex,omitzero"`
	// RateLimit sets the maximum number of requests per second. Null removes the limit.
	RateLimit model.Opt[int] `json:"rateLimit,omitzero"`
	// Retry replaces the retry policy.
	Retry model.Opt[RetryPolicy] `json:"retry,omitzero"`
	// Ordering sets the delivery order: "NONE", "KEY" or "STRICT".
	Ordering model.Opt[string] `json:"ordering,omitzero"`
	// Enabled enables or disables the profile. A profile that belfry has disabled goes on keeping
	// new events as dead letters, unless false is the only field of the update.
	Enabled model.Opt[bool] `json:"enabled,omitzero"`
	// Paused pauses or resumes delivery.
	Paused model.Opt[bool] `json:"paused,omitzero"`
	// Transform sets the CEL expression that produces the payload.
	Transform model.Opt[string] `json:"transform,omitzero"`
	// CACertificates replaces the private CA certificates.
	CACertificates model.Opt[string] `json:"caCertificates,omitzero"`

	// Signing changes how requests are signed. An empty Scheme or Secret is left unchanged, and a
	// new Secret takes effect at once. Null restores the default scheme and keeps the secret.
	Signing model.Opt[ProfileSigning] `json:"signing,omitzero"`
	// Envelope sets the form of the body: "RESULTS" or "NONE".
	Envelope model.Opt[string] `json:"envelope,omitzero"`
	// FormStyle sets the style of forms: "BRACKETS", "REPEATED" or "JSON". A delivery that is being
	// retried keeps the style of its first attempt.
	FormStyle model.Opt[string] `json:"formStyle,omitzero"`
	// ComputedHeaders replaces all computed headers.
	ComputedHeaders model.Opt[map[string]string] `json:"computedHeaders,omitzero"`
	// UserAgent sets the User-Agent header.
	UserAgent model.Opt[string] `json:"userAgent,omitzero"`
	// HeaderPrefix sets the prefix of the headers that describe a request.
	HeaderPrefix model.Opt[string] `json:"headerPrefix,omitzero"`
}

// ProfileFilter narrows a list of profiles. A profile must match every field that is set.
type ProfileFilter struct {
	// Search matches part of the profile's ID, description or URL, or of the ID of its
	// authentication setting or certificate, ignoring case.
	Search string
	// AuthID selects the profiles that use this authentication setting.
	AuthID string
	// ClientCertificateID selects the profiles that use this certificate.
	ClientCertificateID string
}

// Profiles returns a page of the account's profiles, newest first.
//
// It calls GET /subscriptions/1/profiles and requires the scope subscriptions:read.
func (c *Client) Profiles(ctx context.Context, f ProfileFilter, r Read) (Page[Profile], error) {
	return get[Page[Profile]](ctx, c, profilesPath, set(r.query(), "search", f.Search, "authId", f.AuthID, "clientCertificateId", f.ClientCertificateID))
}

// Profile returns one profile.
//
// It calls GET /subscriptions/1/profiles/{profileId} and requires the scope subscriptions:read.
func (c *Client) Profile(ctx context.Context, id string, r Read) (Profile, error) {
	return get[Profile](ctx, c, path(profilesPath, id), r.query())
}

// CreateProfile creates a profile, and the authentication setting in p.Security if that is a full
// definition. The result holds only the IDs; use [Client.Profile] to read the rest.
//
// It calls POST /subscriptions/1/profiles and requires the scope subscriptions:manage.
func (c *Client) CreateProfile(ctx context.Context, p Profile) (Profile, error) {
	return post[Profile](ctx, c, profilesPath, p)
}

// UpdateProfile changes the fields of a profile that are set in u. The changes also apply to
// pending deliveries. The result holds only the IDs.
//
// It calls PUT /subscriptions/1/profiles/{profileId} and requires the scope subscriptions:manage.
func (c *Client) UpdateProfile(ctx context.Context, id string, u ProfileUpdate) (Profile, error) {
	return put[Profile](ctx, c, path(profilesPath, id), u)
}

// DeleteProfile deletes a profile. It fails with [model.CodeInUse] while a subscription uses the
// profile.
//
// It calls DELETE /subscriptions/1/profiles/{profileId} and requires the scope
// subscriptions:manage.
func (c *Client) DeleteProfile(ctx context.Context, id string) error {
	return c.del(ctx, path(profilesPath, id))
}

// TestProfile sends a sample event of the given channel and event type to a profile's webhook, in a
// single immediate attempt, and returns the result. A failed attempt is not an error.
//
// It calls POST /events/1/profiles/{profileId}/test and requires the scope events:test.
func (c *Client) TestProfile(ctx context.Context, profileID, channel, name string) (event.TestReport, error) {
	in := struct {
		Channel string `json:"channel"`
		Event   string `json:"event"`
	}{channel, name}
	var report event.TestReport
	err := c.do(ctx, call{method: http.MethodPost, path: path(eventProfilesPath, profileID, "test"), in: in, out: &report, waits: event.MaxTestTime})
	return report, err
}
