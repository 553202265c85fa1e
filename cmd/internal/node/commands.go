package node

import (
	"context"
	"errors"
	"fmt"

	"example.com/belfry/api"
	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cmd/internal/node/lifecycle"
	"example.com/belfry/config"
)

// This file has what the command line needs without a running node.

// CheckMachine checks the data directory and the addresses of a configuration, see lifecycle.Check, and
// the files of single sign-on.
func CheckMachine(ctx context.Context, c config.Config) (warnings []string, err error) {
	warnings, err = lifecycle.Check(ctx, c)
	_, unread := readSSO(c)
	return warnings, errors.Join(err, unread)
}

// CheckCertificates checks the node's own certificates, and the files for its outgoing connections.
func CheckCertificates(c config.Config) (warnings []string, err error) {
	warnings, err = nodetls.Check(tlsSettings(c))
	errs := []error{err}
	if _, err := trustedCAs(c.WebhookCA); err != nil {
		errs = append(errs, fmt.Errorf("--webhook-ca: %w", err))
	}
	if _, err := trustedCAs(c.EgressProxyCA); err != nil {
		errs = append(errs, fmt.Errorf("--egress-proxy-ca: %w", err))
	}
	_, err = c.ProxyCredentials()
	return warnings, errors.Join(append(errs, err)...)
}

// ConfigurationSchema returns the JSON schema of configuration files.
func ConfigurationSchema() ([]byte, error) { return api.ConfigurationSchema() }
