// Package nodetls loads, checks and reloads the certificates that a node presents. With
// --auto-tls it also is the cluster's certificate authority: it issues and renews the nodes'
// certificates, and implements both sides of joining with a token.
//
// See DESIGN.md.
package nodetls

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/cluster/transport"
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
	Settings Settings
	// UseForPeers passes reloaded credentials to the peer port.
	UseForPeers func(*transport.Credentials)
	Reloader    *job.Reloader
	Logger      hclog.Logger
	Registerer  prometheus.Registerer
}

// Certificates are those that a node presents to its peers and to API clients. They
// can be replaced while it runs: open connections stay, new ones see the new certificate.
type Certificates struct {
	settings Settings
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
	c := &Certificates{settings: o.Settings, log: o.Logger, usePeers: o.UseForPeers}
	if t := c.settings.PeerTLS(); t != nil {
		o.Reloader.Add("peer certificate", c.reloadPeers, t.CertFile, t.KeyFile, t.CAFile)
	}
	if c.settings.APICert != "" {
		o.Reloader.Add("API certificate", c.reloadAPI, c.settings.APICert, c.settings.APIKey)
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
	if t := c.settings.PeerTLS(); t != nil {
		p, err := t.Read()
		if err != nil && c.settings.AutoTLS {
			return autoFiles{c.settings}.notReplaced(err)
		}
		if err != nil {
			return fmt.Errorf("--peer-tls-cert: %w", err)
		}
		c.forPeers.Store(p)
	}
	if c.settings.APICert != "" {
		pair, err := transport.ReadKeyPair(c.settings.APICert, c.settings.APIKey)
		if err != nil {
			return fmt.Errorf("--api-tls-cert: %w", err)
		}
		c.forAPI.Store(&pair)
	}
	return nil
}

// ForAPI returns the current certificate of the API.
func (c *Certificates) ForAPI() *tls.Certificate { return c.forAPI.Load() }

// Health reports on every certificate in use.
func (c *Certificates) Health() []Health {
	var out []Health
	if peers := c.forPeers.Load(); peers != nil {
		out = checkPeer(peers, c.settings.peerHost(), time.Now())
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
	next, err := c.settings.PeerTLS().Read()
	if err != nil {
		return err
	}
	if err := newProblems(checkPeer(c.forPeers.Load(), c.settings.peerHost(), time.Now()), checkPeer(next, c.settings.peerHost(), time.Now())); err != nil {
		return err
	}
	c.usePeers(next)
	c.forPeers.Store(next)
	c.logProblems()
	return nil
}

// reloadAPI loads new files for the API.
func (c *Certificates) reloadAPI(context.Context) error {
	next, err := transport.ReadKeyPair(c.settings.APICert, c.settings.APIKey)
	if err != nil {
		return err
	}
	if err := newProblems([]Health{checkAPI(c.forAPI.Load(), time.Now())}, []Health{checkAPI(&next, time.Now())}); err != nil {
		return err
	}
	c.forAPI.Store(&next)
	c.logProblems()
	return nil
}

// newProblems returns the problems of next, if old has none.
func newProblems(old, next []Health) error {
	problem := func(h Health) bool { return h.Problem != "" }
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
