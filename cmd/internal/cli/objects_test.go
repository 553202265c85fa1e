package cli

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

// script is a node that gives answers by request, and notes the requests that change
// something.
type script struct {
	answers map[string]string // by method and URL
	changes lockedBuffer
}

func (s *script) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	line := r.Method + " " + r.URL.String()
	answer, ok := s.answers[line]
	if r.Method != http.MethodGet {
		b, _ := io.ReadAll(r.Body)
		_, _ = s.changes.Write([]byte(strings.TrimSpace(line+" "+r.Header.Get("If-Match")+" "+string(b)) + "\n"))
		ok = true
	}
	w.Header().Set("ETag", `"v1"`)
	switch {
	case !ok:
		w.WriteHeader(http.StatusNotFound)
		answer = `{"title":"no answer to ` + line + `"}`
	case strings.HasPrefix(answer, "!"):
		w.WriteHeader(http.StatusConflict)
		answer = answer[1:]
	case answer == "":
		answer = "{}"
	}
	if strings.Contains(answer, "ignored") {
		w.Header().Set("Belfry-Ignored-Members", "ignored")
	}
	_, _ = io.WriteString(w, answer)
}

func scripted(tb testing.TB, answers map[string]string) (*script, []string) {
	tb.Helper()
	s := &script{answers: answers}
	srv := nodeServer(s)
	tb.Cleanup(srv.Close)
	return s, []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}
}

// A list is read to its end, in each form.
func TestGet_list(t *testing.T) {
	t.Parallel()
	const page = `"paging":{"page":0,"size":100,"totalPages":2,"totalResults":2`
	_, env := scripted(t, map[string]string{
		"GET /subscriptions/1/profiles?cursor=&search=o&size=100":  `{"results":[{"profileId":"one","webhook":{"notifyUrl":"https://x/"}}],` + page + `,"nextCursor":"c"}}`,
		"GET /subscriptions/1/profiles?cursor=c&search=o&size=100": `{"results":[{"profileId":"two","enabled":false}],` + strings.Replace(page, `"page":0`, `"page":1`, 1) + `}}`,
		"GET /subscriptions/1/profiles/one":                        `{"profileId":"one","createdAt":"2026-11-23T10:00:00.123Z"}`,
	})
	for form, want := range map[string]string{
		"table": "PROFILE  WEBHOOK     SECURITY  CERTIFICATE  ENABLED  PAUSED\none      https://x/  -         -            yes      -\ntwo      -           -         -            no       -\n",
		"json":  "[\n  {\n    \"profileId\": \"one\",\n    \"webhook\": {\n      \"notifyUrl\": \"https://x/\"\n    }\n  },\n  {\n    \"profileId\": \"two\",\n    \"enabled\": false\n  }\n]\n",
		"yaml":  "- profileId: one\n  webhook:\n    notifyUrl: https://x/\n- profileId: two\n  enabled: false\n",
	} {
		got := run(t, "", env, "get", "profiles", "--search", "o", "--output", form)
		got.expect(t, ExitOK, "")
		if got.out != want {
			t.Errorf("%s: printed\n%s\nwant\n%s", form, got.out, want)
		}
	}
	run(t, "", env, "get", "prof", "--search", "o", "--limit", "1").expect(t, ExitOK, "more results are available")
	if got := run(t, "", env, "get", "profile", "one", "--utc"); got.out != "profileId: one\ncreatedAt: 2026-11-23T10:00:00Z\n" {
		t.Errorf("printed %q, %s", got.out, got.err)
	}
	run(t, "", env, "get", "profile", "none").expect(t, ExitFailed, "no answer to")
	run(t, "", env, "get", "profile", "a", "b").expect(t, ExitUsage, "too many arguments")
}

