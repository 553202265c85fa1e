package api_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
)

// The table and the document must name the same operations, both ways.
func TestRoutes_matchTheDocument(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	doc, err := apitest.Document()
	if err != nil {
		t.Fatal(err)
	}
	inTable, inDoc := map[string]bool{}, map[string]bool{}
	for _, r := range h.Router.Routes() {
		inTable[r.Method+" "+r.Path] = true
	}
	for p, item := range doc.Paths.Map() {
		for m := range item.Operations() {
			inDoc[m+" "+p] = true
		}
	}
	for _, op := range slices.Sorted(maps.Keys(inTable)) {
		if !inDoc[op] {
			t.Errorf("%s is served but not in openapi.yaml", op)
		}
	}
	for _, op := range slices.Sorted(maps.Keys(inDoc)) {
		if !inTable[op] {
			t.Errorf("%s is in openapi.yaml but not served", op)
		}
	}
}

// INV api-route-has-scope: a route without a scope cannot be registered.
func TestRegister_refusesIncompleteRows(t *testing.T) {
	t.Parallel()
	ok := rest.Route{Method: "GET", Path: "/x", Scope: rest.ScopePublic, Account: rest.NoAccount, Handle: func(*rest.Request) error { return nil }}
	tests := map[string]func(*rest.Route){
		"no scope":      func(r *rest.Route) { r.Scope = "" },
		"unknown scope": func(r *rest.Route) { r.Scope = "root" },
		"no naming":     func(r *rest.Route) { r.Account = 0 },
		"path not read": func(r *rest.Route) { r.Path = "/x/{accountId}" },
		"no handler":    func(r *rest.Route) { r.Handle = nil },
		"no slash":      func(r *rest.Route) { r.Path = "x" },
		"wrong surface": func(r *rest.Route) { r.Surface = rest.SurfaceContract },
		"twice":         func(r *rest.Route) { r.Path = "/openapi.yaml" },
	}
	for name, change := range tests {
		h := apitest.New(t)
		r := ok
		change(&r)
		if err := h.Router.Register([]rest.Route{r}); err == nil || !strings.HasPrefix(err.Error(), "api: route") {
			t.Errorf("%s: register = %v, want a complaint about the route", name, err)
		}
	}
	if err := apitest.New(t).Router.Register([]rest.Route{ok}); err != nil {
		t.Errorf("a complete row is refused: %v", err)
	}
}

func TestNew_namesMissingDependency(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(*api.Options){
		"Reader": func(o *api.Options) { *o = api.Options{} },
		"Puller": func(o *api.Options) { o.Puller = nil },
		"Drill":  func(o *api.Options) { o.Drill = nil },
	} {
		o := apitest.New(t).Options
		remove(&o)
		if _, err := api.New(o); err == nil || !strings.Contains(err.Error(), "Options."+name) {
			t.Errorf("without %s: %v", name, err)
		}
	}
}
