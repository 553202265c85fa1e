package webhook

import (
	"crypto/tls"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// Class is the verdict on one attempt. It travels as data; what to do about
// it is the policy's business (package dispatch).
type Class string

// The verdicts. The set is closed: it is a metric label.
const (
	ClassOK        Class = "ok"        // the receiver took it
	ClassTemporary Class = "temporary" // no answer, 5xx, 408, 429, regex mismatch, other non-2xx: try again
	ClassThrottled Class = "throttled" // 429 and 503 with Retry-After: try again later, the destination as a whole
	ClassGone      Class = "gone"      // 410: the receiver wants no more
	ClassAuth      Class = "auth"      // credentials missing, undecryptable, or a token could not be had: nothing was sent
	ClassBlocked   Class = "blocked"   // the guard refused the address: nothing was sent
)

// ErrorClass says at which step an attempt failed. It explains a Class and
// decides nothing.
type ErrorClass string

// The steps. The set is closed.
const (
	ErrorNone     ErrorClass = ""         // it did not fail
	ErrorDNS      ErrorClass = "dns"      // the name has no address, or the resolver no answer
	ErrorConnect  ErrorClass = "connect"  // no TCP connection: refused, unreachable, too slow
	ErrorTLS      ErrorClass = "tls"      // the handshake, the certificate of either side included
	ErrorTimeout  ErrorClass = "timeout"  // connected, but no answer, or one that came too slowly
	ErrorReset    ErrorClass = "reset"    // the receiver closed the connection before the answer was complete
	ErrorProtocol ErrorClass = "protocol" // what came is not an answer in HTTP, or its headers are too large
	ErrorStatus   ErrorClass = "status"   // the receiver answered with a status that is not success
	ErrorBody     ErrorClass = "body"     // the body does not match responseBodyRegex
	ErrorAuth     ErrorClass = "auth"     // credentials are missing or unusable, or a token could not be had
	ErrorBlocked  ErrorClass = "blocked"  // the guard refused the address
	ErrorConfig   ErrorClass = "config"   // what is configured cannot be sent or judged
	ErrorCut      ErrorClass = "cut"      // this node ended the attempt: it stops
	ErrorProxy    ErrorClass = "proxy"    // the egress proxy is unavailable: it is no attempt

	ErrorTransform ErrorClass = "transform" // the transform, a computed header or the form failed for the event: nothing was sent
)

// Destination is everything one attempt needs to know about where it goes,
// resolved from the current config. Secrets are in the clear: never log it,
// never keep it longer than the config index it was made at.
type Destination struct {
	// Pulled: the receiver polls, and nothing is to be sent.
	Pulled bool

	Account   string
	ProfileID string
	// Owner is the account's EventName, which differs from that of an earlier account with the same id. Only
	// destinations with the same Owner share HTTP/1 connections. Empty: Account.
	Owner string
	// Version changes whenever anything here does; connections are kept by
	// what of it concerns TLS.
	Version uint64
	// CreatedIndex is that of the profile: a profile that is created again with
	// the same id has another one.
	CreatedIndex uint64
	// ProfileIndex is that of the last change of the profile itself.
	ProfileIndex uint64

	URL            string
	ContentType    string
	ConnectTimeout time.Duration
	ReadTimeout    time.Duration // longest pause between two reads
	MinTLS, MaxTLS uint16        // 0: TLS 1.2 / the library's newest
	Headers        map[string]string

	// ResponseRegex is searched in the decimal status code; empty: 2xx.
	// ResponseBodyRegex is searched in the first 64 KiB of the unpacked body. Both must
	// match when both are set.
	ResponseRegex     string
	ResponseBodyRegex string

	// Transform makes the payloads, before the sender gets the body; nil: they stay as they are.
	Transform *expr.Transform
	// Bare, Computed and HeaderPrefix are for the dispatcher too. Bare: no envelope.
	Bare         bool
	Computed     expr.Headers
	HeaderPrefix string
	// FormStyle is one of scheme.FormStyles; empty means brackets. OldForms reports whether the
	// destination may have received forms below feature level four, which all had brackets. Both are for
	// the dispatcher.
	FormStyle string
	OldForms  bool
	// UserAgent replaces the sender's, also in token requests and connection tests. A
	// User-Agent in Headers wins.
	UserAgent string

	Auth *Auth // nil: none
	// Signing signs requests; nil: only an HMAC setting does.
	Signing *Signing
	// AuthIndex is the CreatedIndex of the security setting that Auth is from, and
	// AuthID its id; empty: none that other nodes know.
	AuthIndex   uint64
	AuthID      string
	Certificate *tls.Certificate // nil: no client certificate
	// CertificateKey identifies Certificate for the pool of connections.
	CertificateKey string
	// Authorities vouch for the webhook and for the token endpoint of Auth.
	Authorities *Authorities
}

// Auth is a security setting with its secrets opened.
type Auth struct {
	Type model.CredentialsType
	// Hosts are those that the credentials may go to, as in model.Security; empty:
	// all.
	Hosts []string

	Username string
	Password model.Secret

	SecretKey         model.Secret
	PreviousSecretKey model.Secret // used until PreviousUntil
	PreviousUntil     time.Time
	Algorithm         model.HMACAlgorithm
	HeaderName        string // empty: see SenderOptions.HMACHeader
	Encoding          string // "hex" (default) or "base64"

	TokenURL, GrantType, ClientID, Scope, Resource string
	ClientSecret, RefreshToken                     model.Secret
	// Audience, Parameters, ClientAuthMethod and RefreshIndex are as in model.Security.
	Audience, ClientAuthMethod string
	Parameters                 map[string]string
	RefreshIndex               uint64
	// Version is that of the setting: it changes whenever somebody saves it, and access
	// tokens of another one are not used.
	Version uint64

	// Headers holds OAUTH's extra token-request headers or CUSTOM's headers.
	Headers map[string]model.Secret
}

// Request is one attempt.
type Request struct {
	Destination *Destination
	WebhookID   string
	// Event is the name of the event, which some signing schemes repeat in a header.
	Event string
	// Headers are set by the dispatcher (channel, event, format, attempt).
	// They cannot override authentication or webhook-* headers.
	Headers map[string]string
	// Computed are the values of the destination's computed headers, and count as its Headers.
	Computed map[string]string
	Body     []byte
	// Permit is asked when there is a connection, right before the first bytes
	// of the request are written; false: nothing is written. nil: it may. It may
	// be called by another goroutine, and after Send has returned.
	Permit func() bool
	// Trace is sent unless the destination has a traceparent among its headers.
	Trace event.Trace
	// LookUp has the name of the host looked up although there are connections to it.
	// After a request that failed that is done anyway. If the host has failed repeatedly,
	// the request also gets a new connection.
	LookUp bool
	// Fresh asks for a new connection, which may lead to another server behind the same
	// address. A host that has just got several gets no more.
	Fresh bool
}

// Result is what came of an attempt. Error never holds a secret, nor the
// address that a blocked name resolved to.
type Result struct {
	Class      Class
	ErrorClass ErrorClass // ErrorNone with ClassOK
	StatusCode int        // 0: no answer
	Error      string
	// Unsent: this node could not open a connection, or its egress proxy or the node that
	// renews the access token is unavailable, whoever the receiver is. It is no attempt.
	Unsent     bool
	RetryAfter time.Duration // 0: none was given; capped by the sender
	// Pause is for how long nothing else should be sent to the destination, because
	// it refuses every access token, or the egress proxy is unavailable.
	Pause time.Duration
	// NewTokenIn is when another access token can be had, if the webhook has refused one
	// that may be stale; else 0.
	NewTokenIn time.Duration
	Started    time.Time
	Duration   time.Duration
	// Timing is that of the request that decided; nil: nothing was sent.
	Timing *event.Timing
	// Body is the first KiB of the answer, its secrets masked.
	Body []byte
	// RequestHeaders and ResponseHeaders are what went out and what came back,
	// by name, without secrets and at most event.MaxHeaders and
	// event.MaxHeaderBytes each. HeadersCut: there was more.
	RequestHeaders, ResponseHeaders []event.HeaderField
	HeadersCut                      bool
	// Released says that the sender no longer refers to the Request, its Headers or its Body, and
	// will not call Permit. Otherwise a connection may still be writing it.
	Released bool
}
