package objects_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/objects"
)

// A list is read to its end, in each form.
func TestGet_list(t *testing.T) {
	t.Parallel()
	const page = `"paging":{"page":0,"size":100,"totalPages":2,"totalResults":2`
	_, env := clitest.Scripted(t, map[string]string{
		"GET /subscriptions/1/profiles?cursor=&search=o&size=100":  `{"results":[{"profileId":"one","webhook":{"notifyUrl":"https://x/"}}],` + page + `,"nextCursor":"c"}}`,
		"GET /subscriptions/1/profiles?cursor=c&search=o&size=100": `{"results":[{"profileId":"two","enabled":false}],` + strings.Replace(page, `"page":0`, `"page":1`, 1) + `}}`,
		"GET /subscriptions/1/profiles/one":                        `{"profileId":"one","createdAt":"2026-11-23T10:00:00.123Z"}`,
	})
	for form, want := range map[string]string{
		"table": "PROFILE  WEBHOOK     SECURITY  CERTIFICATE  ENABLED  PAUSED\none      https://x/  -         -            yes      -\ntwo      -           -         -            no       -\n",
		"json":  "[\n  {\n    \"profileId\": \"one\",\n    \"webhook\": {\n      \"notifyUrl\": \"https://x/\"\n    }\n  },\n  {\n    \"profileId\": \"two\",\n    \"enabled\": false\n  }\n]\n",
		"yaml":  "- profileId: one\n  webhook:\n    notifyUrl: https://x/\n- profileId: two\n  enabled: false\n",
	} {
		got := clitest.Run(t, "", env, "get", "profiles", "--search", "o", "--output", form)
		got.Expect(t, cli.ExitOK, "")
		if got.Out != want {
			t.Errorf("%s: printed\n%s\nwant\n%s", form, got.Out, want)
		}
	}
	clitest.Run(t, "", env, "get", "prof", "--search", "o", "--limit", "1").Expect(t, cli.ExitOK, "more results are available")
	if got := clitest.Run(t, "", env, "get", "profile", "one", "--utc"); got.Out != "profileId: one\ncreatedAt: 2026-11-23T10:00:00Z\n" {
		t.Errorf("printed %q, %s", got.Out, got.Err)
	}
	clitest.Run(t, "", env, "get", "profile", "none").Expect(t, cli.ExitFailed, "no answer to")
	clitest.Run(t, "", env, "get", "profile", "a", "b").Expect(t, cli.ExitUsage, "too many arguments")
}

