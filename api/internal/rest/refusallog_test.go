package rest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
)

// INV api-refusals-paced.
func TestRefusalLog(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	want := func(text string, n int) {
		t.Helper()
		if got := strings.Count(h.Log.String(), text); got != n {
			t.Errorf("the log has %q %d times, want %d", text, got, n)
		}
	}
	const request = "[INFO]  api: request:"
	for range rest.MaxRefusalLines {
		h.Must(t, "GET", apitest.Profiles, "a-key-that-was-revoked", "", 401)
	}
	want(request, rest.MaxRefusalLines)
	h.Must(t, "GET", apitest.Profiles, apitest.KeyNone, "", 403)
	h.Must(t, "GET", apitest.Profiles+"/none", apitest.KeyRead, "", 404)
	want(request, rest.MaxRefusalLines)
	h.Must(t, "GET", apitest.Profiles, apitest.KeyRead, "", 200)
	want(request, rest.MaxRefusalLines+1)

	for i := range rest.MaxRefusalWarnings + 1 {
		h.Router.RefusalLog.Warn(fmt.Sprint("reason ", i))
	}
	want("[WARN]  api: reason", rest.MaxRefusalWarnings)

	h.Advance(rest.RefusalWindow - 1)
	h.Must(t, "GET", apitest.Profiles, apitest.KeyNone, "", 403)
	want(request, rest.MaxRefusalLines+1)
	h.Advance(1)
	h.Must(t, "GET", apitest.Profiles, apitest.KeyNone, "", 403)
	want(request, rest.MaxRefusalLines+2)

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for range 2 {
		if err := h.CountLeftOut(ended); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
	}
	want("were left out", 1)
	want("left_out=4", 1)
}
