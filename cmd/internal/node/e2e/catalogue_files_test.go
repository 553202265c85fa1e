package e2e

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/fsm/model"
)

// shell runs commands against a cluster of its own, with one key.
type shell struct {
	t             *testing.T
	url, key, dir string
}

func newShell(t *testing.T) shell {
	t.Helper()
	c := nodetest.NewCluster(t, 1)
	return shell{t, "http://" + c.Nodes[0].APIAddr(), nodetest.AdminKey, t.TempDir()}
}

// run wants an exit code and texts in what is printed. A text that begins with ! must be absent.
func (s shell) run(line string, code int, texts ...string) string {
	s.t.Helper()
	var out, notes bytes.Buffer
	o := cli.Options{Stdout: &out, Stderr: &notes, Environ: []string{"BELFRY_URL=" + s.url, "BELFRY_API_KEY=" + s.key}}
	got := cli.Run(s.t.Context(), o, strings.Fields(strings.ReplaceAll(line, "~", s.dir)))
	all := out.String() + notes.String()
	if got != code {
		s.t.Fatalf("belfry %s: exit code %d, want %d\n%.2000s", line, got, code, all)
	}
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(all, text) == absent {
			s.t.Errorf("belfry %s: has %q is %t\n%.2000s", line, text, absent, all)
		}
	}
	return out.String()
}

func (s shell) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s shell) apply(text string, code int, texts ...string) {
	s.t.Helper()
	s.write("f.yaml", text)
	s.run("apply --prune --yes --file ~/f.yaml", code, texts...)
}

// moved applies the export to an empty cluster, which must then export the same.
func (s shell) moved() {
	s.t.Helper()
	exported, other := s.run("export", 0), newShell(s.t)
	s.apply(exported, 0, "no differences")
	other.apply(s.run("export --signing-secrets", 0), 0)
	if diff := cmp.Diff(exported, other.run("export", 0)); diff != "" {
		s.t.Errorf("%.2000s", diff)
	}
	if list := "get channels --output json"; s.run(list, 0) != other.run(list, 0) {
		s.t.Error("the catalogues differ")
	}
}

const platformFile = `channels:
  - name: BILLING
    events:
      - invoice.voided
      - name: invoice.paid
        validate: true
        example: {total: 1.50, paid: true, zip: "012", password: x, where: {env: PROD}, createdAt: 1700000000, note: "<b> & </b>"}
        schema: {type: object, required: [total], properties: {total: {type: number}}, additionalProperties: true}
  - {name: SMS, events: [SPAM_REPORT], hidden: true}
hideBuiltInChannels: true
defaults: {signing: {scheme: stripe}, userAgent: Acme/1}
profiles:
  - {profileId: p, delivery: PULL}
subscriptions:
  - {channel: BILLING, subscriptionId: s, events: [invoice.voided], profile: {profileId: p}}
`

