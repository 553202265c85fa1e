package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// maxTestDuration bounds a connection test, so that it ends before its caller gives up.
const maxTestDuration = 20 * time.Second

var errTestTooLong = temporary(ErrorTimeout, "timeout: no response after "+maxTestDuration.String(), hintTimeout)

// ConnectionTest is the outcome of TestConnection. FailReasons and Hint are in
// words for the owner of the webhook. With Success, Hint is what to know nevertheless.
type ConnectionTest struct {
	Success     bool
	FailReasons []string
	Hint        string
}

func testFailed(reason, hint string) ConnectionTest {
	return ConnectionTest{FailReasons: []string{reason}, Hint: hint}
}

// The hints of a connection test.
const (
	hintGuard    = "Use a public address, or ask the operator to allow this network and port."
	hintURL      = "Use an absolute http or https URL without a username or fragment."
	hintScheme   = "Use an https URL. Client certificates are sent in the TLS handshake."
	hintName     = "Check the host name and its DNS records."
	hintRefused  = "Check that the webhook is running and listens on this port."
	hintTimeout  = "Check that firewalls allow connections to this port and that connectTimeout is long enough."
	hintLate     = "Configure the server to request client certificates in the TLS handshake, not per path (IIS: \"Negotiate Client Certificate\" on the binding), or limit the endpoint to TLS 1.2 (enabledSSLProtocols)."
	hintUsable   = "Get a certificate for client authentication (extendedKeyUsage clientAuth, keyUsage digitalSignature), and upload it with valid intermediate certificates."
	hintBehind   = "Check that the application behind the server is running."
	hintNewCert  = "Upload a new certificate with a different ID and select it in the endpoint's settings."
	hintUnknown  = "Configure the server to trust the CA that issued this client certificate, and upload the certificate with its intermediates."
	hintRejected = "Check which client certificates the server accepts. Its log shows why it rejected this one."
	hintMissing  = "The server requires a client certificate. Select one, and check its key type and key usage."
	hintServer   = "Configure the server to send its full certificate chain, issued by a CA that this service trusts."
	hintIssuer   = "Configure the server to send its full certificate chain. If it uses a private CA, add the CA certificate to the endpoint's caCertificates, or ask the operator to add it with --webhook-ca."
	hintNames    = "Get a server certificate that lists the host name in subjectAltName. The common name is ignored."
	hintHost     = "Use the host name that the server's certificate was issued for."
	hintDates    = "Renew the server's certificate."
	hintVersion  = "Enable TLS 1.2 or TLS 1.3 on the server, and enable the same version in the endpoint's settings."
	hintNoTLS    = "This port does not use TLS. Check the port, or use an http URL for an unencrypted connection."
	hintClosed   = "The server closed the connection. Check its log."
	hintOther    = "Check the server's log."
)

// What a connection test says when it succeeds.
const (
	noteUnasked = "The server did not request the client certificate. Enable mutual TLS on the server to verify it."
	noteAlike   = "The server returns the same response for an unknown certificate."
	noteStatus  = "The server returned %d for the test request, which has no event and no credentials. Send a test event to check whether it accepts events."
)

// TestConnection says whether a delivery to d would get through to the application. It
// connects as Send does, and sends a request that is no event and has no credentials but
// the client certificate.
//
// INV webhook-test-agrees: the receiver decides. What is wrong with a certificate explains
// a refusal, and is none by itself.
func (s *Sender) TestConnection(ctx context.Context, d *Destination) ConnectionTest {
	p, f := s.plan(d)
	switch {
	case f == nil:
	case f.hint != "" || f == errClosed || d == nil:
		return testFailed(f.text, f.hint)
	case f.class == ClassAuth && !strings.HasPrefix(strings.ToLower(d.URL), "https:"):
		return testFailed("the URL begins with http://: a client certificate requires TLS", hintScheme)
	case f.class == ClassAuth:
		return testFailed(f.text, hintNewCert)
	default:
		return testFailed(f.text, hintVersion)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, maxTestDuration, errTestTooLong)
	defer cancel()
	t := trial{probe: probe{s, p, s.userAgent(d)}}
	if d.Certificate != nil {
		t.chain = chainOf(d.Certificate)
	}
	t.got = t.probe.send(ctx)
	return t.verdict(ctx)
}

// trial is a connection test whose request has been made.
type trial struct {
	probe probe
	chain chain // empty: there is no client certificate
	got   reply
}

