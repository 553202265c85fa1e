package webhook

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// lingering responds with raw, and then leaves the connection open for an hour.
func lingering(raw string) func(*SenderOptions) {
	return func(o *SenderOptions) {
		o.DialContext = func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go func() {
				defer func() { _ = server.Close() }()
				_ = server.SetDeadline(time.Now().Add(time.Hour))
				if req, err := http.ReadRequest(bufio.NewReader(server)); err == nil {
					_, _ = io.Copy(io.Discard, req.Body)
					_, _ = io.WriteString(server, raw)
					_, _ = io.Copy(io.Discard, server)
				}
			}()
			return client, nil
		}
	}
}

// INV webhook-bounded-attempt: an attempt ends with its response, although the receiver keeps the connection.
func TestSend_connectionLeftOpen(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		raw    string
		class  Class
		status int
	}{
		"switches protocols": {"HTTP/1.1 101 Switching Protocols\r\nUpgrade: x\r\nConnection: Upgrade\r\n\r\n", ClassTemporary, 101},
		"long trailer":       {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\nServer-Timing: " + strings.Repeat("x", 2<<10) + "\r\n\r\n", ClassOK, 200},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				r := newMemory(t)
				d := destination(r)
				d.ResponseBodyRegex = "ok"
				res := send(t, newSender(t, r, lingering(tt.raw)), d)
				if res.Class != tt.class || res.StatusCode != tt.status || res.Duration > 0 {
					t.Errorf("got %q, %d, %q after %s", res.Class, res.StatusCode, res.Error, res.Duration)
				}
			})
		})
	}
}