func TestApply_platform(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	changed := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(platformFile) }
	for wrong, want := range map[string]string{
		changed("total: 1.50", "total: x"):                          "f.yaml:7: channel BILLING: event type invoice.paid: example would be rejected as a payload",
		changed("- invoice.voided", "- a b"):                        "f.yaml:4: channel BILLING: event type a b: name may contain only",
		changed("validate:", "valid:"):                              "f.yaml:6: channel BILLING: event type invoice.paid: valid is not a known field",
		changed("name: SMS", "name: BILLING"):                       "f.yaml:9: channel BILLING: name is a duplicate of " + s.dir + "/f.yaml:2",
		changed("stripe", "strype"):                                 "f.yaml:11: defaults.signing.scheme must be",
		changed("Channels: true", "Channels: maybe"):                "f.yaml:10: hideBuiltInChannels must be true or false",
		changed("profile: {profileId: p", "profile: {profileId: q"): "f.yaml:15: subscription BILLING/s",
	} {
		s.apply(wrong, 1, want)
	}
	if got := s.run("export", 0); got != "{}\n" {
		t.Fatalf("rejected files have stored\n%s", got)
	}
	s.run("create profile older --webhook http://127.0.0.1:9/", 0)
	s.write("f.yaml", platformFile)
	s.run("apply --file ~/f.yaml", 0, `userAgent: "Acme/1" (default)`, "+ channel BILLING\n    2 event types added: invoice.paid, invoice.voided\n", "~ channels AGENT_OS, ", " more\n    hidden: false → true\n", "~ defaults\n", "+ subscription BILLING/s", "!required")
	s.run("apply --file ~/f.yaml", 0, "no differences")
	s.run("get channel BILLING --event invoice.paid", 0, "total: 1.50\n", "paid: true\n", `zip: "012"`, "env: PROD", "createdAt: 1700000000", "<b> & </b>", "!voided")
	s.run("get profile p", 0, "scheme: stripe")
	s.run("export", 0, "password: x", "userAgent: belfry", "hideBuiltInChannels: true", "!VIBER")
	s.moved()

	s.run("create account acme", 0)
	customer := s
	customer.key = strings.TrimSpace(s.run("create key k --account acme --scope subscriptions:manage", 0))
	customer.apply(platformFile, 0, "+ profile p", "!channel", "!~ defaults")
	customer.apply(changed("Acme/1", "Mine/1"), 1, "requires the admin:accounts scope")
	customer.apply(changed("[SPAM_REPORT]", "[]"), 1, "would change channel SMS for all accounts")
	customer.apply(changed("Channels: true", "Channels: false"), 1, "requires the admin:accounts scope")
	customer.apply(customer.run("export", 0, "!channels:", "!defaults:"), 0, "no differences")
	s.run("export --account acme", 0, "!channels:")
	s.run("export --account acme --catalogue", 0, "channels:")

	without := changed("      - invoice.voided\n", "", "[invoice.voided]", "[invoice.*]")
	s.apply(without, 1, "f.yaml:2: channel BILLING", "invoice.voided (1 subscription)")
	customer.apply("subscriptions: []", 0)
	s.apply(without, 0, "1 event type removed: invoice.voided", "~ subscription BILLING/s")
	s.apply("channels: []", 0, "no differences")
	s.apply("channels: [{name: BILLING, description: Money}]", 0, `description: "" → "Money"`, "!removed")
	s.apply("channels: [{name: BILLING, merge: true, events: [refund.made]}]", 0, "1 event type added", "!removed", "!description")
}

// hooks is an OpenAPI document whose event types have 100 kB each.
func hooks(n int, lastType, text string) string {
	doc := "openapi: 3.1.0\ncomponents: {schemas: {Big: {description: " + strings.Repeat(text, 100_000) + "}}}\nwebhooks:\n"
	for i := range n {
		of := map[bool]string{true: lastType, false: "object"}[i == n-1]
		doc += fmt.Sprintf("  e%02d: {post: {requestBody: {content: {application/json: {example: {}, schema: {type: %s, allOf: [{$ref: '#/components/schemas/Big'}]}}}}}}\n", i, of)
	}
	return doc
}