func (t trial) verdict(ctx context.Context) ConnectionTest {
	got := t.got
	if got.unasked && t.wantedLate(ctx) {
		return testFailed(errAskedLate.text, hintLate)
	}
	if got.failure != nil {
		return t.unanswered(ctx)
	}
	answered := fmt.Sprintf("the server returned %d", got.status)
	if got.namesRefusal() {
		return t.refused(answered+": it does not accept the client certificate", hintRejected)
	}
	alike := got.asked && got.mayBeRefusal() && t.probe.asStranger(ctx).like(got)
	if alike && t.doubtful() {
		return t.refused(answered+", the same as for an unknown certificate", hintRejected)
	}
	// These do not depend on method and credentials. A profile may take them for success.
	if t.probe.plan.rules.judge(got.answer, time.Now()).ErrorClass == ErrorStatus {
		switch got.status {
		case http.StatusMovedPermanently, http.StatusPermanentRedirect:
			return testFailed(answered+textRedirect, "Use the URL that the server redirects to.")
		case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
			return testFailed(answered+": the connection works, but the webhook is not available", hintBehind)
		}
	}
	return ConnectionTest{Success: true, Hint: t.notes(alike)}
}

// wantedLate reports whether a receiver that did not ask for the certificate in a
// handshake of TLS 1.3 has failed the request for want of it. With TLS 1.2 it can ask.
func (t trial) wantedLate(ctx context.Context) bool {
	got := t.got
	res := Result{StatusCode: got.status}
	if got.failure != nil {
		res = got.failure.result()
	}
	if !mayWantCertificate(&res) {
		return false
	}
	if older := t.probe; older.plan.via.key.minTLS < tls.VersionTLS13 {
		older.plan.via.key.maxTLS = tls.VersionTLS12
		if other := older.send(ctx); other.asked || other.failure == nil {
			return other.asked
		}
	}
	// Apache has one page for all that it forbids itself.
	return got.status == http.StatusForbidden && bytes.Contains(got.body, []byte("You don't have permission to access"))
}

// unanswered is the verdict on a request without an answer.
func (t trial) unanswered(ctx context.Context) ConnectionTest {
	f := t.got.failure
	if f.where == ErrorReset && t.probe.plan.url.Scheme == "https" {
		// The client is done with the handshake before the receiver has judged its
		// certificate, and an alert gets lost when it crosses the request.
		switch said := t.probe.listen(ctx); {
		case said == nil:
		case said.where == ErrorReset && t.got.asked:
			return t.refused("TLS: the server closed the connection after receiving the client certificate", hintRejected)
		case said.where == ErrorTLS:
			f = said
		}
	}
	switch {
	case f == errNoAnswer:
		return testFailed(f.text, hintBehind)
	case !t.got.asked || f.where != ErrorTLS && f.where != ErrorReset:
		return testFailed(f.text, f.hint)
	case f.hint == hintUnknown, f.hint == hintNewCert:
		return t.refused(f.text, f.hint)
	}
	return t.refused(f.text, hintRejected)
}

// doubtful reports whether an answer that every certificate gets is a refusal. It may as
// well be that of an application which does not look at certificates and misses its
// credentials, so something else has to speak for it.
func (t trial) doubtful() bool {
	got := t.got
	return len(t.chain.flaws(time.Now())) > 0 || t.chain.foreignTo(got.authorities) || got.mentionsCertificate() ||
		got.status == http.StatusForbidden && len(got.authorities) == 0
}

// refused adds to a refusal what may be its cause.
func (t trial) refused(reason, hint string) ConnectionTest {
	res := testFailed(reason, hint)
	switch flaws := t.chain.flaws(time.Now()); {
	case len(flaws) > 0:
		res.FailReasons, res.Hint = append(res.FailReasons, flaws...), hintUsable
	case t.chain.foreignTo(t.got.authorities):
		res.FailReasons, res.Hint = append(res.FailReasons, "the certificate chain does not lead to any CA that the server accepts"), hintUnknown
	}
	return res
}

// notes are what to know of a test that has succeeded.
func (t trial) notes(alike bool) string {
	var notes []string
	if len(t.chain) > 0 && !t.got.asked {
		notes = append(notes, noteUnasked)
	}
	switch status := t.got.status; {
	case alike:
		notes = append(notes, fmt.Sprintf(noteStatus, status), noteAlike)
	case status >= http.StatusMultipleChoices && status != http.StatusMethodNotAllowed && status != http.StatusNotImplemented:
		notes = append(notes, fmt.Sprintf(noteStatus, status))
	}
	if flaws := t.chain.flaws(time.Now()); len(flaws) > 0 {
		notes = append(notes, "A stricter server would reject the certificate: "+strings.Join(flaws, "; ")+".")
	}
	return strings.Join(notes, " ")
}
