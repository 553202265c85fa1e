package cli

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/seal"
)

func write(tb testing.TB, name, text string) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
	return path
}

func TestKeysCreate(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "master.keys")
	run(t, "", nil, "keys", "create", "--out", path).expect(t, ExitOK, "")
	if _, err := seal.LoadRing(path); err != nil {
		t.Error(err)
	}
	if st, err := os.Stat(path); err != nil || st.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", st.Mode(), err)
	}
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	run(t, "", nil, "keys", "create", "--out", path).expect(t, ExitUsage, "already exists: choose another name")
	if after, err := os.ReadFile(path); err != nil || string(after) != string(before) {
		t.Error("the existing file was changed")
	}
	run(t, "", nil, "keys", "create", "--out", filepath.Join(path, "x")).expect(t, ExitFailed, "--out")
}

// pair writes a self-signed certificate and its key.
func pair(tb testing.TB) (cert, key string) {
	tb.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		tb.Fatal(err)
	}
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, &k.PublicKey, k)
	if err != nil {
		tb.Fatal(err)
	}
	kd, err := x509.MarshalPKCS8PrivateKey(k)
	if err != nil {
		tb.Fatal(err)
	}
	return write(tb, "c.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))),
		write(tb, "k.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: kd})))
}

func TestConfigCheck(t *testing.T) {
	t.Parallel()
	cert, key := pair(t)
	ring := filepath.Join(t.TempDir(), "master.keys")
	run(t, "", nil, "keys", "create", "--out", ring).expect(t, ExitOK, "")
	base := []string{"config", "check", "--node-id", "n1", "--data-dir", "d", "--master-key-file", ring}
	peers := func(cert, key, ca string) []string {
		return append(slices.Clip(base), "--peer-tls-cert", cert, "--peer-tls-key", key, "--peer-tls-ca", ca)
	}
	got := run(t, "", []string{"BELFRY_TYPO=1"}, peers(cert, key, cert)...)
	got.expect(t, ExitOK, "BELFRY_TYPO is not a setting")
	if got.out != "the configuration is valid\n" {
		t.Errorf("printed %q", got.out)
	}
	run(t, "", nil, peers("soon", key, cert)...).expect(t, ExitOK, "belfry: warning: --peer-tls-cert: it ends soon")
	run(t, "", nil, peers("wrong", key, cert)...).expect(t, ExitUsage, "--peer-tls-cert: it has ended")
	run(t, "", nil, "config", "check", "--node-id", "n1", "--data-dir", "d", "--master-key-file", cert).expect(t, ExitUsage, "--master-key-file: ")
	run(t, "", nil, "config", "check", "--node-id", "n1").expect(t, ExitUsage, "--data-dir is required")
	run(t, "", nil, "config", "check", "--node-id", "n1", "--dev", "--data-dir", t.TempDir()).expect(t, ExitOK, "Use --bootstrap only for the first node")
	run(t, "", nil, "config", "check", "--node-id", "n1", "--dev", "--data-dir", cert).expect(t, ExitUsage, "is a file, not a directory")
	run(t, "", nil, "config", "check", "--node-id", "n1", "--dev", "--data-dir", filepath.Dir(ring)).expect(t, ExitOK, "")
	run(t, "", nil, "config", "check", "--node-id", "n1", "--dev", "--data-dir", filepath.Dir(write(t, "master.keys", ""))).expect(t, ExitUsage, "put a copy in its place")
}

func TestConfigPrint(t *testing.T) {
	t.Parallel()
	file := write(t, "belfry.yaml", "nodeId: from-file\n")
	got := run(t, "", []string{"BELFRY_LEASE_TTL=3s", "BELFRY_ADMIN_KEY=CANARY-0123456789"}, "config", "print", "--sources", "--config", file, "--dev")
	got.expect(t, ExitOK, "")
	for _, want := range []string{"nodeId: \"from-file\"  # file", "leaseTtl: 3s  # environment", "dev: true  # flag", "apiAddr: \"127.0.0.1:8600\"  # default", "# adminKey: "} {
		if !strings.Contains(got.out, want+"\n") && !strings.Contains(got.out, want) {
			t.Errorf("%q is not printed:\n%s", want, got.out)
		}
	}
	if strings.Contains(got.out, "CANARY") {
		t.Error("the admin key is printed")
	}
	if docs := run(t, "", nil, "config", "docs"); docs.code != ExitOK || !strings.Contains(docs.out, "`BELFRY_NODE_ID`") {
		t.Errorf("docs: exit %d", docs.code)
	}
	if help := run(t, "", nil, "config"); help.code != ExitOK || !strings.Contains(help.out, "Available Commands") {
		t.Errorf("config alone: exit %d", help.code)
	}
}

type posted struct{ auth, contentType, body string }

func ingest(tb testing.TB, status int, answer string) (url string, got *posted) {
	tb.Helper()
	got = &posted{}
	srv := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		*got = posted{r.Header.Get("Authorization"), r.Header.Get("Content-Type"), r.Method + " " + r.URL.Path + " " + string(b)}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	}))
	tb.Cleanup(srv.Close)
	return srv.URL, got
}

