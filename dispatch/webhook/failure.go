package webhook

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"reflect"
	"strconv"
	"strings"
	"syscall"

	"example.com/belfry/dispatch/event"
)

// failure is why an attempt came to nothing, in words for the owner of the
// webhook.
//
// INV webhook-text-reveals-nothing: the text holds no secret, no resolved address and nothing of
// the URL or of what the receiver wrote.
type failure struct {
	class Class
	where ErrorClass
	text  string
	hint  string // for connection tests: what to do about it
}

func (f *failure) Error() string { return f.text }

func (f *failure) result() Result {
	return Result{Class: f.class, ErrorClass: f.where, Error: f.text, Unsent: f.noAttempt()}
}

// during says at which step before the request a connection failed.
func (f *failure) during(step ErrorClass) *failure {
	if f.where != ErrorConnect {
		return f
	}
	g := *f
	g.where = step
	return &g
}

// failed is a failure that is not the receiver's: of credentials, or of what
// is configured.
func failed(class Class, format string, args ...any) *failure {
	f := &failure{class: class, where: ErrorConfig, text: fmt.Sprintf(format, args...)}
	switch class {
	case ClassAuth:
		f.where = ErrorAuth
	case ClassBlocked:
		f.where = ErrorBlocked
	case ClassOK, ClassTemporary, ClassThrottled, ClassGone:
	}
	return f
}

// temporary is a failure that may pass.
func temporary(where ErrorClass, text, hint string) *failure {
	return &failure{ClassTemporary, where, text, hint}
}

// What is said about blocked destinations is the same for all of them.
const textBlocked = "destination is not permitted by the egress policy of this service"

var (
	errBlocked        = &failure{ClassBlocked, ErrorBlocked, textBlocked, hintGuard}
	errPlainHTTP      = &failure{ClassBlocked, ErrorBlocked, event.ErrPlainHTTP.Error() + ": use an https URL", "Use https for the webhook and its token endpoint."}
	errDrill          = &failure{ClassBlocked, ErrorBlocked, "this is a drill, restored from a backup for practice; nothing was sent", "Run the test in production."}
	errConnectTimeout = temporary(ErrorConnect, "timeout while connecting", hintTimeout)
	errNoAnswer       = temporary(ErrorTimeout, "timeout while waiting for a response", hintTimeout)
	errSlowAnswer     = temporary(ErrorTimeout, "timeout while reading the response", hintTimeout)
	errTooLong        = temporary(ErrorTimeout, "the attempt took too long", "")
	errDrained        = temporary(ErrorCut, "the rest of the response was discarded", "")
	errClosed         = temporary(ErrorCut, "the sender is closed", "")
	errClosedEarly    = temporary(ErrorReset, "connection closed by the server before it responded", hintClosed)
	errRefusedUnread  = temporary(ErrorReset, "the server rejected the request without reading it", hintOther)
	errCutOff         = temporary(ErrorCut, "the attempt was canceled", "")
	errAskedLate      = temporary(ErrorTLS, "TLS: the server requested the client certificate after the handshake, which is not supported with TLS 1.3", hintLate)
	errNoSocket       = temporary(ErrorCut, "the sender ran out of file descriptors", "Try again later, or ask the operator to raise the open file limit.")
)

// stage is how far a request came.
type stage int

const (
	connecting stage = iota
	waiting          // connected, nothing of the answer is there
	reading          // the answer has begun
)

// describe turns an error of the transport into words.
func describe(ctx context.Context, err error, at stage) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return f
	}
	if ctx.Err() != nil {
		if f, ok := errors.AsType[*failure](context.Cause(ctx)); ok {
			return f
		}
		return errCutOff
	}
	if at != connecting && askedLate(err) {
		return errAskedLate
	}
	if f := describeTLS(err); f != nil {
		return f
	}
	if f := describeNet(err, at); f != nil {
		return f
	}
	switch at {
	case connecting:
		return temporary(ErrorConnect, "connection failed", hintOther)
	case waiting:
		return errClosedEarly
	case reading:
	}
	return temporary(ErrorProtocol, "the response is not valid HTTP, or its headers exceed "+strconv.Itoa(maxHeaderBytes>>10)+" KiB", "")
}

func describeNet(err error, at stage) *failure {
	netErr, isNet := errors.AsType[net.Error](err)
	closed := ErrorReset
	if at == connecting {
		closed = ErrorConnect
	}
	switch {
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		return errNoSocket
	case errors.Is(err, syscall.ECONNREFUSED):
		return temporary(ErrorConnect, "connection refused", hintRefused)
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, syscall.ECONNABORTED):
		return temporary(closed, "connection reset by the server", hintClosed)
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return temporary(ErrorConnect, "the host cannot be reached", hintTimeout)
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded), isNet && netErr.Timeout():
		return [...]*failure{connecting: errConnectTimeout, waiting: errNoAnswer, reading: errSlowAnswer}[at]
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed), errors.Is(err, io.ErrClosedPipe):
		return temporary(closed, [...]string{
			connecting: "connection closed by the server",
			waiting:    "connection closed by the server before it responded",
			reading:    "connection closed by the server during the response",
		}[at], hintClosed)
	}
	return nil
}

