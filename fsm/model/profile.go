package model

import (
	"cmp"
	"reflect"
	"slices"
	"time"
)

// Defaults and limits of a profile's fields; the limits are those of the contract.
const (
	DefaultWindowSize       = 20
	DefaultConnectTimeoutMs = 10000
	DefaultReadTimeoutMs    = 10000
	DefaultMaxBucketSize    = 100
	DefaultContentType      = "application/json"

	MinMaxBucketSize    = 1
	MaxMaxBucketSize    = 2000
	MinWindowSize       = 20
	MaxWindowSize       = 10000
	MinConnectTimeoutMs = 300
	MaxConnectTimeoutMs = 30000
	MinReadTimeoutMs    = 1000
	MaxReadTimeoutMs    = 90000
	MinRateLimit        = 1
	MaxRateLimit        = 5000
)

// MaxProfileDescription is the longest description of a profile, in characters.
const MaxProfileDescription = 1000

// Ordering says what order the deliveries of a profile keep. A belfry extension.
type Ordering string

// The orderings. The empty value means OrderingNone.
const (
	OrderingNone   Ordering = "NONE"
	OrderingKey    Ordering = "KEY"
	OrderingStrict Ordering = "STRICT"
)

// RetryPolicy names a retry schedule.
type RetryPolicy string

// The retry policies. The empty value means RetryInfobip.
const (
	RetryInfobip  RetryPolicy = "infobip"
	RetryStandard RetryPolicy = "standard"
	RetryCustom   RetryPolicy = "custom"
)

// Retry is the retry rule of a profile. A belfry extension.
type Retry struct {
	Policy RetryPolicy `json:"policy"`
	// Schedule holds the waits of a custom policy in seconds.
	Schedule []int64 `json:"schedule,omitempty"`
	// MaxAttempts bounds all attempts, the first included; 0: the policy's.
	MaxAttempts int `json:"maxAttempts,omitempty"`
	// MaxAgeSeconds is how old a delivery may become; 0: no bound.
	MaxAgeSeconds int64 `json:"maxAgeSeconds,omitempty"`
}

