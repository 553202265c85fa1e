package cli_test

import (
	"net/http"
	"testing"

	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// The warnings about a change are printed, and those about what is only read are not.
func TestWarnings_ofTheNode(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Belfry-Warning", "profile p: look")
		w.Write([]byte(`{}`))
	}))
	defer node.Close()
	env := []string{cmdutil.EnvAPIKey + "=" + clitest.NodeKey, cmdutil.EnvURL + "=" + node.URL}
	for method, want := range map[string]string{"POST": "belfry: warning: profile p: look\n", "GET": ""} {
		if got := clitest.Run(t, "", env, "api", method, "/subscriptions/1/profiles"); got.Err != want {
			t.Errorf("%s: standard error is %q, want %q", method, got.Err, want)
		}
	}
}
