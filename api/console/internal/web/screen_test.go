package web_test

import (
	"net/http"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
)

// An operator's screen is offered in the console alone, and each audience gets its word and address
// for a profile.
func TestScreen_audiences(t *testing.T) {
	t.Parallel()
	show := func(v *web.Visit) (*web.Answer, error) {
		return v.Show([]any{web.ProfileWord(v), web.ProfileHref(v, "a/b"), v.Reachable()}), nil
	}
	area := web.Area{
		Screens: []web.Screen{
			{Path: "/events", File: "x.html", Get: show},
			{Path: "/audit", File: "x.html", ForOperators: true, Get: show},
			{Path: "/attic", File: "x.html", Title: "Attic", ForOperators: true, Get: show},
		},
		Templates: fstest.MapFS{"templates/x.html": {Data: []byte(`{{define "content"}}{{.V}} {{profileWord}} <a href="{{profileHref "a/b"}}"></a>{{end}}`)}},
	}
	console := consoletest.Get(t, serving(t, area, fakeapi.New()), "/audit").Body.String()
	for _, want := range []string{"[profile /console/profiles/a%2Fb", `profile <a href="/console/profiles/a%2Fb"`, "<span>Audit log", "Attic"} {
		if !strings.Contains(console, want) {
			t.Errorf("the console lacks %s", want)
		}
	}
	portal := consoletest.PortalRequest(t, serving(t, area, fakeapi.New().AsCustomer()), "GET", "/audit").Body.String()
	for _, want := range []string{"[endpoint /console/endpoints/a%2Fb", `endpoint <a href="` + consoletest.Portal + `/endpoints/a%2Fb"`} {
		if !strings.Contains(portal, want) {
			t.Errorf("the portal lacks %s", want)
		}
	}
	if strings.Contains(portal, "Audit log") || strings.Contains(portal, "Attic") {
		t.Error("the portal offers an operator's screen")
	}
}

// serving returns a console that has only the kit's screens and those of area.
func serving(t *testing.T, area web.Area, api http.Handler) http.Handler {
	t.Helper()
	pages, err := web.NewPages(web.BaseArea(), area)
	if err != nil {
		t.Fatal(err)
	}
	c, err := web.NewServer(web.Options{Pages: pages, API: api, Logger: hclog.NewNullLogger(), Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	return c
}
