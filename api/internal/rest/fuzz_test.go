package rest_test

import (
	"math"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

func FuzzCredentials(f *testing.F) {
	for _, seed := range []string{"App " + apitest.KeyAdmin, "app  x ", "Basic YTpi", "Basic ", "Bearer a.b", "IBSSO", "App blf_000000000000_" + strings.Repeat("a", 43), "Basic " + strings.Repeat("A", 6000), "\x00 \x00", "Basic OnA="} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, header string) {
		scheme, cred, ok := rest.SplitAuthorization(header)
		if !ok {
			return
		}
		if scheme == "" || cred == "" || scheme != strings.ToLower(scheme) || len(header) > rest.MaxAuthorization || strings.HasPrefix(cred, " ") {
			t.Errorf("%q is split into %q and %q", header, scheme, cred)
		}
		if name, password, ok := rest.SplitBasic(cred); ok && (name == "" || strings.Contains(name, ":") || len(name) > model.MaxIDLength || len(password) > rest.MaxPassword) {
			t.Errorf("%q gives the name %q", cred, name)
		}
		if id, hash := api.HashKey(cred); model.CheckID(id) != "" || len(hash) != 32 {
			t.Errorf("%q has the id %q", cred, id)
		}
	})
}

// Paging and filters take what is within the limits, whatever the query says.
func FuzzQuery(f *testing.F) {
	for _, seed := range []string{"", "page=0&size=20", "page=-1", "size=101", "size=1&size=2", "page=%31", "page=9223372036854775807", "applicationId=a&applicationId=b", "applicationId=%00", "reveal=true", "a;b", "%zz", "size=+5", "size=%2B5"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		q, err := url.ParseQuery(raw)
		if err != nil {
			return
		}
		r := &rest.Request{Query: q}
		page, size, err := r.PageParams()
		apitest.WantOurError(t, err)
		if err == nil && (page < 0 || page > math.MaxInt32 || size < 1 || size > model.MaxPageSize) {
			t.Errorf("%q: page %d, size %d", raw, page, size)
		}
		var v model.Violations
		for _, s := range r.TextParams("applicationId", model.MaxIDLength, &v) {
			if model.CheckText(s, 1, model.MaxIDLength) != "" && v.Empty() {
				t.Errorf("%q: the filter %q is taken", raw, s)
			}
		}
		_, err = r.FlagParam("reveal")
		apitest.WantOurError(t, err)
	})
}