func TestSend_files(t *testing.T) {
	t.Parallel()
	const jsonType, linesType = "application/json", "application/x-ndjson"
	url, got := ingest(t, http.StatusAccepted, `{"events":[]}`)
	key := "BELFRY_API_KEY=\"the-key\"\r\n"
	for _, c := range []struct{ name, text, media, body string }{
		{"one.json", "\ufeff{\"a\":1}\r\n", jsonType, "{\"a\":1}\r\n"},
		{"utf16.json", "\xff\xfe{\x00}\x00", jsonType, "{}"},
		{"lines.json", "{\"a\": 1}\r\n{\"a\":2}", linesType, "{\"a\":1}\n{\"a\":2}\n"},
		{"indented.json", "{\n  \"a\": 1\n}\n{\n  \"a\": 2\n}\n", linesType, "{\"a\":1}\n{\"a\":2}\n"},
		{"lines.NDJSON", "\ufeff{}\n{}\n", linesType, "{}\n{}\n"},
		{"array.jsonl", "[{}]\n", jsonType, "[{}]\n"},
		{"bad.json", "{}\n{", jsonType, "{}\n{"},
		{"-", "{}\n{}\n", linesType, "{}\n{}\n"},
	} {
		file := c.name
		if file != "-" {
			file = write(t, c.name, c.text)
		}
		run(t, c.text, []string{key}, "send", "--url", url, "--file", file).expect(t, ExitOK, "")
		if want := (posted{"App the-key", c.media, "POST /events/1/events " + c.body}); *got != want {
			t.Errorf("%s: posted %+v, want %+v", c.name, *got, want)
		}
	}
	large := write(t, "large.json", `{"a":"`+strings.Repeat("x", MaxRequestBytes))
	if err := os.Truncate(large, 1<<40); err != nil {
		t.Fatal(err)
	}
	run(t, "", []string{key}, "send", "--url", url, "--file", large).expect(t, ExitUsage, "line 1: exceeds the request limit of 4 MiB")
	run(t, "", []string{key}, "send", "--url", url, "--channel", "SMS", "--event", "E", "--payload", large).expect(t, ExitUsage, "is larger than")
	run(t, "", []string{"BELFRY_API_KEY=“the-key”"}, "send", "--url", url, "--file", "-").expect(t, ExitUsage, "BELFRY_API_KEY: must be printable ASCII")
	run(t, "", nil, "send", "--url", url, "--file", "-", "--key-file", write(t, "k", "BELFRY_API_KEY=x\n")).expect(t, ExitUsage, "NAME=VALUE")
}

