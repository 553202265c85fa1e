//go:build interop

package e2e

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

// askProxy sends a request with pairs of header names and values. Without a response, the status is 0.
func askProxy(t *testing.T, b *http.Client, method, target, body string, header ...string) nodetest.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, target, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := b.Do(req)
	if err != nil {
		return nodetest.Response{Body: []byte(err.Error())}
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return nodetest.Response{Status: resp.StatusCode, Header: resp.Header, Body: text}
}

// browser makes requests from an address of its own on the loopback.
func browser(t *testing.T, from string) *http.Client {
	t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	tr := &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	t.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: tr, Timeout: 10 * time.Second, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// Through the nginx of the manual a node knows its clients: one that guesses
// passwords holds up nobody else, a key that is bound to an address works from
// there alone, whatever a client says about itself, the tags of compressed answers
// count, and the console's cookie is Secure.
func TestInterop_nginxInFront(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.TrustedProxy = []string{"127.0.0.1/32"} })
	address := startProxy(t, c.Nodes)
	here, there := browser(t, "127.0.0.2"), browser(t, "127.0.0.3")
	ask := func(b *http.Client, method, path, body string, header ...string) nodetest.Response {
		t.Helper()
		return askProxy(t, b, method, "https://"+address+path, body, header...)
	}
	want := func(what string, status int, b *http.Client, method, path, body string, header ...string) nodetest.Response {
		t.Helper()
		got := ask(b, method, path, body, header...)
		if got.Status != status {
			t.Errorf("%s: %s, want %d", what, got, status)
		}
		return got
	}
	c.Eventually("nginx passes requests on", func() bool { return ask(here, http.MethodGet, "/readyz", "").Status == http.StatusOK })

	const session, password = "/auth/1/session", "the-password-of-ana"
	admin := []string{"Authorization", "App " + nodetest.AdminKey}
	want("a user", http.StatusCreated, here, http.MethodPost, "/accounts/1/accounts/default/users", `{"username":"ana","password":"`+password+`","scopes":["subscriptions:read"]}`, admin...)
	for i := range 11 {
		status := http.StatusUnauthorized
		if i == 10 {
			status = http.StatusTooManyRequests
		}
		want("wrong password "+strconv.Itoa(i), status, there, http.MethodPost, session, `{"username":"ana","password":"x"}`, "X-Forwarded-For", "127.0.0."+strconv.Itoa(10+i))
	}
	want("the right password from elsewhere", http.StatusOK, here, http.MethodPost, session, `{"username":"ana","password":"`+password+`"}`)

	made := ask(here, http.MethodPost, "/accounts/1/accounts/default/keys", `{"scopes":[],"cidrs":["127.0.0.2/32"]}`, admin...)
	key := regexp.MustCompile(`blf_\w+`).FindString(string(made.Body))
	want("a bound key", http.StatusOK, here, http.MethodGet, session, "", "Authorization", "App "+key)
	for _, lie := range []string{"X-Forwarded-For", "Forwarded"} {
		want("a bound key from elsewhere", http.StatusUnauthorized, there, http.MethodGet, session, "", "Authorization", "App "+key, lie, map[string]string{"Forwarded": "for=127.0.0.2", "X-Forwarded-For": "127.0.0.2"}[lie])
	}

	// The client asks for gzip by itself, and nginx marks the tags of what it compresses.
	const account = "/accounts/1/accounts/default"
	tag := want("the account", http.StatusOK, here, http.MethodGet, account, "", admin...).Header.Get("ETag")
	const configuration, wanted = "/accounts/1/configuration", `{"profiles":[{"profileId":"p","webhook":{"notifyUrl":"https://x.example/"}}]}`
	plan := want("a plan", http.StatusOK, here, http.MethodPut, configuration+"?dryRun=true", wanted, admin...).Header.Get("ETag")
	if !strings.HasPrefix(tag, `W/"`) || !strings.HasPrefix(plan, `W/"`) {
		t.Errorf("nginx has not marked the tags %s and %s as weak", tag, plan)
	}
	for _, status := range []int{http.StatusOK, http.StatusPreconditionFailed} {
		want("a change with a weak tag", status, here, http.MethodPut, account, `{"name":"Other"}`, append(admin, "If-Match", tag)...)
		want("a plan with a weak tag", status, here, http.MethodPut, configuration, wanted, append(admin, "If-Match", plan)...)
	}

	form := url.Values{"way": {"key"}, "key": {nodetest.AdminKey}}.Encode()
	signedIn := want("sign-in", http.StatusSeeOther, here, http.MethodPost, "/console/sign-in", form, "Content-Type", "application/x-www-form-urlencoded", "Origin", "https://"+address)
	if cookies := (&http.Response{Header: signedIn.Header}).Cookies(); len(cookies) != 1 || !cookies[0].Secure {
		t.Errorf("cookies: %v", cookies)
	}
}
