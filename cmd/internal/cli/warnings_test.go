package cli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestImport_warnsOfResponseRegex(t *testing.T) {
	t.Parallel()
	from, to := newContractServer(t, fromTestKey), newContractServer(t, toTestKey)
	from.channels("SMS")
	to.channels("SMS", "BELFRY")
	from.add(t, importProfiles.path,
		`{"profileId":"lax","webhook":{"notifyUrl":"https://a.example/"},"responseRegex":"[0-9]+"}`,
		`{"profileId":"example","webhook":{"notifyUrl":"https://a.example/"},"responseRegex":"[1-9][0-9]"}`)
	for _, state := range []string{stateCreated, stateUnchanged} {
		if got := move(t, from, to, ExitOK, "").Warnings; len(got) != 1 || !strings.HasPrefix(got[0], "profile lax: responseRegex accepts status 408") {
			t.Errorf("%s: the warnings are %q", state, got)
		}
	}
}

// The warnings about a change are printed, and those about what is only read are not.
func TestWarnings_ofTheNode(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Belfry-Warning", "profile p: look")
		w.Write([]byte(`{}`))
	}))
	defer node.Close()
	env := []string{envAPIKey + "=" + toTestKey, envURL + "=" + node.URL}
	for method, want := range map[string]string{"POST": "belfry: warning: profile p: look\n", "GET": ""} {
		if got := run(t, "", env, "api", method, importProfiles.path); got.err != want {
			t.Errorf("%s: standard error is %q, want %q", method, got.err, want)
		}
	}
}