func TestCreate(t *testing.T) {
	t.Parallel()
	s, env := scripted(t, map[string]string{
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
	run(t, "profileId: other\nrateLimit: 5\nwebhook: {notifyUrl: 'http://old/', contentType: text/plain}\ndisabledReason: x\n", env,
		"create", "profile", "shop", "--file", "-", "--webhook", "https://x/").expect(t, ExitOK, "unknown fields or events: ignored")
	key := run(t, "", env, "create", "key", "ci", "--scope", "events:write,events:read")
	key.expect(t, ExitOK, "it will not be shown again")
	if key.out != "blf_new\n" {
		t.Errorf("the output has %q, want the key alone", key.out)
	}
	run(t, "a long pass phrase\n", env, "create", "user", "dev", "--account", "acme", "--secret-file", "-").expect(t, ExitOK, "")
	run(t, "", env, "create", "user", "dev", "--account", "acme").expect(t, ExitUsage, "set BELFRY_SECRET or use --secret-file")
	run(t, "", env, "create", "sub", "s", "--channel", "SMS", "--profile", "shop").expect(t, ExitOK, "")
	run(t, "", env, "create", "sub", "s", "--profile", "shop").expect(t, ExitUsage, "--channel is required")
	run(t, `{"channel":"VIBER","events":["SEEN"]}`, env, "create", "sub", "s", "--file", "-").expect(t, ExitOK, "")
	run(t, "", append(env, "BELFRY_SECRET=x"), "create", "sec", "h", "--type", "HMAC").expect(t, ExitOK, "")
	run(t, "{type: OAUTH, credentials: {grantType: client_credentials}}", env, "create", "sec", "o", "--file", "-").expect(t, ExitOK, "")
	run(t, "{type: OAUTH, credentials: {grantType: client_credentials, clientId: c}}", env, "create", "sec", "o", "--file", "-").expect(t, ExitOK, "without a client secret")
	byMethod := []string{"create", "sec", "o", "--type", "OAUTH", "--grant-type", "client_credentials", "--client-id", "c", "--client-auth-method"}
	run(t, "", env, append(byMethod, "client_secret_basic_unencoded")...).expect(t, ExitUsage, "set BELFRY_SECRET")
	run(t, "", append(env, "BELFRY_SECRET=x"), append(byMethod, "tls_client_auth")...).expect(t, ExitOK, "")
	pem := write(t, "c.pem", "-----BEGIN ENCRYPTED PRIVATE KEY-----")
	run(t, "", append(env, "BELFRY_SECRET=x"), "create", "cert", "c", "--pem", pem).expect(t, ExitOK, "")
	run(t, "a: 1\n---\na: 2\n", env, "create", "profile", "--file", "-").expect(t, ExitUsage, "more than one object")
	run(t, "[]", env, "create", "profile", "--file", "-").expect(t, ExitUsage, "is not a YAML or JSON object")
	run(t, "", env, "create", "key", "--expires", "soon").expect(t, ExitUsage, "--expires must be a time")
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
	if s.changes.String() != want {
		t.Errorf("the node got\n%s\nwant\n%s", s.changes.String(), want)
	}
}

// An update changes what it names, of the object that was read.
func TestUpdate(t *testing.T) {
	t.Parallel()
	const all = "/subscriptions/1/subscription?cursor=&search=s&size=100"
	s, env := scripted(t, map[string]string{
		"GET " + all: `{"results":[{"channel":"SMS","subscriptionId":"s"},{"channel":"SMS","subscriptionId":"s2"}],"paging":{"page":0,"size":100,"totalPages":1,"totalResults":2}}`,
		"GET /subscriptions/1/subscription/SMS/s": `{"subscriptionId":"s","name":"old","events":["DELIVERY"],"users":["u"],"profile":{"profileId":"p","security":{"authId":"a"}}}`,
		"GET /subscriptions/1/security/h":         `{"authId":"h","type":"HMAC","credentials":{"secretKey":"********"}}`,
	})
	run(t, "name: null\n", env, "update", "sub", "s", "--event", "CLICK", "--file", "-").expect(t, ExitOK, "")
	run(t, `{"rateLimit": null, "createdAt": "x", "profileId": "p"}`, env, "update", "profile", "p", "--enabled=false", "--file", "-").expect(t, ExitOK, "")
	run(t, "", append(env, "BELFRY_SECRET=new"), "update", "security", "h", "--new-secret").expect(t, ExitOK, "")
	run(t, "", env, "update", "security", "h").expect(t, ExitOK, "")
	run(t, "", env, "update", "profile", "p").expect(t, ExitUsage, "nothing to update")
	run(t, "", env, "update", "profile").expect(t, ExitUsage, "takes one ID")
	want := `PUT /subscriptions/1/subscription/SMS/s "v1" {"events":["CLICK"],"profile":{"profileId":"p"},"users":["u"]}
PUT /subscriptions/1/profiles/p  {"enabled":false,"rateLimit":null}
PUT /subscriptions/1/security/h "v1" {"credentials":{"secretKey":"new"}}
PUT /subscriptions/1/security/h  {}
`
	if s.changes.String() != want {
		t.Errorf("the node got\n%s\nwant\n%s", s.changes.String(), want)
	}
}

// What somebody else changes meanwhile is kept.
func TestUpdate_changed(t *testing.T) {
	t.Parallel()
	var puts atomic.Int32
	srv := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := puts.Load()
		w.Header().Set("ETag", fmt.Sprint(n))
		if r.Method == http.MethodPut {
			puts.Add(1)
			b, _ := io.ReadAll(r.Body)
			if want := fmt.Sprintf(`"name":"%d"`, n); !strings.Contains(string(b), want) || r.Header.Get("If-Match") != fmt.Sprint(n) {
				t.Errorf("put %s, which lacks %s", b, want)
			}
			if n < maxUpdates-1 || strings.HasSuffix(r.URL.Path, "/never") {
				w.WriteHeader(http.StatusPreconditionFailed)
			}
		}
		_, _ = fmt.Fprintf(w, `{"name":"%d"}`, n)
	}))
	t.Cleanup(srv.Close)
	env := []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}
	run(t, "", env, "update", "sub", "s", "--channel", "SMS", "--event", "CLICK").expect(t, ExitOK, "")
	run(t, "", env, "update", "sub", "never", "--channel", "SMS", "--event", "CLICK").expect(t, ExitFailed, "412")
	if puts.Load() != 2*maxUpdates {
		t.Errorf("%d tries, want %d", puts.Load(), 2*maxUpdates)
	}
}

