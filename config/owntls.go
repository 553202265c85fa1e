package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"example.com/belfry/fsm/model"
)

// OwnTLSDir is where a node keeps the certificate that its cluster has issued to it.
func (c Config) OwnTLSDir() string { return filepath.Join(c.DataDir, "tls") }

// OwnCertificate is the file with that certificate, its key and its authority.
func (c Config) OwnCertificate() string { return filepath.Join(c.OwnTLSDir(), "node.pem") }

// readJoinToken takes the token from its file.
func (o *Loaded) readJoinToken() error {
	if o.Config.JoinToken.IsZero() && o.sources["join-token"] == SourceFlag {
		return errors.New("--join-token is empty: check that \"belfry cluster token\" printed a token, or omit the flag")
	}
	path, ok := strings.CutPrefix(o.Config.JoinToken.Reveal(), "@")
	if !ok {
		return nil
	}
	b, err := readLimited(path, maxSecretFile)
	if err != nil {
		return fmt.Errorf("--join-token @%s: %w", path, err)
	}
	o.Config.JoinToken = model.NewSecret(unwrap(string(model.PlainText(b))))
	if o.Config.JoinToken.IsZero() {
		return fmt.Errorf("--join-token @%s: is empty: write the token to it or omit the flag", path)
	}
	return nil
}

// keepOwnTLS has a node that was given a certificate by its cluster start again
// without a word about it.
func (o *Loaded) keepOwnTLS() {
	c := &o.Config
	kept := c.DataDir != "" && !c.Dev && c.PeerTLSCert == "" && exists(c.OwnCertificate())
	if !c.AutoTLS && (kept || !c.JoinToken.IsZero()) {
		c.AutoTLS = true
		o.sources["auto-tls"] = SourceData
	}
}

// ownTLS checks what excludes certificates of the cluster's own.
func (v *validator) ownTLS() {
	c := v.c
	name := "--auto-tls"
	if !c.JoinToken.IsZero() {
		name = "--join-token"
	}
	auto := c.AutoTLS || !c.JoinToken.IsZero()
	switch {
	case auto && c.Dev:
		v.add(name, "cannot be used with --dev: in development mode, nodes have no certificates and use --join")
	case auto && c.PeerTLSCert+c.PeerTLSKey+c.PeerTLSCA != "":
		v.add(name, "cannot be used with --peer-tls-cert, --peer-tls-key or --peer-tls-ca: use either the certificates that the cluster issues or your own")
	}
	if c.APITLS != "auto" {
		return
	}
	if !auto {
		v.add("--api-tls auto", "needs --auto-tls: the cluster's own certificate authority issues the certificate")
	}
	if c.APITLSCert+c.APITLSKey != "" {
		v.add("--api-tls auto", "cannot be used with --api-tls-cert: keep one of them")
	}
}
