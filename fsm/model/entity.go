package model

import (
	"cmp"
	"net/netip"
	"time"
)

// DefaultAccount is the account that bootstrap creates. Its first key is the
// operator's.
const DefaultAccount = "default"

// Meta is what every stored object carries. The times come from the proposer
// (Apply reads no clock), the indices are those of the config group's log.
type Meta struct {
	CreatedAt    time.Time `json:"createdAt"`
	UpdatedAt    time.Time `json:"updatedAt"`
	CreatedIndex uint64    `json:"createdIndex"`
	UpdatedIndex uint64    `json:"updatedIndex"`
	// CreatedStep tells apart what one command has created together: the first is 0.
	// From feature level two on.
	CreatedStep uint16 `json:"createdStep,omitempty"`
	// EditedIndex is the UpdatedIndex of the last change that was made by somebody, if a
	// node has renewed a token since; else 0. From feature level two on.
	EditedIndex uint64 `json:"editedIndex,omitempty"`
}

// Version tells whether somebody has changed an object: it is another one then. Nodes that
// renew tokens do not change it.
func (m Meta) Version() uint64 { return cmp.Or(m.EditedIndex, m.UpdatedIndex) }

// Account owns everything else. DataKey is the account's data key, wrapped by
// the master key ring; secrets of the account are sealed under it.
type Account struct {
	ID       string `json:"id"`
	Name     string `json:"name,omitempty"`
	Disabled bool   `json:"disabled,omitempty"`
	DataKey  Sealed `json:"dataKey,omitempty"`
	// Generation is CreatedIndex where an account was deleted before this one was
	// created, else 0; see EventName.
	Generation uint64 `json:"generation,omitempty"`
	// TokensEnded is the log index at which the account was disabled last: tokens of
	// its keys and users from before stay ended. From feature level two on.
	TokensEnded uint64 `json:"tokensEnded,omitempty"`
	// Signing is about deliveries to the webhook.url of events. From feature level two
	// on.
	Signing Signing `json:"signing,omitzero"`
	// SigningSecret and PreviousSigningSecret are as in Profile.
	SigningSecret         SuppliedSecret `json:"signingSecret,omitzero"`
	PreviousSigningSecret Sealed         `json:"previousSigningSecret,omitempty"`
	// PayloadRetention is how many seconds the history keeps payloads; 0: until they are
	// delivered; nil: as long as their records. From feature level three on.
	PayloadRetention *int64 `json:"payloadRetentionSeconds,omitempty"`
	// PayloadsGoneBy is the time up to which records had outlived a PayloadRetention when that
	// was raised or removed. From feature level four on.
	PayloadsGoneBy time.Time `json:"payloadsGoneBy,omitzero"`
	// Routing is stored only if it is RoutingBest. From feature level four on.
	Routing Routing `json:"routing,omitempty"`
	Meta
}

// Key is an API key. Only the SHA-256 of its secret part is stored.
type Key struct {
	Account   string         `json:"account"`
	ID        string         `json:"id"` // unique over all accounts
	Name      string         `json:"name,omitempty"`
	Hash      []byte         `json:"hash"`
	Scopes    []Scope        `json:"scopes"`
	ExpiresAt time.Time      `json:"expiresAt,omitzero"`
	CIDRs     []netip.Prefix `json:"cidrs,omitempty"` // empty: any address
	Disabled  bool           `json:"disabled,omitempty"`
	// TokensEnded is the log index at which the key was disabled last, or changed
	// after it had expired: its tokens from before stay ended. From feature level two
	// on.
	TokensEnded uint64 `json:"tokensEnded,omitempty"`
	// RequestRate is how many requests a second a node accepts with the key; 0: as many
	// as with any other. From feature level two on.
	RequestRate int `json:"requestRate,omitempty"`
	// GrantedRate is the RequestRate that the operator allows, if somebody else has chosen
	// another one. From feature level three on, as is History.
	GrantedRate *int       `json:"grantedRate,omitempty"`
	History     KeyHistory `json:"history,omitzero"`
	// CreatedBy is the actor who created the key, and CreatedByName the display name that this user
	// had then. From feature level five on.
	CreatedBy     string `json:"createdBy,omitempty"`
	CreatedByName string `json:"createdByName,omitempty"`
	Meta
}

// MaxRequestRate is the highest RequestRate of a key, far above what a node answers.
const MaxRequestRate = 10_000_000

// User is a person or program that signs in by name and password.
type User struct {
	Account      string  `json:"account"`
	Username     string  `json:"username"`     // unique over all accounts: Basic names no account
	PasswordHash string  `json:"passwordHash"` // argon2id, PHC string form
	Scopes       []Scope `json:"scopes"`
	Disabled     bool    `json:"disabled,omitempty"`
	// GrantedRate is the request rate that the operator allows whoever set the password; 0:
	// the default. From feature level three on.
	GrantedRate int `json:"grantedRate,omitempty"`
	// Issuer and DisplayName are set for a user of the identity provider, who has no password; see
	// Person. From feature level five on.
	Issuer      string `json:"issuer,omitempty"`
	DisplayName string `json:"displayName,omitempty"`
	Meta
}

