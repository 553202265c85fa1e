//go:build browser

package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/console/browsertest"
)

// The forms of TestRoundTrip in a real browser, with their scripts.
func TestBrowser_roundTrip(t *testing.T) {
	t.Parallel()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	a, tab := newTripWorld(t).filled(t), chromium.Tab(t)
	for _, o := range slices.Backward(a.objects) {
		if a.temporary(o) { // they would expire while a slow browser works
			a.ok(a.api.Do(t.Context(), http.MethodDelete, o.path(), nil, nil))
		}
	}
	a.objects = slices.DeleteFunc(a.objects, a.temporary)
	u := tab.ByMouse(t)
	u.Go(a.url + "/console/sign-in")
	u.Fill("#f-key", a.key)
	u.Type("\r")
	u.Until(`!location.pathname.endsWith("/sign-in")`)
	save := func() {
		u.Press("main form .button.primary")
		u.See("was saved")
	}
	a.savedAsOpened(func(o tripObject) {
		u.Go(a.url + "/console" + o.form())
		save()
	})
	a.objects = slices.DeleteFunc(a.objects, func(o tripObject) bool { return !strings.HasSuffix(o.id, "1") }) // some of each kind: a browser is slow
	a.oneMember(func(o tripObject) {
		u.Go(a.url + "/console" + o.form())
		u.Until(fmt.Sprintf(`(document.getElementById("f-%s").value = %q, true)`, o.kind.field, o.kind.typed)) // pull profiles hide theirs
		save()
	})
	tab.Quiet(t, a.url)
}
