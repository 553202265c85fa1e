package config

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/belfry/fsm/model"
)

// maxSocksCredential is the length of a SOCKS5 user name or password, in bytes (RFC 1929).
const maxSocksCredential = 255

// domainPattern matches names, but no address in any spelling that ends in a number.
var domainPattern = regexp.MustCompile(`^\.?([a-z0-9_-]+\.)*[a-z0-9_-]*[a-z_-][a-z0-9_-]*$`)

// readProxy moves credentials out of the URL, which is printed.
func (o *Loaded) readProxy(environ []string) error {
	c := &o.Config
	// A password may contain anything, so the last @ ends it.
	if at := strings.LastIndex(c.EgressProxy, "@"); at >= 0 {
		scheme, pair, ok := strings.Cut(c.EgressProxy[:at], "://")
		if !ok {
			return errors.New("--egress-proxy must begin with http://, https:// or socks5://")
		}
		if !c.EgressProxyCredentials.IsZero() {
			return errors.New("--egress-proxy has credentials, and BELFRY_EGRESS_PROXY_CREDENTIALS (or egressProxyCredentials in the file) is also given: keep one of them")
		}
		if templates.MatchString(pair) {
			return errors.New("--egress-proxy contains an unexpanded variable such as ${NAME}: write the value itself")
		}
		if !strings.Contains(pair, ":") {
			pair += ":"
		}
		pair, err := url.PathUnescape(pair)
		if err != nil {
			return errors.New("--egress-proxy has a % in its credentials that is not an escape: write it as %25")
		}
		c.EgressProxy, c.EgressProxyCredentials = scheme+"://"+c.EgressProxy[at+1:], model.NewSecret(pair)
		o.sources["egress-proxy-credentials"] = o.sources["egress-proxy"]
	}
	if name := proxyVariable(environ); name != "" && c.EgressProxy == "" {
		o.Warnings = append(o.Warnings, name+" is set, but webhooks ignore it and are sent directly: to send them through a proxy, set --egress-proxy")
	}
	return nil
}

// proxyVariable names the first variable with which other programs are given a proxy.
func proxyVariable(environ []string) string {
	for _, name := range []string{"HTTPS_PROXY", "https_proxy", "ALL_PROXY", "all_proxy", "HTTP_PROXY", "http_proxy"} {
		if slices.ContainsFunc(environ, func(e string) bool { return strings.HasPrefix(e, name+"=") && e != name+"=" }) {
			return name
		}
	}
	return ""
}

// ProxyCredentials returns USER:PASSWORD for the egress proxy, or nothing. It reads their
// file, if there is one. The error never repeats them.
func (c Config) ProxyCredentials() (model.Secret, error) {
	name, pair := "the credentials of --egress-proxy", c.EgressProxyCredentials.Reveal()
	if path := c.EgressProxyCredentialsFile; path != "" {
		if pair != "" {
			return model.Secret{}, errors.New("--egress-proxy-credentials-file is given, and so are credentials in --egress-proxy or BELFRY_EGRESS_PROXY_CREDENTIALS: keep one of them")
		}
		name = "--egress-proxy-credentials-file " + path + ": the content"
		b, err := readLimited(path, maxSecretFile)
		if err != nil {
			return model.Secret{}, fmt.Errorf("--egress-proxy-credentials-file %s: %w", path, err)
		}
		pair = unwrap(string(model.PlainText(b)))
	} else if pair == "" {
		return model.Secret{}, nil
	}
	switch user, password, ok := strings.Cut(pair, ":"); {
	case !ok || user == "" || strings.ContainsFunc(pair, unicode.IsControl):
		return model.Secret{}, errors.New(name + " must be USER:PASSWORD on one line")
	case strings.HasPrefix(strings.ToLower(c.EgressProxy), "socks") && max(len(user), len(password)) > maxSocksCredential:
		return model.Secret{}, fmt.Errorf("%s must have a user and a password of at most %d bytes each for SOCKS5", name, maxSocksCredential)
	}
	return model.NewSecret(pair), nil
}

// ProxyExceptions sorts --egress-proxy-except into networks and domains in lower case. A
// domain that stands for its subdomains only begins with a dot.
func (c Config) ProxyExceptions() (networks []netip.Prefix, domains []string, err error) {
	for _, e := range c.EgressProxyExcept {
		p, notNetwork := netip.ParsePrefix(e)
		if a, err := netip.ParseAddr(e); err == nil && a.Zone() == "" {
			p, notNetwork = netip.PrefixFrom(a, a.BitLen()), nil
		}
		switch domain := strings.TrimPrefix(model.NormalHost(e), "*"); {
		case notNetwork == nil && p != p.Masked():
			return nil, nil, fmt.Errorf("--egress-proxy-except has bits set beyond its mask: write %s as %s", p, p.Masked())
		case notNetwork == nil && !p.Addr().Is4In6():
			networks = append(networks, p)
		case domainPattern.MatchString(domain) && (e[0] != '*' || domain[0] == '.'):
			domains = append(domains, domain)
		default:
			return nil, nil, fmt.Errorf("--egress-proxy-except must be a domain, an address or a network without a port, such as example.com, .example.com or 10.1.0.0/16, is %q", model.Shorten(e, maxQuoted))
		}
	}
	return networks, domains, nil
}

// egressProxy never repeats the URL, which may hold credentials in an unexpected place.
func (v *validator) egressProxy() {
	c := v.c
	if c.EgressProxy == "" {
		if !c.EgressProxyCredentials.IsZero() || c.EgressProxyCredentialsFile+c.EgressProxyCA != "" || len(c.EgressProxyExcept) > 0 || c.EgressProxyResolves {
			v.add("--egress-proxy", "is required when another setting of the egress proxy is given")
		}
		return
	}
	switch u, err := url.Parse(c.EgressProxy); {
	case err != nil || !slices.Contains([]string{"http", "https", "socks5", "socks5h"}, u.Scheme) || u.Hostname() == "" || !validPort(u.Port()):
		v.add("--egress-proxy", "must be a URL such as http://proxy.example.com:3128, with the scheme http, https or socks5")
	case u.User != nil || u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "":
		v.add("--egress-proxy", "must end after the host and port")
	case u.Scheme == "socks5h" && !c.EgressProxyResolves:
		v.add("--egress-proxy", "uses socks5h, which leaves names to the proxy, so belfry cannot check their addresses: use socks5, or add --egress-proxy-resolves if the proxy blocks private addresses")
	case u.Scheme != "https" && c.EgressProxyCA != "":
		v.add("--egress-proxy-ca", "needs an https URL in --egress-proxy; for a proxy that inspects TLS, use --webhook-ca")
	}
	if _, _, err := c.ProxyExceptions(); err != nil {
		v.found = append(v.found, err.Error())
	}
	if c.EgressProxyCredentialsFile == "" { // files are not opened here
		if _, err := c.ProxyCredentials(); err != nil {
			v.found = append(v.found, err.Error())
		}
	}
}

func validPort(text string) bool {
	n, err := strconv.ParseUint(text, 10, 16)
	return text == "" || err == nil && n > 0
}
