package objects_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

// An export refers to signing secrets, and still applies to a node of a release without the field.
func TestApply_signingOnOlderNode(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); !strings.Contains(string(body), "signing") {
			_, _ = io.WriteString(w, `{"changes":[]}`)
			return
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"status":400,"code":"invalid","errors":[{"pointer":"/profiles/0/signing","detail":"is not a known field"}]}`)
	}))
	defer node.Close()
	const file = "profiles:\n  - {profileId: p, signing: {secret: {env: P_SIGNING_SECRET}}}\n"
	env := []string{"BELFRY_URL=" + node.URL, "BELFRY_API_KEY=k"}
	clitest.Run(t, file, env, "apply", "--file", "-").Expect(t, cli.ExitOK, "")
	clitest.Run(t, file, append(env, "P_SIGNING_SECRET=s"), "apply", "--file", "-").Expect(t, cli.ExitFailed, "signing is not a known field")
}
