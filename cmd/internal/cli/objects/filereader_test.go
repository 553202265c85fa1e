package objects_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/objects"
)

// Linked files and folders are read, each once, and a link that leads nowhere prunes nothing.
func TestFiles_links(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"mount/..v1/a.YAML": "profiles: [{profileId: a}]", "mount/..v1/team/b.yaml": "profiles: [{profileId: b, transform: {file: ../t.cel}}]", "mount/..v1/t.cel": "payload",
	} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	link := func(name, to string) {
		if err := os.Symlink(to, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	for name, to := range map[string]string{"mount/..data": "..v1", "mount/a.YAML": "..data/a.YAML", "mount/team": "..data/team", "mount/twice": "team", "mount/..v1/team/loop": "../..", "top": "mount"} {
		link(name, to)
	}
	s, env := clitest.Scripted(t, map[string]string{comparePath: `{"changes":[]}`})
	args := []string{"diff", "-f", filepath.Join(dir, "top"), "-f", filepath.Join(dir, "mount", "a.YAML")}
	clitest.Run(t, "", env, args...).Expect(t, cli.ExitOK, "")
	if got := sent(s, comparePath); len(got) != 1 || got[0] != `{"profiles":[{"profileId":"a"},{"profileId":"b","transform":"payload"}]}` {
		t.Errorf("sent %q", got)
	}
	link("mount/gone", "nowhere")
	clitest.Run(t, "", env, args...).Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, append(args, "--prune")...).Expect(t, cli.ExitUsage, "fix or remove it")
}

// All commands read a file in the same way.
func TestFiles_oneReader(t *testing.T) {
	t.Parallel()
	const path = "/subscriptions/1/profiles"
	s, env := clitest.Scripted(t, map[string]string{"GET " + path + "/p": `{}`, comparePath: `{"changes":[]}`})
	env = append(env, "SHOP=meant")
	const object = `{headers: {A: 2024-06-20, Auth: "${X}", B: 010, C: {env: SHOP}}, rateLimit: 010}`
	const want = `{"headers":{"A":"2024-06-20","Auth":"${X}","B":"010","C":"meant"},"rateLimit":10}`
	for _, args := range [][]string{{"create", "profile"}, {"update", "profile", "p"}, {"api", path}, {"apply"}, {"diff"}} {
		form := "%s"
		if len(args) == 1 {
			form = "profiles: [%s]"
		}
		args = append(args, "--file", "-")
		before := s.Changes.String()
		clitest.Run(t, strings.Replace(form, "%s", object, 1), env, args...).Expect(t, cli.ExitOK, "-:1: headers.Auth looks like a variable")
		clitest.Run(t, strings.Replace(form, "%s", "{transform: !env SHOP }", 1), env, args...).Expect(t, cli.ExitUsage, "transform begins with !")
		if got := strings.TrimPrefix(s.Changes.String(), before); !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
			t.Errorf("%v sent %s", args, got)
		}
	}
	clitest.Run(t, "password: {env: NONE}", env, "create", "user", "u", "--file", "-").Expect(t, cli.ExitUsage, "not set: env NONE")
}

// INV configfile-references-unprinted.
func TestFiles_referencesAreNotPrinted(t *testing.T) {
	t.Parallel()
	const refused = `!{"detail":"webhook.notifyUrl: canary.example is private","errors":[{"pointer":"/webhook/notifyUrl","detail":"canary.example is private"}]}`
	_, env := clitest.Scripted(t, map[string]string{
		comparePath:                      `{"changes":[{"action":"update","kind":"profiles","id":"p","members":[{"member":"webhook.notifyUrl","before":"https://canary.example/0","after":"https://canary.example/1"}]}]}`,
		"POST /subscriptions/1/profiles": refused, "PUT /subscriptions/1/profiles/p": refused, "POST /echo": `{"url":"https://canary.example/1"}`,
	})
	env = append(env, "HOOK=https://canary.example/1")
	const object = "{profileId: p, webhook: {notifyUrl: {env: HOOK}}}"
	for _, args := range [][]string{{"diff"}, {"diff", "--output=json"}, {"create", "profile"}, {"update", "profile", "p"}, {"api", "/subscriptions/1/profiles"}, {"api", "/echo"}} {
		text := object
		if args[0] == "diff" {
			text = "profiles: [" + object + "]"
		}
		got := clitest.Run(t, text, env, append(args, "--file", "-")...)
		if said := got.Out + got.Err; strings.Contains(said, "canary") || strings.Count(said, "notifyUrl")+strings.Count(said, `"url"`) != 1 {
			t.Errorf("%v: %s", args, said)
		}
	}
}

