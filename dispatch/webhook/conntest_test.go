package webhook

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// mutual starts a receiver on a socket that judges client certificates.
func mutual(tb testing.TB, ca *dispatchtest.CA, version uint16, change func(*tls.Config)) *dispatchtest.Receiver {
	tb.Helper()
	cfg := &tls.Config{
		Certificates: []tls.Certificate{ca.Server(tb, "127.0.0.1")},
		ClientAuth:   tls.RequireAndVerifyClientCert, ClientCAs: ca.Pool, MinVersion: version, MaxVersion: version,
	}
	change(cfg)
	return dispatchtest.New(tb, dispatchtest.Options{TLS: cfg})
}

func TestTestConnection_certificates(t *testing.T) {
	t.Parallel()
	ca, other := dispatchtest.NewCA(t), dispatchtest.NewCA(t)
	good, foreign := ca.Client(t, "acme"), other.Client(t, "acme")
	wrongUsage := ca.Issue(t, &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
	expired := ca.Issue(t, &x509.Certificate{NotBefore: time.Now().Add(-2 * time.Hour), NotAfter: time.Now().Add(-time.Hour)})
	noChange := func(*tls.Config) {}
	for _, tt := range []struct {
		name   string
		cert   *tls.Certificate
		change func(*tls.Config)
		reason string // part of it; "": success
		hint   string
	}{
		{"accepted", &good, noChange, "", ""},
		{"unknown authority", &foreign, noChange, "TLS: the server rejected the connection: unknown certificate authority", hintUnknown},
		{"usage", &wrongUsage, noChange, "TLS: the server rejected the connection: bad certificate", hintUsable},
		{"refused by a rule", &good, func(c *tls.Config) {
			c.VerifyConnection = func(tls.ConnectionState) error { return errors.New("not on the list") }
		}, "TLS: the server rejected the connection: bad certificate", hintRejected},
		{"none", nil, noChange, "TLS: the server rejected the connection: ", ""},
		{"not asked for", &good, func(c *tls.Config) { c.ClientAuth = tls.NoClientCert }, "", noteUnasked},
		{"none, not asked for", nil, func(c *tls.Config) { c.ClientAuth = tls.NoClientCert }, "", ""},
		{"expired", &expired, noChange, "the client certificate has expired", hintNewCert},
	} {
		for version, name := range map[uint16]string{tls.VersionTLS12: "TLS 1.2", tls.VersionTLS13: "TLS 1.3"} {
			t.Run(tt.name+", "+name, func(t *testing.T) {
				t.Parallel()
				r := mutual(t, ca, version, tt.change)
				s := newSender(t, r, local, trust(ca))
				d := destination(r)
				d.Certificate = tt.cert
				ct := s.TestConnection(t.Context(), d)
				if tt.reason == "" {
					if !ct.Success || len(ct.FailReasons) > 0 || ct.Hint != tt.hint {
						t.Errorf("%+v", ct)
					}
				} else if ct.Success || !strings.HasPrefix(ct.FailReasons[0], tt.reason) || ct.Hint == "" || tt.hint != "" && ct.Hint != tt.hint {
					t.Errorf("%+v, want %q and %q", ct, tt.reason, tt.hint)
				}
				// A delivery fares the same; its words may differ, since a
				// receiver that closes on an unread request can lose its alert.
				if res := send(t, s, d); (res.Class == ClassOK) != (tt.reason == "") {
					t.Errorf("delivery: %+v", res)
				}
			})
		}
	}
}

// INV webhook-test-sends-nothing: also when deliveries have a connection and a session.
func TestTestConnection_request(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	cert := ca.Client(t, "acme")
	r := mutual(t, ca, tls.VersionTLS13, func(*tls.Config) {})
	s := newSender(t, r, local, trust(ca))
	d := destination(r)
	d.URL += "?a=1"
	d.Certificate, d.Headers = &cert, map[string]string{"X-Key": "k"}
	d.Auth = &Auth{Type: model.CredentialsBasic, Username: "u", Password: model.NewSecret("p")}
	wantClass(t, send(t, s, d), ClassOK)
	if ct := s.TestConnection(t.Context(), d); !ct.Success || ct.Hint != "" {
		t.Errorf("%+v", ct)
	}
	delivery, got := r.Next(t), r.Next(t)
	if got.Method != http.MethodOptions || got.Path != "/in?a=1" || len(got.Body) > 0 || len(got.Header) != 1 || got.Header.Get("User-Agent") != DefaultUserAgent ||
		got.Conn == delivery.Conn || got.Proto != delivery.Proto || r.Unread() > 0 {
		t.Errorf("%+v", got)
	}
	d.UserAgent = "Acme/1.0"
	s.TestConnection(t.Context(), d)
	if r.Next(t).Header.Get("User-Agent") != d.UserAgent {
		t.Error("the test lacks the user agent of the profile")
	}
}

// INV webhook-test-agrees: the receiver lets every certificate through the handshake, and its
// answers tell whether it refuses one.
func TestTestConnection_answers(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	good, foreign := ca.Client(t, "acme"), (*dispatchtest.CA)(nil).Client(t, "acme")
	early := ca.Issue(t, &x509.Certificate{NotBefore: time.Now().Add(time.Hour), NotAfter: time.Now().Add(2 * time.Hour)})
	say := func(status int, body string) answerOf { return answerOf{Status: status, Body: []byte(body)} }
	nginx := say(400, "<head><title>400 The SSL certificate error</title></head>")
	basic := answerOf{Status: 401, Header: http.Header{"Www-Authenticate": {"Basic"}}}
	for name, tt := range map[string]struct {
		cert           *tls.Certificate
		ours, stranger answerOf
		regex          string
		success        bool
		says           string
	}{
		"nginx's page":               {cert: &good, ours: nginx, says: "does not accept the client certificate"},
		"495":                        {cert: &early, ours: say(495, ""), says: "is not valid before"},
		"ordinary 400":               {cert: &foreign, ours: say(400, "no certificate number"), stranger: nginx, success: true, says: "returned 400"},
		"ordinary 403":               {cert: &foreign, ours: say(403, "no token"), stranger: say(403, "go away"), success: true, says: "returned 403"},
		"ordinary 404":               {cert: &foreign, ours: say(404, ""), stranger: say(404, ""), success: true, says: "returned 404"},
		"wants credentials":          {cert: &foreign, ours: basic, stranger: basic, success: true},
		"alike, but nothing wrong":   {cert: &good, ours: say(401, ""), stranger: say(401, ""), success: true, says: noteAlike},
		"alike and foreign":          {cert: &foreign, ours: say(403, "denied, id a1"), stranger: say(403, "denied, id 22f"), says: "does not lead to any CA"},
		"alike and early":            {cert: &early, ours: say(401, ""), stranger: say(401, ""), says: "is not valid before"},
		"alike, each with a reason":  {cert: &good, ours: say(403, "certificate revoked"), stranger: say(403, "unknown certificate"), says: "the same as for an unknown certificate"},
		"accepted despite its dates": {cert: &early, success: true, says: "A stricter server"},
		"moved":                      {cert: &good, ours: say(308, ""), says: "redirects are not followed"},
		"down":                       {cert: &good, ours: say(502, ""), says: hintBehind},
		"down counts as success":     {cert: &good, ours: say(502, ""), regex: "^502$", success: true},
		"hangs up on the request":    {cert: &good, ours: answerOf{Close: true}, says: "by the server"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := mutual(t, ca, tls.VersionTLS13, func(c *tls.Config) { c.ClientAuth = tls.RequestClientCert })
			r.Script(tt.ours, tt.stranger)
			d := destination(r)
			d.Certificate, d.ResponseRegex = tt.cert, tt.regex
			ct := newSender(t, r, local, trust(ca)).TestConnection(t.Context(), d)
			if ct.Success != tt.success || !strings.Contains(strings.Join(append(ct.FailReasons, ct.Hint), " "), tt.says) {
				t.Errorf("%+v", ct)
			}
		})
	}
}