// describeDNS says why a name has no address.
func describeDNS(err error) *failure {
	if e, ok := errors.AsType[*net.DNSError](err); ok {
		switch {
		// The resolver keeps the text only.
		case strings.Contains(e.Err, syscall.EMFILE.Error()), strings.Contains(e.Err, syscall.ENFILE.Error()):
			return errNoSocket
		case e.IsNotFound:
			return temporary(ErrorDNS, "the host name cannot be resolved: it does not exist", hintName)
		case e.IsTimeout:
			return temporary(ErrorDNS, "timeout while resolving the host name", hintName)
		}
	}
	return temporary(ErrorDNS, "the host name cannot be resolved", hintName)
}

// describeHandshake turns the error of a TLS handshake into words. What has no
// type in crypto/tls is mostly about versions and algorithms.
func describeHandshake(ctx context.Context, err error) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return f // of the connection
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return errConnectTimeout.during(ErrorTLS)
	}
	if ctx.Err() == nil && describeTLS(err) == nil {
		if f := describeNet(err, connecting); f != nil {
			return temporary(ErrorTLS, "TLS: the handshake failed: "+f.text, f.hint)
		}
		return temporary(ErrorTLS, "TLS: the handshake failed: no common TLS version or cipher, or an invalid response", hintVersion)
	}
	return describe(ctx, err, connecting).during(ErrorTLS)
}

// textUnasked is added to the failures of receivers that may want the client
// certificate too late.
const textUnasked = "; the server did not request the client certificate in the handshake, and cannot request it later with TLS 1.3"

// mayWantCertificate reports whether a receiver that misses the client certificate
// fails like this: IIS resets the connection or answers 500, others 401 or 403.
func mayWantCertificate(r *Result) bool {
	switch r.StatusCode {
	case 0:
		return r.ErrorClass == ErrorReset
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusInternalServerError:
		return r.Class != ClassOK
	}
	return false
}

// textRedirect is added to a status that redirects.
const textRedirect = ": redirects are not followed; configure the URL that it redirects to"

// textAuthority is in attempts, where nobody sees the hint.
const textAuthority = "TLS: the server certificate is signed by an unknown authority: configure the server to send the full chain, including intermediate certificates; for a private CA, add its certificate to the endpoint's caCertificates"

// describeTLS returns nil for what is no matter of TLS.
func describeTLS(err error) *failure {
	if alert, ok := remoteAlert(err); ok {
		return temporary(ErrorTLS, "TLS: the server rejected the connection: "+strings.TrimPrefix(tls.AlertError(alert).Error(), "tls: "), alertHint(alert))
	}
	if e, ok := errors.AsType[x509.HostnameError](err); ok {
		if c := e.Certificate; c != nil && len(c.DNSNames)+len(c.IPAddresses) == 0 {
			return temporary(ErrorTLS, "TLS: the server certificate has no host name in subjectAltName", hintNames)
		}
		return temporary(ErrorTLS, "TLS: the server certificate is for a different host name", hintHost)
	}
	if e, ok := errors.AsType[x509.CertificateInvalidError](err); ok && e.Reason == x509.Expired {
		return temporary(ErrorTLS, "TLS: the server certificate has expired or is not valid yet", hintDates)
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return temporary(ErrorTLS, textAuthority, hintIssuer)
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return temporary(ErrorTLS, "TLS: the server certificate is not valid", hintServer)
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return temporary(ErrorTLS, "TLS: the server does not use TLS on this port", hintNoTLS)
	}
	return nil
}

// remoteAlert returns the alert with which the peer ended the connection.
func remoteAlert(err error) (uint8, bool) { return alertOf(err, "remote error") }

// askedLate reports whether an established connection ended because the receiver
// asked for the client certificate then. crypto/tls has no word for it: it
// cannot decode the message, or does not expect one without a context.
func askedLate(err error) bool {
	const decodeError = 50
	alert, ok := alertOf(err, "local error")
	return ok && alert == decodeError || strings.Contains(err.Error(), "unexpected handshake message of type *tls.certificateRequestMsgTLS13")
}

// alertOf returns the alert that ended a connection, by who sent it. Its type is
// not exported by crypto/tls; its value is the number of the alert.
func alertOf(err error, sender string) (uint8, bool) {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok || op.Op != sender {
		return 0, false
	}
	v := reflect.ValueOf(op.Err)
	if v.Kind() != reflect.Uint8 {
		return 0, false
	}
	return uint8(v.Uint()), true //nolint:gosec // the kind is uint8
}

// alertHint says what to do about an alert of RFC 8446, section 6.2.
func alertHint(alert uint8) string {
	switch alert {
	case 42, 43, 46, 49: // bad certificate, unsupported certificate, certificate unknown, access denied
		return hintRejected
	case 44, 45: // certificate revoked, certificate expired
		return hintNewCert
	case 48: // unknown certificate authority
		return hintUnknown
	case 40, 70, 71: // handshake failure, protocol version, insufficient security
		return hintVersion
	case 112: // unrecognized name
		return hintHost
	case 116: // certificate required
		return hintMissing
	}
	return hintOther
}