// RevokedToken is the id of a session or bearer token that was ended early.
// It can be forgotten after Until, when the token is out of date anyway.
type RevokedToken struct {
	ID    string    `json:"id"`
	Until time.Time `json:"until"`
}

// TokenKey signs session and bearer tokens. It is random and replaced when the
// master key is changed; tokens that it has signed count until they expire.
type TokenKey struct {
	// Key is sealed under the data key of DefaultAccount.
	Key Sealed `json:"key"`
	// From is when nodes begin to sign with it: by then all of them know it.
	From time.Time `json:"from,omitzero"`
	// Until is when the last token that it has signed is out of date. Zero: it
	// signs.
	Until time.Time `json:"until,omitzero"`
}

// CredentialsType says how a security setting authenticates a delivery.
type CredentialsType string

// The types of security settings.
const (
	CredentialsBasic  CredentialsType = "BASIC"
	CredentialsHMAC   CredentialsType = "HMAC"
	CredentialsOAuth  CredentialsType = "OAUTH"
	CredentialsCustom CredentialsType = "CUSTOM"
)

// HMACAlgorithm names the hash of an HMAC setting.
type HMACAlgorithm string

// The six algorithms of the contract. MD5 and SHA-1 are there for
// compatibility.
const (
	HMACMD5    HMACAlgorithm = "HMAC_MD5"
	HMACSHA1   HMACAlgorithm = "HMAC_SHA_1"
	HMACSHA224 HMACAlgorithm = "HMAC_SHA_224"
	HMACSHA256 HMACAlgorithm = "HMAC_SHA_256"
	HMACSHA384 HMACAlgorithm = "HMAC_SHA_384"
	HMACSHA512 HMACAlgorithm = "HMAC_SHA_512"
)

// Security is an authentication setting. Everything that is secret is in
// Secrets, sealed; the other members are in the clear.
type Security struct {
	Account string          `json:"account"`
	ID      string          `json:"id"`
	Type    CredentialsType `json:"type"`
	// Hosts are those that the credentials may go to: names, addresses, and
	// *.example.com for every name below example.com. Empty: all. From feature
	// level two on.
	Hosts []string `json:"hosts,omitempty"`

	Username  string        `json:"username,omitempty"`  // BASIC, OAUTH
	Algorithm HMACAlgorithm `json:"algorithm,omitempty"` // HMAC
	// HeaderName and Encoding ("hex" or "base64") of the HMAC signature;
	// empty: the node's defaults. Additions of ours.
	HeaderName string `json:"headerName,omitempty"`
	Encoding   string `json:"encoding,omitempty"`
	// PreviousUntil is when the previous secret key of an HMAC setting stops
	// being used for a second signature.
	PreviousUntil time.Time `json:"previousUntil,omitzero"`

	TokenURL  string `json:"tokenUrl,omitempty"` // OAUTH …
	GrantType string `json:"grantType,omitempty"`
	ClientID  string `json:"clientId,omitempty"`
	Scope     string `json:"scope,omitempty"`
	Resource  string `json:"resource,omitempty"`
	// Audience, Parameters and ClientAuthMethod are from feature level two on.
	// Parameters are further ones of the token request. ClientAuthMethod is one of
	// ClientAuthMethods; empty: the one that the token endpoint takes.
	Audience         string            `json:"audience,omitempty"`
	Parameters       map[string]string `json:"parameters,omitempty"`
	ClientAuthMethod string            `json:"clientAuthMethod,omitempty"`
	// Renewing is the node that uses the refresh token at present. No other may:
	// many token endpoints take a second use for a theft. RefreshIndex is the config
	// index at which somebody gave the setting another refresh token; one that a token
	// endpoint has issued does not change it. Both are from feature level two on.
	Renewing     string `json:"renewing,omitempty"`
	RefreshIndex uint64 `json:"refreshIndex,omitempty"`
	// SpentTokens are the last refresh tokens that somebody gave and the token endpoint has
	// replaced, sealed as the one in use is. RefreshIssued: the one in use is from the
	// endpoint. Both are from feature level three on.
	SpentTokens   []Sealed `json:"spentTokens,omitempty"`
	RefreshIssued bool     `json:"refreshIssued,omitempty"`

	// Secrets: password, secretKey, previousSecretKey, clientSecret,
	// refreshToken, and header:<name> for OAUTH's extra headers and CUSTOM's.
	Secrets map[SecretField]Sealed `json:"secrets,omitempty"`
	Meta
}

// Certificate is a client certificate for mTLS with webhooks.
type Certificate struct {
	Account string `json:"account"`
	ID      string `json:"id"`
	// ChainPEM holds the leaf and then its chain, without any key.
	ChainPEM     []byte    `json:"chainPem"`
	IssuedBy     string    `json:"issuedBy"`
	IssuedTo     string    `json:"issuedTo"`
	ValidFrom    time.Time `json:"validFrom"`
	ValidUntil   time.Time `json:"validUntil"`
	SerialNumber string    `json:"serialNumber"` // decimal
	// Secrets holds privateKey: a sealed PKCS#8 DER key.
	Secrets map[SecretField]Sealed `json:"secrets,omitempty"`
	Meta
}