// Profile is a notification profile: where and how to deliver. A zero number
// means "not set": Effective fills the defaults in.
type Profile struct {
	Account string `json:"account"`
	ID      string `json:"id"`
	// Description is for people, and may have several lines. From feature level four on.
	Description string `json:"description,omitempty"`

	// Delivery and Temporary are from feature level two on. A temporary profile is deleted
	// with its subscriptions when it has not been polled for TemporaryIdle.
	Delivery  DeliveryMode `json:"delivery,omitempty"`
	Temporary bool         `json:"temporary,omitempty"`

	URL         string `json:"url"`
	ContentType string `json:"contentType,omitempty"`

	SecurityID    string `json:"securityId,omitempty"`
	CertificateID string `json:"certificateId,omitempty"`

	MaxBucketSize    int `json:"maxBucketSize,omitempty"`
	WindowSize       int `json:"windowSize,omitempty"`
	ConnectTimeoutMs int `json:"connectTimeoutMs,omitempty"`
	ReadTimeoutMs    int `json:"readTimeoutMs,omitempty"`
	RateLimit        int `json:"rateLimit,omitempty"` // requests per second; 0: none

	EnabledSSLProtocols []string          `json:"enabledSslProtocols,omitempty"` // TLSv1.2, TLSv1.3
	Headers             map[string]string `json:"headers,omitempty"`
	ResponseRegex       string            `json:"responseRegex,omitempty"`
	ResponseBodyRegex   string            `json:"responseBodyRegex,omitempty"`

	// SealedHeaders has the values of the secret ones among Headers, where SecretMask stands for
	// them; see Opened. From feature level three on.
	SealedHeaders map[string]Sealed `json:"sealedHeaders,omitempty"`

	Retry    *Retry   `json:"retry,omitempty"`
	Ordering Ordering `json:"ordering,omitempty"`
	Disabled bool     `json:"disabled,omitempty"`
	// DisabledReason says why belfry itself disabled the profile (a 410, or it was Abandoned).
	DisabledReason string `json:"disabledReason,omitempty"`
	// DisabledBy and DisabledAt are recorded from feature level three on; see Disabling.
	DisabledBy string    `json:"disabledBy,omitempty"`
	DisabledAt time.Time `json:"disabledAt,omitzero"`
	// KeptUntil is when a profile that belfry disabled stopped keeping new events as dead letters.
	// Enabling the profile clears it. From feature level six on.
	KeptUntil time.Time `json:"keptUntil,omitzero"`
	// Paused keeps deliveries waiting, new ones too. ResumedAt is when the profile last ceased
	// to be paused or disabled. Both are from feature level three on.
	Paused    bool      `json:"paused,omitempty"`
	ResumedAt time.Time `json:"resumedAt,omitzero"`
	// Skipping is nil until the profile is disabled, paused or resumed at feature level five or above;
	// see Skipped.
	Skipping *Interval `json:"skipping,omitempty"`
	// Transform is a CEL expression that makes the payload to send. From feature level two on.
	Transform string `json:"transform,omitempty"`
	// Signing is from feature level two on.
	Signing Signing `json:"signing,omitzero"`
	// Signature, SigningSecret and PreviousSigningSecret are from feature level three on. The
	// secrets stand in for the derived ones of Signing.
	Signature             SigningScheme  `json:"signature,omitzero"`
	SigningSecret         SuppliedSecret `json:"signingSecret,omitzero"`
	PreviousSigningSecret Sealed         `json:"previousSigningSecret,omitempty"`
	// CACertificates are authorities that vouch for the webhook and the token endpoint,
	// beside those of the node. From feature level two on.
	CACertificates []CACertificate `json:"caCertificates,omitempty"`

	// Envelope, ComputedHeaders, UserAgent and HeaderPrefix are from feature level three on.
	Envelope string `json:"envelope,omitempty"`
	// ComputedHeaders are CEL expressions over the event, by header name.
	ComputedHeaders map[string]string `json:"computedHeaders,omitempty"`
	UserAgent       string            `json:"userAgent,omitempty"`
	// HeaderPrefix replaces "Belfry-" in the names of the headers that describe a request.
	HeaderPrefix string `json:"headerPrefix,omitempty"`
	// FormStyle is one of scheme.FormStyles. If it is empty, SchemeForms lets the signing scheme
	// choose the style. The writer sets SchemeForms when the profile begins to send forms, so profiles
	// that earlier releases stored lack it. Both are from feature level four on.
	FormStyle   string `json:"formStyle,omitempty"`
	SchemeForms bool   `json:"schemeForms,omitempty"`
	// Defaults were the platform's when the profile was created; see Effective. Apply sets them.
	Defaults ProfileDefaults `json:"defaults,omitzero"`

	Meta
}

