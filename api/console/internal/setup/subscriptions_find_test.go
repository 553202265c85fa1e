package setup_test

import (
	"html"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// The list filters by keyword and by group, and a group's name leads to its members.
func TestSubscriptions_keywordAndGroup(t *testing.T) {
	t.Parallel()
	api, shop := fakeapi.New(), fakeapi.Shop()
	member, other := &shop.Subs["SMS"][0], shop.Subs["SMS"][1]
	member.Keywords, member.SubscriptionGroupID = []string{"STOP"}, "in & out"
	shop.Behind(api)
	c := consoletest.New(t, api)
	members := "/subscriptions?channel=SMS&subscriptionGroupId=" + url.QueryEscape("in & out")
	page := func(path string) string { return html.UnescapeString(consoletest.Get(t, c, path).Body.String()) }
	for _, path := range []string{"/subscriptions", "/subscriptions/SMS/" + member.SubscriptionID} {
		if !strings.Contains(page(path), `href="/console`+members+`"`) {
			t.Errorf("%s has no link to the group", path)
		}
	}
	for _, path := range []string{members, "/subscriptions?keyword=STOP", "/subscriptions?subscriptionGroupId=in+%26+out"} {
		body := page(path)
		if !strings.Contains(body, "/"+member.SubscriptionID+`"`) || strings.Contains(body, "/"+other.SubscriptionID+`"`) || !strings.Contains(body, `<details class="more" open>`) {
			t.Errorf("%s does not show its filter and only %s", path, member.SubscriptionID)
		}
	}
}
