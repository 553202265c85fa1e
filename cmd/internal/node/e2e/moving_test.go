package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func (s shell) client() *client.Client {
	s.t.Helper()
	c, err := client.New(client.Options{BaseURLs: []string{s.url}, Key: client.Secret(s.key)})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(c.CloseIdle)
	return c
}

// customer is the shell of a new account.
func (s shell) customer(id string) shell {
	s.t.Helper()
	s.run("create account "+id, 0)
	key, err := s.client().CreateKey(s.t.Context(), id, client.NewKey{Scopes: []model.Scope{model.ScopeSubscriptionsManage}})
	if err != nil {
		s.t.Fatal(err)
	}
	s.key = key.Secret.Reveal()
	return s
}

func (s shell) importFrom(from shell, flags string, code int, texts ...string) {
	s.t.Helper()
	s.write("from.key", from.key)
	s.run("import --rate 1000 --from-key-file ~/from.key --from "+from.url+" "+flags, code, texts...)
}

// ages wants the subscriptions of SMS in an order, the newest first.
func (s shell) ages(want string) {
	s.t.Helper()
	var page struct {
		Results []struct{ SubscriptionID string }
	}
	if err := s.client().Do(s.t.Context(), http.MethodGet, "/subscriptions/1/subscription/SMS", nil, &page); err != nil || fmt.Sprint(page.Results) != want {
		s.t.Errorf("the subscriptions are %v, %v; want %s", page.Results, err, want)
	}
}

const movingFile = `routing: BEST
channels:
  - {name: BILLING, events: [{name: paid, batched: true, example: {n: 1}}, {name: sent, archived: true}]}
  - {name: OLD, archived: true, events: [x]}
  - {name: INSTAGRAM, builtIn: false, events: [DELIVERY, post.liked]}
  - {name: RCS, events: [PROVIDER_UPDATE]}
profiles:
  - {profileId: p, webhook: {notifyUrl: "http://127.0.0.1:1/p"}}
  - {profileId: q, delivery: PULL, signing: {scheme: stripe, secret: the-supplied-secret}}
subscriptions:
  - {channel: BILLING, subscriptionId: bills, events: [paid, sent], profile: {profileId: p}}
  - {channel: INSTAGRAM, subscriptionId: posts, events: ["post.*"], profile: {profileId: p}}
  - {channel: OLD, subscriptionId: old, events: [], profile: {profileId: p}}
  - {channel: SMS, subscriptionId: z, events: [], profile: {profileId: p}}
  - {channel: SMS, subscriptionId: a, events: [], profile: {profileId: q}}
  - {channel: SMS, subscriptionId: m, events: [], keywords: [007, yes], subscriptionGroupId: 1, profile: {profileId: q}}
`

func TestMoving_byExport(t *testing.T) {
	t.Parallel()
	from, to := newShell(t), newShell(t)
	from.apply(movingFile+"defaults: {routing: BEST}", 0, "~ routing\n    routing: \"ALL\" → \"BEST\"")
	from.moved()
	to.apply(from.run("export --signing-secrets", 0, "\nrouting: BEST", "  routing: BEST", `"007"`, `subscriptionGroupId: "1"`), 0)
	to.ages("[{m} {a} {z}]")
	to.apply("routing: best", 1, "f.yaml:1: routing must be ALL or BEST")
	to.apply(strings.Replace(movingFile, "bills", "new", 1), 1, "sent is archived")
	to.apply("routing: ALL\nprofiles: []", 1)
	to.apply("routing: BEST", 0, "no differences")

	// Customers move after the catalogue, into accounts that have the default.
	shop := to.customer("shop")
	shop.apply(from.run("export --catalogue=false --signing-secrets", 0), 0)
	from.apply("routing: ALL", 0)
	shop.apply(from.run("export --catalogue=false", 0, "routing: ALL"), 1, "belfry update account shop --routing ALL")
	to.run("apply --account shop --file ~/f.yaml", 0, `"BEST" → "ALL"`)
	to.run("export --account shop", 0, "routing: ALL")
	to.run("export", 0, "\nrouting: BEST")
	from.apply("subscriptions: []", 0)
	from.run("export --catalogue=false", 0, "!routing")
}