func TestDelete(t *testing.T) {
	t.Parallel()
	s, env := scripted(t, map[string]string{"DELETE /subscriptions/1/profiles/used": `!{"detail":"the profile used is used by the subscription SMS/s"}`})
	del := []string{"delete", "profile", "p"}
	run(t, "", env, del...).expect(t, ExitUsage, "use --yes")
	no := at(t, "", Options{Environ: env, Stdin: strings.NewReader("no\n"), Terminal: true}, del...)
	if no.code != ExitFailed || !strings.Contains(no.err, "Delete profile p at http") || !strings.Contains(no.err, "nothing was deleted") {
		t.Errorf("exit %d: %s", no.code, no.err)
	}
	at(t, "", Options{Environ: env, Stdin: strings.NewReader("yes\n"), Terminal: true}, del...).expect(t, ExitOK, "")
	run(t, "", env, "delete", "profiles", "q", "used", "r", "--yes").expect(t, ExitFailed, "is used by the subscription SMS/s")
	if want := "DELETE /subscriptions/1/profiles/p\nDELETE /subscriptions/1/profiles/q\nDELETE /subscriptions/1/profiles/used\n"; s.changes.String() != want {
		t.Errorf("the node got\n%s", s.changes.String())
	}
}

// Completion offers ids that exist, and is silent when the node does not answer.
func TestCompleteIDs(t *testing.T) {
	t.Parallel()
	_, env := scripted(t, map[string]string{
		"GET /cluster/1/nodes": `{"nodes":[{"nodeId":"n1"}]}`,
		"GET /subscriptions/1/profiles?cursor=&search=sh&size=100": `{"results":[{"profileId":"shop"},{"profileId":"a-shop"}],"paging":{"page":0,"size":100,"totalPages":1,"totalResults":2}}`,
	})
	for _, args := range [][]string{{"get", "profile", "sh"}, {"delete", "profile", "sh"}, {"create", "sub", "--profile", "sh"}, {"get", "events", "--profile", "sh"}} {
		if got := run(t, "", env, append([]string{"__complete"}, args...)...); got.out != "shop\n:4\n" {
			t.Errorf("%v: offered %q", args, got.out)
		}
	}
	if got := run(t, "", env, "__complete", "cluster", "drain", ""); got.out != "n1\n:4\n" {
		t.Errorf("offered %q", got.out)
	}
	if got := run(t, "", env, "__complete", "get", "profile", "--output", "j"); got.out != "table\njson\nyaml\n:4\n" {
		t.Errorf("offered %q", got.out)
	}
	for _, environ := range [][]string{env, nil} {
		got := run(t, "", environ, "__complete", "get", "profile", "x")
		if got.out != ":4\n" || strings.Contains(got.err, "belfry: ") {
			t.Errorf("offered %q, %q", got.out, got.err)
		}
	}
}
