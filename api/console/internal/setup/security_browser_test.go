//go:build browser

package setup_test

import (
	"fmt"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/consoletest"
)

// The form shows the fields of the chosen type and grant, and another type starts empty.
func TestBrowser_securityFields(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	b.Show(consoletest.New(t, flowAPI()))
	u := b.ByMouse(t)
	if err := b.Open(b.Ctx, browsertest.Wide, "/authentication/partner-oauth/edit"); err != nil {
		t.Fatal(err)
	}
	shows := func(want string) {
		t.Helper()
		u.Until(fmt.Sprintf(`["username", "password", "refreshToken", "clientSecret"].filter((n) => document.getElementById("f-credentials-" + n).checkVisibility()).join(" ") === %q`, want))
	}
	shows("clientSecret")
	u.Choose(`#f-credentials-grantType`, "refresh_token")
	shows("refreshToken clientSecret")
	u.Choose(`#f-credentials-clientAuthMethod`, "Client")
	u.Choose(`#f-credentials-grantType`, "password")
	shows("username password")
	u.Fill(`#f-credentials-username`, "of-oauth")
	u.Choose(`#f-credentials-grantType`, "client_credentials")
	shows("")
	u.Tick(`input[name="type"][value="BASIC"]`)
	shows("username password")
	const shared = `(document.getElementById("f-credentials-username").value + document.getElementById("f-credentials-headers").value)`
	u.Until(shared + ` === ""`)
	u.Tick(`input[name="type"][value="OAUTH"]`)
	u.Until(shared + `.startsWith("of-oauthX-Tenant")`)
	b.Quiet(t)
}
