package objects

import (
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// kind is something that get, create, update and delete know.
type kind struct {
	name, plural string
	aliases      []string
	// path of the list. {account} stands for the account, {channel} for an optional
	// channel of the list, and one that an object must have.
	path string
	id   string // member that names an object
	// arg is the member that the argument of create sets, if it is not the id.
	arg     string
	columns []column
	filters []Option
	// members are the flags of create and update. Without any the kind is only read.
	members []Option
	// secret finds the member that holds a secret, and whether an object must have one.
	secret func(object map[string]any) (at string, needed bool)
	// fixed are members that are shown and cannot be written.
	fixed []string
	// once: an object can be made and deleted, and not changed.
	once bool
	// uploaded: create takes the files of a certificate.
	uploaded bool
	// replaced: an update takes whole objects.
	replaced bool
	// rows is the member of an answer that has a part of the list, for lists of events,
	// which may be long: part of them are shown unless somebody asks for more.
	rows string
	part int
	// own has the commands, by verb, of a kind that the shared ones do not fit; nil: there is none.
	own map[string]func(*objects) *cobra.Command
}

// many is the plural in a sentence.
func (k *kind) many() string {
	return strings.NewReplacer("-", " ", "security", "authentication").Replace(k.plural)
}

// column is a heading and the member below it. Of "a|b", it shows b if an object lacks a.
type column struct{ heading, at string }

// of returns the member that the column shows of an object, and its value.
func (c column) of(object map[string]any) (at string, value any) {
	for at = range strings.SplitSeq(c.at, "|") {
		if value = configfile.FieldAt(object, at); value != nil {
			break
		}
	}
	return at, value
}

// kinds are all of them, in the order of the help.
func kinds() []*kind {
	search := Option{Flag: "search", Field: "search", Help: "`TEXT` to find in the ID or another column"}
	disabled := Option{Flag: "disabled", Field: "disabled", Form: FormBool, Help: "reject its requests and, for an account, stop deliveries; undo with --disabled=false"}
	scopes := Option{Flag: "scope", Field: "scopes", Form: FormTexts, Help: "`SCOPE` to grant; can be repeated", Values: scopeNames}
	audit := []column{{"TIME", "at"}, {"ACTION", "action"}, {"OBJECT", "object"}, {"BY", "actorName|actor"}, {"FROM", "actorFrom"}, {"ACCOUNT DELETED", "accountDeletedAt"}}
	return []*kind{
		{
			name: "subscription", plural: "subscriptions", aliases: []string{"sub", "subs"},
			path: "/subscriptions/1/subscription/{channel}", id: "subscriptionId", replaced: true,
			columns: []column{{"SUBSCRIPTION", "subscriptionId"}, {"CHANNEL", "channel"}, {"EVENTS", "events"}, {"PROFILE", "profile.profileId"}, {"NAME", "name"}},
			filters: []Option{
				search,
				{Flag: "profile", Field: "profileId", Help: "filter by profile `ID`", IDsOf: "profile"},
				{Flag: "event", Field: "event", Help: "filter by event, such as DELIVERY"},
				{Flag: "application-id", Field: "applicationId", Form: FormTexts, Help: "filter by application ID"},
				{Flag: "entity-id", Field: "entityId", Form: FormTexts, Help: "filter by entity ID"},
				{Flag: "resource", Field: "resource", Form: FormTexts, Help: "filter by resource"},
				{Flag: "user", Field: "user", Form: FormTexts, Help: "filter by user"},
				{Flag: "keyword", Field: "keyword", Form: FormTexts, Help: "filter by keyword, in any case"},
				{Flag: "group", Field: "subscriptionGroupId", Help: "filter by group `ID`"},
			},
			members: []Option{
				{Flag: "name", Field: "name", Clears: true, Help: "display name"},
				{Flag: "event", Field: "events", Form: FormTexts, Help: "event to deliver, such as DELIVERY or invoice.*; can be repeated; omit for all events"},
				{Flag: "profile", Field: "profile.profileId", Help: "`ID` of the profile to deliver events to", IDsOf: "profile"},
				{Flag: "resource", Field: "resources", Form: FormTexts, Help: "deliver only events of this resource; can be repeated"},
				{Flag: "user", Field: "users", Form: FormTexts, Help: "deliver only events of this user; can be repeated"},
				{Flag: "keyword", Field: "keywords", Form: FormTexts, Help: "deliver only inbound messages that begin with this word; can be repeated"},
				{Flag: "group", Field: "subscriptionGroupId", Help: "`ID` of the group in which only the best match gets an event"},
				{Flag: "filter", Field: "filter", Help: "deliver only events for which this CEL expression is true"},
				{Flag: "all-accounts", Field: "allAccounts", Form: FormBool, Help: "on channel BELFRY, deliver the notices of every account; requires admin:events"},
			},
		},
		{
			name: "profile", plural: "profiles", aliases: []string{"prof"},
			path: "/subscriptions/1/profiles", id: "profileId", fixed: []string{"disabledReason", "disabledBy", "disabledAt", "keptUntil", "clientCertificateProblem"},
			columns: []column{{"PROFILE", "profileId"}, {"WEBHOOK", "webhook.notifyUrl"}, {"SECURITY", "security.authId"}, {"CERTIFICATE", "clientCertificateId"}, {"ENABLED", "enabled"}, {"PAUSED", "paused"}},
			filters: []Option{
				search,
				{Flag: "security", Field: "authId", Help: "filter by authentication settings `ID`", IDsOf: "security"},
				{Flag: "certificate", Field: "clientCertificateId", Help: "filter by client certificate `ID`", IDsOf: "certificate"},
			},
			members: append([]Option{
				{Flag: "webhook", Field: "webhook.notifyUrl", Help: "`URL` to deliver events to"},
				{Flag: "delivery", Field: "delivery", Help: "delivery mode: PUSH to the webhook URL, or PULL for polling", Values: func() []string { return []string{"PUSH", "PULL"} }},
				{Flag: "security", Field: "security.authId", Help: "`ID` of the authentication settings to use", IDsOf: "security"},
				{Flag: "certificate", Field: "clientCertificateId", Help: "`ID` of the client certificate to use", IDsOf: "certificate"},
				{Flag: "rate-limit", Field: "rateLimit", Form: FormNumber, Help: "maximum requests per second"},
				{Flag: "transform", Field: "transform", Clears: true, Help: "CEL expression that builds the payload to send"},
				{Flag: "ordering", Field: "ordering", Help: "delivery order: NONE, KEY or STRICT", Values: func() []string { return []string{"NONE", "KEY", "STRICT"} }},
				{Flag: "enabled", Field: "enabled", Form: FormBool, Help: "enable deliveries; with --enabled=false, new events are skipped (see --paused, and the command recover-events)"},
				{Flag: "paused", Field: "paused", Form: FormBool, Help: "pause deliveries and keep events pending; --paused=false resumes them"},
				{Flag: "description", Field: "description", Clears: true, Help: "what the profile is for"},
				{Flag: "content-type", Field: "webhook.contentType", Help: "content `TYPE` of requests, such as application/x-www-form-urlencoded"},
				{Flag: "form-style", Field: "formStyle", Help: "`STYLE` of forms: BRACKETS, REPEATED or JSON", Values: scheme.FormStyles},
				{Flag: "envelope", Field: "envelope", Help: "RESULTS, or NONE to send batched events one by one without the results array", Values: func() []string { return []string{"RESULTS", "NONE"} }},
				{Flag: "computed-header", Field: "computedHeaders", Form: FormPairs, Help: "header with a value computed from the event, as `NAME=CEL`; NAME= removes it; can be repeated"},
			}, requestOptions()...),
			secret: func(map[string]any) (string, bool) { return "signing.secret", false },
		},
		{
			name: "security", plural: "security-settings", aliases: []string{"sec", "security-setting"},
			path: "/subscriptions/1/security", id: "authId", secret: configfile.SecretField,
			columns: []column{{"SECURITY", "authId"}, {"TYPE", "type"}, {"HOSTS", "hosts"}},
			filters: []Option{search, {Flag: "unused", Field: "unused", Form: FormBool, Help: "only those that no profile uses"}},
			members: []Option{
				{Flag: "type", Field: "type", Help: "authentication type: BASIC, HMAC, OAUTH or CUSTOM", Values: func() []string { return []string{"BASIC", "HMAC", "OAUTH", "CUSTOM"} }},
				{Flag: "host", Field: "hosts", Form: FormTexts, Help: "`HOST` that the credentials may be sent to; can be repeated"},
				{Flag: "username", Field: "credentials.username", Help: "username, for BASIC"},
				{Flag: "algorithm", Field: "credentials.algorithm", Help: "algorithm, such as HMAC_SHA_256, for HMAC"},
				{Flag: "token-url", Field: "credentials.tokenUrl", Help: "`URL` of the token endpoint, for OAUTH"},
				{Flag: "grant-type", Field: "credentials.grantType", Help: "client_credentials, password or refresh_token, for OAUTH"},
				{Flag: "client-id", Field: "credentials.clientId", Help: "client `ID`, for OAUTH"},
				{Flag: "client-auth-method", Field: "credentials.clientAuthMethod", Help: "`METHOD` for OAUTH: " + strings.Join(model.ClientAuthMethods(), ", "), Values: model.ClientAuthMethods},
			},
		},
		{
			name: "certificate", plural: "certificates", aliases: []string{"cert", "certs"},
			path: "/subscriptions/1/certificates", id: "certificateId", once: true, uploaded: true,
			columns: []column{{"CERTIFICATE", "certificateId"}, {"STATUS", "certificateStatus"}, {"VALID UNTIL", "validUntil"}, {"ISSUED TO", "issuedTo"}},
			filters: []Option{search, {Flag: "expires-before", Field: "expiresBefore", Form: FormTime, Help: "only those that expire before this `TIME`, such as 2026-12-31T00:00:00Z, or 720h from now"}, {Flag: "in-use", Field: "inUse", Form: FormBool, Help: "only those that a profile uses"}},
			members: []Option{},
		},
		{
			name: "channel", plural: "channels", path: "/catalogue/1/channels", id: "name", members: []Option{}, fixed: []string{"builtIn"},
			own: map[string]func(*objects) *cobra.Command{"get": getChannelCommand, "create": createChannelCommand, "update": updateChannelCommand},
		},
		{
			name: "defaults", plural: "profile-defaults", path: "/catalogue/1/defaults",
			members: append(requestOptions(), Option{Flag: "disable-after-days", Field: "disableAfterDays", Form: FormNumber, Help: "disable any profile, also an existing one, that has been failing for so many days: 5 unless set, 0 for never"}),
			own:     map[string]func(*objects) *cobra.Command{"get": getDefaultsCommand, "create": nil, "update": updateDefaultsCommand, "delete": nil},
		},
		{
			name: "account", plural: "accounts", aliases: []string{"acc"},
			path: "/accounts/1/accounts", id: "accountId",
			columns: []column{{"ACCOUNT", "accountId"}, {"NAME", "name"}, {"DISABLED", "disabled"}, {"CREATED", "createdAt"}},
			members: []Option{
				{Flag: "name", Field: "name", Clears: true, Help: "display name"},
				disabled,
				{Flag: "routing", Field: "routing", Help: "which matching subscriptions without a group get an event: ALL, or the BEST one"},
				{Flag: "payload-retention", Field: "payloadRetentionSeconds", Form: FormRetention, Help: "`DURATION` for which the history keeps payloads, such as 24h; until-delivered; or default, for as long as their events"},
			},
		},
		{
			name: "key", plural: "keys", aliases: []string{"api-key", "api-keys"},
			path: "/accounts/1/accounts/{account}/keys", id: "keyId", arg: "name", fixed: []string{"accountId", "keyId"},
			columns: []column{{"KEY", "keyId"}, {"NAME", "name"}, {"SCOPES", "scopes"}, {"EXPIRES", "expiresAt"}, {"DISABLED", "disabled"}, {"CREATED BY", "createdByName|createdBy"}},
			members: []Option{
				scopes,
				{Flag: "expires", Field: "expiresAt", Form: FormTime, Help: "expiry `TIME`, such as 2026-12-31T00:00:00Z, or 720h from now"},
				{Flag: "cidr", Field: "cidrs", Form: FormTexts, Help: "`NETWORK` that may use the key, in CIDR notation; can be repeated"},
				{Flag: "request-rate", Field: "requestRate", Form: FormNumber, Help: "rate limit in requests per second on each node; 0 for the default"},
				disabled,
			},
		},
		{
			name: "user", plural: "users",
			path: "/accounts/1/accounts/{account}/users", id: "username", fixed: []string{"accountId"},
			secret:  func(map[string]any) (string, bool) { return "password", true },
			columns: []column{{"USER", "username"}, {"SCOPES", "scopes"}, {"DISABLED", "disabled"}, {"CREATED", "createdAt"}, {"NAME", "displayName"}},
			members: []Option{scopes, disabled},
		},
		{
			name: "audit", plural: "audit-log",
			path:    "/accounts/1/accounts/{account}/audit",
			columns: audit, filters: TimeRange(),
		},
		{
			name: "deleted-account", plural: "deleted-accounts",
			path:    "/accounts/1/deleted-accounts",
			columns: []column{{"ACCOUNT", "accountId"}, {"NAME", "name"}, {"DELETED", "deletedAt"}, {"BY", "deletedBy"}, {"RECORDS", "records"}, {"KEPT UNTIL", "keptUntil"}},
		},
		{
			name: "deleted-audit", plural: "deleted-account-audit-log",
			path:    "/accounts/1/deleted-accounts/{account}/audit",
			columns: audit, filters: TimeRange(),
		},
		{
			name: "event", plural: "events", aliases: []string{"ev"},
			path: "/events/1/events", id: "eventId", rows: "events", part: 200,
			columns: []column{{"EVENT", "eventId"}, {"ACCEPTED", "acceptedAt"}, {"CHANNEL", "channel"}, {"NAME", "event"}, {"DELIVERIES", "deliveries"}},
			filters: append(append(EventOptions(),
				Option{Flag: "status", Field: "status", Help: "delivery status: PENDING, RETRYING, DELIVERED, DEAD or DROPPED; UNMATCHED for events without deliveries"},
				Option{Flag: "search", Field: "search", Help: "exact value to find, such as a message ID, phone number or webhook URL"},
				Option{Flag: "profile", Field: "profileId", Help: "filter by profile `ID`", IDsOf: "profile"},
				Option{Flag: "subscription", Field: "subscriptionId", Help: "filter by subscription `ID`", IDsOf: "subscription"},
			), TimeRange()...),
		},
		{
			name: "dead-letter", plural: "dead-letters", aliases: []string{"dead"},
			path: "/events/1/dead-letters", id: "deliveryId", rows: "deadLetters", part: 200,
			columns: []column{{"DELIVERY", "deliveryId"}, {"DEAD SINCE", "deadAt"}, {"EVENT", "event.eventId"}, {"PROFILE", "profileId"}, {"ATTEMPTS", "attempts"}, {"FAILURE", "failure.error"}},
			filters: DeadLetterFilters(),
		},
		{
			name: "erasure", plural: "erasures",
			path: "/events/1/erasures", id: "erasureId",
			columns: []column{{"ERASURE", "erasureId"}, {"STATE", "state"}, {"KIND", "kind"}, {"EVENTS", "events"}, {"WAITING FOR", "waitingFor"}, {"DELETED ACCOUNT", "deletedAccountId"}, {"CREATED", "createdAt"}, {"BY", "createdBy"}, {"ACCOUNT", "accountId"}, {"TERMS", "terms"}},
		},
		{
			name: "replay", plural: "replays",
			path: "/events/1/replays", id: "replayId", rows: "replays",
			columns: []column{{"REPLAY", "replayId"}, {"STATE", "state"}, {"REPLAYED", "replayed"}, {"TOTAL", "total"}, {"CREATED", "createdAt"}, {"BY", "createdBy"}, {"WAITING", "waitReason"}},
		},
	}
}

func kindByName(name string) *kind {
	for _, k := range kinds() {
		if k.name == name {
			return k
		}
	}
	return nil
}

// requestOptions are members of a profile that have platform defaults.
func requestOptions() []Option {
	return []Option{
		{Flag: "signing-scheme", Field: "signing.scheme", Clears: true, Help: "signing `SCHEME`: " + strings.Join(scheme.Names(), ", "), Values: scheme.Names},
		{Flag: "signing-header", Field: "signing.header", Clears: true, Help: "another `NAME` for the scheme's signature header"},
		{Flag: "retry-policy", Field: "retry.policy", Clears: true, Help: "retry `POLICY`: infobip or standard; set a custom schedule with --file", Values: func() []string { return []string{"infobip", "standard"} }},
		{Flag: "user-agent", Field: "userAgent", Clears: true, Help: "User-Agent header of requests"},
		{Flag: "header-prefix", Field: "headerPrefix", Clears: true, Help: "`PREFIX` to use instead of Belfry- in header names, or NONE to omit those headers"},
	}
}

// EventOptions returns the flags for the fields by which events are matched and found.
func EventOptions() []Option {
	return []Option{
		{Flag: "channel", Field: "channel", Help: "channel, such as SMS", IDsOf: "channel"},
		{Flag: "event", Field: "event", Help: "event name, such as DELIVERY"},
		{Flag: "application-id", Field: "applicationId", Help: "application ID of the event"},
		{Flag: "entity-id", Field: "entityId", Help: "entity ID of the event"},
		{Flag: "resource", Field: "resource", Help: "resource of the event, such as a sender name"},
		{Flag: "user", Field: "user", Help: "user of the event"},
		{Flag: "ordering-key", Field: "orderingKey", Help: "ordering key of the event"},
	}
}

// DeadLetterFilters returns the flags that select dead letters.
func DeadLetterFilters() []Option {
	return append([]Option{
		{Flag: "profile", Field: "profileId", Help: "`ID` of the profile", IDsOf: "profile"},
		{Flag: "channel", Field: "channel", Help: "channel, such as SMS", IDsOf: "channel"},
		{Flag: "event", Field: "event", Help: "event name, such as DELIVERY"},
		{Flag: "event-id", Field: "eventId", Help: "`ID` of the event"},
	}, TimeRange()...)
}

// TimeRange returns the flags --from and --to.
func TimeRange() []Option {
	return []Option{
		{Flag: "from", Field: "from", Form: FormPast, Help: "start `TIME`, such as 2026-12-31T00:00:00Z, or 2h for two hours ago"},
		{Flag: "to", Field: "to", Form: FormPast, Help: "end `TIME` (exclusive), in the same format as --from"},
	}
}

func scopeNames() (out []string) {
	for _, s := range model.AllScopes() {
		out = append(out, string(s))
	}
	return out
}
