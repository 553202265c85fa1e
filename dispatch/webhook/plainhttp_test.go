package webhook

import (
	"errors"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestGuard_requireHTTPS(t *testing.T) {
	t.Parallel()
	g := newGuard(t, GuardOptions{RequireHTTPS: true, AllowPrivate: true})
	for url, want := range map[string]string{
		"https://hook.example/": "", "HTTPS://hook.example:80/": "", "https://127.0.0.1/": "",
		"http://hook.example/": msgHTTPS, "HTTP://hook.example:443/": msgHTTPS, "http://127.0.0.1/": msgHTTPS, "http://localhost/": msgHTTPS,
		"http://169.254.169.254/": msgAddress,
	} {
		got, err := "", g.CheckURL(url)
		if err != nil {
			got = err.Error()
		}
		if got != want || errors.Is(err, event.ErrPlainHTTP) != (want == msgHTTPS) {
			t.Errorf("%s: %q, want %q", url, got, want)
		}
	}
}

// Nothing connects for an http URL, whatever the request is for.
func TestSend_requireHTTPS(t *testing.T) {
	t.Parallel()
	plain, proxy := dispatchtest.New(t, dispatchtest.Options{}), dispatchtest.NewProxy(t, nil)
	required := func(o *SenderOptions) { o.Guard = newGuard(t, GuardOptions{RequireHTTPS: true, AllowPrivate: true}) }
	withToken := destination(plain)
	withToken.URL = "https://127.0.0.1:1/"
	withToken.Auth = &Auth{Type: model.CredentialsOAuth, TokenURL: plain.URL, GrantType: "client_credentials", ClientID: "c", ClientSecret: model.NewSecret("s")}
	for _, s := range []*Sender{newSender(t, plain, local, required), through(t, proxy, required)} {
		wantError(t, send(t, s, destination(plain)), ClassBlocked, errPlainHTTP.text)
		wantError(t, send(t, s, withToken), ClassAuth, "token request: "+errPlainHTTP.text)
		for _, got := range []ConnectionTest{s.TestConnection(t.Context(), destination(plain)), s.TestToken(t.Context(), withToken)} {
			if got.Success || !strings.HasSuffix(got.FailReasons[0], errPlainHTTP.text) {
				t.Errorf("a test says %+v", got)
			}
		}
	}
	if len(plain.Arrivals())+len(proxy.Targets()) > 0 {
		t.Errorf("requests %+v, tunnels %v", plain.Arrivals(), proxy.Targets())
	}
}
