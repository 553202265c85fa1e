package webhook

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"net/http"
	"os"
	"regexp"
	"slices"
	"sync/atomic"
	"time"
)

// testRead is how long a connection test listens for what a receiver says to a handshake.
const testRead = time.Second

// certRequestRecorder records a receiver's request for a client certificate during the handshakes of one
// HTTP request.
type certRequestRecorder struct {
	request atomic.Pointer[tls.CertificateRequestInfo] // nil: it has not asked
}

func (w *certRequestRecorder) install(cfg *tls.Config) {
	cfg.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	if show := cfg.GetClientCertificate; show != nil {
		cfg.GetClientCertificate = func(info *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			w.request.Store(info)
			return show(info)
		}
	}
}

// probe makes the requests of a connection test, each over a connection of its own.
type probe struct {
	sender    *Sender
	plan      plan
	userAgent string
}

// reply is what came of a probe's request.
type reply struct {
	answer
	failure     *failure // nil: there is an answer
	asked       bool     // for the client certificate
	authorities [][]byte // the names that it came with, in DER
}

// send asks with OPTIONS: some receivers take a GET for an event, and the answer to HEAD
// lacks the page that says why a certificate is refused.
//
// INV webhook-test-sends-nothing: the request has no body, no credentials, no signature and no
// header of the profile.
func (p probe) send(ctx context.Context) reply {
	to, via := p.plan.url, p.plan.via
	via.certRequests = &certRequestRecorder{}
	req := to.post.WithContext(ctx)
	req.Method = http.MethodOptions
	var r reply
	r.answer, r.failure = p.sender.exchange(ctx, via, &outgoing{
		url: &target{URL: to.URL, origin: to.origin, post: req}, header: http.Header{"User-Agent": {p.userAgent}}, gap: p.plan.gap, alone: true,
	})
	if info := via.certRequests.request.Load(); info != nil {
		r.asked, r.authorities = true, info.AcceptableCAs
	}
	return r
}

// listen shakes hands, sends nothing, and returns how the receiver ends the connection;
// nil: it waits for a request.
func (p probe) listen(ctx context.Context) *failure {
	from := &source{route: p.plan.via, dialer: p.sender.dialer, to: p.plan.url}
	from.certRequests, from.key.http1 = &certRequestRecorder{}, true
	dialed, err := from.Dial(ctx, nil, nil)
	if err != nil {
		return describe(ctx, err, connecting)
	}
	c := dialed.Conn
	defer func() { _ = c.Close() }()
	if err = c.SetReadDeadline(time.Now().Add(testRead)); err == nil {
		_, err = c.Read(make([]byte, 1))
	}
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	return describe(ctx, err, waiting)
}

// asStranger sends the request with a self-signed certificate, to learn how the receiver
// refuses. Without any certificate it would pass where one is optional.
func (p probe) asStranger(ctx context.Context) reply {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	var der []byte
	if err == nil {
		now := time.Now()
		t := &x509.Certificate{
			Subject: pkix.Name{CommonName: "belfry connection test"}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
			KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		}
		der, err = x509.CreateCertificate(rand.Reader, t, t, key.Public(), key)
	}
	if err != nil {
		return reply{failure: failed(ClassTemporary, "the test certificate could not be created")}
	}
	p.plan.via.certificate = &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
	return p.send(ctx)
}

// The statuses with which nginx refuses a certificate and misses one. It sends them as 400
// unless it is configured otherwise.
const (
	statusCertificateError    = 495
	statusCertificateRequired = 496
)

var (
	// refusalPage finds nginx's pages for those statuses.
	refusalPage = regexp.MustCompile(`>\s*(400 )?(The SSL certificate error|No required SSL certificate was sent)\s*<`)
	// certificateWord finds a certificate in a text.
	certificateWord = regexp.MustCompile(`(?i)certificate|\bcert\b|_cert|mtls|mutual tls`)
	// variablePart finds what differs between equal answers: ids and times.
	variablePart = regexp.MustCompile(`[\w.:+=/-]*\d[\w.:+=/-]*`)
)

// namesRefusal reports whether the answer says itself that the certificate is refused.
func (r reply) namesRefusal() bool {
	return r.status == statusCertificateError || r.status == statusCertificateRequired || r.status >= http.StatusBadRequest && refusalPage.Match(r.body)
}

// mayBeRefusal reports whether servers are set up to refuse certificates like this.
func (r reply) mayBeRefusal() bool {
	if r.status == http.StatusUnauthorized && r.header.Get("WWW-Authenticate") != "" {
		return r.mentionsCertificate() // else it asks for the credentials that a delivery has
	}
	return slices.Contains([]int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusFound, http.StatusSeeOther}, r.status)
}

func (r reply) mentionsCertificate() bool { return certificateWord.Match(r.body) }

// like reports whether two requests were answered in the same way.
func (r reply) like(o reply) bool {
	if r.failure != nil || r.status != o.status || r.namesRefusal() != o.namesRefusal() {
		return false
	}
	if r.mentionsCertificate() && o.mentionsCertificate() {
		return true // each with its own reason
	}
	return slices.Equal(variablePart.ReplaceAll(r.body, nil), variablePart.ReplaceAll(o.body, nil))
}
