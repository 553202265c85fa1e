package web_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/belfry/api/console"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
)

// A drill says so inside and outside a session.
func TestLayout_drill(t *testing.T) {
	t.Parallel()
	for _, drill := range []bool{false, true} {
		c, err := console.New(console.Options{API: fakeapi.New(), Drill: func() bool { return drill }})
		if err != nil {
			t.Fatal(err)
		}
		signIn := httptest.NewRecorder()
		c.ServeHTTP(signIn, httptest.NewRequest(http.MethodGet, web.At("/sign-in"), nil))
		for _, res := range []*httptest.ResponseRecorder{signIn, consoletest.Get(t, c, "/settings"), consoletest.Get(t, c, "/absent")} {
			if page := res.Body.String(); strings.Contains(page, "This is a drill.") != drill || strings.Contains(page, "<title>Drill · ") != drill {
				t.Errorf("drill is %t:\n%s", drill, page)
			}
		}
	}
}