func TestCreate(t *testing.T) {
	t.Parallel()
	s, env := clitest.Scripted(t, map[string]string{
		"POST /subscriptions/1/profiles":             `{"profileId":"shop","was":"ignored"}`,
		"GET /auth/1/session":                        `{"accountId":"a/b"}`,
		"POST /accounts/1/accounts/a%2Fb/keys":       `{"keyId":"k-1","key":"blf_new"}`,
		"POST /accounts/1/accounts/acme/users":       `{"username":"dev"}`,
		"POST /subscriptions/1/subscription/SMS":     `{"subscriptionId":"s"}`,
		"POST /subscriptions/1/security":             `{"authId":"h"}`,
		"POST /subscriptions/1/certificates":         `{"certificateId":"c"}`,
		"POST /subscriptions/1/subscription/VIBER":   `{"subscriptionId":"s"}`,
		"POST /accounts/1/accounts/nobody/keys?x=no": "",
	})
	clitest.Run(t, "profileId: other\nrateLimit: 5\nwebhook: {notifyUrl: 'http://old/', contentType: text/plain}\ndisabledReason: x\n", env,
		"create", "profile", "shop", "--file", "-", "--webhook", "https://x/").Expect(t, cli.ExitOK, "unknown fields or events: ignored")
	key := clitest.Run(t, "", env, "create", "key", "ci", "--scope", "events:write,events:read")
	key.Expect(t, cli.ExitOK, "it will not be shown again")
	if key.Out != "blf_new\n" {
		t.Errorf("the output has %q, want the key alone", key.Out)
	}
	clitest.Run(t, "a long pass phrase\n", env, "create", "user", "dev", "--account", "acme", "--secret-file", "-").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, "create", "user", "dev", "--account", "acme").Expect(t, cli.ExitUsage, "set BELFRY_SECRET or use --secret-file")
	clitest.Run(t, "", env, "create", "sub", "s", "--channel", "SMS", "--profile", "shop").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, "create", "sub", "s", "--profile", "shop").Expect(t, cli.ExitUsage, "--channel is required")
	clitest.Run(t, `{"channel":"VIBER","events":["SEEN"]}`, env, "create", "sub", "s", "--file", "-").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", append(env, "BELFRY_SECRET=x"), "create", "sec", "h", "--type", "HMAC").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "{type: OAUTH, credentials: {grantType: client_credentials}}", env, "create", "sec", "o", "--file", "-").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "{type: OAUTH, credentials: {grantType: client_credentials, clientId: c}}", env, "create", "sec", "o", "--file", "-").Expect(t, cli.ExitOK, "without a client secret")
	byMethod := []string{"create", "sec", "o", "--type", "OAUTH", "--grant-type", "client_credentials", "--client-id", "c", "--client-auth-method"}
	clitest.Run(t, "", env, append(byMethod, "client_secret_basic_unencoded")...).Expect(t, cli.ExitUsage, "set BELFRY_SECRET")
	clitest.Run(t, "", append(env, "BELFRY_SECRET=x"), append(byMethod, "tls_client_auth")...).Expect(t, cli.ExitOK, "")
	pem := clitest.WriteFile(t, "c.pem", "-----BEGIN ENCRYPTED PRIVATE KEY-----")
	clitest.Run(t, "", append(env, "BELFRY_SECRET=x"), "create", "cert", "c", "--pem", pem).Expect(t, cli.ExitOK, "")
	clitest.Run(t, "a: 1\n---\na: 2\n", env, "create", "profile", "--file", "-").Expect(t, cli.ExitUsage, "more than one object")
	clitest.Run(t, "[]", env, "create", "profile", "--file", "-").Expect(t, cli.ExitUsage, "is not a YAML or JSON object")
	clitest.Run(t, "", env, "create", "key", "--expires", "soon").Expect(t, cli.ExitUsage, "--expires must be a time")
	want := `POST /subscriptions/1/profiles  {"profileId":"shop","rateLimit":5,"webhook":{"contentType":"text/plain","notifyUrl":"https://x/"}}
POST /accounts/1/accounts/a%2Fb/keys  {"name":"ci","scopes":["events:write","events:read"]}
POST /accounts/1/accounts/acme/users  {"password":"a long pass phrase","username":"dev"}
POST /subscriptions/1/subscription/SMS  {"events":[],"profile":{"profileId":"shop"},"subscriptionId":"s"}
POST /subscriptions/1/subscription/VIBER  {"events":["SEEN"],"subscriptionId":"s"}
POST /subscriptions/1/security  {"authId":"h","credentials":{"secretKey":"x"},"type":"HMAC"}
POST /subscriptions/1/security  {"authId":"o","credentials":{"grantType":"client_credentials"},"type":"OAUTH"}
POST /subscriptions/1/security  {"authId":"o","credentials":{"clientId":"c","grantType":"client_credentials"},"type":"OAUTH"}
POST /subscriptions/1/security  {"authId":"o","credentials":{"clientAuthMethod":"tls_client_auth","clientId":"c","grantType":"client_credentials"},"type":"OAUTH"}
POST /subscriptions/1/certificates  {"certificateContent":"LS0tLS1CRUdJTiBFTkNSWVBURUQgUFJJVkFURSBLRVktLS0tLQ==","certificateId":"c","passphrase":"eA=="}
`
	if s.Changes.String() != want {
		t.Errorf("the node got\n%s\nwant\n%s", s.Changes.String(), want)
	}
}

// An update changes what it names, of the object that was read.
func TestUpdate(t *testing.T) {
	t.Parallel()
	const all = "/subscriptions/1/subscription?cursor=&search=s&size=100"
	s, env := clitest.Scripted(t, map[string]string{
		"GET " + all: `{"results":[{"channel":"SMS","subscriptionId":"s"},{"channel":"SMS","subscriptionId":"s2"}],"paging":{"page":0,"size":100,"totalPages":1,"totalResults":2}}`,
		"GET /subscriptions/1/subscription/SMS/s": `{"subscriptionId":"s","name":"old","events":["DELIVERY"],"users":["u"],"profile":{"profileId":"p","security":{"authId":"a"}}}`,
		"GET /subscriptions/1/security/h":         `{"authId":"h","type":"HMAC","credentials":{"secretKey":"********"}}`,
	})
	clitest.Run(t, "name: null\n", env, "update", "sub", "s", "--event", "CLICK", "--file", "-").Expect(t, cli.ExitOK, "")
	clitest.Run(t, `{"rateLimit": null, "createdAt": "x", "profileId": "p"}`, env, "update", "profile", "p", "--enabled=false", "--file", "-").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", append(env, "BELFRY_SECRET=new"), "update", "security", "h", "--new-secret").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, "update", "security", "h").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, "update", "profile", "p").Expect(t, cli.ExitUsage, "nothing to update")
	clitest.Run(t, "", env, "update", "profile").Expect(t, cli.ExitUsage, "takes one ID")
	want := `PUT /subscriptions/1/subscription/SMS/s "v1" {"events":["CLICK"],"profile":{"profileId":"p"},"users":["u"]}
PUT /subscriptions/1/profiles/p  {"enabled":false,"rateLimit":null}
PUT /subscriptions/1/security/h "v1" {"credentials":{"secretKey":"new"}}
PUT /subscriptions/1/security/h  {}
`
	if s.Changes.String() != want {
		t.Errorf("the node got\n%s\nwant\n%s", s.Changes.String(), want)
	}
}

