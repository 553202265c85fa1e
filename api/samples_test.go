package api_test

import (
	"testing"

	"example.com/belfry/api/internal/apitest"
)

// Every route has a sample, and every sample a route.
func TestSamples_areComplete(t *testing.T) {
	t.Parallel()
	all := apitest.Samples()
	for _, r := range apitest.New(t).Router.Routes() {
		k := r.Method + " " + r.Path
		if _, ok := all[k]; !ok {
			t.Errorf("%s has no sample, so that no credentials are tried on it", k)
		}
		delete(all, k)
	}
	for k := range all {
		t.Errorf("%s is a sample of no route", k)
	}
}