func TestSend(t *testing.T) {
	t.Parallel()
	const answer = `{"events":[{"eventId":"e-1","status":"ACCEPTED","deliveries":2}]}`
	url, got := ingest(t, http.StatusAccepted, answer)
	env := []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + url}

	o := run(t, ` {"messageId": "m-1"} `, env, "send", "--channel", "SMS", "--event", "DELIVERY", "--event-id", "e-1", "--resource", "Acme", "--no-notify", "--payload", "-")
	o.expect(t, ExitOK, "")
	if o.out != "e-1 ACCEPTED deliveries=2\n" {
		t.Errorf("printed %q", o.out)
	}
	want := posted{"App the-key", "application/json", `POST /events/1/events {"eventId":"e-1","channel":"SMS","event":"DELIVERY","resource":"Acme","webhook":{"notify":false},"payload":{"messageId":"m-1"}}`}
	if *got != want {
		t.Errorf("posted %+v, want %+v", *got, want)
	}

	lines := write(t, "events.ndjson", "{}\n{}\n")
	run(t, "", nil, "send", "--url", url, "--key-file", write(t, "key", "file-key\n"), "--file", lines).expect(t, ExitOK, "")
	if want := (posted{"App file-key", "application/x-ndjson", "POST /events/1/events {}\n{}\n"}); *got != want {
		t.Errorf("posted %+v, want %+v", *got, want)
	}
	run(t, "[{}]", env, "send", "--file", "-").expect(t, ExitOK, "")
	if got.contentType != "application/json" || !strings.HasSuffix(got.body, "[{}]") {
		t.Errorf("posted %+v", *got)
	}
}

func TestSend_errors(t *testing.T) {
	t.Parallel()
	url, _ := ingest(t, http.StatusBadRequest, `{"title":"Bad Request","detail":"an event is wrong","errors":[{"pointer":"/0/channel","detail":"is not a channel of the catalogue"}]}`)
	key := "BELFRY_API_KEY=the-key"
	file := write(t, "e.json", "[{}]")
	run(t, "", []string{key}, "send", "--url", url, "--file", file).expect(t, ExitFailed, "the server returned 400: Bad Request; an event is wrong; /0/channel is not a channel of the catalogue")
	run(t, "", nil, "send", "--url", url, "--file", file).expect(t, ExitUsage, "set BELFRY_API_KEY or use --key-file")
	run(t, "", nil, "send", "--url", url, "--file", file, "--key-file", write(t, "k", "\n")).expect(t, ExitUsage, "is empty")
	run(t, "", []string{key}, "send", "--url", "localhost", "--file", file).expect(t, ExitUsage, "--url: the address of a node")
	run(t, "", []string{key}, "send", "--url", url, "--file", file+"x").expect(t, ExitUsage, "--file: ")
	run(t, "{", []string{key}, "send", "--url", url, "--channel", "SMS", "--event", "E", "--payload", "-").expect(t, ExitUsage, "is not valid JSON")
	run(t, "{}", []string{key}, "send", "--url", url, "--channel", "SMS", "--payload", "-").expect(t, ExitUsage, "--event is required")
	closed := "http://" + dispatchtest.ReserveAddress(t)
	run(t, "", []string{key}, "send", "--url", closed, "--file", file).expect(t, ExitFailed, "no response from "+closed)
	odd, _ := ingest(t, http.StatusAccepted, "hello")
	run(t, "", []string{key}, "send", "--url", odd, "--file", file).expect(t, ExitFailed, "not a list of receipts")
}