// What somebody else changes meanwhile is kept.
func TestUpdate_changed(t *testing.T) {
	t.Parallel()
	var puts atomic.Int32
	srv := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := puts.Load()
		w.Header().Set("ETag", fmt.Sprint(n))
		if r.Method == http.MethodPut {
			puts.Add(1)
			b, _ := io.ReadAll(r.Body)
			if want := fmt.Sprintf(`"name":"%d"`, n); !strings.Contains(string(b), want) || r.Header.Get("If-Match") != fmt.Sprint(n) {
				t.Errorf("put %s, which lacks %s", b, want)
			}
			if n < objects.MaxUpdates-1 || strings.HasSuffix(r.URL.Path, "/never") {
				w.WriteHeader(http.StatusPreconditionFailed)
			}
		}
		_, _ = fmt.Fprintf(w, `{"name":"%d"}`, n)
	}))
	t.Cleanup(srv.Close)
	env := []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}
	clitest.Run(t, "", env, "update", "sub", "s", "--channel", "SMS", "--event", "CLICK").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, "update", "sub", "never", "--channel", "SMS", "--event", "CLICK").Expect(t, cli.ExitFailed, "412")
	if puts.Load() != 2*objects.MaxUpdates {
		t.Errorf("%d tries, want %d", puts.Load(), 2*objects.MaxUpdates)
	}
}

func TestDelete(t *testing.T) {
	t.Parallel()
	s, env := clitest.Scripted(t, map[string]string{"DELETE /subscriptions/1/profiles/used": `!{"detail":"the profile used is used by the subscription SMS/s"}`})
	del := []string{"delete", "profile", "p"}
	clitest.Run(t, "", env, del...).Expect(t, cli.ExitUsage, "use --yes")
	no := clitest.RunIn(t, "", cli.Options{Environ: env, Stdin: strings.NewReader("no\n"), Terminal: true}, del...)
	if no.Code != cli.ExitFailed || !strings.Contains(no.Err, "Delete profile p at http") || !strings.Contains(no.Err, "nothing was deleted") {
		t.Errorf("exit %d: %s", no.Code, no.Err)
	}
	clitest.RunIn(t, "", cli.Options{Environ: env, Stdin: strings.NewReader("yes\n"), Terminal: true}, del...).Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, "delete", "profiles", "q", "used", "r", "--yes").Expect(t, cli.ExitFailed, "is used by the subscription SMS/s")
	if want := "DELETE /subscriptions/1/profiles/p\nDELETE /subscriptions/1/profiles/q\nDELETE /subscriptions/1/profiles/used\n"; s.Changes.String() != want {
		t.Errorf("the node got\n%s", s.Changes.String())
	}
}

// Completion offers ids that exist, and is silent when the node does not answer.
func TestCompleteIDs(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{
		"GET /cluster/1/nodes": `{"nodes":[{"nodeId":"n1"}]}`,
		"GET /subscriptions/1/profiles?cursor=&search=sh&size=100": `{"results":[{"profileId":"shop"},{"profileId":"a-shop"}],"paging":{"page":0,"size":100,"totalPages":1,"totalResults":2}}`,
	})
	for _, args := range [][]string{{"get", "profile", "sh"}, {"delete", "profile", "sh"}, {"create", "sub", "--profile", "sh"}, {"get", "events", "--profile", "sh"}} {
		if got := clitest.Run(t, "", env, append([]string{"__complete"}, args...)...); got.Out != "shop\n:4\n" {
			t.Errorf("%v: offered %q", args, got.Out)
		}
	}
	if got := clitest.Run(t, "", env, "__complete", "cluster", "drain", ""); got.Out != "n1\n:4\n" {
		t.Errorf("offered %q", got.Out)
	}
	if got := clitest.Run(t, "", env, "__complete", "get", "profile", "--output", "j"); got.Out != "table\njson\nyaml\n:4\n" {
		t.Errorf("offered %q", got.Out)
	}
	for _, environ := range [][]string{env, nil} {
		got := clitest.Run(t, "", environ, "__complete", "get", "profile", "x")
		if got.Out != ":4\n" || strings.Contains(got.Err, "belfry: ") {
			t.Errorf("offered %q, %q", got.Out, got.Err)
		}
	}
}
