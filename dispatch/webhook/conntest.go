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

var errTestTooLong = temporary(ErrorTimeout, "timeout: the test has no answer after "+maxTestDuration.String(), hintTimeout)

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
	hintGuard    = "Use a public address. The operator can permit private networks and ports."
	hintURL      = "Correct the URL: absolute, http or https, without user name and fragment."
	hintScheme   = "Use an https URL: a client certificate is shown in the TLS handshake, which http does not have."
	hintName     = "Check the host name and its DNS records."
	hintRefused  = "Check that the webhook is running and listens on this port."
	hintTimeout  = "Check that firewalls let connections to this port pass, and that connectTimeout is long enough."
	hintLate     = "Let the webhook's server ask for client certificates in the TLS handshake and not for some paths only (IIS: \"Negotiate Client Certificate\" of the binding), or let the profile use TLS 1.2 only (enabledSSLProtocols)."
	hintUsable   = "Have a certificate issued for client authentication (extendedKeyUsage clientAuth, keyUsage digitalSignature), and upload it with intermediates that are valid now."
	hintBehind   = "Check that the application behind the webhook's server is running."
	hintNewCert  = "Upload a new certificate under another id and let the profile refer to it."
	hintUnknown  = "Have the webhook's server trust the authority that issued this client certificate, and upload the certificate with its intermediates."
	hintRejected = "Check which client certificates the webhook's server accepts; its log says why it refused this one."
	hintMissing  = "The server wants a client certificate that it can use: name one, and check its key type and usage."
	hintServer   = "Have the webhook's server send its whole chain, from an authority that this service trusts."
	hintIssuer   = "Have the webhook's server send its whole chain. If its authority is a private one, add its certificate to caCertificates of the profile, or have the operator add it with --webhook-ca."
	hintNames    = "Have a certificate issued for the webhook's server that has the host name as subjectAltName: the common name does not count."
	hintHost     = "Use the host name that the certificate of the webhook's server was issued for."
	hintDates    = "Renew the certificate of the webhook's server."
	hintVersion  = "Enable TLS 1.2 or TLS 1.3 at the webhook's server, and in the profile what the server offers."
	hintNoTLS    = "Check the port: it does not speak TLS. For a plain connection use an http URL."
	hintClosed   = "Look into the log of the webhook's server: it closed the connection."
	hintOther    = "Look into the log of the webhook's server."
)

// What a connection test says when it succeeds.
const (
	noteUnasked = "The server did not ask for the client certificate. To have it checked, turn mutual TLS on at the webhook's server."
	noteAlike   = "The server gives the same answer to a certificate that it cannot know."
	noteStatus  = "The test's request, which is no event and has no credentials, was answered with %d. A test event of the profile shows whether events are accepted."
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
		return testFailed("the URL begins with http://: a client certificate needs TLS", hintScheme)
	case f.class == ClassAuth:
		return testFailed(f.text, hintNewCert)
	default:
		return testFailed(f.text, hintVersion)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, maxTestDuration, errTestTooLong)
	defer cancel()
	t := trial{probe: probe{s, p}}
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
	answered := fmt.Sprintf("the receiver answered %d", got.status)
	if got.namesRefusal() {
		return t.refused(answered+": it does not accept the client certificate", hintRejected)
	}
	alike := got.asked && got.mayBeRefusal() && t.probe.asStranger(ctx).like(got)
	if alike && t.doubtful() {
		return t.refused(answered+", as it does to a certificate that it cannot know", hintRejected)
	}
	// These do not depend on method and credentials. A profile may take them for success.
	if t.probe.plan.rules.judge(got.answer, time.Now()).ErrorClass == ErrorStatus {
		switch got.status {
		case http.StatusMovedPermanently, http.StatusPermanentRedirect:
			return testFailed(answered+textRedirect, "Use the URL that the webhook has moved to.")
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
			return t.refused("TLS: the receiver closed the connection when it had seen the client certificate", hintRejected)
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
		res.FailReasons, res.Hint = append(res.FailReasons, "the chain that is sent leads to none of the authorities that the server names"), hintUnknown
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
		notes = append(notes, "A stricter server would refuse the certificate: "+strings.Join(flaws, "; ")+".")
	}
	return strings.Join(notes, " ")
}