// ProfilePatch changes a profile: absent fields stay, null clears. A field changes the
// field of Profile that has its name.
type ProfilePatch struct {
	// Description is from feature level four on.
	Description Opt[string] `json:"description,omitzero"`

	// Delivery and Temporary are from feature level two on.
	Delivery  Opt[DeliveryMode] `json:"delivery,omitzero"`
	Temporary Opt[bool]         `json:"temporary,omitzero"`

	URL                 Opt[string]            `json:"url,omitzero"`
	ContentType         Opt[string]            `json:"contentType,omitzero"`
	SecurityID          Opt[string]            `json:"securityId,omitzero"`
	CertificateID       Opt[string]            `json:"certificateId,omitzero"`
	MaxBucketSize       Opt[int]               `json:"maxBucketSize,omitzero"`
	WindowSize          Opt[int]               `json:"windowSize,omitzero"`
	ConnectTimeoutMs    Opt[int]               `json:"connectTimeoutMs,omitzero"`
	ReadTimeoutMs       Opt[int]               `json:"readTimeoutMs,omitzero"`
	RateLimit           Opt[int]               `json:"rateLimit,omitzero"`
	EnabledSSLProtocols Opt[[]string]          `json:"enabledSslProtocols,omitzero"`
	Headers             Opt[map[string]string] `json:"headers,omitzero"`
	ResponseRegex       Opt[string]            `json:"responseRegex,omitzero"`
	ResponseBodyRegex   Opt[string]            `json:"responseBodyRegex,omitzero"`
	Retry               Opt[Retry]             `json:"retry,omitzero"`
	Ordering            Opt[Ordering]          `json:"ordering,omitzero"`
	Enabled             Opt[bool]              `json:"enabled,omitzero"` // null: enabled
	DisabledReason      Opt[string]            `json:"disabledReason,omitzero"`
	// Paused is from feature level three on.
	Paused Opt[bool] `json:"paused,omitzero"`
	// Transform is from feature level two on.
	Transform Opt[string] `json:"transform,omitzero"`
	// CACertificates are those of Profile; from feature level two on.
	CACertificates Opt[[]CACertificate] `json:"caCertificates,omitzero"`
	// SealedHeaders belong to Headers, as in Profile. The writer sets them.
	SealedHeaders map[string]Sealed `json:"sealedHeaders,omitempty"`

	// Envelope, ComputedHeaders, UserAgent and HeaderPrefix are from feature level three on.
	Envelope        Opt[string]            `json:"envelope,omitzero"`
	ComputedHeaders Opt[map[string]string] `json:"computedHeaders,omitzero"`
	UserAgent       Opt[string]            `json:"userAgent,omitzero"`
	HeaderPrefix    Opt[string]            `json:"headerPrefix,omitzero"`

	// FormStyle and SchemeForms are from feature level four on. The writer sets SchemeForms, which
	// a profile that already sends forms ignores.
	FormStyle   Opt[string] `json:"formStyle,omitzero"`
	SchemeForms Opt[bool]   `json:"schemeForms,omitzero"`

	// Signature and SigningSecret are from feature level three on. A secret replaces the current
	// one without an overlap.
	Signature     Opt[SigningScheme]  `json:"signature,omitzero"`
	SigningSecret Opt[SuppliedSecret] `json:"signingSecret,omitzero"`
}

// profileFields has the rules of the fields of a profile. The API, its client, the
// console and configuration files take the plain ones from here: see docs/checklists.md.
var profileFields = []ProfileField{
	{goName: "MaxBucketSize", Name: "maxBucketSize", Plain: true, Default: DefaultMaxBucketSize, Min: MinMaxBucketSize, Max: MaxMaxBucketSize},
	{goName: "WindowSize", Name: "windowSize", Plain: true, Default: DefaultWindowSize, Min: MinWindowSize, Max: MaxWindowSize},
	{goName: "ConnectTimeoutMs", Name: "connectTimeout", Plain: true, Default: DefaultConnectTimeoutMs, Min: MinConnectTimeoutMs, Max: MaxConnectTimeoutMs},
	{goName: "ReadTimeoutMs", Name: "readTimeout", Plain: true, Default: DefaultReadTimeoutMs, Min: MinReadTimeoutMs, Max: MaxReadTimeoutMs},
	{goName: "RateLimit", Name: "rateLimit", Plain: true, Min: MinRateLimit, Max: MaxRateLimit},
	{goName: "ResponseRegex", Name: "responseRegex", Plain: true, check: checkRegex},
	{goName: "ResponseBodyRegex", Name: "responseBodyRegex", Plain: true, check: checkRegex},
	{goName: "Transform", Name: "transform", Level: LevelTwo},
	{goName: "Delivery", Name: "delivery", Level: LevelTwo},
	{goName: "Temporary", Name: "temporary", Level: LevelTwo},
	{goName: "CACertificates", Name: "caCertificates", Level: LevelTwo},
	{goName: "Paused", Name: "paused", Level: LevelThree},
	{goName: "Signature", Name: "signing", Level: LevelThree},
	{goName: "SigningSecret", Name: "signing.secret", Level: LevelThree},
	{goName: "Envelope", Name: "envelope", Plain: true, Level: LevelThree, check: checkEnvelope},
	{goName: "ComputedHeaders", Name: "computedHeaders", Level: LevelThree},
	{goName: "UserAgent", Name: "userAgent", Plain: true, Level: LevelThree, check: checkUserAgent},
	{goName: "HeaderPrefix", Name: "headerPrefix", Plain: true, Level: LevelThree, check: checkHeaderPrefix},
	{goName: "Description", Name: "description", Plain: true, Level: LevelFour, check: checkProfileDescription},
	{goName: "FormStyle", Name: "formStyle", Plain: true, Level: LevelFour, check: checkFormStyle},
}