func TestVerifySignature(t *testing.T) {
	t.Parallel()
	// RFC 4231, test case 2, and the vector of the Standard Webhooks libraries.
	const jefe = "what do ya want for nothing?"
	hmacLine := "X-Ib-Hmac-Signature: SHA256=5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"
	env := []string{"BELFRY_WEBHOOK_SECRET=Jefe"}
	got := run(t, jefe, env, "verify-signature", "-H", hmacLine)
	got.expect(t, ExitOK, "")
	if got.out != "X-Ib-Hmac-Signature: ok\nStandard Webhooks: not present\n" {
		t.Errorf("printed %q", got.out)
	}
	got = run(t, jefe+"!", env, "verify-signature", "-H", hmacLine)
	got.expect(t, ExitFailed, "do not trust the request")
	if !strings.Contains(got.out, "X-Ib-Hmac-Signature: WRONG: ") {
		t.Errorf("printed %q", got.out)
	}
	hubLine := strings.Replace(hmacLine, "X-Ib-Hmac", "x-hub", 1)
	got = run(t, jefe, env, "verify-signature", "-H", strings.ToUpper(hubLine))
	if got.expect(t, ExitOK, ""); !strings.Contains(got.out, "X-Hub-Signature: ok\n") {
		t.Errorf("printed %q", got.out)
	}
	run(t, jefe, env, "verify-signature", "-H", hmacLine, "-H", strings.Replace(hubLine, "=5", "=6", 1)).expect(t, ExitFailed, "do not trust the request")
	run(t, jefe, env, "verify-signature", "-H", hmacLine, "-H", "X-Hub-Signature: sha1=of-a-scheme").expect(t, ExitOK, "")
	run(t, jefe, env, "verify-signature", "-H", hubLine, "--hmac-header", "X-Ib-Hmac-Signature").expect(t, ExitFailed, "has no signature")
	run(t, jefe, env, "verify-signature", "-H", "X-Other: 1").expect(t, ExitFailed, "has no signature")
	run(t, jefe, env, "verify-signature", "-H", "nonsense").expect(t, ExitUsage, "--header must be")
	run(t, jefe, env, "verify-signature", "-H", hmacLine, "--algorithm", "SHA256").expect(t, ExitFailed, "do not trust the request")
	run(t, jefe, env, "verify-signature", "-H", hmacLine, "--at", "yesterday").expect(t, ExitUsage, "--at must be a time")
	run(t, jefe, env, "verify-signature", "-H", hmacLine, "--body", "/does/not/exist").expect(t, ExitUsage, "--body")

	std := []string{
		"verify-signature", "--secret-file", write(t, "s", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n"), "--body", write(t, "b", `{"test": 2432232314}`),
		"-H", "webhook-id: msg_p5jXN8AQM9LWM0D4loKWxJek", "-H", "webhook-timestamp: 1614265330", "-H", "webhook-signature: v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
	}
	got = run(t, "", nil, append(std, "--at", "2021-02-25T15:02:10Z")...)
	got.expect(t, ExitOK, "")
	if got.out != "X-Ib-Hmac-Signature: not present\nStandard Webhooks: ok\n" {
		t.Errorf("printed %q", got.out)
	}
	run(t, "", nil, std...).expect(t, ExitFailed, "do not trust the request") // long ago

	// The example of GitHub's documentation.
	const hub = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"
	env = []string{"BELFRY_WEBHOOK_SECRET=It's a Secret to Everybody"}
	got = run(t, "Hello, World!", env, "verify-signature", "-H", "X-Hub-Signature-256: "+hub)
	if got.expect(t, ExitOK, ""); got.out != "X-Hub-Signature-256: ok\n" {
		t.Errorf("printed %q", got.out)
	}
	run(t, "Hello, World!", env, "verify-signature", "-H", "X-Sig: "+hub, "--signing-scheme", "github", "--signing-header", "X-Sig").expect(t, ExitOK, "")
	run(t, "Hello!", env, "verify-signature", "-H", "X-Hub-Signature-256: "+hub).expect(t, ExitFailed, "do not trust the request")
	run(t, "", env, "verify-signature", "-H", "X-Twilio-Signature: AAAA").expect(t, ExitUsage, "--request-url is required")
	run(t, "", env, "verify-signature", "--signing-scheme", "hub").expect(t, ExitUsage, "must be one of standard")
}
