package setup_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
)

func TestPicker_searchesTheWholeList(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Crowd().Behind(api)
	c := consoletest.New(t, api)
	for _, kind := range []string{"profiles", "authentication", "certificates"} {
		consoletest.HasTexts(t, consoletest.Get(t, c, "/pick/"+kind+"?q=09999").Body.String(), `"Value":"`+kind[:1]+`09999"`, `"Total":1}`)
		if got := strings.Count(consoletest.Get(t, c, "/pick/"+kind).Body.String(), `"Value"`); got != web.MaxChoices {
			t.Errorf("%s: %d suggestions, want %d", kind, got, web.MaxChoices)
		}
	}
}

func TestPicker_replacesLongSelects(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]int{web.MaxChoices: 0, web.MaxChoices + 1: 3} {
		api, all := fakeapi.New(), fakeapi.Crowd()
		fakeapi.Account{Profiles: all.Profiles[:n], Settings: all.Settings[:n], Certs: all.Certs[:n]}.Behind(api)
		if got := strings.Count(consoletest.Get(t, consoletest.New(t, api), "/new-subscription").Body.String(), "data-pick-src="); got != want {
			t.Errorf("%d objects: %d pickers, want %d", n, got, want)
		}
	}
}
