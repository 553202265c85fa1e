//go:build browser

package portal_test

import (
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// The list follows the account, and leaves alone what is being typed.
func TestBrowser_listRefreshes(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	show := func(a fakeapi.Account) {
		api := fakeapi.New()
		a.Behind(api)
		b.Show(consoletest.New(t, api.AsCustomer()))
	}
	u := b.ByMouse(t)
	show(fakeapi.Account{})
	u.Go(b.Server.URL + consoletest.Portal + "/endpoints")
	u.See("Add your first endpoint")
	u.Fill("#f-webhook-notifyUrl", "https://half.exa")
	show(fakeapi.Shop())
	u.See("hooks.shop.example")
	u.Until(`document.activeElement.value === "https://half.exa" && !document.body.innerText.includes("your first")`)

	show(fakeapi.Crowd())
	u.Go(b.Server.URL + consoletest.Portal + "/endpoints")
	u.Fill("#f-q", "shop.example/nothing")
	u.See("No matching endpoints")
	u.Until(`(document.querySelector("#list").dataset.old = 1, true)`)
	u.Until(`!document.querySelector("#list").dataset.old`)
	u.Until(`document.activeElement.value === "shop.example/nothing" && document.querySelector("#list").innerText.includes("No matching")`)
}
