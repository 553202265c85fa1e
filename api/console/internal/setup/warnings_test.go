package setup_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// The pages that a form leads to, of the profile and of its subscription, warn of a
// responseRegex that accepts failures.
func TestProfiles_warnOfResponseRegex(t *testing.T) {
	t.Parallel()
	for regex, warns := range map[string]bool{"200|503": true, "[1-9][0-9]": false, "": false} {
		api, a := fakeapi.New(), fakeapi.Shop()
		for i := range a.Profiles {
			a.Profiles[i].ResponseRegex = regex
		}
		a.Behind(api)
		c := consoletest.New(t, api)
		for _, path := range []string{"/profiles/orders-hook", "/subscriptions/SMS/" + a.Subs["SMS"][0].SubscriptionID} {
			body := consoletest.Get(t, c, path).Body.String()
			if strings.Contains(body, "responseRegex accepts status") != warns {
				t.Errorf("%s with %q: a warning is shown: %t", path, regex, !warns)
			}
			consoletest.CheckPage(t, c, body)
		}
	}
}