// A 403 of a receiver that has not asked is a refusal only if it asks with TLS 1.2.
func TestTestConnection_unasked(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	cert := ca.Client(t, "acme")
	for _, asks := range []bool{false, true} {
		r := mutual(t, ca, 0, func(c *tls.Config) {
			older := c.Clone()
			c.ClientAuth = tls.NoClientCert
			c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
				if asks && hello.SupportedVersions[0] == tls.VersionTLS12 {
					return older, nil
				}
				return nil, nil
			}
		})
		r.Always(answerOf{Status: 403})
		d := destination(r)
		d.Certificate = &cert
		if ct := newSender(t, r, local, trust(ca)).TestConnection(t.Context(), d); ct.Success == asks || (ct.Hint == hintLate) != asks {
			t.Errorf("asks with TLS 1.2: %t: %+v", asks, ct)
		}
	}
}

// INV webhook-complete-or-unsent: a certificate that cannot be used ends the attempt.
func TestCertificate_failsClosed(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	cert := ca.Client(t, "acme")
	leafless, expired := cert, ca.Issue(t, &x509.Certificate{NotBefore: time.Now().Add(-2 * time.Hour), NotAfter: time.Now().Add(-time.Hour)})
	expired.Leaf = nil
	leafless.Leaf = nil
	r := newMemory(t)
	s := newSender(t, r)
	for name, tt := range map[string]struct {
		change func(*Destination)
		want   string
	}{
		"key without certificate": {func(d *Destination) { d.Certificate, d.CertificateKey = nil, "acme/c/1" }, "the client certificate or its private key is missing"},
		"no private key":          {func(d *Destination) { d.Certificate = &tls.Certificate{Certificate: cert.Certificate} }, "the client certificate or its private key is missing"},
		"no chain":                {func(d *Destination) { d.Certificate = &tls.Certificate{PrivateKey: cert.PrivateKey} }, "the client certificate or its private key is missing"},
		"http":                    {func(d *Destination) { d.Certificate = &leafless; d.URL = r.URL }, "a client certificate requires an https URL"},
		"expired":                 {func(d *Destination) { d.Certificate = &expired }, "the client certificate has expired"},
	} {
		d := destination(r)
		d.URL = strings.Replace(r.URL, "http:", "https:", 1)
		tt.change(d)
		if res := send(t, s, d); res.Class != ClassAuth || res.Error != tt.want {
			t.Errorf("%s: %+v, want %q", name, res, tt.want)
		}
	}
	if n := len(r.Arrivals()); n > 0 {
		t.Errorf("%d requests arrived", n)
	}
}

