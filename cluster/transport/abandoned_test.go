package transport

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"syscall"
	"testing"

	"example.com/belfry/fsm/model"
)

// INV transport-abandoned-stays-unsent. Loopback loses nothing, so the test looks for the reset
// that a kernel sends when it discards a connection's data.
func TestCall_abandoned(t *testing.T) {
	t.Parallel()
	for name, files := range map[string]*TLS{"plain": nil, "TLS": newAuthority(t).tls(t, "node", loopback)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBook()
			caller := b.open(t, "caller", with(files))
			ctx, abandon := context.WithCancel(t.Context())
			defer abandon()
			ended := make(chan error, 1)
			b.set("silent", rude(t, func(raw net.Conn) {
				c := raw
				if files != nil {
					c = tls.Server(raw, caller.tls.Load().server)
				}
				_, _, _, prefixErr := readPrefix(c)
				if _, err := http.ReadRequest(bufio.NewReader(c)); prefixErr != nil || err != nil {
					t.Errorf("no call arrived: %v", errors.Join(prefixErr, err))
				}
				abandon()
				_, err := io.Copy(io.Discard, raw)
				ended <- err
			}))
			_, err := caller.Call(ctx, "silent", "echo", []byte("x"))
			if model.CodeOf(err) != model.CodeUnknownOutcome {
				t.Fatalf("got %v, want an unknown outcome", err)
			}
			if err := <-ended; !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("the connection ended with %v, want a reset", err)
			}
		})
	}
}
