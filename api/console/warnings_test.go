package console

import (
	"strings"
	"testing"
)

// The pages that a form leads to, of the profile and of its subscription, warn of a
// responseRegex that accepts failures.
func TestProfiles_warnOfResponseRegex(t *testing.T) {
	t.Parallel()
	for regex, warns := range map[string]bool{"200|503": true, "[1-9][0-9]": false, "": false} {
		api, a := newFakeAPI(), shop()
		for i := range a.profiles {
			a.profiles[i].ResponseRegex = regex
		}
		a.behind(api)
		c := newConsole(t, api)
		for _, path := range []string{"/profiles/orders-hook", "/subscriptions/SMS/" + a.subs["SMS"][0].SubscriptionID} {
			body := get(t, c, path).Body.String()
			if strings.Contains(body, "responseRegex accepts status") != warns {
				t.Errorf("%s with %q: a warning is shown: %t", path, regex, !warns)
			}
			checkPage(t, c, body)
		}
	}
}
