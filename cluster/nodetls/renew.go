package nodetls

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// renewalInterval is how often a node checks whether its certificate is due.
	renewalInterval = time.Minute
	// storeRetry is the time between two tries to store the CA.
	storeRetry = 200 * time.Millisecond
)

// Renewer renews the certificate of a node with --auto-tls. Every node has the CA and the
// master key, so it needs no other node for that, even if its certificate has expired.
type Renewer struct {
	Settings     Settings
	Store        Store
	Sealer       Sealer
	Certificates *Certificates
	Now          func() time.Time // the cluster's time
	Logger       hclog.Logger
}

// issueIfDue writes a new certificate if the current one is unreadable, is old, lacks a name or is from another CA.
func (r Renewer) issueIfDue(now time.Time) (renewed bool, err error) {
	stored, err := r.Store.Authority()
	if model.CodeOf(err) == model.CodeNotFound { // not replicated to this node yet
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if own, err := r.Settings.PeerTLS().Read(); err != nil {
		r.Logger.Warn("the certificate files of this node cannot be read, so it issues new ones", "error", err)
	} else {
		leaf := own.Certificate.Leaf
		ofCluster := slices.ContainsFunc(own.Authorities, func(c *x509.Certificate) bool {
			return string(c.Raw) == string(stored.Certificate) && leaf.CheckSignatureFrom(c) == nil
		})
		named := !slices.ContainsFunc(r.Settings.configuredHosts(), func(name string) bool { return leaf.VerifyHostname(name) != nil })
		if ofCluster && named && now.Before(leaf.NotBefore.Add(RenewAfter)) && now.After(leaf.NotBefore) {
			return false, nil
		}
	}
	a, err := openCA(r.Store, r.Sealer)
	if err != nil {
		return false, err
	}
	return true, autoFiles{r.Settings}.issue(a, now)
}

// RenewAtStart renews the certificate, if it is due, before Load reads it. A
// failed renewal is only logged if the old certificate may still work.
func (r Renewer) RenewAtStart() error {
	_, err := r.issueIfDue(r.Now())
	if err == nil {
		return nil
	}
	if _, unreadable := r.Settings.PeerTLS().Read(); unreadable != nil {
		return fmt.Errorf("--auto-tls: replace the unreadable certificate of this node: %w", err)
	}
	r.Logger.Error("cannot renew the certificate of this node", "error", err)
	return nil
}

// Renew renews the certificate of a running node, if it is due, and logs the result.
func (r Renewer) Renew(ctx context.Context) {
	renewed, err := r.issueIfDue(r.Now())
	if renewed && err == nil {
		if err = r.Certificates.reloadPeers(ctx); err == nil && r.Settings.APICert == r.Settings.OwnCertificate {
			err = r.Certificates.reloadAPI(ctx)
		}
		r.Logger.Info("the cluster has issued a new certificate to this node")
	}
	if err != nil {
		r.Logger.Error("cannot renew the certificate of this node", "error", err)
	}
}

// Run calls Renew until ctx ends.
func (r Renewer) Run(ctx context.Context) error {
	return job.Every(ctx, renewalInterval, func() error {
		r.Renew(ctx)
		return nil
	})
}

// StoreCA stores the CA in the cluster, encrypted, if this node has created it. A cluster
// that was restored from a backup keeps the one it has. catchUp makes the local state current.
func (r Renewer) StoreCA(ctx context.Context, w Writer, catchUp func(context.Context) error) error {
	f := autoFiles{r.Settings}
	if !f.has(caKeyFile) {
		return nil
	}
	err := catchUp(ctx)
	if err == nil {
		// A proposal may be lost with a leader, or be applied without a response.
		err = job.Retry(ctx, storeRetry, func(ctx context.Context) error {
			if _, err := r.Store.Authority(); model.CodeOf(err) != model.CodeNotFound {
				return err
			}
			return f.proposeCA(ctx, w)
		})
	}
	if err == nil {
		err = os.Remove(f.path(caKeyFile))
	}
	if err != nil {
		return fmt.Errorf("store the CA in the cluster: %w; if its nodes have certificates from a different CA, start this node with such a certificate and without --auto-tls", err)
	}
	return nil
}

func (f autoFiles) proposeCA(ctx context.Context, w Writer) error {
	own, err := f.PeerTLS().Read()
	if err != nil {
		return err
	}
	b, err := os.ReadFile(f.path(caKeyFile))
	if err != nil {
		return err
	}
	block, _ := pem.Decode(b)
	if block == nil {
		return fmt.Errorf("%s contains no key", f.path(caKeyFile))
	}
	ca := own.Authorities[0]
	return w.SetAuthority(ctx, job.System, model.Authority{ID: ca.SerialNumber.Text(16), Certificate: ca.Raw}, model.NewSecret(string(block.Bytes)))
}
