package config

import (
	"fmt"
	"strings"
	"testing"
)

func withProvider() Config {
	c := dev()
	c.OIDCIssuer, c.OIDCClientID, c.OIDCClientSecretFile = "https://id.example.com/realms/staff", "belfry", "secret"
	c.OIDCConsoleURL, c.OIDCRules = "https://belfry.example.com", "rules.yaml"
	return c
}

func TestConfig_Validate_signIn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*Config)
		want   string
	}{
		"complete": {func(c *Config) {
			c.OIDCOnly, c.OIDCScope, c.LogAudit = true, []string{"groups", "api://x/.default"}, true
		}, ""},
		"on loopback":          {func(c *Config) { c.OIDCIssuer, c.OIDCConsoleURL = "http://localhost:5556/dex", "http://127.0.0.1:8600" }, ""},
		"no rules":             {func(c *Config) { c.OIDCRules = "" }, "--oidc-rules is also required"},
		"only, without":        {func(c *Config) { *c = dev(); c.OIDCOnly = true }, "--oidc-issuer is required"},
		"a plain issuer":       {func(c *Config) { c.OIDCIssuer = "http://id.example.com" }, "--oidc-issuer must be an https URL"},
		"no scheme":            {func(c *Config) { c.OIDCIssuer = "id.example.com" }, "--oidc-issuer must be an https URL"},
		"credentials":          {func(c *Config) { c.OIDCIssuer = "https://a:b@id.example.com" }, "--oidc-issuer must be an https URL"},
		"the document":         {func(c *Config) { c.OIDCIssuer += "/.well-known/openid-configuration" }, "not the document's address"},
		"a plain console":      {func(c *Config) { c.OIDCConsoleURL = "http://belfry.example.com" }, "--oidc-console-url must be"},
		"a console's path":     {func(c *Config) { c.OIDCConsoleURL += "/console" }, "--oidc-console-url must be"},
		"two scopes in one":    {func(c *Config) { c.OIDCScope = []string{"groups roles"} }, "repeat the flag"},
		"hidden audit records": {func(c *Config) { c.LogAudit, c.LogLevel = true, "warn" }, "--log-audit writes at level info"},
	} {
		cfg := withProvider()
		c.change(&cfg)
		if err := cfg.Validate(); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestConfig_OIDCFiles(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		secret string
		rules  int
		want   string
	}{
		"as editors save it": {"\ufeffCANARY a=b\r\n", maxRulesFile, ""},
		"too many rules":     {"CANARY a=b", maxRulesFile + 1, "--oidc-rules"},
		"an empty secret":    {"\n", 1, "only the secret"},
		"id and secret":      {"belfry\nCANARY", 1, "only the secret"},
	} {
		cfg := Config{OIDCClientSecretFile: writeFile(t, 0o600, c.secret), OIDCRules: writeFile(t, 0o600, strings.Repeat("#", c.rules))}
		secret, _, err := cfg.OIDCFiles()
		if said := fmt.Sprint(err); (secret.Reveal() == "CANARY a=b") != (c.want == "") || !strings.Contains(said, c.want) || strings.Contains(said, "CANARY") {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
