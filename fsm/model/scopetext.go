package model

// Text says what s opens, for people who choose scopes: in the console, the API
// document and the manual. A test derives from the table of routes what it has to
// name.
func (s Scope) Text() string {
	return scopeTexts[s]
}

var scopeTexts = map[Scope]string{
	ScopeSubscriptionsManage: "Change and see subscriptions, profiles, security settings and certificates, rotate the signing secrets of profiles, and confirm polled events. Whoever holds it can have stored credentials that are not bound to hosts sent to a webhook of their own, and so learn them.",
	ScopeSubscriptionsRead:   "See subscriptions, profiles, security settings and certificates, with secrets masked.",
	ScopeSecurityReveal:      "See signing secrets in clear, and together with subscriptions:read the secrets of security settings.",
	ScopeSigningReveal:       "See the signing secrets of profiles and of the account in clear, and no secrets of security settings.",
	ScopeEventsWrite:         "Post events and test events, confirm polled ones, resend deliveries and dead letters, start and cancel replays.",
	ScopeEventsRead:          "See events with their payloads, live in the tail and by polls too, their deliveries and what webhooks answered, dead letters, replays, figures, the state and health of destinations, and which subscriptions match an event.",
	ScopeEventsTest:          "Send test events to profiles, and see what their webhooks answer.",
	ScopeEventsConfirm:       "Confirm the polled events of pull profiles, so that they do not come again.",
	ScopeEventsResend:        "Resend deliveries and dead letters, start and cancel replays, without posting events.",
	ScopeAccountsManage:      "Change and see the keys and users of the own account, create and revoke its portal links, and rotate its signing secret.",
	ScopeAuditRead:           "See the audit log of the own account.",
	ScopeAdminAccounts:       "Change and see every account, with its quotas, keys, users, portal links and audit log, rotate its signing secret, give every scope to any of them, which opens everything else, and create join tokens for nodes. Includes admin:events.",
	ScopeAdminEvents:         "Post, see, test and resend events of every account, together with events:write, events:read, events:test and events:resend.",
	ScopeAdminCluster:        "Change and see the cluster: nodes, partitions, event groups, health, digests, drains, the leader, master keys, the authority of the nodes and their join tokens, but for new ones. Download a backup of the configuration of all accounts, with events:read and admin:accounts also of their events, and read the metrics of a node.",
}
