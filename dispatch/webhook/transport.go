package webhook

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"net"
	"net/http"
	"sync"
	"time"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/fsm/model"
)

const (
	// maxHeaderBytes bounds the status line and headers of an answer.
	maxHeaderBytes = 32 << 10
	// maxIdle bounds the connections that a transport keeps for later, idleTimeout
	// how long. One host may have all: with fewer than it gets requests at a time,
	// connections would be closed and dialled all the time.
	maxIdle     = 1024
	idleTimeout = 90 * time.Second
	// sessionCacheSize is how many TLS sessions a transport can resume.
	sessionCacheSize = 256
	// pingAfter and pingTimeout find dead HTTP/2 connections.
	pingAfter   = 15 * time.Second
	pingTimeout = 5 * time.Second
)

// transportKey is what requests on one connection have in common.
//
// INV webhook-connection-per-identity: a connection is shared only by requests with the same TLS
// identity, the same authorities and the same range of versions.
type transportKey struct {
	certificate    string // empty: none
	authorities    string // of the destination; empty: none
	minTLS, maxTLS uint16
	connect        time.Duration
	http1          bool // HTTP/2 is not offered
	single         bool // each request has a new connection
	second         bool // see pools
}

// certificateKey never takes two certificates for one, also when nobody named
// them.
func certificateKey(d *Destination) string {
	switch {
	case d.Certificate == nil:
		return ""
	case d.CertificateKey != "":
		return "key:" + d.CertificateKey
	}
	sum := sha256.New()
	for _, der := range d.Certificate.Certificate {
		sum.Write(der)
	}
	return "sha256:" + hex.EncodeToString(sum.Sum(nil))
}

// route leads the requests of one TLS identity to their receivers.
type route struct {
	transports  *transports
	key         transportKey
	certificate *tls.Certificate
	authorities *Authorities
	user        user
	// witness is that of a connection test, whose transports are not kept: a connection
	// or a session of a delivery would not show the certificate again. nil: none.
	witness *witness
}

func (r route) transport(http1, single, second bool) *http.Transport {
	key := r.key
	key.http1, key.single, key.second = http1, single, second
	if r.witness == nil {
		return r.transports.find(key, r)
	}
	cfg := tlsConfig(key, r.certificate, r.authorities.join(r.transports.authorities()))
	r.witness.attend(cfg)
	rt := r.transports.make(key, cfg)
	r.witness.made = append(r.witness.made, rt)
	return rt
}

// transports keeps the transports that were used last.
type transports struct {
	dialer *dialer

	mu    sync.Mutex
	roots *x509.CertPool
	items cache.LRU[transportKey, *transportItem]
}

type transportItem struct {
	rt   *http.Transport
	user user
	used time.Time
}

func (t *transports) get(key transportKey, cert *tls.Certificate, d *Destination) route {
	key.authorities = d.Authorities.id()
	return route{transports: t, key: key, certificate: cert, authorities: d.Authorities, user: user{d.Account, model.EntityProfile, d.ProfileID}}
}

// find returns the transport of key. What it pushes out finishes its requests
// and closes its connections.
func (t *transports) find(key transportKey, r route) *http.Transport {
	now := time.Now()
	t.mu.Lock()
	if it, ok := t.items.Get(key); ok {
		it.user, it.used = r.user, now
		t.mu.Unlock()
		return it.rt
	}
	it := &transportItem{t.make(key, tlsConfig(key, r.certificate, r.authorities.join(t.roots))), r.user, now}
	_, oldest, _ := t.items.GetOldest()
	evicted := t.items.Add(key, it)
	t.mu.Unlock()
	if evicted { // not in a callback: closing a connection may block, and mu is held there
		oldest.rt.CloseIdleConnections()
	}
	return it.rt
}

func (t *transports) size() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.items.Len()
}

func (t *transports) authorities() *x509.CertPool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.roots
}

// trust has new connections verified by roots. Requests under way finish on those
// that they have.
func (t *transports) trust(roots *x509.CertPool) {
	t.mu.Lock()
	t.roots = roots
	t.mu.Unlock()
	t.close()
}

func (t *transports) close() { t.drop(func(transportKey, *transportItem) bool { return true }) }

// drop removes some transports, which finish their requests and close their connections.
func (t *transports) drop(which func(transportKey, *transportItem) bool) {
	t.mu.Lock()
	var all []*http.Transport
	t.items.RemoveFunc(func(key transportKey, it *transportItem) bool {
		drop := which(key, it)
		if drop {
			all = append(all, it.rt)
		}
		return drop
	})
	t.mu.Unlock()
	for _, rt := range all {
		rt.CloseIdleConnections()
	}
}

func (t *transports) make(key transportKey, cfg *tls.Config) *http.Transport {
	bounded := func(ctx context.Context) (context.Context, context.CancelFunc) {
		return context.WithTimeoutCause(ctx, key.connect, errConnectTimeout)
	}
	return &http.Transport{
		// INV webhook-no-redirect-no-proxy: no proxy of the environment; the guard would see the
		// proxy's address instead of the receiver's. The operator's proxy is the dialer's business.
		Proxy: nil,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			ctx, cancel := bounded(ctx)
			defer cancel()
			c, err := t.dialer.connect(ctx, address)
			if err != nil {
				return nil, err
			}
			return c, nil
		},
		// One deadline for the connection and the handshake, which net/http's
		// own handshake would not share.
		DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			ctx, cancel := bounded(ctx)
			defer cancel()
			c, err := t.dialer.connectTLS(ctx, address, cfg)
			if err != nil {
				return nil, err
			}
			return c, nil
		},
		DisableKeepAlives:      key.single,
		ForceAttemptHTTP2:      !key.http1, // a dial function of one's own turns it off
		DisableCompression:     true,       // the body regex sees what was sent, and nothing grows
		MaxResponseHeaderBytes: maxHeaderBytes,
		MaxIdleConns:           maxIdle,
		MaxIdleConnsPerHost:    maxIdle,
		IdleConnTimeout:        idleTimeout,
		HTTP2:                  &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
	}
}

// tlsConfig is the TLS set-up of deliveries, token requests and connection tests. It
// always verifies the receiver.
//
// The client certificate is not given as Certificates: crypto/tls would send
// none, silently, where the receiver's list of authorities does not name its
// issuer (INV webhook-complete-or-unsent).
func tlsConfig(key transportKey, cert *tls.Certificate, roots *x509.CertPool) *tls.Config {
	cfg := &tls.Config{
		MinVersion: max(key.minTLS, tls.VersionTLS12),
		MaxVersion: key.maxTLS,
		RootCAs:    roots,
		NextProtos: []string{"h2", "http/1.1"},
		// Servers such as IIS ask for a client certificate when they have seen the path
		// of a request. With TLS 1.2 they do so by another handshake.
		Renegotiation:      tls.RenegotiateFreelyAsClient,
		ClientSessionCache: tls.NewLRUClientSessionCache(sessionCacheSize),
	}
	if key.http1 {
		cfg.NextProtos = []string{"http/1.1"}
	}
	if cert != nil {
		cfg.GetClientCertificate = func(info *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return presented(cert, info.AcceptableCAs, time.Now()), nil
		}
	}
	return cfg
}
