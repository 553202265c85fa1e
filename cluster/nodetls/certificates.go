// Package nodetls manages the certificates of a node: it loads, checks and reloads
// them. With --auto-tls it also creates the cluster's certificate authority, renews the
// node's certificate, and implements both sides of joining with a token.
//
// See DESIGN.md.
package nodetls

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api"
	"example.com/belfry/cluster/transport"
	"example.com/belfry/config"
	"example.com/belfry/fsm/job"
)

// The uses of certificates, as health and metrics name them.
const (
	usePeer          = "peer"
	usePeerAuthority = "peerAuthority"
	useAPI           = "api"
)

const (
	// checkInterval is how often the dates of certificates are checked, and
	// reminderInterval how often the log repeats a warning.
	checkInterval    = time.Hour
	reminderInterval = 24 * time.Hour
)

// Options configures Certificates.
type Options struct {
	Config config.Config
	// UseForPeers passes reloaded credentials to the peer port.
	UseForPeers func(*transport.Credentials)
	Reloader    *job.Reloader
	Logger      hclog.Logger
	Registerer  prometheus.Registerer
}

// Certificates are those that a node presents to its peers and to API clients. They
// can be replaced while it runs: open connections stay, new ones see the new certificate.
type Certificates struct {
	cfg      config.Config
	log      hclog.Logger
	usePeers func(*transport.Credentials)
	forPeers atomic.Pointer[transport.Credentials] // nil: plaintext
	forAPI   atomic.Pointer[tls.Certificate]

	mu     sync.Mutex
	logged map[string]time.Time // when each warning was last logged
}

// Load reads the certificates. One that others may reject is logged and is no error: a
// node with an expired certificate still serves its clients and its open connections.
func Load(o Options) (*Certificates, error) {
	c := &Certificates{cfg: o.Config, log: o.Logger, usePeers: o.UseForPeers}
	if t := PeerTLS(c.cfg); t != nil {
		o.Reloader.Add("peer certificate", c.reloadPeers, t.CertFile, t.KeyFile, t.CAFile)
	}
	if c.cfg.APITLSCert != "" {
		o.Reloader.Add("API certificate", c.reloadAPI, c.cfg.APITLSCert, c.cfg.APITLSKey)
	}
	if err := c.read(); err != nil {
		return nil, err
	}
	for _, use := range []string{usePeer, usePeerAuthority, useAPI} {
		o.Registerer.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_certificate_end_timestamp_seconds", ConstLabels: prometheus.Labels{"use": use},
			Help: "Unix time when the first certificate for this use expires; +Inf if there is none.",
		}, func() float64 { return c.firstExpiry(use) }))
	}
	return c, nil
}

// read reads the files before the listeners use them.
func (c *Certificates) read() error {
	if t := PeerTLS(c.cfg); t != nil {
		p, err := t.Read()
		if err != nil && c.cfg.AutoTLS {
			return autoFiles{c.cfg}.notReplaced(err)
		}
		if err != nil {
			return fmt.Errorf("--peer-tls-cert: %w", err)
		}
		c.forPeers.Store(p)
	}
	if c.cfg.APITLSCert != "" {
		pair, err := transport.ReadKeyPair(c.cfg.APITLSCert, c.cfg.APITLSKey)
		if err != nil {
			return fmt.Errorf("--api-tls-cert: %w", err)
		}
		c.forAPI.Store(&pair)
	}
	return nil
}

// Health reports on every certificate in use.
func (c *Certificates) Health() []api.CertificateHealth {
	var out []api.CertificateHealth
	if peers := c.forPeers.Load(); peers != nil {
		out = checkPeer(peers, peerHost(c.cfg), time.Now())
	}
	if pair := c.forAPI.Load(); pair != nil {
		out = append(out, checkAPI(pair, time.Now()))
	}
	return out
}

func (c *Certificates) firstExpiry(use string) float64 {
	first := math.Inf(1)
	for _, h := range c.Health() {
		if h.Use == use {
			first = min(first, float64(h.NotAfter.Unix()))
		}
	}
	return first
}

// Run logs certificates that expire soon or will be rejected, until ctx ends.
func (c *Certificates) Run(ctx context.Context) error {
	return job.Every(ctx, checkInterval, func() error {
		c.logProblems()
		return nil
	})
}

func (c *Certificates) logProblems() {
	now, found := time.Now(), c.Health()
	c.mu.Lock()
	defer c.mu.Unlock()
	logged := map[string]time.Time{} // drops the problems that were fixed
	for _, h := range found {
		if h.Problem == "" && !h.EndsSoon {
			continue
		}
		key := h.Use + h.Subject + h.NotAfter.String() + h.Problem
		logged[key] = c.logged[key]
		if now.Sub(logged[key]) < reminderInterval {
			continue
		}
		logged[key] = now
		if h.Problem != "" {
			c.log.Error("a certificate of this node will be rejected", "use", h.Use, "problem", h.Problem)
		} else {
			c.log.Warn("a certificate of this node expires soon: replace its file; no restart is needed", "use", h.Use, "certificate", h.Subject, "ends", formatTime(h.NotAfter))
		}
	}
	c.logged = logged
}

// reloadPeers loads new files for the peer port. It rejects files with a problem if the
// old ones have none: one step of a change came too early.
func (c *Certificates) reloadPeers(context.Context) error {
	next, err := PeerTLS(c.cfg).Read()
	if err != nil {
		return err
	}
	if err := newProblems(checkPeer(c.forPeers.Load(), peerHost(c.cfg), time.Now()), checkPeer(next, peerHost(c.cfg), time.Now())); err != nil {
		return err
	}
	c.usePeers(next)
	c.forPeers.Store(next)
	c.logProblems()
	return nil
}

// reloadAPI loads new files for the API.
func (c *Certificates) reloadAPI(context.Context) error {
	next, err := transport.ReadKeyPair(c.cfg.APITLSCert, c.cfg.APITLSKey)
	if err != nil {
		return err
	}
	if err := newProblems([]api.CertificateHealth{checkAPI(c.forAPI.Load(), time.Now())}, []api.CertificateHealth{checkAPI(&next, time.Now())}); err != nil {
		return err
	}
	c.forAPI.Store(&next)
	c.logProblems()
	return nil
}

// newProblems returns the problems of next, if old has none.
func newProblems(old, next []api.CertificateHealth) error {
	problem := func(h api.CertificateHealth) bool { return h.Problem != "" }
	if slices.ContainsFunc(old, problem) {
		return nil
	}
	var errs []error
	for _, h := range next {
		if problem(h) {
			errs = append(errs, errors.New(h.Problem))
		}
	}
	return errors.Join(errs...)
}

// WebhookCAs returns the CAs that verify webhooks: the system's and those in the file of
// --webhook-ca. Without a file it returns nil, which means the system's alone.
func WebhookCAs(file string) (*x509.CertPool, error) {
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
