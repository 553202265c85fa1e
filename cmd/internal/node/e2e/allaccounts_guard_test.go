package e2e

import (
	"strings"
	"testing"
)

// Files, their export and the single routes all need admin:events, but repeating what is stored does not.
//
//test:long
func TestAllAccounts_needsAdminEvents(t *testing.T) {
	t.Parallel()
	const file = `profiles: [{profileId: p, description: "Sends our\nemails", webhook: {notifyUrl: "http://127.0.0.1:9/ours"}}]
subscriptions: [{channel: BELFRY, subscriptionId: all, allAccounts: true, events: [], profile: {profileId: p}}]
`
	const refused = "requires the admin:events scope"
	admin := newShell(t)
	editor, holder := admin, admin
	editor.key = strings.TrimSpace(admin.run("create key editor --scope subscriptions:manage", 0))
	holder.key = strings.TrimSpace(admin.run("create key holder --scope subscriptions:manage --scope admin:events", 0))
	editor.apply(file, 1, refused)
	holder.apply(file, 0, "+ subscription BELFRY/all")
	editor.apply(editor.run("export", 0, "allAccounts: true", "Sends our\n"), 0, "no differences")
	editor.apply(strings.Replace(file, "/ours", "/mine", 1), 1, refused)
	editor.apply(strings.Replace(file, "allAccounts: true, ", "", 1), 1, refused)
	editor.apply("profiles: []\nsubscriptions: []", 1, refused)
	editor.run("update profile p --webhook http://127.0.0.1:9/mine", 1, refused)
	editor.run("delete subscription all --channel BELFRY --yes", 1, refused)
	admin.run("get profile p", 0, "/ours")
	admin.moved()
	holder.run("update profile p --webhook http://127.0.0.1:9/new", 0)
	admin.run("get audit-log --output json", 0, "allAccounts")
}
