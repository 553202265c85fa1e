package model

// Text says what s opens, for people who choose scopes: in the console, the API
// document and the manual. A test derives from the table of routes what it has to
// name.
func (s Scope) Text() string {
	return scopeTexts[s]
}

var scopeTexts = map[Scope]string{
	ScopeSubscriptionsManage: "View and change subscriptions, profiles, authentication settings and certificates, rotate profile signing secrets, and confirm polled events. A holder can learn stored credentials that are not restricted to hosts by sending them to their own webhook.",
	ScopeSubscriptionsRead:   "View subscriptions, profiles, authentication settings and certificates, with secrets masked.",
	ScopeSecurityReveal:      "Reveal signing secrets and, together with subscriptions:read, the secrets of authentication settings and the secret headers of profiles.",
	ScopeSigningReveal:       "Reveal profile and account signing secrets, but not the secrets of authentication settings.",
	ScopeEventsWrite:         "Post events and test events, confirm polled events, resend deliveries and dead letters, start and cancel replays.",
	ScopeEventsRead:          "View events with their payloads, including the live tail and polls. View deliveries, webhook responses, dead letters, replays, statistics and the health of destinations, and preview matches.",
	ScopeEventsTest:          "Send test events to profiles and view the webhook responses.",
	ScopeEventsConfirm:       "Confirm polled events so that they are not delivered again.",
	ScopeEventsResend:        "Resend deliveries and dead letters, start and cancel replays, without posting events.",
	ScopeEventsErase:         "Erase the payloads of events permanently, which drops their pending deliveries, view erasures, and discard dead letters.",
	ScopeAccountsManage:      "View and change the account's API keys and users, create and revoke its portal links, and rotate its signing secret.",
	ScopeAuditRead:           "View the account's audit log.",
	ScopeAdminAccounts:       "View and change all accounts with their quotas, API keys, users, portal links and audit logs, rotate their signing secrets, change the catalogue, and create join tokens. Can grant any scope, so it amounts to full access. Includes admin:customers, admin:events and events:erase, and so can discard dead letters.",
	ScopeAdminCustomers:      "Create customer accounts, and create and revoke their portal links, with at most a link's default scopes. Gives no link into the account default or the holder's own. A holder can open these links, and so reaches every customer's events, signing secrets and stored credentials that are not restricted to hosts.",
	ScopeAdminEvents:         "Post, view, test, resend and erase the events of any account, in combination with events:write, events:read, events:test, events:resend and events:erase.",
	ScopeAdminCluster:        "View and manage the cluster: nodes, partitions, event groups, health, digests, drains, the leader, master keys, the certificate authority of the nodes and existing join tokens. Read node metrics and download configuration backups of all accounts. With events:read and admin:accounts, backups can include events.",
}
