package cli

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A node with a certificate of a private authority is trusted when that is named,
// and nobody else is then.
func TestRemote_authority(t *testing.T) {
	t.Parallel()
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Belfry-Node", "n1")
		w.WriteHeader(http.StatusNoContent)
	}))
	t.Cleanup(node.Close)
	ca := write(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})))
	other, _ := pair(t)
	env := []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + node.URL}
	transfer := []string{"cluster", "transfer"}

	run(t, "", env, append(transfer, "--ca", ca)...).expect(t, ExitOK, "")
	run(t, "", append(env, EnvCA+"="+ca), transfer...).expect(t, ExitOK, "")
	run(t, "", env, transfer...).expect(t, ExitFailed, "pass the node's CA certificate with --ca FILE")
	run(t, "", env, append(transfer, "--ca", other)...).expect(t, ExitFailed, "--ca FILE")
	run(t, "", env, append(transfer, "--ca", write(t, "x", "no"))...).expect(t, ExitUsage, "contains no PEM certificate")
	run(t, "", env, append(transfer, "--ca", filepath.Join(t.TempDir(), "none"))...).expect(t, ExitUsage, "--ca: ")
	large := write(t, "large.pem", "")
	if err := os.Truncate(large, maxCA+1); err != nil {
		t.Fatal(err)
	}
	run(t, "", env, append(transfer, "--ca", large)...).expect(t, ExitUsage, "is larger than")
}

func TestRemote_output(t *testing.T) {
	t.Parallel()
	const receipts = `{"events":[{"eventId":"true","status":"ACCEPTED","deliveries":2}]}`
	node := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, receipts) }))
	t.Cleanup(node.Close)
	env := []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + node.URL}
	for form, want := range map[string]string{
		"table": "true ACCEPTED deliveries=2\n",
		"json":  "{\n  \"events\": [\n    {\n      \"eventId\": \"true\",\n      \"status\": \"ACCEPTED\",\n      \"deliveries\": 2\n    }\n  ]\n}\n",
		"yaml":  "events:\n  - eventId: \"true\"\n    status: ACCEPTED\n    deliveries: 2\n",
	} {
		got := run(t, "{}", env, "send", "--file", "-", "--output", form)
		got.expect(t, ExitOK, "")
		if got.out != want {
			t.Errorf("%s: printed %q, want %q", form, got.out, want)
		}
	}
	run(t, "{}", env, "send", "--file", "-", "--output", "xml").expect(t, ExitUsage, "--output must be table, json or yaml")
	got := run(t, "", env, "cluster", "transfer", "--output", "json")
	if got.out != "{\n  \"message\": \"leadership was transferred\"\n}\n" {
		t.Errorf("printed %q", got.out)
	}
}

// A refusal names every member that is wrong.
func TestRemote_fields(t *testing.T) {
	t.Parallel()
	node := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"requestError":{"serviceException":{"text":"the request is not valid","validationErrors":{"a":["is missing"],"b":["is \u202elong"]}}}}`)
	}))
	t.Cleanup(node.Close)
	run(t, "", []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + node.URL}, "get", "profiles").
		expect(t, ExitFailed, `belfry: the request is not valid: a is missing; b is \u202elong`)
}

func TestOutput_linksCanBeCopied(t *testing.T) {
	t.Parallel()
	const object, want = `{"payload":"?a\u0026b=\u003c\u003e \\u0026"}`, `?a&b=<> \\u0026`
	_, env := scripted(t, map[string]string{
		"GET /subscriptions/1/profiles?cursor=&size=100": `{"results":[` + object + `]}`, "GET /events/1/events/e": object,
	})
	for _, line := range []string{"get profiles --output json", "get event e --output json", "event e", "api /events/1/events/e"} {
		if got := run(t, "", env, strings.Fields(line)...); !strings.Contains(got.out, want) {
			t.Errorf("%s: %+v", line, got)
		}
	}
}
