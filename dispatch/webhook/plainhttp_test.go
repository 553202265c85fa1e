package webhook

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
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

func TestPlainRule_Judge(t *testing.T) {
	t.Parallel()
	rule := PlainRule{RequireHTTPS: true, Allow: []netip.Prefix{netip.MustParsePrefix("10.1.0.0/16"), netip.MustParsePrefix("127.0.0.1/32"), netip.MustParsePrefix("64:ff9b::/96")}}
	for url, want := range map[string]struct {
		refused bool
		name    string
	}{
		"https://hook.example/": {}, "http://10.1.255.255/": {}, "http://localhost:9000/": {}, "http://[64:ff9b::10.1.0.1]/": {},
		"http://10.2.0.0/": {refused: true}, "HTTP://192.0.2.1/": {refused: true}, "http://[64:ff9b::192.0.2.1]/": {refused: true},
		"http://hooks.internal:8080/in": {name: "hooks.internal"},
	} {
		if refused, name := rule.Judge(url); refused != want.refused || name != want.name {
			t.Errorf("%s: %t, %q, want %+v", url, refused, name, want)
		}
		if refused, name := (PlainRule{}).Judge(url); refused || name != "" {
			t.Errorf("%s without the requirement: %t, %q", url, refused, name)
		}
	}
}

// INV webhook-plain-stays-listed: a name is judged by its addresses, when it is saved and when it is dialled.
func TestSend_plainHTTPToNames(t *testing.T) {
	t.Parallel()
	const listed, outside = "10.1.0.1", dispatchtest.MemoryAddress
	for name, c := range map[string]struct {
		addrs         []string
		proxyResolves bool
	}{
		"listed": {addrs: []string{listed}}, "outside": {addrs: []string{outside}}, "both": {addrs: []string{outside, listed}},
		"left to the proxy": {addrs: []string{listed}, proxyResolves: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, proxy := dispatchtest.New(t, dispatchtest.Options{}), dispatchtest.NewProxy(t, nil)
			s := newSender(t, r, func(o *SenderOptions) {
				o.Guard = newGuard(t, GuardOptions{RequireHTTPS: true, Allow: []netip.Prefix{netip.MustParsePrefix(listed + "/32")}})
				o.LookupNetIP = func(context.Context, string, string) (addrs []netip.Addr, _ error) {
					for _, a := range c.addrs {
						addrs = append(addrs, netip.MustParseAddr(a))
					}
					return addrs, nil
				}
				o.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
					if address != listed+":80" {
						t.Errorf("%s is dialled", address)
					}
					return new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(r.URL, "http://"))
				}
				if c.proxyResolves {
					o.Proxy = ProxyOptions{URL: proxy.URL, Resolves: true}
				}
			})
			d := destination(r)
			d.URL = "http://hooks.internal/"
			saved, got := s.CheckURL(d.URL), send(t, s, d)
			if slices.Contains(c.addrs, listed) && !c.proxyResolves {
				if saved != nil || len(r.Arrivals()) != 1 {
					t.Errorf("saving gives %v, and sending %+v", saved, got)
				}
				return
			}
			wantError(t, got, ClassBlocked, errPlainHTTP.text)
			test := s.TestConnection(t.Context(), d)
			d.URL = "https://hooks.internal/"
			d.Auth = &Auth{Type: model.CredentialsOAuth, TokenURL: "http://id.internal/", GrantType: "client_credentials", ClientID: "c", ClientSecret: model.NewSecret("s")}
			wantError(t, send(t, s, d), ClassAuth, "token request: "+errPlainHTTP.text)
			if !errors.Is(saved, event.ErrPlainHTTP) || test.Success || len(r.Arrivals())+len(proxy.Targets()) > 0 {
				t.Errorf("saving gives %v, and a test %+v; requests %+v, tunnels %v", saved, test, r.Arrivals(), proxy.Targets())
			}
		})
	}
}