func checkProfileDescription(s string) string {
	return CheckText(lineBreaks.Replace(s), 0, MaxProfileDescription)
}

// ProfileField describes a field that Profile and ProfilePatch both have.
type ProfileField struct {
	// Name is the name of the field in the API.
	Name string
	// Plain marks a number or a text that the API and the console's form pass on unchanged.
	Plain bool
	// Level is the feature level from which the field may be set.
	Level uint64
	// Default, Min and Max are those of a number. The number 0 means that it is not set.
	Default, Min, Max int

	goName string
	check  func(string) string // returns what is wrong with a text
}

// ProfileFields returns the fields of a profile that are plain or need a feature level.
func ProfileFields() []ProfileField { return slices.Clone(profileFields) }

// Of returns the field of p.
func (f ProfileField) Of(p *Profile) reflect.Value {
	return reflect.ValueOf(p).Elem().FieldByName(f.goName)
}

// In returns the field of c, which is an Opt.
func (f ProfileField) In(c *ProfilePatch) reflect.Value {
	return reflect.ValueOf(c).Elem().FieldByName(f.goName)
}

type fieldDefault struct {
	index int // in Profile
	value int64
}

// fieldDefaults has the defaults of profileFields, because finding a field by its name is slow.
var fieldDefaults = func() (all []fieldDefault) {
	for _, f := range profileFields {
		field, _ := reflect.TypeFor[Profile]().FieldByName(f.goName)
		if f.Default != 0 {
			all = append(all, fieldDefault{field.Index[0], int64(f.Default)})
		}
	}
	return all
}()

// Effective returns a copy of p with its recorded defaults and the documented ones filled in.
func (p Profile) Effective() Profile {
	p.Defaults.fill(&p)
	for _, d := range fieldDefaults {
		if field := reflect.ValueOf(&p).Elem().Field(d.index); field.IsZero() {
			field.SetInt(d.value)
		}
	}
	p.ContentType = cmp.Or(p.ContentType, DefaultContentType)
	p.Ordering = cmp.Or(p.Ordering, OrderingNone)
	p.FormStyle = cmp.Or(p.FormStyle, p.schemeFormStyle())
	return p
}

// Apply returns p as the patch changes it.
func (c ProfilePatch) Apply(p Profile) Profile {
	if c.Enabled.Set {
		p.Disabled = !c.Enabled.Null && !c.Enabled.Value
		p.DisabledReason = "" // whoever sets the switch gives the reason with it
	}
	if c.Headers.Set {
		p.SealedHeaders = c.SealedHeaders
	}
	if c.Retry.Set {
		p.Retry = nil
		if !c.Retry.Null {
			p.Retry = &c.Retry.Value
		}
	}
	if c.SigningSecret.Value.CurrentAt(p.Version()) {
		c.SigningSecret = Opt[SuppliedSecret]{}
	}
	c.SigningSecret.Value.SameAt = 0
	if c.SigningSecret.Set {
		p.PreviousSigningSecret, p.Signing.PreviousUntil, p.Signing.PreviousRotatedAt = nil, time.Time{}, time.Time{}
	}
	if IsForm(p.ContentType) {
		c.SchemeForms = Opt[bool]{}
	}
	applyFields(&p, c)
	p.SchemeForms = p.SchemeForms && IsForm(p.ContentType)
	return p
}
