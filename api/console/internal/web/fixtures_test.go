package web_test

import (
	"net/http"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

func sessionFixtures() []consoletest.Fixture {
	may := func(scopes ...model.Scope) func(*fakeapi.API) {
		return func(f *fakeapi.API) { f.Caller.Scopes = scopes }
	}
	return []consoletest.Fixture{
		{Screen: "/users", Path: "/users", Kind: "forbidden", API: may(model.ScopeEventsRead), Status: http.StatusForbidden, Want: []string{"Access denied", "accounts:manage"}},
		{Screen: "/", Path: "/nowhere", Kind: "nowhere", Status: http.StatusNotFound, Want: []string{"This page does not exist"}},
		{Screen: "/password", Path: "/password", Kind: "one", Want: []string{"Change password", "Current password"}},
		{Screen: "/settings", Path: "/settings", Kind: "one", Want: []string{"Display settings", `value="dark"`}},
	}
}
