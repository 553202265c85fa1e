package transport

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	// MaxNewcomer is how many bytes a newcomer may send, and what it is answered.
	MaxNewcomer = 64 << 10
	// NewcomerTimeout bounds the whole visit.
	NewcomerTimeout = 10 * time.Second

	// newcomerProtocol is what a node without a certificate asks for in its
	// handshake (ALPN). The connection carries one question and its answer, and
	// leads to nothing else.
	newcomerProtocol = "belfry-newcomer/1"

	answerOK, answerError byte = 0, 1
)

// Newcomer answers the one question of a caller who has no certificate. Errors are
// as those of a Handler.
type Newcomer func(ctx context.Context, question []byte) (answer []byte, err error)

// withNewcomers has a server take those who ask for newcomerProtocol without a
// certificate.
func withNewcomers(server *tls.Config) {
	open := &tls.Config{
		Certificates: server.Certificates, NextProtos: []string{newcomerProtocol}, ClientAuth: tls.NoClientCert, MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
	}
	server.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SupportedProtos, newcomerProtocol) {
			return open, nil
		}
		return nil, nil //nolint:nilnil // says to go on with server
	}
}

// isNewcomer reports whether a connection is of one.
//
// INV transport-newcomer-asks-only: a connection without a certificate reaches Options.Newcomer and
// nothing else.
func isNewcomer(c *tls.Conn) bool { return c.ConnectionState().NegotiatedProtocol == newcomerProtocol }

// receive answers a newcomer.
func (t *Transport) receive(c net.Conn) {
	ctx, cancel := context.WithTimeout(t.ctx, NewcomerTimeout)
	defer cancel()
	question, err := readFrame(c) // within HandshakeTimeout
	if err != nil {
		t.log.Debug("refused a newcomer", "remote", c.RemoteAddr().String(), "err", err)
		return
	}
	kind := answerOK
	answer, err := t.o.Newcomer(ctx, question)
	if err != nil {
		e, ok := errors.AsType[*model.Error](err)
		if !ok {
			t.log.Error("cannot serve the request of a joining node", "err", err)
			e = model.Errorf(model.CodeInternal, "internal error")
		}
		t.log.Warn("refused a newcomer", "remote", c.RemoteAddr().String(), "reason", e.Message)
		if answer, err = json.Marshal(e); err != nil { // strings and ints always encode
			panic(err)
		}
		kind = answerError
	}
	_ = c.SetDeadline(time.Now().Add(HandshakeTimeout))
	if _, err := c.Write(append([]byte{kind}, frame(answer)...)); err != nil {
		t.log.Warn("the response did not reach a joining node", "remote", c.RemoteAddr().String(), "err", err)
	}
}

func frame(b []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...) //nolint:gosec // far below
}

func readFrame(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > MaxNewcomer {
		return nil, fmt.Errorf("%d bytes are over the limit of %d", n, MaxNewcomer)
	}
	b := make([]byte, n)
	_, err := io.ReadFull(r, b)
	return b, err
}

// ErrStranger marks errors of AskPinned that say why nothing was asked: the node at the
// address is none of the authority, or cannot be known as one.
var ErrStranger = errors.New("not a node of the cluster")

// AskPinned asks the node at a peer address, for a node without a certificate.
// Nothing is sent to a node whose certificate is not of the authority that pin
// names, which is the SHA-256 of its certificate. Errors: what Newcomer returned,
// CodeConflict when another try there cannot help, CodeUnavailable.
func AskPinned(ctx context.Context, network Network, addr string, pin [sha256.Size]byte, question []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, NewcomerTimeout+HandshakeTimeout)
	defer cancel()
	dialCtx, cancelDial := context.WithTimeout(ctx, DialTimeout)
	defer cancelDial()
	raw, err := network.Dial(dialCtx, addr)
	if err != nil {
		return nil, model.Errorf(model.CodeUnavailable, "cannot be reached: %v", err).WithCause(err)
	}
	defer func() { _ = raw.Close() }()
	end, _ := ctx.Deadline()
	if err := raw.SetDeadline(end); err != nil {
		return nil, err
	}
	c := tls.Client(raw, &tls.Config{
		NextProtos: []string{newcomerProtocol}, MinVersion: tls.VersionTLS13,
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection does it: only the hash of the authority is known
		VerifyConnection:   func(s tls.ConnectionState) error { return verifyPinned(s, pin, time.Now()) },
	})
	if err := c.HandshakeContext(ctx); err != nil {
		if e, ok := errors.AsType[*model.Error](err); ok {
			return nil, e.WithCause(ErrStranger)
		}
		return nil, model.Errorf(model.CodeUnavailable, "the TLS handshake failed: %v", err).WithCause(err)
	}
	if _, err = c.Write(frame(question)); err != nil {
		return nil, model.Errorf(model.CodeUnavailable, "the connection was lost: %v", err).WithCause(err)
	}
	var kind [1]byte
	_, err = io.ReadFull(c, kind[:])
	var answer []byte
	if err == nil {
		answer, err = readFrame(c)
	}
	if err != nil {
		return nil, model.Errorf(model.CodeUnavailable, "the response was lost: %v", err).WithCause(err)
	}
	if kind[0] == answerOK {
		return answer, nil
	}
	e := new(model.Error)
	if err := json.Unmarshal(answer, e); err != nil || e.Code == "" {
		return nil, model.Errorf(model.CodeUnavailable, "the response cannot be read")
	}
	return nil, e
}

// verifyPinned checks that a node is of the authority.
func verifyPinned(s tls.ConnectionState, pin [sha256.Size]byte, now time.Time) error {
	if s.NegotiatedProtocol != newcomerProtocol {
		return model.Errorf(model.CodeConflict, "the node at this address does not accept join tokens: it runs an older version of belfry, or uses --peer-tls-cert")
	}
	i := slices.IndexFunc(s.PeerCertificates, func(c *x509.Certificate) bool { return sha256.Sum256(c.Raw) == pin })
	if i < 0 {
		return model.Errorf(model.CodeConflict, "the join token is for a different cluster than the node at this address: run \"belfry cluster token\" on the cluster that you want to join")
	}
	leaf, ca := s.PeerCertificates[0], s.PeerCertificates[i]
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	_, err := leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
	if e, ok := errors.AsType[x509.CertificateInvalidError](err); ok && e.Reason == x509.Expired {
		return model.Errorf(model.CodeConflict, "the certificate of the node at this address is valid from %s to %s, but the clock of this machine shows %s: set the clock",
			leaf.NotBefore.UTC().Format(time.RFC3339), leaf.NotAfter.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	if err != nil {
		return model.Errorf(model.CodeConflict, "the certificate of the node at this address was not issued by the certificate authority in the join token: %v", err)
	}
	return nil
}
