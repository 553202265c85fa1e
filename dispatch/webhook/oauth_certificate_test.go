package webhook

import (
	"crypto/tls"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// tokenByName issues a token that names the client certificate of its request.
func tokenByName(a dispatchtest.Arrival) answerOf {
	name := "nobody"
	if len(a.Certificates) > 0 {
		name = a.Certificates[0].Subject.CommonName
	}
	return answerOf{Body: fmt.Appendf(nil, `{"access_token":%q}`, name)}
}

// tokenServers are a token endpoint and a webhook that takes any certificate.
type tokenServers struct {
	endpoint, hook *dispatchtest.Receiver
	s              *Sender
}

func newTokenServers(t *testing.T, ca *dispatchtest.CA, asks tls.ClientAuthType, version uint16) tokenServers {
	t.Helper()
	own := []tls.Certificate{ca.Server(t, "127.0.0.1")}
	x := tokenServers{
		endpoint: dispatchtest.New(t, dispatchtest.Options{TLS: &tls.Config{Certificates: own, ClientAuth: asks, ClientCAs: ca.Pool, MaxVersion: version}}),
		hook:     dispatchtest.New(t, dispatchtest.Options{TLS: &tls.Config{Certificates: own, ClientAuth: tls.RequestClientCert}}),
	}
	x.endpoint.Always(answerOf{By: tokenByName})
	x.s = newSender(t, x.hook, local, func(o *SenderOptions) { o.RootCAs = ca.Pool })
	return x
}

func (x tokenServers) destination(c *tls.Certificate, method string) *Destination {
	d := destination(x.hook)
	d.Certificate = c
	d.Auth = &Auth{
		Type: model.CredentialsOAuth, GrantType: model.GrantClientCredentials, TokenURL: x.endpoint.URL,
		ClientID: "app", ClientSecret: model.NewSecret("hunter2"), ClientAuthMethod: method,
	}
	return d
}

func (x tokenServers) bearers() (out []string) {
	for _, a := range x.hook.Arrivals() {
		out = append(out, strings.TrimPrefix(a.Header.Get("Authorization"), "Bearer "))
	}
	return out
}

// INV webhook-token-per-setting: each certificate has its own token.
func TestOAuth_tokenPerCertificate(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	x := newTokenServers(t, ca, tls.VerifyClientCertIfGiven, 0)
	a, b, renewed := ca.Client(t, "a"), ca.Client(t, "b"), ca.Client(t, "a")
	for _, c := range []*tls.Certificate{&a, &b, nil, &a, &b, nil, &renewed} {
		wantClass(t, send(t, x.s, x.destination(c, "")), ClassOK)
	}
	if got, want := x.bearers(), []string{"a", "b", "nobody", "a", "b", "nobody", "a"}; !slices.Equal(got, want) || len(x.endpoint.Arrivals()) != 4 {
		t.Errorf("tokens %q of %d requests, want %q of 4", got, len(x.endpoint.Arrivals()), want)
	}

	// INV webhook-bound-hosts: no token is asked for where it must not go.
	d := x.destination(&a, model.TLSClientAuth)
	d.Auth.Hosts = []string{"hooks.example.com"}
	if res := send(t, x.s, d); res.Class != ClassAuth || len(x.endpoint.Arrivals()) != 4 {
		t.Errorf("%+v", res)
	}
	d.Auth.Hosts = []string{"127.0.0.1"}
	wantClass(t, send(t, x.s, d), ClassOK)
	last := x.endpoint.Arrivals()[4]
	if want := (url.Values{"client_id": {"app"}, "grant_type": {"client_credentials"}}).Encode(); string(last.Body) != want || last.Header.Get("Authorization") != "" {
		t.Errorf("tls_client_auth sends %s and %v", last.Body, last.Header)
	}
	wantError(t, send(t, x.s, x.destination(nil, model.TLSClientAuth)), ClassAuth,
		"token request: the authentication settings use tls_client_auth, but the endpoint has no client certificate: add one")
}

// An endpoint that refuses the certificate and needs none is asked without it.
func TestOAuth_certificateRefused(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	known, stranger := ca.Client(t, "known"), dispatchtest.NewCA(t).Client(t, "stranger")
	page := answerOf{Status: 400, Body: []byte("<h1>The SSL certificate error</h1>")}
	invalid := func(code string) answerOf { return answerOf{Status: 400, Body: []byte(`{"error":"` + code + `"}`)} }
	for name, tt := range map[string]struct {
		asks          tls.ClientAuthType
		c             *tls.Certificate
		method        string
		with, without answerOf // to a request with a certificate and without; zero: a token
		token, says   string
	}{
		"required":            {asks: tls.RequireAndVerifyClientCert, c: &known, token: "known"},
		"not asked for":       {asks: tls.NoClientCert, c: &known, token: "nobody"},
		"by an alert":         {asks: tls.VerifyClientCertIfGiven, c: &stranger, token: "nobody"},
		"by a page":           {asks: tls.RequestClientCert, c: &stranger, with: page, token: "nobody"},
		"as an unknown one":   {asks: tls.RequestClientCert, c: &stranger, with: invalid("invalid_client"), token: "nobody"},
		"and required":        {asks: tls.RequireAndVerifyClientCert, c: &stranger, says: "token request: "},
		"and a wrong secret":  {asks: tls.RequestClientCert, c: &stranger, with: page, without: invalid("invalid_client"), says: "returned 400; without the client certificate: returned 400 (invalid_client)"},
		"and it is the proof": {asks: tls.RequestClientCert, c: &stranger, method: model.TLSClientAuth, with: page, says: "returned 400"},
		"not: out of order":   {asks: tls.RequestClientCert, c: &known, with: answerOf{Status: 503}, says: "returned 503"},
		"not: a wrong grant":  {asks: tls.RequestClientCert, c: &known, with: invalid("invalid_grant"), says: "(invalid_grant)"},
	} {
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			t.Run(name+" "+tls.VersionName(version), func(t *testing.T) {
				t.Parallel()
				x := newTokenServers(t, ca, tt.asks, version)
				x.endpoint.Always(answerOf{By: func(a dispatchtest.Arrival) answerOf {
					if given := map[bool]answerOf{true: tt.with, false: tt.without}[len(a.Certificates) > 0]; given.Status != 0 {
						return given
					}
					return tokenByName(a)
				}})
				res := send(t, x.s, x.destination(tt.c, tt.method))
				if got := strings.Join(x.bearers(), " "); got != tt.token || !strings.Contains(res.Error, tt.says) {
					t.Errorf("the token %q, want %q: %s", got, tt.token, res.Error)
				}
			})
		}
	}
}
