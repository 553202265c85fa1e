package web_test

import (
	"net/http"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/web"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     web.BaseArea(),
		Fixtures: sessionFixtures(),
		Public:   append(ssoFixtures(), consoletest.Fixture{Screen: "/sign-in", Path: "/sign-in", Kind: "one"}),
		Statuses: []int{http.StatusForbidden, http.StatusNotFound},
	}
}

func TestPages(t *testing.T) { pages().Test(t) }
