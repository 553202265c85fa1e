package nodetls

import (
	"context"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster/authority"
	"example.com/belfry/config"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/keyring"
)

// The files in Config.OwnTLSDir, besides the node's certificate.
const (
	// caFile holds the certificate of the cluster's CA.
	caFile = "ca.pem"
	// caKeyFile holds the key of a CA that this node has created, until the cluster has stored it.
	caKeyFile = "ca.key"
	// membersFile holds the peer addresses through which this node joins the cluster that accepted its token.
	membersFile = "members"
	// joinKeyFile holds the key that this node sent with its token. If the response is
	// lost, the node may repeat the request with the same key.
	joinKeyFile = "join.key"
)

// ErrLostData stops a first node that was started with an empty disk while its cluster is running.
var ErrLostData = errors.New("this node was started to create a cluster, but a node of an existing cluster is contacting it: this node belonged to that cluster and has lost its data. " +
	"Create a token with \"belfry cluster token\" on one of the other nodes, and start this one with --join-token. If that cluster is no longer in use, stop its nodes and move this node's data directory aside")

var errNoCertificate = errors.New(`--auto-tls: this node has no certificate yet: create a token with "belfry cluster token" on a node of the cluster and start this one with --join-token. ` + datafile.AdviceNoCluster)

// autoFiles are the files of a node with --auto-tls.
type autoFiles struct{ cfg config.Config }

func (f autoFiles) path(name string) string { return filepath.Join(f.cfg.OwnTLSDir(), name) }

func (f autoFiles) has(name string) bool { return !missing(f.path(name)) }

// missing reports whether a file certainly does not exist.
func missing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// Prepare makes sure that a node with --auto-tls or --join-token has a certificate: its
// existing one, one in exchange for the token, or one from a new CA. It returns the
// configuration with the settings that follow from that.
func Prepare(ctx context.Context, c config.Config, log hclog.Logger) (config.Config, error) {
	if c.JoinToken.IsZero() && !c.AutoTLS {
		return c, nil
	}
	c.AutoTLS = true
	if c.APITLS == "auto" {
		c.APITLSCert, c.APITLSKey = c.OwnCertificate(), c.OwnCertificate()
	}
	if err := os.MkdirAll(c.OwnTLSDir(), 0o700); err != nil {
		return c, fmt.Errorf("--data-dir: %w", err)
	}
	f := autoFiles{c}
	switch certified := !missing(c.OwnCertificate()); {
	case certified && f.belongsToCluster():
		if f.tokenOfOtherCluster() {
			log.Warn("--join-token is ignored, because this node belongs to a different cluster: to move the node, stop it, move its data directory aside and start it with the token. " +
				"Keep that directory: it may hold the only master key and data of its present cluster")
		}
	case !c.JoinToken.IsZero():
		if err := f.enroll(ctx, log); err != nil {
			return c, fmt.Errorf("--join-token %w", err)
		}
	case certified:
	case c.Bootstrap:
		if err := f.createCA(time.Now()); err != nil {
			return c, fmt.Errorf("create the cluster's CA: %w", err)
		}
	case !f.has(caFile) && !f.founded(): // otherwise it had one, which Renewer replaces
		return c, errNoCertificate
	}
	if !f.has(membersFile) {
		return c, nil
	}
	b, err := os.ReadFile(f.path(membersFile))
	if err != nil {
		return c, fmt.Errorf("read the addresses of the cluster: %w", err)
	}
	c.Bootstrap, c.Join = false, slices.Concat(strings.Fields(string(b)), c.Join)
	return c, nil
}

// belongsToCluster reports whether the certificate is from a cluster that this node belongs
// to or may join. A node that lost its disk and was started with --bootstrap has created
// a CA that no cluster uses.
func (f autoFiles) belongsToCluster() bool {
	return f.has(membersFile) || !f.has(caKeyFile) || f.founded()
}

func (f autoFiles) founded() bool { return !missing(filepath.Join(f.cfg.DataDir, "founded")) }

// notReplaced adds the remedy to an error about certificate files that Renewer could not replace.
func (f autoFiles) notReplaced(err error) error {
	switch keys := keyring.Path(f.cfg); {
	case missing(keys):
		return fmt.Errorf("--auto-tls: %w; to issue a new certificate, the node needs the master key file %s: put it back, or %s", err, keys, datafile.AdviceDamaged)
	case missing(f.cfg.OwnCertificate()):
		return errNoCertificate
	}
	return fmt.Errorf("--auto-tls: %w", datafile.Suspect(err))
}

// tokenOfOtherCluster is false for a missing or malformed token.
func (f autoFiles) tokenOfOtherCluster() bool {
	t, err := authority.ParseToken(f.cfg.JoinToken)
	own, readErr := PeerTLS(f.cfg).Read()
	return err == nil && readErr == nil && authority.Pin(own.Authorities[0].Raw) != t.Authority
}

// createCA creates a CA and issues the first certificate.
func (f autoFiles) createCA(now time.Time) error {
	a, err := authority.New(now)
	if err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	if err := datafile.Write(f.path(caKeyFile), encodePEM("PRIVATE KEY", []byte(key.Reveal()))); err != nil {
		return err
	}
	return f.issue(a, now)
}

// issue issues a new certificate to this node, with a new key.
func (f autoFiles) issue(a *authority.Authority, now time.Time) error {
	key, err := authority.NewKey()
	if err != nil {
		return err
	}
	request, err := authority.Request(f.cfg.NodeID, allHosts(f.cfg), key)
	if err != nil {
		return err
	}
	cert, err := a.Issue(request, now)
	if err != nil {
		return err
	}
	return f.write(key, cert, a.Certificate.Raw)
}

// write writes the certificate with its key and CA. They share one file, so they
// always match.
func (f autoFiles) write(key *ecdsa.PrivateKey, cert, ca []byte) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	if err := datafile.Write(f.path(caFile), encodePEM("CERTIFICATE", ca)); err != nil {
		return err
	}
	return datafile.Write(f.cfg.OwnCertificate(), slices.Concat(encodePEM("PRIVATE KEY", der), encodePEM("CERTIFICATE", cert), encodePEM("CERTIFICATE", ca)))
}

func encodePEM(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

var hostPattern = regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_.-]{0,251}[A-Za-z0-9])?$`)

// configuredHosts returns the names and addresses in the settings of a node, which API
// clients may use.
func configuredHosts(c config.Config) []string {
	hosts := []string{"localhost", "127.0.0.1", "::1"}
	for _, addr := range []string{c.APIAdvertise, c.APIAddr, c.PeerAdvertise, c.PeerAddr} {
		if host, _, err := net.SplitHostPort(addr); err == nil {
			hosts = addHost(hosts, host)
		}
	}
	return hosts
}

// allHosts returns configuredHosts plus the name and addresses of the machine.
func allHosts(c config.Config) []string {
	names := configuredHosts(c)
	if host, err := os.Hostname(); err == nil {
		names = addHost(names, host)
	}
	addrs, _ := net.InterfaceAddrs() // on failure the names are enough
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok {
			names = addHost(names, n.IP.String())
		}
	}
	return names
}

// addHost adds a host if a certificate can contain it and a client can dial it.
func addHost(hosts []string, host string) []string {
	ip := net.ParseIP(host)
	if ip == nil && !hostPattern.MatchString(host) || ip != nil && (ip.IsUnspecified() || ip.IsLinkLocalUnicast()) || slices.Contains(hosts, host) || len(hosts) == authority.MaxNames {
		return hosts
	}
	return append(hosts, host)
}