// A plan counts what it drops, and shows a filter as it is written.
func TestApply_plan(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{comparePath: `{"changes":[{"action":"update","kind":"subscriptions","channel":"SMS","id":"f","members":[{"member":"filter","after":"a \u003e 1 \u0026\u0026 b"}]},
		{"action":"delete","kind":"subscriptions","channel":"SMS","id":"s","droppedDeliveries":22,"droppedMore":true},{"action":"delete","kind":"profiles","id":"p","droppedDeliveries":1}]}`})
	got := clitest.Run(t, "profiles: []", env, "apply", "-f", "-", "--prune")
	got.Expect(t, cli.ExitUsage, "this would delete 2 objects and 1 pending delivery, and make dead letters of 22 or more pending deliveries")
	const want = `~ subscription SMS/f
    filter: (none) → "a > 1 && b"
- subscription SMS/s
    makes dead letters of 22 or more pending deliveries
- profile p
    drops 1 pending delivery
0 to create, 1 to update, 2 to delete, 1 pending delivery to drop, 22 or more pending deliveries to keep as dead letters
`
	if got.Out != want {
		t.Errorf("printed\n%s", got.Out)
	}
}

// What a file does not name stays, also within the objects that the API replaces as a whole.
func TestUpdate_innerObjects(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ kind, file, want string }{
		{"profile", "headers: {X-Team: shop}", `"v1" {"headers":{"Authorization":"a","X-Old":"o","X-Team":"shop"}}`},
		{"profile", "headers: {authorization: b, X-Old: null}", `"v1" {"headers":{"authorization":"b"}}`},
		{"profile", "headers: {Authorization: '********'}", `"v1" {"headers":{"Authorization":"a","X-Old":"o"}}`},
		{"profile", "{headers: {Authorization: {env: NONE}}, rateLimit: 1}", `{"rateLimit":1}`},
		{"profile", "headers: {}", `{"headers":{}}`},
		{"profile", "retry: {maxAgeSeconds: 9}", `"v1" {"retry":{"maxAgeSeconds":9,"policy":"custom","schedule":[1]}}`},
		{"profile", "retry: {policy: standard}", `"v1" {"retry":{"maxAge":60,"policy":"standard"}}`},
		{"profile", "webhook: {contentType: null}", `"v1" {"webhook":{"contentType":null,"notifyUrl":"https://x/"}}`},
		{"security", "credentials: {headers: {B: b}, parameters: {q: 2}}", `"v1" {"credentials":{"headers":{"A":"********","B":"b"},"parameters":{"p":"1","q":"2"}}}`},
		{"security", "{type: CUSTOM, credentials: {headers: {B: b}}}", `"v1" {"credentials":{"headers":{"B":"b"}},"type":"CUSTOM"}`},
	} {
		s, env := clitest.Scripted(t, map[string]string{
			"GET /subscriptions/1/profiles/x": `{"webhook":{"notifyUrl":"https://x/"},"headers":{"Authorization":"a","X-Old":"o"},"retry":{"policy":"custom","schedule":[1],"maxAge":60}}`,
			"GET /subscriptions/1/security/x": `{"type":"OAUTH","credentials":{"headers":{"A":"********"},"parameters":{"p":"1"}}}`,
		})
		got := clitest.Run(t, tt.file, env, "update", tt.kind, "x", "--file", "-")
		if puts := sent(s, "PUT "+objects.PathOf(tt.kind)+"/x"); got.Code != cli.ExitOK || len(puts) != 1 || puts[0] != tt.want {
			t.Errorf("%s: sent %q, %s", tt.file, puts, got.Err)
		}
	}
}
