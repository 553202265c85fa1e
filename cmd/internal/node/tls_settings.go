package node

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cluster/transport"
	"example.com/belfry/config"
	"example.com/belfry/fsm/seal"
)

// tlsSettings returns the settings that concern the node's certificates.
func tlsSettings(c config.Config) nodetls.Settings {
	return nodetls.Settings{
		NodeID: c.NodeID, DataDir: c.DataDir,
		PeerAddress: cmp.Or(c.PeerAdvertise, c.PeerAddr), APIAddress: cmp.Or(c.APIAdvertise, c.APIAddr),
		Addresses: []string{c.APIAdvertise, c.APIAddr, c.PeerAdvertise, c.PeerAddr},
		PeerCert:  c.PeerTLSCert, PeerKey: c.PeerTLSKey, PeerCA: c.PeerTLSCA, APICert: c.APITLSCert, APIKey: c.APITLSKey,
		AutoTLS: c.AutoTLS, Bootstrap: c.Bootstrap, JoinToken: c.JoinToken, OwnCertificate: c.OwnCertificate(),
		MasterKeyFile: cmp.Or(c.MasterKeyFile, filepath.Join(c.DataDir, seal.RingFile)),
	}
}

// prepareTLS gives a node with --auto-tls or --join-token a certificate. It returns the
// configuration with the settings that follow from that.
func prepareTLS(ctx context.Context, c config.Config, log hclog.Logger) (config.Config, error) {
	if c.JoinToken.IsZero() && !c.AutoTLS {
		return c, nil
	}
	c.AutoTLS = true
	if c.APITLS == "auto" {
		c.APITLSCert, c.APITLSKey = c.OwnCertificate(), c.OwnCertificate()
	}
	s := tlsSettings(c)
	members, joined, err := nodetls.Prepare(ctx, s, func(ring []byte) error { return saveMasterKeys(s.MasterKeyFile, ring) }, log)
	if joined {
		c.Bootstrap, c.Join = false, slices.Concat(members, c.Join)
	}
	return c, err
}

// saveMasterKeys writes the master keys that a node has received for its join token. An existing
// file must have all keys of the cluster: no key is ever overwritten.
func saveMasterKeys(path string, text []byte) error {
	ring, err := seal.ParseRing(text)
	if err != nil {
		return fmt.Errorf("the master keys of the cluster: %w", err)
	}
	err = seal.WriteRing(path, ring)
	if !errors.Is(err, fs.ErrExist) {
		return err
	}
	own, err := seal.LoadRing(path)
	if err != nil {
		return fmt.Errorf("is valid, but the master key file of this node cannot be used: %w", err)
	}
	for _, k := range ring.Keys() {
		if !slices.Contains(own.Keys(), k) {
			return fmt.Errorf("is valid, but the master key file %s does not match the cluster: move it aside, keep it, and restart the node, which then receives the cluster's keys", path)
		}
	}
	return nil
}

// trustedCAs returns the CAs that verify the servers that a node calls: the system's and those in
// a file. Without a file it returns nil, which means the system's alone.
func trustedCAs(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	own, err := transport.ReadCertificates(file)
	if err != nil {
		return nil, err
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		return nil, fmt.Errorf("cannot read the system's CA certificates: %w", err)
	}
	for _, c := range own {
		pool.AddCert(c)
	}
	return pool, nil
}
