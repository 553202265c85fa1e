package config

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"example.com/belfry/fsm/model"
)

// maxRulesFile is the size limit of --oidc-rules, in bytes: about ten thousand rules.
const maxRulesFile = 1 << 20

// oauthScopePattern is a scope-token of RFC 6749, section 3.3.
var oauthScopePattern = regexp.MustCompile(`^[!#-\[\]-~]+$`)

// OIDCFiles reads the client secret and the text of the rules. The error never repeats the secret.
func (c Config) OIDCFiles() (secret model.Secret, rules []byte, err error) {
	b, err := readLimited(c.OIDCClientSecretFile, maxSecretFile)
	if err != nil {
		return secret, nil, fmt.Errorf("--oidc-client-secret-file %s: %w", c.OIDCClientSecretFile, err)
	}
	text := unwrap(string(model.PlainText(b)))
	if text == "" || strings.ContainsAny(text, "\r\n") {
		return secret, nil, fmt.Errorf("--oidc-client-secret-file %s: must contain only the secret, on one line", c.OIDCClientSecretFile)
	}
	if rules, err = readLimited(c.OIDCRules, maxRulesFile); err != nil {
		return secret, nil, fmt.Errorf("--oidc-rules %s: %w", c.OIDCRules, err)
	}
	return model.NewSecret(text), rules, nil
}

func (v *validator) oidc() {
	c := v.c
	v.together([]string{"--oidc-issuer", "--oidc-client-id", "--oidc-client-secret-file", "--oidc-console-url", "--oidc-rules"},
		c.OIDCIssuer, c.OIDCClientID, c.OIDCClientSecretFile, c.OIDCConsoleURL, c.OIDCRules)
	if c.OIDCIssuer == "" {
		if c.OIDCOnly || c.OIDCCA != "" || len(c.OIDCScope) > 0 {
			v.add("--oidc-issuer", "is required with --oidc-only, --oidc-ca and --oidc-scope")
		}
		return
	}
	switch u, err := url.Parse(c.OIDCIssuer); {
	case err != nil || u.Hostname() == "" || u.User != nil || strings.ContainsAny(c.OIDCIssuer, "?#") || !secureOrLocal(c.OIDCIssuer, u):
		v.add("--oidc-issuer", "must be an https URL without credentials or a query, such as https://id.example.com/realms/staff; http works on loopback only")
	case strings.Contains(u.Path, "/.well-known/"):
		v.add("--oidc-issuer", "must be the field issuer of that document, not the document's address")
	}
	u, err := url.Parse(c.OIDCConsoleURL)
	if c.OIDCConsoleURL != "" && (err != nil || !framePattern.MatchString(c.OIDCConsoleURL) || strings.Contains(u.Host, "*") || !secureOrLocal(c.OIDCConsoleURL, u)) {
		v.add("--oidc-console-url", "must be an https origin in lower case and without a path, such as https://belfry.example.com; http works on loopback only; is %q", model.Shorten(c.OIDCConsoleURL, maxQuoted))
	}
	for _, s := range c.OIDCScope {
		if !oauthScopePattern.MatchString(s) {
			v.add("--oidc-scope", "must be one scope of the provider, such as groups, is %q: repeat the flag for several", model.Shorten(s, maxQuoted))
		}
	}
}

// secureOrLocal reports whether nobody on the network can read requests to a URL.
func secureOrLocal(text string, u *url.URL) bool {
	return strings.HasPrefix(text, "https://") || strings.HasPrefix(text, "http://") && loopback(u.Hostname())
}

func (v *validator) logAudit() {
	if v.c.LogAudit && (v.c.LogLevel == "warn" || v.c.LogLevel == "error") {
		v.add("--log-audit", "writes at level info, which --log-level %s hides: set --log-level info", v.c.LogLevel)
	}
}
