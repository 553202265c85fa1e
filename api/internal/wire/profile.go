package wire

import (
	"reflect"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

type (
	// Webhook is where a profile delivers to.
	Webhook struct {
		NotifyURL   string `json:"notifyUrl,omitempty"`
		ContentType string `json:"contentType,omitempty"`
	}

	// RetryPolicy is the retry policy of a profile.
	RetryPolicy struct {
		Policy      string  `json:"policy"`
		Schedule    []int64 `json:"schedule,omitempty"` // seconds
		MaxAttempts int     `json:"maxAttempts,omitempty"`
		MaxAge      int64   `json:"maxAge,omitempty"` // seconds
	}

	// ProfileSigning says how the requests of a profile are signed, besides the Standard
	// Webhooks headers.
	ProfileSigning struct {
		Scheme string `json:"scheme,omitempty"`
		// Secret is one that the receiver already has; empty: belfry makes one. Responses mask it.
		Secret string `json:"secret,omitempty"`
		// Header is another name for the scheme's signature header.
		Header string `json:"header,omitempty"`
	}

	// Profile is a notification profile. Zero fields are left out.
	Profile struct {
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

	// ProfileUpdate changes a profile: zero fields stay, model.Null clears.
	ProfileUpdate struct {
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
)

// Pulls reports whether the receiver polls for the events of p.
func (p Profile) Pulls() bool { return p.Delivery == model.DeliveryPull }

// PlainField is a plain field of a profile, which Profile and ProfileUpdate have too.
type PlainField struct {
	model.ProfileField
	shown, update int
}

// PlainFields are the numbers and texts of a profile that need no code of their own.
var PlainFields = plainFields()

// Shown returns the field of p: an int or a string.
func (f PlainField) Shown(p *Profile) reflect.Value { return reflect.ValueOf(p).Elem().Field(f.shown) }

// Update returns the field of u, which is a model.Opt.
func (f PlainField) Update(u *ProfileUpdate) reflect.Value {
	return reflect.ValueOf(u).Elem().Field(f.update)
}

func plainFields() (all []PlainField) {
	for _, f := range model.ProfileFields() {
		if f.Plain {
			all = append(all, PlainField{f, fieldIndex[Profile](f.Name), fieldIndex[ProfileUpdate](f.Name)})
		}
	}
	return all
}

// fieldIndex finds a field by its JSON name. A missing one is a programming error.
func fieldIndex[T any](name string) int {
	t := reflect.TypeFor[T]()
	for f := range t.Fields() {
		if tag, _, _ := strings.Cut(f.Tag.Get("json"), ","); tag == name {
			return f.Index[0]
		}
	}
	panic("wire: " + t.Name() + " lacks the field " + name)
}
