package egress

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// scripted is a connection to a proxy that has said everything already.
type scripted struct {
	net.Conn
	in  *strings.Reader
	out bytes.Buffer
}

func (s *scripted) Read(p []byte) (int, error)  { return s.in.Read(p) }
func (s *scripted) Write(p []byte) (int, error) { return s.out.Write(p) }

const (
	signedIn = "\x05\x02\x01\x00"
	bound    = "\x00\x01\x7f\x00\x00\x01\x00\x50"
)

func TestTunnel_responses(t *testing.T) {
	t.Parallel()
	head := func(size int) string {
		const start, end = "HTTP/1.1 200 OK\r\nX: ", "\r\n\r\n"
		return start + strings.Repeat("x", size-len(start+end)) + end
	}
	for _, tt := range []struct {
		protocol protocol
		response string
		want     any // nil, a Kind, the reason of an outage, or an error
	}{
		{connect{}, "HTTP/1.0 200 Connection established\n\n", nil},
		{connect{}, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", nil},
		{connect{}, head(maxHead), nil},
		{connect{}, head(maxHead + 1), reasonProtocol},
		{connect{}, "SSH-2.0-OpenSSH\r\n", reasonProtocol},
		{connect{}, "Hello\r\n\r\n", reasonProtocol},
		{connect{}, "HTTP/1.1 200 OK\r\n", io.EOF},
		{connect{}, "HTTP/1.1 407 Proxy Authentication Required\r\n\r\n", reasonCredentials},
		{connect{}, "HTTP/1.0 401 Unauthorized\r\n\r\n", reasonCredentials},
		{connect{}, "HTTP/1.0 403 Access denied\r\n\r\n", reasonClient},
		{connect{}, "HTTP/1.1 429 Too Many Requests\r\n\r\n", Rejected},
		{connect{}, strings.Repeat("HTTP/1.1 103 Early Hints\r\nLink: </>\r\n\r\n", maxInterim) + "HTTP/1.1 200 OK\r\n\r\n", nil},
		{connect{}, strings.Repeat("HTTP/1.1 100 Continue\r\n\r\n", maxInterim+1) + "HTTP/1.1 200 OK\r\n\r\n", reasonProtocol},
		{connect{}, "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 302 Found\r\n\r\n", Denied},
		{connect{}, "HTTP/1.1 101 Switching Protocols\r\n\r\n", Rejected},
		{connect{}, "HTTP/1.1 405 Not Allowed\r\n\r\n", Unwelcome},
		{connect{}, "HTTP/1.1 429 Too Many Requests\r\nRetry-After: 1\r\n\r\n", Overloaded},
		{connect{}, "HTTP/1.1 503 No\r\nRetry-After: Fri, 31 Dec 1999 23:59:59 GMT\r\n\r\n", Overloaded},
		{connect{}, "HTTP/1.1 503 No\r\nRetry-After: 1\r\nX-Squid-Error: ERR_CONNECT_FAIL 113\r\n\r\n", Unreachable},
		{connect{}, "HTTP/1.1 403 Access violation\r\n\r\n", Denied},
		{connect{}, "HTTP/1.1 407 Request rejected by proxy\r\n\r\n", Denied},
		{connect{}, "HTTP/1.1 500 Unable to connect\r\n\r\n", Unreachable},
		{connect{}, "HTTP/1.1 503 No\r\nX-Squid-Error: ERR_CONNECT_FAIL 111\r\n\r\n", Refused},
		{connect{}, "HTTP/1.1 504 Gateway Timeout\r\n\r\n", TimedOut},
		{socks{}, signedIn + "\x05\x00" + bound, nil},
		{socks{}, "\x05\x00\x05\x00\x00\x03\x02ab\x00\x50", nil},
		{socks{}, "\x05\x00\x05\x00\x00\x04" + strings.Repeat("\x00", 18), nil},
		{socks{}, "\x05\x00\x05\x00\x00\x09\x00", reasonProtocol},
		{socks{}, "HTTP/1.1 400", reasonProtocol},
		{socks{}, "\x05\xff", reasonCredentials},
		{socks{}, "\x05\x02\x01\x01", reasonCredentials},
		{socks{}, signedIn, io.EOF},
		{socks{}, signedIn + "\x05\x01" + bound, Unreachable},
		{socks{}, signedIn + "\x05\x02" + bound, Denied},
		{socks{}, signedIn + "\x05\x05" + bound, Refused},
		{socks{}, signedIn + "\x05\x06" + bound, TimedOut},
		{socks{}, signedIn + "\x05\x07" + bound, Unwelcome},
	} {
		banner := ""
		if tt.want == nil {
			banner = "220 the destination speaks first"
		}
		c := &scripted{in: strings.NewReader(tt.response + banner)}
		err := tt.protocol.tunnel(c, model.NewSecret("u:p"), "hook.test", 443)
		var got any = err
		if o, ok := errors.AsType[*OutageError](err); ok {
			got = o.Reason
		} else if r, ok := errors.AsType[*RefusalError](err); ok && r.about != "" {
			got = r.about
		} else if ok {
			got = r.Kind
		}
		if got != tt.want || err == nil && c.in.Len() != len(banner) {
			t.Errorf("%.60q: %v, want %v; %d bytes are left", tt.response, got, tt.want, c.in.Len())
		}
	}
}

func TestTunnel_requests(t *testing.T) {
	t.Parallel()
	const hello = "\x05\x02\x00\x02" + "\x01\x01u\x03p:q" + "\x05\x01\x00"
	for _, tt := range []struct {
		protocol   protocol
		host, want string
	}{
		{connect{}, "::1", "CONNECT [::1]:443 HTTP/1.1\r\nHost: [::1]:443\r\nProxy-Authorization: Basic dTpwOnE=\r\n\r\n"},
		{socks{}, "127.0.0.1", hello + "\x01\x7f\x00\x00\x01\x01\xbb"},
		{socks{}, "::1", hello + "\x04" + strings.Repeat("\x00", 15) + "\x01\x01\xbb"},
		{socks{}, "hook.test", hello + "\x03\x09hook.test\x01\xbb"},
	} {
		c := &scripted{in: strings.NewReader(signedIn)}
		if err := tt.protocol.tunnel(c, model.NewSecret("u:p:q"), tt.host, 443); err == nil || c.out.String() != tt.want {
			t.Errorf("sent %q (%v), want %q", c.out.String(), err, tt.want)
		}
	}
}

// Whatever a proxy says, the error does not repeat it.
func FuzzTunnel(f *testing.F) {
	f.Add("HTTP/1.1 418 canary\r\nX-Squid-Error: canary\r\n\r\n")
	f.Add("HTTP/1.1 200 OK\r\ncanary\r\n\r\n")
	f.Add(signedIn + "\x05\x00" + bound)
	f.Fuzz(func(t *testing.T, response string) {
		for _, p := range []protocol{connect{}, socks{}} {
			err := p.tunnel(&scripted{in: strings.NewReader(response)}, model.NewSecret("u:canary"), "hook.test", 443)
			if err != nil && strings.Contains(err.Error(), "canary") {
				t.Error(err)
			}
		}
	})
}

// An outage is found and ended without deliveries, at a bounded cost in probes, trials and lines.
func TestHealth_outage(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		go func() { _ = w.Run(t.Context()) }()
		to := Destination{Account: "a", Host: "a", Port: 443}
		admitted := func() (n int) {
			for range 100 {
				if w.health.admit(to, w.health.trials.Allow) == nil {
					n++
				}
			}
			return n
		}
		pass(idleProbe - time.Second)
		if w.probes != 1 || admitted() != 100 {
			t.Errorf("%d probes of a proxy that works", w.probes)
		}
		began := time.Now()
		w.with(func() { w.frozen = true })
		pass(time.Second + probeTimeout)
		if w.Outage() == nil || w.Closed(to) || admitted() != trialBurst || !w.Closed(to) {
			t.Fatal("the outage was not found, or tunnels are not limited")
		}
		pass(trialSpacing)
		if admitted() != 1 {
			t.Error("want one trial")
		}
		pass(5*logPause - time.Second)
		w.with(func() { w.frozen = false })
		pass(probeTimeout + downProbe)
		if w.Outage() != nil {
			t.Fatal("the outage has not ended")
		}
		if !w.Verify(began, false) || w.Verify(time.Now(), false) {
			t.Error("the outage explains exactly the requests that began before its end")
		}
		if lines := strings.Count(w.log.String(), "\n"); lines < 5 || lines > 7 {
			t.Errorf("log:\n%s", w.log.String())
		}

		// Neither a probe nor a denial shows that credentials are accepted.
		w.reply("*", password)
		w.reply("denied", "403 Forbidden")
		w.reply("gone", "502 Bad Gateway")
		w.want("a", pending, true)
		w.want("denied", attempt, true)
		pass(2 * idleProbe)
		if w.Outage() == nil || w.Verify(time.Now(), false) {
			t.Errorf("outage %v", w.Outage())
		}
		w.want("gone", attempt, false)
	})
}
