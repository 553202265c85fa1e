package cmdutil_test

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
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
	ca := clitest.WriteFile(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})))
	other, _ := clitest.CertificateFiles(t)
	env := []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + node.URL}
	transfer := []string{"cluster", "transfer"}

	clitest.Run(t, "", env, append(transfer, "--ca", ca)...).Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", append(env, cmdutil.EnvCA+"="+ca), transfer...).Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, transfer...).Expect(t, cli.ExitFailed, "pass the node's CA certificate with --ca FILE")
	clitest.Run(t, "", env, append(transfer, "--ca", other)...).Expect(t, cli.ExitFailed, "--ca FILE")
	clitest.Run(t, "", env, append(transfer, "--ca", clitest.WriteFile(t, "x", "no"))...).Expect(t, cli.ExitUsage, "contains no PEM certificate")
	clitest.Run(t, "", env, append(transfer, "--ca", filepath.Join(t.TempDir(), "none"))...).Expect(t, cli.ExitUsage, "--ca: ")
	large := clitest.WriteFile(t, "large.pem", "")
	if err := os.Truncate(large, cmdutil.MaxCA+1); err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, "", env, append(transfer, "--ca", large)...).Expect(t, cli.ExitUsage, "is larger than")
}

func TestRemote_output(t *testing.T) {
	t.Parallel()
	const receipts = `{"events":[{"eventId":"true","status":"ACCEPTED","deliveries":2}]}`
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, receipts) }))
	t.Cleanup(node.Close)
	env := []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + node.URL}
	for form, want := range map[string]string{
		"table": "true ACCEPTED deliveries=2\n",
		"json":  "{\n  \"events\": [\n    {\n      \"eventId\": \"true\",\n      \"status\": \"ACCEPTED\",\n      \"deliveries\": 2\n    }\n  ]\n}\n",
		"yaml":  "events:\n  - eventId: \"true\"\n    status: ACCEPTED\n    deliveries: 2\n",
	} {
		got := clitest.Run(t, "{}", env, "send", "--file", "-", "--output", form)
		got.Expect(t, cli.ExitOK, "")
		if got.Out != want {
			t.Errorf("%s: printed %q, want %q", form, got.Out, want)
		}
	}
	clitest.Run(t, "{}", env, "send", "--file", "-", "--output", "xml").Expect(t, cli.ExitUsage, "--output must be table, json or yaml")
	got := clitest.Run(t, "", env, "cluster", "transfer", "--output", "json")
	if got.Out != "{\n  \"message\": \"leadership was transferred\"\n}\n" {
		t.Errorf("printed %q", got.Out)
	}
}

// A refusal names every member that is wrong.
func TestRemote_fields(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"requestError":{"serviceException":{"text":"the request is not valid","validationErrors":{"a":["is missing"],"b":["is \u202elong"]}}}}`)
	}))
	t.Cleanup(node.Close)
	clitest.Run(t, "", []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + node.URL}, "get", "profiles").
		Expect(t, cli.ExitFailed, `belfry: the request is not valid: a is missing; b is \u202elong`)
}

func TestOutput_linksCanBeCopied(t *testing.T) {
	t.Parallel()
	const object, want = `{"payload":"?a\u0026b=\u003c\u003e \\u0026"}`, `?a&b=<> \\u0026`
	_, env := clitest.Scripted(t, map[string]string{
		"GET /subscriptions/1/profiles?cursor=&size=100": `{"results":[` + object + `]}`, "GET /events/1/events/e": object,
	})
	for _, line := range []string{"get profiles --output json", "get event e --output json", "event e", "api /events/1/events/e"} {
		if got := clitest.Run(t, "", env, strings.Fields(line)...); !strings.Contains(got.Out, want) {
			t.Errorf("%s: %+v", line, got)
		}
	}
}