func TestMoving_byImport(t *testing.T) {
	t.Parallel()
	from, to := newShell(t), newShell(t)
	from.apply(movingFile, 0)
	shop := to.customer("shop")
	shop.importFrom(from, "", 1, "channel BILLING were not copied", "belfry update account shop --routing BEST")
	shop.ages("[{m}]")
	to.apply("defaults: {signing: {scheme: github}}", 0)
	before := to.run("export", 0)
	to.importFrom(from, "--dry-run", 0, "Routing: ALL → BEST", "!not checked")
	if to.run("export", 0) != before {
		t.Error("the dry run changed something")
	}
	to.importFrom(from, "", 0, "is older", "defaults differ", "account's signing secret", "!the-supplied-secret", "!whsec_")
	to.importFrom(from, "", 0, "!Routing", "!catalogue will differ")
	to.ages("[{m} {a} {z}]")
	same := func() {
		t.Helper()
		from.apply(strings.Replace(to.run("export --signing-secrets", 0), "\ndefaults:", "\nx-defaults:", 1), 0, "no differences")
	}
	same()
	from.importFrom(to, "", 0)
	to.run("api POST /events/1/profiles/p/signing-secret/rotate", 0)
	to.run("update profile p --signing-scheme svix --transform payload", 0)
	to.run("update subscription bills --channel BILLING --filter false", 0)
	to.importFrom(from, "", 1, "signing.scheme, signing.secret, transform", "filter")
	to.importFrom(from, "--overwrite", 0)
	same()

	to.run("update account shop --routing BEST", 0)
	to.run("update channel BILLING --event paid --batched=false", 0)
	shop.importFrom(from, "", 0, "profiles p, q were not compared", "keeps the target's event types paid")
	blind := from.customer("blind")
	blind.apply("profiles: [{profileId: p, delivery: PULL}]", 0)
	to.customer("blind").importFrom(blind, "", 0, "profiles p were not copied, so signatures will differ")
}

func TestMoving_namesWhatOnlyTheTargetHas(t *testing.T) {
	t.Parallel()
	from, to := newShell(t), newShell(t)
	from.apply(`profiles: [{profileId: p, delivery: PULL}]
subscriptions: [{channel: SMS, subscriptionId: s, events: [], keywords: [STOP ALL], profile: {profileId: p}}]`, 0)
	to.apply(`channels: [{name: MINE, events: [x]}, {name: SMS, events: [ADDED_HERE]}]
profiles: [{profileId: partner, delivery: PULL}]
subscriptions: [{channel: MINE, subscriptionId: former, events: [], profile: {profileId: partner}}]`, 0)
	for _, flags := range []string{"--dry-run", ""} {
		to.importFrom(from, flags, 0, "only here  channel", "only here  profile", "ADDED_HERE", "MINE/former", `Warning: subscription SMS/s: the keyword "STOP ALL"`)
	}
	to.importFrom(from, "--exact --output json", 1, `"subscription MINE/former"`)
	to.run("delete subscription former --yes", 0)
	to.importFrom(from, "--exact", 0)
}

// The node's own rejections name the objects of a page, and every secret that is read has its record.
func TestMoving_inPages(t *testing.T) {
	t.Parallel()
	from, to := newShell(t), newShell(t)
	from.apply(`profiles: [{profileId: p, delivery: PULL}, {profileId: q, delivery: PULL}, {profileId: r, delivery: PULL}]
subscriptions:
  - {channel: BELFRY, subscriptionId: first, events: [], profile: {profileId: p}}
  - {channel: BELFRY, subscriptionId: everybody, events: [], allAccounts: true, profile: {profileId: q}}
  - {channel: BELFRY, subscriptionId: last, events: [], profile: {profileId: r}}`, 0)
	shop := to.customer("shop")
	shop.importFrom(from, "", 1, "objects missing 1", "the subscription everybody has allAccounts")
	shop.run("get subscriptions", 0, "first", "last", "!everybody")
	var log struct {
		Results []struct{ Action, Object, RequestID string }
	}
	if err := from.client().Do(t.Context(), http.MethodGet, "/accounts/1/accounts/default/audit?size=3", nil, &log); err != nil {
		t.Fatal(err)
	}
	for i, id := range []string{"r", "q", "p"} {
		if r := log.Results[i]; r.Action != "profile.reveal" || r.Object != id || r.RequestID != log.Results[0].RequestID {
			t.Errorf("record %d is %+v", i, r)
		}
	}
}

// Files that are larger than a request are checked whole, and applied in parts.
//
//test:long
func TestMoving_largeFile(t *testing.T) {
	t.Parallel()
	to := newShell(t)
	var file strings.Builder
	file.WriteString("channels: [{name: MINE, events: [x]}]\nprofiles:\n")
	for i := range 1100 {
		fmt.Fprintf(&file, "  - {profileId: p%d, delivery: PULL, headers: {A: &long%[1]d %s, B: *long%[1]d, C: *long%[1]d, D: *long%[1]d}}\n", i, strings.Repeat("x", 1000))
	}
	file.WriteString("subscriptions:\n  - {channel: MINE, subscriptionId: s, events: [x], profile: {profileId: p1099}}\n")
	to.write("f.yaml", file.String()+"  - {channel: MINE, subscriptionId: t, events: [x], profile: {profileId: none}}")
	to.run("apply --file ~/f.yaml", 1, "f.yaml:1105: subscription")
	to.run("export", 0, "!p0", "!MINE")
	to.write("f.yaml", file.String())
	to.run("apply --file ~/f.yaml", 0, "applied in parts", "1102 to create")
	to.run("diff --file ~/f.yaml", 0, "no differences")
	to.run("apply --prune --yes --file ~/f.yaml", 1, "without --prune")
}
