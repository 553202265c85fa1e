package bench

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func startFleet(t *testing.T, advertise string, f Fleet, root *tls.Certificate) (*receiver, *http.Transport) {
	t.Helper()
	a, err := NewAuthority(f.TLS, root)
	if err != nil {
		t.Fatal(err)
	}
	r, err := listenAsFleet(t.Context(), loopback+":0", advertise, f, a)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.close)
	transport := fleetTransport(a.roots)
	t.Cleanup(transport.CloseIdleConnections)
	return r, transport
}

// Every host is an origin of its own, of the kind that is its turn, however the hosts are told apart.
func TestFleet_hosts(t *testing.T) {
	t.Parallel()
	for name, advertise := range map[string]string{"addresses": "", "ports": "https://" + loopback, "names": "https://*.bench.test"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := Fleet{Hosts: 8, TLS: []string{tlsECDSA, tlsNone}, HTTP: []string{http1, http2}, KeepAlive: []time.Duration{time.Minute}}
			want := []string{"HTTP/1.1 ECDSA", "HTTP/1.1", "HTTP/2.0 ECDSA"}
			if name == "addresses" { // an RSA key takes long to make
				f.TLS[1], want = tlsRSA, []string{"HTTP/1.1 ECDSA", "HTTP/1.1 RSA", "HTTP/2.0 ECDSA", "HTTP/2.0 RSA"}
			}
			r, transport := startFleet(t, advertise, f, nil)
			if name == "names" {
				transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
					_, port, _ := net.SplitHostPort(address)
					return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(loopback, port))
				}
			}
			tr := newTracker(0, f.Hosts, 1)
			tr.begin(0, time.Hour)
			tr.answered(0, nil)
			r.count(tr)
			origins, secure := map[string]bool{}, int64(0)
			for i, webhook := range r.hosts {
				req, _ := http.NewRequest(http.MethodPost, webhook, strings.NewReader(fmt.Sprint(numberMark, i, ",")))
				resp, err := transport.RoundTrip(req)
				if err != nil {
					t.Fatal(err)
				}
				resp.Body.Close()
				got := resp.Proto
				origins[req.URL.Host] = true
				if resp.TLS != nil {
					secure++
					if chain := resp.TLS.VerifiedChains[0]; len(chain) == 3 && chain[0].PublicKeyAlgorithm == chain[2].PublicKeyAlgorithm {
						got += " " + chain[0].PublicKeyAlgorithm.String()
					}
				}
				if got != want[i%len(want)] || resp.StatusCode != http.StatusOK {
					t.Errorf("%s: %s, %s", webhook, got, resp.Status)
				}
			}
			if len(origins) != f.Hosts || tr.round().Delivered != f.Hosts || r.handshakes.Load() != secure {
				t.Errorf("origins %v, %+v, %d handshakes", origins, tr.round(), r.handshakes.Load())
			}
		})
	}
}

// A host closes an idle connection, and the next one resumes its session. Its certificate comes from a given root.
func TestFleet_keepAlive(t *testing.T) {
	t.Parallel()
	key, _ := newKey(tlsECDSA)
	root, _ := issuer{key: key}.issue(authorityNamed("test"), key)
	f := UsualFleet(1)
	f.KeepAlive, f.Answer = []time.Duration{time.Millisecond}, 0
	r, transport := startFleet(t, "", f, &tls.Certificate{Leaf: root, PrivateKey: key})
	config := transport.TLSClientConfig
	config.RootCAs = x509.NewCertPool()
	config.RootCAs.AddCert(root)
	for range 2 {
		c, err := tls.Dial("tcp", strings.TrimPrefix(r.url, "https://"), config)
		if err != nil {
			t.Fatal(err)
		}
		c.SetDeadline(time.Now().Add(requestTimeout / 2))
		fmt.Fprint(c, "POST /fail HTTP/1.1\r\nHost: h\r\n\r\n")
		if answer, err := io.ReadAll(c); err != nil || !strings.HasPrefix(string(answer), "HTTP/1.1 503") {
			t.Errorf("%q, %v", answer, err)
		}
		c.Close()
	}
	if all, resumed := r.handshakes.Load(), r.resumed.Load(); all != 2 || resumed != 1 {
		t.Errorf("%d handshakes, %d resumed", all, resumed)
	}
	if _, err := NewAuthority(f.TLS, &tls.Certificate{Leaf: &x509.Certificate{}, PrivateKey: key}); err == nil {
		t.Error("a certificate that is no CA was taken")
	}
}

func TestNewSite(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ listen, advertise, want string }{
		{"10.0.0.9:9000", "", "10.0.0.9"},
		{":9000", "https://bench.test:443/", "bench.test"},
		{":9000", "https://*.bench.test", "h7.bench.test"},
		{":9000", "", "add --advertise"},
		{"0.0.0.0:9000", "", "add --advertise"},
		{"10.0.0.9:https", "", "port number"},
		{":9000", "https://bench.test/in", "without a path"},
	} {
		s, err := newSite(t.Context(), tt.listen, tt.advertise)
		if err == nil && s.nameOf(7) != tt.want || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%+v: %+v, %v", tt, s, err)
		}
	}
	names := map[string]bool{}
	for host := range MaxHosts {
		names[site{byAddress: true}.nameOf(host)] = true
	}
	if len(names) != MaxHosts {
		t.Errorf("%d hosts have %d addresses", MaxHosts, len(names))
	}
}