//test:long
func TestApply_channelLargerThanARequest(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	const file = `channels:
  - name: BIG
    openapi: hooks.yaml
    events: [{name: e33, validate: true}]
profiles: [{profileId: p, delivery: PULL}]
subscriptions: [{channel: BIG, subscriptionId: s, events: [e32], profile: {profileId: p}}]
`
	s.write("hooks.yaml", hooks(34, "string", "a"))
	s.apply(strings.Replace(file, "validate: true", "validate: true, example: {}", 1), 1, "f.yaml:4: channel BIG: event type e33: example would be rejected as a payload")
	s.write("hooks.yaml", hooks(34, "object", "a")+"  bad name: {post: {}}\n")
	s.apply(strings.Replace(file, "validate: true}", "validate: true}, {name: own name}", 1), 1,
		`event type bad_name: renamed from "bad name"`, "f.yaml:4: channel BIG: event type own name: name may contain only")
	s.run("get channel BIG", 1)
	s.write("hooks.yaml", hooks(35, "object", "a"))
	s.apply(file, 0, "35 event types added: e00, e01, e02, e03, e04, e05, e06, e07 and 27 more", "3 to create")
	s.apply(file, 0, "no differences")
	s.write("hooks.yaml", hooks(34, "object", "b"))
	s.run("diff --file ~/f.yaml", 1, "34 event types changed", "1 event type removed: e34", "1 to update")
	s.apply(file, 0, "34 event types changed")
	s.run("get channel BIG --event e00", 0, "bbbb")
	s.moved()

	s.run("create channel OTHER --openapi ~/hooks.yaml --validate", 0, "created with 34 event types")
	s.run("update channel OTHER --archive-event e07", 0)
	s.run("update channel OTHER --openapi ~/hooks.yaml", 0)
	s.run("get channel OTHER", 0, "e07    archived, validated", "e33    validated")
}

//test:long
func TestCommands_catalogue(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("create channel BILLING --event invoice.paid,invoice.voided --description Money", 0, "channel BILLING was created with 2 event types")
	s.run("create channel BILLING", 1, "already exists")
	s.run("create channel BAD --event a*", 1, "/events/a*/name")
	s.run("update channel BAD --hidden", 1, "not found")
	s.run("update channel BILLING", 2, "nothing to update")
	s.run("update channel BILLING --validate", 2, "require --event")
	s.run("update channel BILLING --archive-event none", 2, "no declared event type none")
	s.write("c.yaml", "events: [{name: invoice.paid, description: Paid, example: {a: 1}}, refund.made]")
	s.run("update channel BILLING --file ~/c.yaml", 0)
	s.run("update channel BILLING --event invoice.paid --batched --archive-event invoice.voided --remove-event refund.made", 0)
	s.run("get channel BILLING", 0, "invoice.paid    batched   Paid\n", "invoice.voided  archived  -\n", "!refund")
	s.write("c.yaml", s.run("get channel BILLING --output yaml", 0, "a: 1"))
	s.run("create channel COPY --file ~/c.yaml", 0, "2 event types")
	s.run("delete channel COPY --yes", 0)
	s.run("update channel BILLING --unarchive-event invoice.voided", 0)
	s.run("update channel --built-in --hidden", 0, fmt.Sprint(len(model.Channels())-1, " channels were changed")) // not the notices
	s.run("get channels", 0, "built-in, hidden", "Money", "!COPY")
	s.run("delete channel SMS --yes", 0, "only your changes")
	s.run("__complete create subscription --channel B", 0, "BILLING\n", "SMS\n")

	s.run("get defaults", 0, "no defaults are set")
	s.run("update defaults --signing-scheme stripe --signing-header Acme-Signature --user-agent Acme/1 --retry-policy standard", 0)
	s.run("update defaults --header-prefix NONE --user-agent= --signing-scheme svix", 0)
	s.run("get defaults", 0, "scheme: svix", "headerPrefix: NONE", "policy: standard", "!Acme")
	s.run("update defaults --header-prefix= --signing-scheme= --retry-policy=", 0)
	s.run("get defaults", 0, "no defaults are set")

	s.run("create profile hook --webhook http://127.0.0.1:9/ --envelope NONE --computed-header X-A=payload.a --computed-header X-B=payload.b --user-agent Hook/1", 0)
	s.run("update profile hook --computed-header X-A= --computed-header X-C=payload.c", 0)
	s.run("get profile hook", 0, "envelope: NONE", "X-B: payload.b", "X-C: payload.c", "!X-A", "userAgent: Hook/1")
	s.run("create profile p --delivery PULL", 0)
	s.run("create subscription s --channel BILLING --event invoice.* --profile p", 0)
	s.run("match --event invoice.paid", 0, "yes")
	s.run("delete channel BILLING --yes", 1, "archive it instead")

	other := newShell(t)
	s.write("key", nodetest.AdminKey)
	copyAll := "import --from " + s.url + " --from-key-file " + s.dir + "/key"
	other.run(copyAll, 0, "EVENT TYPES ADDED", "only the source hides")
	other.run("get channel BILLING", 0, "batched  Paid", "invoice.voided")
	other.run("get subscription s", 0, "invoice.*")
	other.run("get profile hook", 0, "envelope: NONE", "X-B: payload.b", "userAgent: Hook/1")
}

