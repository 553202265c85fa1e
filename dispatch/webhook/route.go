package webhook

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"net/netip"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/webhook/internal/connpool"
	"example.com/belfry/dispatch/webhook/internal/egress"
	"example.com/belfry/fsm/model"
)

const (
	// maxHeaderBytes bounds the status line and headers of an answer.
	maxHeaderBytes = 32 << 10
	// lookUpTimeout is how long a request waits for the lookup of a name that has connections.
	lookUpTimeout = 2 * time.Second
)

// transportKey is what requests on one connection have in common.
//
// INV webhook-connection-per-identity: a connection or a TLS session is shared only by requests
// with the same TLS identity, the same authorities and the same range of versions.
type transportKey struct {
	origin         string
	certificate    string // empty: none
	authorities    string // of the destination; empty: none
	minTLS, maxTLS uint16
	connect        time.Duration
	http1          bool // HTTP/2 is not offered
}

// private reports whether it has something of a profile; the others serve everybody.
func (k transportKey) private() bool { return k.certificate != "" || k.authorities != "" }

type pooledConn = connpool.Conn[transportKey, user]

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
	key         transportKey
	certificate *tls.Certificate
	authorities *Authorities
	user        user
	owner       string // of its HTTP/1 connections
	// certRequests is set only for a connection test. That resumes no TLS session, because a resumed
	// handshake would not send the client certificate again.
	certRequests *certRequestRecorder
}

func newRoute(key transportKey, cert *tls.Certificate, d *Destination) route {
	key.authorities = d.Authorities.id()
	return route{key: key, certificate: cert, authorities: d.Authorities, owner: cmp.Or(d.Owner, d.Account), user: user{d.Account, model.EntityProfile, d.ProfileID}}
}

// source is a route to one receiver, from which the pool gets connections.
type source struct {
	route

	dialer  *dialer
	to      *target
	proxied atomic.Bool                         // a tunnel was asked for
	refusal atomic.Pointer[egress.RefusalError] // why the dial has failed, if the proxy has said so
	began   atomic.Pointer[time.Time]           // to connect
	conn    atomic.Pointer[meteredConn]
}

// request asks the pool for a connection from s.
func (s *source) request() connpool.Request[transportKey, user] {
	return connpool.Request[transportKey, user]{Key: s.key, Owner: s.owner, Server: s.key.origin, User: s.user, Source: s}
}

// Dial implements connpool.Source.
func (s *source) Dial(ctx context.Context, sessions tls.ClientSessionCache, wanted func() bool) (connpool.Dialed, error) {
	if s.to.Scheme != "https" {
		raw, err := s.connect(ctx, wanted)
		if err != nil {
			return connpool.Dialed{}, err
		}
		return raw.dialed(raw), nil
	}
	cfg := tlsConfig(s.key, s.certificate, s.dialer.trusted(s.authorities))
	cfg.ClientSessionCache = sessions
	if s.certRequests != nil {
		s.certRequests.install(cfg)
	}
	return s.connectTLS(ctx, cfg, wanted)
}

// Resolve implements connpool.Source.
func (s *source) Resolve(ctx context.Context) []netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, lookUpTimeout)
	defer cancel()
	addrs, _ := s.dialer.resolve(ctx, s.to.Hostname())
	return addrs
}

// SilentSince implements connpool.Source.
func (s *source) SilentSince() time.Time {
	if began, c := s.began.Load(), s.conn.Load(); began != nil && (c == nil || c.received.Load() == 0) {
		return *began
	}
	return time.Time{}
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
		Renegotiation: tls.RenegotiateFreelyAsClient,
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
