package config

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// INV config-no-secret-printed.
func TestEgressProxy(t *testing.T) {
	t.Parallel()
	const flag, plain, variable = "--egress-proxy=", "--egress-proxy=http://proxy.test:3128", "BELFRY_EGRESS_PROXY_CREDENTIALS=u:canary"
	file := func(text string) string { return "--egress-proxy-credentials-file=" + writeFile(t, 0o600, text) }
	long := "u:" + strings.Repeat("p", maxSocksCredential)
	for _, tt := range []struct {
		args            []string
		env             string
		want, wantError string // the credentials
	}{
		{args: []string{plain}},
		{args: []string{flag + "http://u:canary%40%2F@proxy.test:3128"}, want: "u:canary@/"},
		{args: []string{flag + "https://u:can@ry/#?canary@proxy.test"}, want: "u:can@ry/#?canary"},
		{args: []string{flag + "http://canary@proxy.test"}, want: "canary:"},
		{env: "BELFRY_EGRESS_PROXY=socks5://u:canary@proxy.test", want: "u:canary"},
		{args: []string{plain}, env: variable, want: "u:canary"},
		{args: []string{plain, file("u:canary 1\r\n")}, want: "u:canary 1"},
		{args: []string{"--config", writeFile(t, 0o600, "egressProxy: http://u:canary@proxy.test")}, want: "u:canary"},
		{args: []string{flag + "socks5h://proxy.test", "--egress-proxy-resolves", file(long)}, want: long},
		{args: []string{flag + "socks5://proxy.test", file(long + "p")}, wantError: "at most 255 bytes"},
		{args: []string{"--config", writeFile(t, 0o644, "egressProxy: http://u:canary@proxy.test")}, wantError: "contains the credentials of the egress proxy"},
		{args: []string{flag + "u:canary@proxy.test:3128"}, wantError: "must begin with http://"},
		{args: []string{flag + "proxy.test:3128"}, wantError: "must be a URL such as"},
		{args: []string{flag + "http://u:canary"}, wantError: "must be a URL such as"},
		{args: []string{flag + "socks4://u:canary@proxy.test"}, wantError: "must be a URL such as"},
		{args: []string{flag + "http://proxy.test:65536"}, wantError: "must be a URL such as"},
		{args: []string{flag + "http://proxy.test/?canary"}, wantError: "must end after the host"},
		{args: []string{flag + "http://u:canary%@proxy.test"}, wantError: "write it as %25"},
		{args: []string{flag + "http://u:canary\n1@proxy.test"}, wantError: "on one line"},
		{args: []string{flag + "http://canary:${PASSWORD}@proxy.test"}, wantError: "unexpanded variable"},
		{args: []string{flag + "http://u:canary@${HOST}"}, wantError: "unexpanded variable"},
		{args: []string{flag + "socks5h://proxy.test"}, wantError: "add --egress-proxy-resolves"},
		{args: []string{flag + "http://u:canary@proxy.test"}, env: variable, wantError: "keep one of them"},
		{args: []string{plain, file("u:canary")}, env: variable, wantError: "keep one of them"},
		{args: []string{plain, file("canary")}, wantError: "must be USER:PASSWORD"},
		{args: []string{plain, file("")}, wantError: "must be USER:PASSWORD"},
		{args: []string{plain, "--egress-proxy-ca=ca.pem"}, wantError: "needs an https URL"},
		{args: []string{plain, "--egress-proxy-except=*"}, wantError: "--egress-proxy-except must be"},
		{env: variable, wantError: "--egress-proxy is required"},
		{args: []string{"--egress-proxy-resolves"}, wantError: "--egress-proxy is required"},
	} {
		l, err := load(t, append(tt.args, "--dev", "--node-id=n1", "--data-dir=d"), []string{tt.env})
		if err == nil {
			err = l.Config.Validate()
		}
		var got model.Secret
		if err == nil {
			got, err = l.Config.ProxyCredentials()
		}
		if err != nil || tt.wantError != "" {
			if text := fmt.Sprint(err); tt.wantError == "" || !strings.Contains(text, tt.wantError) || strings.Contains(text, "canary") {
				t.Errorf("%q: %v, want %q", tt.args, err, tt.wantError)
			}
			continue
		}
		if got.Reveal() != tt.want {
			t.Errorf("%q: credentials %q", tt.args, got.Reveal())
		}
		var out strings.Builder
		if err := l.WriteYAML(&out, true); err != nil || strings.Contains(out.String(), "canary") || !strings.Contains(out.String(), "\negressProxy: \""+l.Config.EgressProxy) {
			t.Errorf("%q: %v, printed\n%s", tt.args, err, out.String())
		}
	}
}

func TestProxyExceptions(t *testing.T) {
	t.Parallel()
	c := Config{EgressProxyExcept: []string{"Example.com.", ".a.test", "*.b.test", "intranet", "10.1.0.0/16", "10.2.0.1", "fd00::1"}}
	if got, want := fmt.Sprint(c.ProxyExceptions()), "[10.1.0.0/16 10.2.0.1/32 fd00::1/128] [example.com .a.test .b.test intranet] <nil>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, bad := range []string{"", "*", ".", "*example.com", "example.com:443", "https://example.com", "10.1.0.0/8", "10.1.*", "10.1", "::ffff:10.0.0.1", "fe80::1%eth0"} {
		if _, _, err := (Config{EgressProxyExcept: []string{bad}}).ProxyExceptions(); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func TestLoad_proxyVariables(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"} {
		env := []string{name + "=http://u:canary@proxy.test", "http_proxy=http://u:canary@proxy.test"}
		l, err := load(t, nil, env)
		if got := fmt.Sprint(l.Warnings); err != nil || len(l.Warnings) != 1 || !strings.Contains(got, name) || !strings.Contains(got, "--egress-proxy") || strings.Contains(got, "canary") || l.Config.EgressProxy != "" {
			t.Errorf("%s: %v, %v", name, l.Warnings, err)
		}
		if l, err = load(t, []string{"--egress-proxy=http://proxy.test"}, env); err != nil || len(l.Warnings) != 0 {
			t.Errorf("%s with the flag: %v, %v", name, l.Warnings, err)
		}
	}
	if l, err := load(t, nil, []string{"HTTPS_PROXY="}); err != nil || len(l.Warnings) != 0 {
		t.Errorf("an empty variable: %v, %v", l.Warnings, err)
	}
}
