package transport

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// chained puts the authority behind a node's certificate, as newcomers need it.
func (a *authority) chained(t *testing.T, name string, c x509.Certificate) *TLS {
	t.Helper()
	files := a.tls(t, name, c)
	var all []byte
	for _, f := range []string{files.CertFile, filepath.Join(a.dir, "ca.pem")} {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, b...)
	}
	if err := os.WriteFile(files.CertFile, all, 0o600); err != nil {
		t.Fatal(err)
	}
	return files
}

// A node without a certificate gets one answer, from nodes of the authority only,
// and they hear nothing if they are of another.
func TestNewcomer(t *testing.T) {
	t.Parallel()
	ca, other := newAuthority(t), newAuthority(t)
	b := newBook()
	heard := make(chan string, 1)
	newcomers := func(o *Options) {
		o.Newcomer = func(_ context.Context, q []byte) ([]byte, error) {
			switch string(q) {
			case "refuse":
				return nil, model.Errorf(model.CodeInvalid, "not you")
			case "large":
				return bytes.Repeat([]byte("x"), MaxNewcomer), nil
			}
			heard <- string(q)
			return []byte("welcome"), nil
		}
	}
	server := b.open(t, "server", with(ca.chained(t, "server", loopback)), newcomers)
	server.Handle("echo", echo)
	old := b.open(t, "old", with(ca.chained(t, "old", loopback)))
	past := loopback
	past.NotBefore, past.NotAfter = time.Now().Add(-2*time.Hour), time.Now().Add(-time.Hour)
	expired := b.open(t, "expired", with(ca.chained(t, "expired", past)), newcomers)
	pin, wrong := sha256.Sum256(ca.cert.Raw), sha256.Sum256(other.cert.Raw)

	got, err := AskPinned(t.Context(), TCP{}, server.Addr(), pin, []byte("hello"))
	if string(got) != "welcome" || err != nil || <-heard != "hello" {
		t.Errorf("answered %q, %v", got, err)
	}
	if got, err = AskPinned(t.Context(), TCP{}, server.Addr(), pin, []byte("large")); len(got) != MaxNewcomer || err != nil {
		t.Errorf("a large answer: %d bytes, %v", len(got), err)
	}
	for name, c := range map[string]struct {
		addr     string
		pin      [sha256.Size]byte
		question string
		code     model.Code
		want     string
	}{
		"refused":         {server.Addr(), pin, "refuse", model.CodeInvalid, "not you"},
		"another cluster": {server.Addr(), wrong, "hello", model.CodeConflict, "the join token is for a different cluster"},
		"an older node":   {old.Addr(), pin, "hello", model.CodeConflict, "does not accept join tokens"},
		"the clock":       {expired.Addr(), pin, "hello", model.CodeConflict, "set the clock"},
		"nobody":          {"127.0.0.1:1", pin, "hello", model.CodeUnavailable, "cannot be reached"},
		"too much":        {server.Addr(), pin, strings.Repeat("x", MaxNewcomer+1), model.CodeUnavailable, "was lost"},
	} {
		if _, err := AskPinned(t.Context(), TCP{}, c.addr, c.pin, []byte(c.question)); model.CodeOf(err) != c.code || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if len(heard) > 0 {
		t.Errorf("a node of another cluster heard %q", <-heard)
	}
}

// INV transport-newcomer-asks-only: what a peer would send gets no further.
func TestNewcomer_noPeer(t *testing.T) {
	t.Parallel()
	ca := newAuthority(t)
	asked := make(chan struct{}, 1)
	server := newBook().open(t, "server", with(ca.chained(t, "server", loopback)), func(o *Options) {
		o.Newcomer = func(context.Context, []byte) ([]byte, error) { asked <- struct{}{}; return nil, nil }
	})
	server.Handle("echo", func(context.Context, string, []byte) ([]byte, error) {
		t.Error("a newcomer has called a method")
		return nil, nil
	})
	roots := x509.NewCertPool()
	roots.AddCert(ca.cert)
	c, err := tls.Dial("tcp", server.Addr(), &tls.Config{RootCAs: roots, NextProtos: []string{newcomerProtocol}, MinVersion: tls.VersionTLS13})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if _, err := c.Write(append([]byte{kindCall}, "POST /call/echo HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n"...)); err != nil {
		t.Fatal(err)
	}
	ends(t, c)
	if len(asked) > 0 {
		t.Error("the bytes of a call were taken for a question")
	}
}