// Files and commands that were written for release 0.3 declare names that are built in now.
func TestFiles_namesOfLevelFour(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("update channel INSTAGRAM --event SEEN", 0)
	s.run("get channel INSTAGRAM", 0, "SEEN", "INBOUND_MESSAGE")
	s.moved()
	s.run("delete channel INSTAGRAM --yes", 0, "is built in")
	s.run("create channel INSTAGRAM", 0)
	s.run("get channel INSTAGRAM", 0, "!INBOUND_MESSAGE")
	s.moved()
	s.apply("channels: [{name: INSTAGRAM, builtIn: true, hidden: true}]", 1, "you have your own channel")
	s.run("delete channel INSTAGRAM --yes", 0, "!is built in")
	s.apply(`channels:
  - {name: INSTAGRAM, events: [story.seen, {name: DELIVERY, example: {mine: 1}}]}
  - {name: RCS, events: [PROVIDER_UPDATE]}
profiles: [{profileId: p, webhook: {notifyUrl: "http://127.0.0.1:1/"}}]
subscriptions:
  - {channel: INSTAGRAM, subscriptionId: some, events: ["story.*"], profile: {profileId: p}}
  - {channel: INSTAGRAM, subscriptionId: all, events: [], profile: {profileId: p}}
`, 0)
	s.run("update channel --built-in --hidden", 0)
	s.run("export", 0, "hideBuiltInChannels: true", "!builtIn:")
	s.run("get channel INSTAGRAM --output json", 0, "!hidden", "!builtIn")
	s.moved()

	u := newFormUser(t)
	u.submit(s.url+"/console/sign-in", url.Values{"key": {nodetest.AdminKey}})
	u.submit(s.url+"/console/subscriptions/INSTAGRAM/all/edit", url.Values{"name": {"Renamed"}})
	s.run("export", 0, "Renamed")
}

// One line hides the built-in channels but the notices, and is a setting that an export keeps.
//
//test:long
func TestFiles_hideBuiltIn(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.apply("hideBuiltInChannels: true\nchannels: [{name: SMS}]", 0, "~ hideBuiltInChannels\n    hideBuiltInChannels: false → true", "~ channels AGENT_OS, ")
	for channel, want := range map[string]string{"BELFRY": "!hidden", "SMS": "!hidden", "ZALO": "hidden"} {
		s.run("get channel "+channel+" --output json", 0, want)
	}
	s.apply("profiles: [{profileId: p, delivery: PULL}]", 0, "!hideBuiltIn")
	s.run("export", 0, "hideBuiltInChannels: true", "name: SMS", "!ZALO", "!BELFRY")
	s.moved()
	s.run("update channel BELFRY --hidden", 0)
	s.moved()
	s.run("update channel --built-in --hidden=false", 0)
	s.run("export", 0, "!hid")
	counted, changes := s.counting()
	counted.run("update channel --built-in --hidden", 0)
	if changes.Load() != 1 {
		t.Errorf("hiding took %d changes, want 1", changes.Load())
	}
	s.run("export", 0, "hideBuiltInChannels: true", "!channels:")
}

// counting returns a shell whose requests are counted, but for reads.
func (s shell) counting() (shell, *atomic.Int32) {
	node, changes := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: strings.TrimPrefix(s.url, "http://")}), new(atomic.Int32)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			changes.Add(1)
		}
		node.ServeHTTP(w, r)
	}))
	s.t.Cleanup(proxy.Close)
	s.url = proxy.URL
	return s, changes
}
