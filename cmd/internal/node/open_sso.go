package node

import (
	"context"
	"fmt"
	"slices"

	"example.com/belfry/api"
	"example.com/belfry/api/console"
	"example.com/belfry/api/sso"
	"example.com/belfry/config"
	"example.com/belfry/fsm/job"
)

// readSSO reads the files of single sign-on, if it is set up.
func readSSO(c config.Config) (f sso.Files, err error) {
	if c.OIDCIssuer == "" {
		return f, nil
	}
	var rules []byte
	if f.ClientSecret, rules, err = c.OIDCFiles(); err != nil {
		return f, err
	}
	if f.Rules, err = sso.ParseRules(rules); err != nil {
		return f, fmt.Errorf("--oidc-rules %s: %w", c.OIDCRules, err)
	}
	if f.RootCAs, err = trustedCAs(c.OIDCCA); err != nil {
		return f, fmt.Errorf("--oidc-ca: %w", err)
	}
	return f, nil
}

// openSSO returns the API's identity provider, which follows changes of its files.
func (n *Node) openSSO() (api.SingleSignOn, error) {
	c := n.cfg
	if c.OIDCIssuer == "" {
		return api.SingleSignOn{}, nil
	}
	names := slices.DeleteFunc([]string{c.OIDCClientSecretFile, c.OIDCRules, c.OIDCCA}, func(f string) bool { return f == "" })
	seen := job.Checksum(names...)
	files, err := readSSO(c)
	if err != nil {
		return api.SingleSignOn{}, err
	}
	callback := c.OIDCConsoleURL + console.SignInCallback
	provider := sso.New(sso.Options{Issuer: c.OIDCIssuer, ClientID: c.OIDCClientID, RedirectURL: callback, Scopes: c.OIDCScope, Now: signingTime(n.cluster)}, files)
	n.reloader.AddSince(seen, "single sign-on", func(context.Context) error {
		next, err := readSSO(c)
		if err == nil {
			provider.Use(next)
		}
		return err
	}, names...)
	n.log.Info("staff sign in through an identity provider", "issuer", c.OIDCIssuer, "redirectUri", callback, "only", c.OIDCOnly)
	return api.SingleSignOn{Provider: provider, Issuer: c.OIDCIssuer, SessionLimit: c.OIDCSession, Only: c.OIDCOnly}, nil
}
