package cli

import (
	"net/http"
	"testing"
)

// The warnings about a change are printed, and those about what is only read are not.
func TestWarnings_ofTheNode(t *testing.T) {
	t.Parallel()
	node := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Belfry-Warning", "profile p: look")
		w.Write([]byte(`{}`))
	}))
	defer node.Close()
	env := []string{EnvAPIKey + "=" + toTestKey, EnvURL + "=" + node.URL}
	for method, want := range map[string]string{"POST": "belfry: warning: profile p: look\n", "GET": ""} {
		if got := run(t, "", env, "api", method, "/subscriptions/1/profiles"); got.err != want {
			t.Errorf("%s: standard error is %q, want %q", method, got.err, want)
		}
	}
}
