package nodetls

import (
	"context"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/datafile"
)

// The files in the directory of Settings.OwnCertificate.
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
type autoFiles struct{ Settings }

func (f autoFiles) path(name string) string { return filepath.Join(f.ownDir(), name) }

func (f autoFiles) has(name string) bool { return !missing(f.path(name)) }

// missing reports whether a file certainly does not exist.
func missing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// Prepare makes sure that a node with AutoTLS has a certificate: its existing one, one in exchange
// for the token, or one from a new CA. If a cluster has accepted a token of the node, now or at an
// earlier start, Prepare returns the peer addresses through which the node joins it.
//
// saveMasterKeys stores the master keys that the node receives for its token. Its errors continue
// a sentence that begins with "--join-token".
func Prepare(ctx context.Context, s Settings, saveMasterKeys func(ring []byte) error, log hclog.Logger) (members []string, joined bool, err error) {
	if err := os.MkdirAll(s.ownDir(), 0o700); err != nil {
		return nil, false, fmt.Errorf("--data-dir: %w", err)
	}
	f := autoFiles{s}
	if err := f.certify(ctx, saveMasterKeys, log); err != nil || !f.has(membersFile) {
		return nil, false, err
	}
	b, err := os.ReadFile(f.path(membersFile))
	if err != nil {
		return nil, false, fmt.Errorf("read the addresses of the cluster: %w", err)
	}
	return strings.Fields(string(b)), true, nil
}

func (f autoFiles) certify(ctx context.Context, saveMasterKeys func([]byte) error, log hclog.Logger) error {
	switch certified := !missing(f.OwnCertificate); {
	case certified && f.belongsToCluster():
		if f.tokenOfOtherCluster() {
			log.Warn("--join-token is ignored, because this node belongs to a different cluster: to move the node, stop it, move its data directory aside and start it with the token. " +
				"Keep that directory: it may hold the only master key and data of its present cluster")
		}
	case !f.JoinToken.IsZero():
		if err := f.enroll(ctx, saveMasterKeys, log); err != nil {
			return fmt.Errorf("--join-token %w", err)
		}
	case certified:
	case f.Bootstrap:
		if err := f.createCA(time.Now()); err != nil {
			return fmt.Errorf("create the cluster's CA: %w", err)
		}
	case !f.has(caFile) && !f.founded(): // otherwise it had one, which Renewer replaces
		return errNoCertificate
	}
	return nil
}

// belongsToCluster reports whether the certificate is from a cluster that this node belongs
// to or may join. A node that lost its disk and was started with --bootstrap has created
// a CA that no cluster uses.
func (f autoFiles) belongsToCluster() bool {
	return f.has(membersFile) || !f.has(caKeyFile) || f.founded()
}

func (f autoFiles) founded() bool { return !missing(filepath.Join(f.DataDir, "founded")) }

// notReplaced adds the remedy to an error about certificate files that Renewer could not replace.
func (f autoFiles) notReplaced(err error) error {
	switch {
	case missing(f.MasterKeyFile):
		return fmt.Errorf("--auto-tls: %w; to issue a new certificate, the node needs the master key file %s: put it back, or %s", err, f.MasterKeyFile, datafile.AdviceDamaged)
	case missing(f.OwnCertificate):
		return errNoCertificate
	}
	return fmt.Errorf("--auto-tls: %w", datafile.Suspect(err))
}

// tokenOfOtherCluster is false for a missing or malformed token.
func (f autoFiles) tokenOfOtherCluster() bool {
	t, err := ParseToken(f.JoinToken)
	own, readErr := f.PeerTLS().Read()
	return err == nil && readErr == nil && pin(own.Authorities[0].Raw) != t.Authority
}

// createCA creates a CA and issues the first certificate.
func (f autoFiles) createCA(now time.Time) error {
	a, err := NewAuthority(now)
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
func (f autoFiles) issue(a *Authority, now time.Time) error {
	key, err := NewKey()
	if err != nil {
		return err
	}
	request, err := NewRequest(f.NodeID, f.allHosts(), key)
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
	return datafile.Write(f.OwnCertificate, slices.Concat(encodePEM("PRIVATE KEY", der), encodePEM("CERTIFICATE", cert), encodePEM("CERTIFICATE", ca)))
}

func encodePEM(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
