package webhook

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
)

// rawReceiver answers each request on a real socket with what reply writes, over
// TLS unless that is nil. reply returns false when the connection is over.
func rawReceiver(tb testing.TB, over *tls.Config, reply func(c net.Conn, req *http.Request, nth int) bool) (url string, arrived func() map[string]int) {
	tb.Helper()
	l, err := (&net.ListenConfig{}).Listen(tb.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	var mu sync.Mutex
	ids, open := map[string]int{}, map[net.Conn]bool{}
	var wait sync.WaitGroup
	serve := func(c net.Conn) {
		defer func() {
			_ = c.Close()
			mu.Lock()
			delete(open, c)
			mu.Unlock()
		}()
		if over != nil {
			c = tls.Server(c, over)
			defer c.Close()
		}
		br := bufio.NewReader(c)
		for n := 1; ; n++ {
			req, err := http.ReadRequest(br)
			if err != nil {
				return
			}
			if req.URL.Path != "/early" {
				if _, err := io.Copy(io.Discard, req.Body); err != nil {
					return
				}
			}
			mu.Lock()
			ids[req.Header.Get("Webhook-Id")]++
			mu.Unlock()
			if !reply(c, req, n) {
				return
			}
		}
	}
	wait.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			open[c] = true
			mu.Unlock()
			wait.Go(func() { serve(c) })
		}
	})
	tb.Cleanup(func() {
		_ = l.Close()
		mu.Lock()
		for c := range open {
			_ = c.Close()
		}
		mu.Unlock()
		wait.Wait()
	})
	scheme := "http://"
	if over != nil {
		scheme = "https://"
	}
	return scheme + l.Addr().String(), func() map[string]int {
		mu.Lock()
		defer mu.Unlock()
		return ids
	}
}

func tcpOf(c net.Conn) *net.TCPConn {
	if tc, ok := c.(*tls.Conn); ok {
		c = tc.NetConn()
	}
	return c.(*net.TCPConn)
}

// Receivers end connections in many ways, and answer in more than the standard
// knows. None of it fails a request that they took.
//
//test:long
func TestExchange_manners(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	cert := ca.Server(t, "127.0.0.1")
	const ok = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
	say := func(text string, more bool) func(net.Conn, *http.Request, int) bool {
		return func(c net.Conn, _ *http.Request, _ int) bool {
			_, err := io.WriteString(c, text)
			return err == nil && more
		}
	}
	for _, tt := range []struct {
		name   string
		reply  func(net.Conn, *http.Request, int) bool
		path   string
		body   int
		status int
		// repeated: a few requests may arrive twice.
		repeated bool
	}{
		{name: "keeps the connection", reply: say(ok, true)},
		{name: "closes and says so", reply: say("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nok", false)},
		{name: "closes", reply: say(ok, false)},
		{name: "closes after some", reply: func(c net.Conn, _ *http.Request, n int) bool {
			_, err := io.WriteString(c, ok)
			return err == nil && n < 5
		}},
		{name: "resets", reply: func(c net.Conn, _ *http.Request, _ int) bool {
			_, _ = io.WriteString(c, ok)
			time.Sleep(time.Millisecond)
			_ = tcpOf(c).SetLinger(0)
			return false
		}},
		{name: "closes one half", reply: func(c net.Conn, _ *http.Request, _ int) bool {
			_, _ = io.WriteString(c, ok)
			return tcpOf(c).CloseWrite() == nil
		}, repeated: true},
		{name: "sends more", reply: say(ok+`{"left":"over"}`, true), repeated: true},
		{name: "sends more later", reply: func(c net.Conn, _ *http.Request, _ int) bool {
			_, _ = io.WriteString(c, ok)
			_, err := io.WriteString(c, `{"left":"over"}`)
			return err == nil
		}, repeated: true},
		{name: "answers twice", reply: say(ok+"HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n", true), repeated: true},
		{name: "204 with a body", reply: say("HTTP/1.1 204 No Content\r\n\r\nok", true), status: 204, repeated: true},
		{name: "204 with a length and a body", reply: say("HTTP/1.1 204 No Content\r\nContent-Length: 2\r\n\r\nok", true), status: 204, repeated: true},
		{name: "204 in chunks", reply: say("HTTP/1.1 204 No Content\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", true), status: 204, repeated: true},
		{name: "HTTP/1.0 without a length", reply: say("HTTP/1.0 200 OK\r\n\r\nok", false)},
		{name: "HTTP/1.0 that keeps", reply: say("HTTP/1.0 200 OK\r\nConnection: keep-alive\r\nContent-Length: 2\r\n\r\nok", true)},
		{name: "chunks with a trailer", reply: say("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nTrailer: X-Sum\r\n\r\n2\r\nok\r\n0\r\nX-Sum: 1\r\n\r\n", true)},
		{name: "continue", reply: say("HTTP/1.1 100 Continue\r\n\r\n"+ok, true)},
		{name: "early hints", reply: say("HTTP/1.1 103 Early Hints\r\nLink: </x>\r\n\r\n"+ok, true)},
		{
			name: "refuses before it has read", path: "/early", body: 4 << 20, status: 413,
			reply: say("HTTP/1.1 413 Too Large\r\nConnection: close\r\nContent-Length: 2\r\n\r\nno", false),
		},
		{
			name: "refuses before it has read, without a word about the connection", path: "/early", body: 4 << 20, status: 413,
			reply: say("HTTP/1.1 413 Too Large\r\nContent-Length: 2\r\n\r\nno", false),
		},
	} {
		for _, over := range []*tls.Config{nil, {Certificates: []tls.Certificate{cert}}} {
			t.Run(fmt.Sprintf("%s, tls=%t", tt.name, over != nil), func(t *testing.T) {
				t.Parallel()
				url, arrived := rawReceiver(t, over, tt.reply)
				s := newSender(t, nil, local, trust(ca))
				workers, each := 8, 25
				if tt.body > 0 {
					each = 4
				}
				var wait sync.WaitGroup
				for w := range workers {
					wait.Go(func() {
						for i := range each {
							req := request(&Destination{URL: url + tt.path, ConnectTimeout: 10 * time.Second, ReadTimeout: 10 * time.Second})
							req.WebhookID = strings.Repeat("x", w+1) + strings.Repeat("y", i)
							if tt.body > 0 {
								req.Body = bytes.Repeat([]byte(" "), tt.body)
							}
							want := tt.status
							if want == 0 {
								want = 200
							}
							if res := s.Send(t.Context(), req); res.StatusCode != want || (res.Class == ClassOK) != (want < 300) {
								t.Errorf("%+v", res)
							}
						}
					})
				}
				wait.Wait()
				ids := arrived()
				twice := 0
				for _, n := range ids {
					twice += n - 1
				}
				if len(ids) != workers*each || twice > 0 && !tt.repeated {
					t.Errorf("%d requests arrived, want %d; %d of them again", len(ids), workers*each, twice)
				}
				t.Logf("%d repeated; %+v", twice, s.quirks.byOrigin.Values())
			})
		}
	}
}