func TestTestConnection_plain(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	cert := ca.Client(t, "acme")
	r := dispatchtest.New(t, dispatchtest.Options{})
	s := newSender(t, r, local)
	d := destination(r)
	if ct := s.TestConnection(t.Context(), d); !ct.Success {
		t.Errorf("%+v", ct)
	}
	d.Certificate = &cert
	if ct := s.TestConnection(t.Context(), d); ct.Success || ct.FailReasons[0] != "the URL begins with http://: a client certificate requires TLS" || ct.Hint != hintScheme {
		t.Errorf("%+v", ct)
	}
	d.URL = strings.Replace(d.URL, "http:", "https:", 1)
	if ct := s.TestConnection(t.Context(), d); ct.Success || ct.FailReasons[0] != "TLS: the server does not use TLS on this port" || ct.Hint != hintNoTLS {
		t.Errorf("%+v", ct)
	}
	if ct := s.TestConnection(t.Context(), nil); ct.Success {
		t.Errorf("%+v", ct)
	}
	if n := len(r.Arrivals()); n != 1 {
		t.Errorf("%d requests arrived, want that of the first test", n)
	}
}

// A test ends with connectTimeout, and with its caller.
func TestTestConnection_time(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := newMemory(t)
		s := newSender(t, r, func(o *SenderOptions) { o.DialContext = deaf })
		d := &Destination{URL: "https://hooks.example/", ConnectTimeout: 2 * time.Second, Auth: &Auth{Type: model.CredentialsBasic}}
		started := time.Now()
		ct := s.TestConnection(t.Context(), d)
		if ct.Success || ct.FailReasons[0] != "timeout while connecting" || ct.Hint != hintTimeout || time.Since(started) != 2*time.Second {
			t.Errorf("%+v after %s", ct, time.Since(started))
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		started = time.Now()
		if ct := s.TestConnection(ctx, d); ct.Success || time.Since(started) != time.Second {
			t.Errorf("%+v after %s", ct, time.Since(started))
		}
		d.ConnectTimeout, started = time.Minute, time.Now()
		if ct := s.TestConnection(t.Context(), d); ct.Success || ct.FailReasons[0] != errTestTooLong.text || time.Since(started) != maxTestDuration {
			t.Errorf("%+v after %s", ct, time.Since(started))
		}
		d.MaxTLS = tls.VersionTLS11
		if ct := s.TestConnection(t.Context(), d); ct.Success || ct.Hint != hintVersion {
			t.Errorf("%+v", ct)
		}
	})
}

// What is no alert of the peer is none.
func TestRemoteAlert(t *testing.T) {
	t.Parallel()
	for _, err := range []error{
		nil, errors.New("x"), &net.OpError{Op: "remote error"}, &net.OpError{Op: "remote error", Err: errors.New("x")}, &net.OpError{Op: "read", Err: tls.AlertError(42)},
	} {
		if a, ok := remoteAlert(err); ok {
			t.Errorf("%v is alert %d", err, a)
		}
	}
	for a := range 256 {
		if alertHint(uint8(a)) == "" {
			t.Errorf("alert %d has no hint", a)
		}
	}
}
