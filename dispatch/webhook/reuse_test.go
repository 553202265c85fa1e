package webhook

import (
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// mirror responds with all that tells one request from another. By its path it may also
// respond before it has read the body, or close the connection.
func mirror(w http.ResponseWriter, r *http.Request) {
	body, seen := make([]byte, 8), r.Header.Get(headerID)
	io.ReadFull(r.Body, body)
	for name := range r.Header {
		if own, ok := strings.CutPrefix(name, "X-Own-"); ok {
			seen += " " + own
		}
	}
	switch r.URL.Path {
	case "/early":
	case "/close":
		w.Header().Set("Connection", "close")
	default:
		io.Copy(io.Discard, r.Body)
	}
	fmt.Fprintf(w, "%s %s", seen, body)
}

// Headers, watches and h1Clients pass from one request to the next, and take nothing along.
func TestSend_reuse(t *testing.T) {
	t.Parallel()
	var hosts []*httptest.Server
	roots := x509.NewCertPool()
	for i := range 12 {
		host := httptest.NewUnstartedServer(http.HandlerFunc(mirror))
		host.EnableHTTP2 = i%4 == 1
		if i%4 == 0 {
			host.Start()
		} else {
			host.StartTLS()
			roots.AddCert(host.Certificate())
		}
		t.Cleanup(host.Close)
		hosts = append(hosts, host)
	}
	s := newSender(t, newMemory(t), local, func(o *SenderOptions) { o.RootCAs = roots })
	var all sync.WaitGroup
	var released atomic.Int32
	for sender := range 8 {
		all.Go(func() {
			for i := range 100 {
				id, path, size := fmt.Sprintf("%04d%04d", sender, i), [...]string{"/", "/", "/", "/close", "/early"}[i%5], 1
				if i%25 == 4 {
					size = 64 << 10
				}
				d := &Destination{URL: hosts[(sender+i)%len(hosts)].URL + path, Headers: map[string]string{"X-Own-" + id: "1"}}
				r := &Request{Destination: d, WebhookID: id, Body: []byte(strings.Repeat(id, size))}
				r.Permit = func() bool { return r.WebhookID != "" }
				res := s.Send(t.Context(), r)
				if res.Released { // for the race detector
					released.Add(1)
					copy(r.Body, make([]byte, len(r.Body)))
					*r = Request{}
				}
				if res.Class != ClassOK || string(res.Body) != id+" "+id+" "+id {
					t.Errorf("%s to %s: %s %q %s", id, path, res.Class, res.Body, res.Error)
				}
			}
		})
	}
	all.Wait()
	if released.Load() < 8*100/2 {
		t.Errorf("only %d requests were released", released.Load())
	}
}

// Over real sockets, idle connections have no goroutines, and are used again.
//
//nolint:paralleltest // it counts the goroutines of the process
func TestConnections_parked(t *testing.T) {
	if !canPeek {
		t.Skip("connections are parked only on Linux")
	}
	const hosts = 20
	readers := func() int {
		stacks := make([]byte, 8<<20)
		return strings.Count(string(stacks[:runtime.Stack(stacks, true)]), "connpool.(*h1Client).Read")
	}
	roots, before := x509.NewCertPool(), readers()
	var all []*Destination
	for range hosts {
		host := httptest.NewTLSServer(http.HandlerFunc(mirror))
		t.Cleanup(host.Close)
		roots.AddCert(host.Certificate())
		all = append(all, &Destination{URL: host.URL})
	}
	s := newSender(t, newMemory(t), local, func(o *SenderOptions) { o.RootCAs = roots })
	for _, d := range all {
		wantClass(t, send(t, s, d), ClassOK)
	}
	if n := readers(); n == 0 || n > before+1 {
		t.Errorf("%d goroutines read %d idle connections", n-before, hosts)
	}
	for _, d := range all {
		if res := send(t, s, d); res.Class != ClassOK || !res.Timing.Reused {
			t.Errorf("%+v", res)
		}
	}
}