// CertificateStatus is the state of a certificate as clients see it. It is
// derived, not stored.
type CertificateStatus string

// The states of a certificate: PROCESSING until every voter has applied it.
const (
	CertificateProcessing CertificateStatus = "PROCESSING"
	CertificateReady      CertificateStatus = "READY"
	CertificateExpired    CertificateStatus = "EXPIRED"
)

// EventRef is one entry of a subscription's event list. Format is set when
// the entry was given as an {event, format} object; it is echoed that way.
type EventRef struct {
	Event  string `json:"event"`
	Format string `json:"format,omitempty"`
}

// Criterion is one tuple of a subscription's criteria. Its members are ANDed;
// an empty member matches anything. Tuples are ORed.
type Criterion struct {
	ApplicationID        string `json:"applicationId,omitempty"`
	EntityID             string `json:"entityId,omitempty"`
	CallsConfigurationID string `json:"callsConfigurationId,omitempty"`
}

// Subscription says which events of a channel an account wants, and through
// which profile. Its identity is (Account, Channel, ID).
type Subscription struct {
	Account string `json:"account"`
	Channel string `json:"channel"`
	ID      string `json:"id"`
	Name    string `json:"name,omitempty"`

	Events    []EventRef  `json:"events,omitempty"` // empty: all events of the channel
	Criteria  []Criterion `json:"criteria,omitempty"`
	Resources []string    `json:"resources,omitempty"`
	Users     []string    `json:"users,omitempty"`
	// Filter is a CEL expression that events must pass too. From feature level two on.
	Filter string `json:"filter,omitempty"`
	// GroupID names the group in which only the best match gets an event. Keywords select
	// inbound messages by their first word. Both are from feature level four on.
	GroupID  string   `json:"subscriptionGroupId,omitempty"`
	Keywords []string `json:"keywords,omitempty"`
	// AllAccounts gives a subscription of ChannelNotices the notices of every account. From
	// feature level four on.
	AllAccounts bool `json:"allAccounts,omitempty"`

	ProfileID string `json:"profileId"`
	// Rerouted is the last change to a field other than Name. It is zero if that was also the last
	// change of any kind; see RoutesSince. From feature level five on.
	Rerouted Moment `json:"rerouted,omitzero"`
	Meta
}

// RoutesSince returns since when s has selected the same events for the same profile.
func (s Subscription) RoutesSince() Moment {
	return cmp.Or(s.Rerouted, Moment{At: s.UpdatedAt, Index: s.UpdatedIndex})
}

// Moment is the time and the log index of a change to the configuration.
type Moment struct {
	At    time.Time `json:"at"`
	Index uint64    `json:"index,omitempty"` // 0: unknown
}

// Partitions is how many partitions the deliveries of a cluster fall into.
// It is part of the data format and never changes.
const Partitions = 64

// Assignment is the owner of one partition. Epoch rises with every change of
// the owner and fences the owner before.
type Assignment struct {
	Owner string `json:"owner,omitempty"` // node id; empty: nobody yet
	Epoch uint64 `json:"epoch"`
}

// PartitionTable assigns every partition. Version rises with every change.
type PartitionTable struct {
	Version uint64                 `json:"version"`
	Slots   [Partitions]Assignment `json:"slots"`
}

// AuditRecord says who did what. It is written by the same command as the
// change, so it cannot be missing.
type AuditRecord struct {
	Index     uint64    `json:"index"`
	At        time.Time `json:"at"`
	Account   string    `json:"account"` // whose object was touched
	Actor     string    `json:"actor"`   // "key:<id>", "user:<name>", "portal:<link>" or "system"
	ActorFrom string    `json:"actorFrom,omitempty"`
	RequestID string    `json:"requestId,omitempty"`
	Action    string    `json:"action"` // "profile.update", …
	Object    string    `json:"object"` // id of what was touched
	// ActorName is the display name of an actor who is a user of the identity provider.
	ActorName string `json:"actorName,omitempty"`
	// Changes are the members that the command changed; ChangesCut: and more.
	Changes    []AuditChange `json:"changes,omitempty"`
	ChangesCut bool          `json:"changesCut,omitempty"`
	// AccountDeletedAt is set when the record is read, if its account was deleted.
	AccountDeletedAt time.Time `json:"-"`
}

// AuditMask stands for a secret in an AuditChange: that it is there, or that it
// was changed.
const AuditMask = "••••••"

// AuditChange is one member of one object that a command changed. Long values
// are cut. An empty value: the member was not there.
type AuditChange struct {
	Object string `json:"object"` // its kind and id, such as "profile orders"
	Member string `json:"member"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// Actor is who asks for a change; it is stamped into every command.
type Actor struct {
	Name      string `json:"name"` // "key:<id>", "user:<name>", "portal:<link>" or "system"
	From      string `json:"from,omitempty"`
	RequestID string `json:"requestId,omitempty"`
	// AdminEvents says that the request had ScopeAdminEvents, which a token can lack though its
	// key or user has it. From feature level four on.
	AdminEvents bool `json:"adminEvents,omitempty"`
}
