package setup_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func TestSelection(t *testing.T) {
	t.Parallel()
	const profiles = "/subscriptions/1/profiles/"
	for _, tt := range []struct {
		name, path, form string
		status, changes  int
		want             string
	}{
		{"asks first", "subscriptions/delete", "row=SMS/all-sms&row=EMAIL/newsletter", 200, 0, "Delete 2 subscriptions?"},
		{"wrong number", "profiles/delete", "row=crm&row=calls&asked=true&confirm=1", 422, 0, "Type 2 to confirm"},
		{"one is gone", "profiles/delete", "row=gone&row=calls&asked=true&confirm=2", 303, 1, "Deleted 2 profiles."},
		{"one is in use", "profiles/delete", "row=crm&row=calls&asked=true&confirm=2", 409, 2, "Deleted 1 profile. 1 failed"},
		{"no leader", "profiles/disable", "row=crm&row=calls&asked=true", 409, 1, "Not attempted."},
		{"a shared profile stays", "subscriptions/delete", "row=EMAIL/newsletter&asked=true&confirm=1&unused=true", 303, 2, "Deleted 1 subscription."},
		{"misspelt profile", "subscriptions/move", "row=EMAIL/newsletter&asked=true&useProfile=cals", 422, 0, "No profile found with this ID"},
		{"own user", "users/disable", "row=ana&asked=true", 409, 0, "would sign you out"},
		{"own account", "accounts/disable", "row=acme&asked=true", 409, 0, "would sign you out"},
		{"nothing", "profiles/enable", "", 422, 0, "between 1 and 50"},
		{"a whole page", "profiles/enable", strings.Repeat("row=calls&", web.PageSize) + "asked=true", 303, web.PageSize, "Enabled 50 profiles."},
		{"more than a page", "profiles/enable", strings.Repeat("row=calls&", web.PageSize+1) + "asked=true", 422, 0, "between 1 and 50"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			api, _ := fakeapi.WithShop()
			api.Set("DELETE "+profiles+"calls", nil).Set("DELETE "+profiles+"crm", model.Errorf(model.CodeInUse, "in use")).Set("DELETE /subscriptions/1/subscription/EMAIL/newsletter", nil)
			api.Set("PUT "+profiles+"calls", client.Profile{}).Set("PUT "+profiles+"crm", model.Errorf(model.CodeUnavailable, "no leader"))
			form, _ := url.ParseQuery(tt.form)
			c := consoletest.New(t, api)
			res := consoletest.Post(t, c, "/selected/"+tt.path+"?q=c&sort=name", form)
			if changes := len(slices.Concat(api.Seen("PUT"), api.Seen("DELETE"))); res.Code != tt.status || changes != tt.changes {
				t.Errorf("%d after %d changes, want %d after %d", res.Code, changes, tt.status, tt.changes)
			}
			consoletest.HasTexts(t, res.Body.String()+consoletest.NextMessage(res), tt.want)
			if res.Code == http.StatusSeeOther {
				consoletest.HasTexts(t, res.Header().Get("Location"), "s?q=c&sort=name")
			} else {
				consoletest.CheckPage(t, c, res.Body.String())
			}
		})
	}
}

// The question names what is in use and what uses it, and asks only about the rest.
func TestSelection_inUse(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	c := consoletest.New(t, api)
	for _, tt := range []struct{ list, used, free, want, users string }{
		{"profiles", "orders-hook", "spare", "Delete 1 profile?", `/console/subscriptions?profileId=orders-hook">2 subscriptions<`},
		{"authentication", "shop-hmac", "partner-oauth", "Delete 1 authentication setting?", `/console/profiles?authId=shop-hmac">2 profiles<`},
		{"certificates", "shop-client", "partner", "Delete 1 certificate?", `/console/profiles?clientCertificateId=shop-client">1 profile<`},
		{"profiles", "crm", "calls", "No profiles can be deleted", `/console/subscriptions?profileId=calls">1 subscription<`},
	} {
		page := consoletest.Post(t, c, "/selected/"+tt.list+"/delete", url.Values{"row": {tt.used, tt.free}}).Body.String()
		consoletest.HasTexts(t, page, tt.want, tt.users, "in use and will not be deleted")
		asks := func(id string) bool { return strings.Contains(page, `name="row" value="`+id) }
		if some := strings.HasPrefix(tt.want, "Delete"); asks(tt.used) || asks(tt.free) != some || strings.Contains(page, `name="confirm"`) != some {
			t.Errorf("%s: the form has the wrong rows:\n%s", tt.list, page)
		}
		consoletest.CheckPage(t, c, page)
	}
}