func TestFleet_shares(t *testing.T) {
	t.Parallel()
	f, paths := UsualFleet(200), map[string]int{}
	for host := range f.Hosts {
		paths[f.path(host)]++
	}
	if paths[failPath] != 6 || paths[hangPath] != 4 || f.path(0) != healthyPath {
		t.Error(paths)
	}
	const events = 100_000
	for skew, want := range map[float64][2]float64{0: {0.25, 0.25}, 1: {0.48, 0.12}} {
		hosts, got := Fleet{Hosts: 4, Skew: skew}.traffic(), [4]float64{}
		for event := range events {
			got[hosts.host(event)] += 1.0 / events
		}
		if math.Abs(got[0]-want[0]) > 0.01 || math.Abs(got[3]-want[1]) > 0.01 {
			t.Errorf("skew %v: %v", skew, got)
		}
	}
}

func TestFleet_answerTimes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := newReceiver()
		r.answer = 300 * time.Millisecond
		r.count(newTracker(0, 1, 1))
		serve := func(ctx context.Context, path string) time.Duration {
			began := time.Now()
			r.ServeHTTP(httptest.NewRecorder(), (&http.Request{URL: &url.URL{Path: path}, Body: http.NoBody}).WithContext(ctx))
			return time.Since(began)
		}
		times := make([]time.Duration, 10_000)
		for i := range times {
			times[i] = serve(t.Context(), healthyPath)
		}
		if l := latencyOf(times); math.Abs(l.P50/300-1) > 0.1 || math.Abs(l.P99/1200-1) > 0.2 {
			t.Errorf("%+v", l)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if failed, hung := serve(ctx, failPath), serve(ctx, hangPath); failed != 0 || hung != time.Hour {
			t.Errorf("failed after %s, hung for %s", failed, hung)
		}
	})
}

func TestBody_namesAccounts(t *testing.T) {
	t.Parallel()
	f := UsualFleet(2)
	b := &bench{Options: Options{Load: f.Load()}, accounts: []account{{id: "a"}, {id: "b"}}}
	var events []struct{ AccountID, EventID string }
	if err := json.Unmarshal(b.body("0", 0, 2, f.traffic()), &events); err != nil || fmt.Sprint(events) != "[{a e0} {b e1}]" {
		t.Error(events, err)
	}
}

func TestValidate_fleet(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		flag   string
		change func(*Options)
	}{
		{"", func(*Options) {}},
		{"--hosts", func(o *Options) { o.Fleet.Hosts++ }},
		{"--answer", func(o *Options) { o.Fleet.Answer++ }},
		{"--skew", func(o *Options) { o.Fleet.Skew += 0.01 }},
		{"--skew", func(o *Options) { o.Fleet.Skew = math.NaN() }},
		{"--failing-share", func(o *Options) { o.Fleet.FailingShare++ }},
		{"--hanging-share", func(o *Options) { o.Fleet.HangingShare = -1 }},
		{"--tls", func(o *Options) { o.Fleet.TLS = []string{tlsRSA, "dsa"} }},
		{"--http", func(o *Options) { o.Fleet.HTTP = nil }},
		{"--http 2", func(o *Options) { o.Fleet.TLS, o.Fleet.HTTP = []string{tlsNone}, []string{http2} }},
		{"--keep-alive", func(o *Options) { o.Fleet.KeepAlive = nil }},
		{"--accounts", func(o *Options) { o.Accounts = 1 }},
		{"--ordering", func(o *Options) { o.Ordering = "KEY" }},
		{"--confirm", func(o *Options) { o.Confirm = -1 }},
		{"", func(o *Options) { o.Fleet.Outage, o.Fleet.FailingShare, o.Fleet.OutageShare = MaxOutage, 0, 97 }},
		{"--outage must", func(o *Options) { o.Fleet.Outage = MaxOutage + 1 }},
		{"--outage-share", func(o *Options) { o.Fleet.Outage, o.Fleet.OutageShare = 1, 1 }},
		{"--highest", func(o *Options) { o.Fleet.Outage, o.Highest = 1, true }},
		{"--pull", func(o *Options) { o.Pull = true }},
	} {
		f := UsualFleet(MaxHosts)
		f.Answer, f.Skew, f.FailingShare = MaxAnswer, MaxSkew, 99-f.HangingShare
		o := Options{Load: f.Load(), Rounds: 1, Duration: 1, Patience: 1}
		tt.change(&o)
		if err := o.Validate(); (err == nil) != (tt.flag == "") || !strings.Contains(fmt.Sprint(err), tt.flag) {
			t.Errorf("%s: %v", tt.flag, err)
		}
	}
}

const (
	// A fleet's reference keeps as many connections to a host, and waits as long for a response,
	// as a profile with default settings.
	forwardConnections = 20
	forwardTimeout     = 10 * time.Second
)

func fleetTransport(roots []byte) *http.Transport {
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool(), ClientSessionCache: tls.NewLRUClientSessionCache(MaxHosts)}
	config.RootCAs.AppendCertsFromPEM(roots)
	return &http.Transport{
		MaxIdleConnsPerHost: forwardConnections, DisableCompression: true,
		TLSClientConfig: config, TLSHandshakeTimeout: forwardTimeout, ForceAttemptHTTP2: true,
	}
}
