package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/apiobject"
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
	filters []option
	// members are the flags of create and update. Without any the kind is only read.
	members []option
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
	rows    string
	part    int
	example string // of create, without "belfry create"
	// own has the commands, by verb, of a kind that the shared ones do not fit; nil: there is none.
	own map[string]func(*objects) *cobra.Command
}

// many is the plural in a sentence.
func (k *kind) many() string {
	return strings.NewReplacer("-", " ", "security", "authentication").Replace(k.plural)
}

// column is a heading and the member below it.
type column struct{ heading, at string }

// kinds are all of them, in the order of the help.
func kinds() []*kind {
	search := option{flag: "search", at: "search", help: "`TEXT` to find in the ID or another column"}
	disabled := option{flag: "disabled", at: "disabled", form: formBool, help: "reject its requests and, for an account, stop deliveries; undo with --disabled=false"}
	scopes := option{flag: "scope", at: "scopes", form: formTexts, help: "`SCOPE` to grant; can be repeated", values: scopeNames}
	audit := []column{{"TIME", "at"}, {"ACTION", "action"}, {"OBJECT", "object"}, {"BY", "actor"}, {"FROM", "actorFrom"}, {"ACCOUNT DELETED", "accountDeletedAt"}}
	return []*kind{
		{
			name: "subscription", plural: "subscriptions", aliases: []string{"sub", "subs"},
			path: "/subscriptions/1/subscription/{channel}", id: "subscriptionId", replaced: true,
			columns: []column{{"SUBSCRIPTION", "subscriptionId"}, {"CHANNEL", "channel"}, {"EVENTS", "events"}, {"PROFILE", "profile.profileId"}, {"NAME", "name"}},
			filters: []option{
				search,
				{flag: "profile", at: "profileId", help: "filter by profile `ID`", ids: "profile"},
				{flag: "event", at: "event", help: "filter by event, such as DELIVERY"},
				{flag: "application-id", at: "applicationId", form: formTexts, help: "filter by application ID"},
				{flag: "entity-id", at: "entityId", form: formTexts, help: "filter by entity ID"},
				{flag: "resource", at: "resource", form: formTexts, help: "filter by resource"},
				{flag: "user", at: "user", form: formTexts, help: "filter by user"},
			},
			members: []option{
				{flag: "name", at: "name", help: "display name"},
				{flag: "event", at: "events", form: formTexts, help: "event to deliver, such as DELIVERY or invoice.*; can be repeated; omit for all events"},
				{flag: "profile", at: "profile.profileId", help: "`ID` of the profile to deliver events to", ids: "profile"},
				{flag: "resource", at: "resources", form: formTexts, help: "deliver only events of this resource; can be repeated"},
				{flag: "user", at: "users", form: formTexts, help: "deliver only events of this user; can be repeated"},
				{flag: "keyword", at: "keywords", form: formTexts, help: "deliver only inbound messages that begin with this word; can be repeated"},
				{flag: "group", at: "subscriptionGroupId", help: "`ID` of the group in which only the best match gets an event"},
				{flag: "filter", at: "filter", help: "deliver only events for which this CEL expression is true"},
				{flag: "all-accounts", at: "allAccounts", form: formBool, help: "on channel BELFRY, deliver the notices of every account; requires admin:events"},
			},
			example: "subscription reports --channel SMS --event DELIVERY --profile shop",
		},
		{
			name: "profile", plural: "profiles", aliases: []string{"prof"},
			path: "/subscriptions/1/profiles", id: "profileId", fixed: []string{"disabledReason", "disabledBy", "disabledAt", "clientCertificateProblem"},
			columns: []column{{"PROFILE", "profileId"}, {"WEBHOOK", "webhook.notifyUrl"}, {"SECURITY", "security.authId"}, {"CERTIFICATE", "clientCertificateId"}, {"ENABLED", "enabled"}, {"PAUSED", "paused"}},
			filters: []option{
				search,
				{flag: "security", at: "authId", help: "filter by authentication settings `ID`", ids: "security"},
				{flag: "certificate", at: "clientCertificateId", help: "filter by client certificate `ID`", ids: "certificate"},
			},
			members: append([]option{
				{flag: "webhook", at: "webhook.notifyUrl", help: "`URL` to deliver events to"},
				{flag: "delivery", at: "delivery", help: "delivery mode: PUSH to the webhook URL, or PULL for polling", values: func() []string { return []string{"PUSH", "PULL"} }},
				{flag: "security", at: "security.authId", help: "`ID` of the authentication settings to use", ids: "security"},
				{flag: "certificate", at: "clientCertificateId", help: "`ID` of the client certificate to use", ids: "certificate"},
				{flag: "rate-limit", at: "rateLimit", form: formNumber, help: "maximum requests per second"},
				{flag: "transform", at: "transform", help: "CEL expression that builds the payload to send"},
				{flag: "ordering", at: "ordering", help: "delivery order: NONE, KEY or STRICT", values: func() []string { return []string{"NONE", "KEY", "STRICT"} }},
				{flag: "enabled", at: "enabled", form: formBool, help: "enable deliveries; with --enabled=false, new events are skipped (see --paused, and the command recover-events)"},
				{flag: "paused", at: "paused", form: formBool, help: "pause deliveries and keep events pending; --paused=false resumes them"},
				{flag: "description", at: "description", help: "what the profile is for"},
				{flag: "content-type", at: "webhook.contentType", help: "content `TYPE` of requests, such as application/x-www-form-urlencoded"},
				{flag: "form-style", at: "formStyle", help: "`STYLE` of forms: BRACKETS, REPEATED or JSON", values: scheme.FormStyles},
				{flag: "envelope", at: "envelope", help: "RESULTS, or NONE to send batched events one by one without the results array", values: func() []string { return []string{"RESULTS", "NONE"} }},
				{flag: "computed-header", at: "computedHeaders", form: formPairs, help: "header with a value computed from the event, as `NAME=CEL`; NAME= removes it; can be repeated"},
			}, requestOptions()...),
			secret:  func(map[string]any) (string, bool) { return "signing.secret", false },
			example: "profile shop --webhook https://hooks.shop.example/belfry",
		},
		{
			name: "security", plural: "security-settings", aliases: []string{"sec", "security-setting"},
			path: "/subscriptions/1/security", id: "authId", secret: apiobject.SecretField,
			columns: []column{{"SECURITY", "authId"}, {"TYPE", "type"}, {"HOSTS", "hosts"}},
			filters: []option{search, {flag: "unused", at: "unused", form: formBool, help: "only those that no profile uses"}},
			members: []option{
				{flag: "type", at: "type", help: "authentication type: BASIC, HMAC, OAUTH or CUSTOM", values: func() []string { return []string{"BASIC", "HMAC", "OAUTH", "CUSTOM"} }},
				{flag: "host", at: "hosts", form: formTexts, help: "`HOST` that the credentials may be sent to; can be repeated"},
				{flag: "username", at: "credentials.username", help: "username, for BASIC"},
				{flag: "algorithm", at: "credentials.algorithm", help: "algorithm, such as HMAC_SHA_256, for HMAC"},
				{flag: "token-url", at: "credentials.tokenUrl", help: "`URL` of the token endpoint, for OAUTH"},
				{flag: "grant-type", at: "credentials.grantType", help: "client_credentials, password or refresh_token, for OAUTH"},
				{flag: "client-id", at: "credentials.clientId", help: "client `ID`, for OAUTH"},
				{flag: "client-auth-method", at: "credentials.clientAuthMethod", help: "`METHOD` for OAUTH: " + strings.Join(model.ClientAuthMethods(), ", "), values: model.ClientAuthMethods},
			},
			example: "security shop-hmac --type HMAC --algorithm HMAC_SHA_256 --secret-file shop.secret",
		},
		{
			name: "certificate", plural: "certificates", aliases: []string{"cert", "certs"},
			path: "/subscriptions/1/certificates", id: "certificateId", once: true, uploaded: true,
			columns: []column{{"CERTIFICATE", "certificateId"}, {"STATUS", "certificateStatus"}, {"VALID UNTIL", "validUntil"}, {"ISSUED TO", "issuedTo"}},
			filters: []option{search, {flag: "expires-before", at: "expiresBefore", form: formTime, help: "only those that expire before this `TIME`, such as 2026-12-31T00:00:00Z, or 720h from now"}, {flag: "in-use", at: "inUse", form: formBool, help: "only those that a profile uses"}},
			members: []option{},
			example: "certificate shop-client --cert shop.crt --private-key shop.key\n  belfry create certificate shop-client --cert shop.p12 --secret-file passphrase.txt",
		},
		{
			name: "channel", plural: "channels", path: "/catalogue/1/channels", id: "name", members: []option{}, fixed: []string{"builtIn"},
			own: map[string]func(*objects) *cobra.Command{"get": getChannelCommand, "create": createChannelCommand, "update": updateChannelCommand},
		},
		{
			name: "defaults", plural: "profile-defaults", path: "/catalogue/1/defaults",
			members: requestOptions(),
			own:     map[string]func(*objects) *cobra.Command{"get": getDefaultsCommand, "create": nil, "update": updateDefaultsCommand, "delete": nil},
		},
		{
			name: "account", plural: "accounts", aliases: []string{"acc"},
			path: "/accounts/1/accounts", id: "accountId",
			columns: []column{{"ACCOUNT", "accountId"}, {"NAME", "name"}, {"DISABLED", "disabled"}, {"CREATED", "createdAt"}},
			members: []option{
				{flag: "name", at: "name", help: "display name"},
				disabled,
				{flag: "routing", at: "routing", help: "which matching subscriptions without a group get an event: ALL, or the BEST one"},
				{flag: "payload-retention", at: "payloadRetentionSeconds", form: formRetention, help: "`DURATION` for which the history keeps payloads, such as 24h; until-delivered; or default, for as long as their events"},
			},
			example: "account acme --name \"Acme Ltd\"",
		},
		{
			name: "key", plural: "keys", aliases: []string{"api-key", "api-keys"},
			path: "/accounts/1/accounts/{account}/keys", id: "keyId", arg: "name", fixed: []string{"accountId", "keyId"},
			columns: []column{{"KEY", "keyId"}, {"NAME", "name"}, {"SCOPES", "scopes"}, {"EXPIRES", "expiresAt"}, {"DISABLED", "disabled"}},
			members: []option{
				scopes,
				{flag: "expires", at: "expiresAt", form: formTime, help: "expiry `TIME`, such as 2026-12-31T00:00:00Z, or 720h from now"},
				{flag: "cidr", at: "cidrs", form: formTexts, help: "`NETWORK` that may use the key, in CIDR notation; can be repeated"},
				{flag: "request-rate", at: "requestRate", form: formNumber, help: "rate limit in requests per second on each node; 0 for the default"},
				disabled,
			},
			example: "key event-service --scope events:write > service.key",
		},
		{
			name: "user", plural: "users",
			path: "/accounts/1/accounts/{account}/users", id: "username", fixed: []string{"accountId"},
			secret:  func(map[string]any) (string, bool) { return "password", true },
			columns: []column{{"USER", "username"}, {"SCOPES", "scopes"}, {"DISABLED", "disabled"}, {"CREATED", "createdAt"}},
			members: []option{scopes, disabled},
			example: "user dev@acme --account acme --scope subscriptions:manage --scope events:read",
		},
		{
			name: "audit", plural: "audit-log",
			path:    "/accounts/1/accounts/{account}/audit",
			columns: audit, filters: timeRange(),
		},
		{
			name: "deleted-account", plural: "deleted-accounts",
			path:    "/accounts/1/deleted-accounts",
			columns: []column{{"ACCOUNT", "accountId"}, {"NAME", "name"}, {"DELETED", "deletedAt"}, {"BY", "deletedBy"}, {"RECORDS", "records"}, {"KEPT UNTIL", "keptUntil"}},
		},
		{
			name: "deleted-audit", plural: "deleted-account-audit-log",
			path:    "/accounts/1/deleted-accounts/{account}/audit",
			columns: audit, filters: timeRange(),
		},
		{
			name: "event", plural: "events", aliases: []string{"ev"},
			path: "/events/1/events", id: "eventId", rows: "events", part: 200,
			columns: []column{{"EVENT", "eventId"}, {"ACCEPTED", "acceptedAt"}, {"CHANNEL", "channel"}, {"NAME", "event"}, {"DELIVERIES", "deliveries"}},
			filters: append(append(eventOptions(),
				option{flag: "status", at: "status", help: "delivery status: PENDING, RETRYING, DELIVERED, DEAD or DROPPED; UNMATCHED for events without deliveries"},
				option{flag: "search", at: "search", help: "exact value to find, such as a message ID, phone number or webhook URL"},
				option{flag: "profile", at: "profileId", help: "filter by profile `ID`", ids: "profile"},
				option{flag: "subscription", at: "subscriptionId", help: "filter by subscription `ID`", ids: "subscription"},
			), timeRange()...),
		},
		{
			name: "dead-letter", plural: "dead-letters", aliases: []string{"dead"},
			path: "/events/1/dead-letters", id: "deliveryId", rows: "deadLetters", part: 200,
			columns: []column{{"DELIVERY", "deliveryId"}, {"DEAD SINCE", "deadAt"}, {"EVENT", "event.eventId"}, {"PROFILE", "profileId"}, {"ATTEMPTS", "attempts"}, {"FAILURE", "failure.error"}},
			filters: deadFilters(),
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
func requestOptions() []option {
	return []option{
		{flag: "signing-scheme", at: "signing.scheme", help: "signing `SCHEME`: " + strings.Join(scheme.Names(), ", "), values: scheme.Names},
		{flag: "signing-header", at: "signing.header", help: "another `NAME` for the scheme's signature header"},
		{flag: "retry-policy", at: "retry.policy", help: "retry `POLICY`: infobip or standard; set a custom schedule with --file", values: func() []string { return []string{"infobip", "standard"} }},
		{flag: "user-agent", at: "userAgent", help: "User-Agent header of requests"},
		{flag: "header-prefix", at: "headerPrefix", help: "`PREFIX` to use instead of Belfry- in header names, or NONE to omit those headers"},
	}
}

// eventOptions are the members by which events are matched and found.
func eventOptions() []option {
	return []option{
		{flag: "channel", at: "channel", help: "channel, such as SMS", ids: "channel"},
		{flag: "event", at: "event", help: "event name, such as DELIVERY"},
		{flag: "application-id", at: "applicationId", help: "application ID of the event"},
		{flag: "entity-id", at: "entityId", help: "entity ID of the event"},
		{flag: "resource", at: "resource", help: "resource of the event, such as a sender name"},
		{flag: "user", at: "user", help: "user of the event"},
		{flag: "ordering-key", at: "orderingKey", help: "ordering key of the event"},
	}
}

// deadFilters choose dead letters.
func deadFilters() []option {
	return append([]option{
		{flag: "profile", at: "profileId", help: "`ID` of the profile", ids: "profile"},
		{flag: "channel", at: "channel", help: "channel, such as SMS", ids: "channel"},
		{flag: "event", at: "event", help: "event name, such as DELIVERY"},
		{flag: "event-id", at: "eventId", help: "`ID` of the event"},
	}, timeRange()...)
}

func timeRange() []option {
	return []option{
		{flag: "from", at: "from", form: formPast, help: "start `TIME`, such as 2026-12-31T00:00:00Z, or 2h for two hours ago"},
		{flag: "to", at: "to", form: formPast, help: "end `TIME` (exclusive), in the same format as --from"},
	}
}

func scopeNames() (out []string) {
	for _, s := range model.AllScopes() {
		out = append(out, string(s))
	}
	return out
}
