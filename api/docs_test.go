package api_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
)

// The page says of members what the document says: names, types, limits and meaning, of
// inner objects too, and links to what stands elsewhere.
func TestDocsPage_members(t *testing.T) {
	t.Parallel()
	page := apitest.Scenario{Method: "GET", URL: "/docs", Status: 200}.On(t, apitest.New(t))
	article := func(id string) string {
		_, rest, _ := strings.Cut(page, ` id="`+id+`"`)
		one, _, _ := strings.Cut(rest, ` id="`)
		return one
	}
	for _, tt := range []struct{ id, want string }{
		{"create-profile", `<code>maxBucketSize</code></td><td>integer <small>1 to 2000</small><br>Maximum number of events`},
		{"create-profile", `<code>webhook</code></td><td><a href="#type-Webhook">Webhook</a></td>`},
		{"create-profile", `<code>enabledSSLProtocols</code></td><td>list of string <small>each TLSv1.2, TLSv1.3</small>`},
		{"create-subscription", `list of <a href="#type-EventName">EventName</a> or <a href="#type-EventWithFormat">EventWithFormat</a> <small>up to 255 items</small><br>Events of the channel`},
		{"type-EventName", `<code>SMS</code></td><td>CLICK, DELIVERY, INBOUND_MESSAGE <small>may have a format</small>`},
		{"update-profile", `<code>security.authId</code> <em>required</em></td>`},
		{"publishEvents", "<pre><code>curl -H &#34;Authorization: App $KEY&#34; &#34;$API/events/1/events&#34; \\\n  -H &#39;Content-Type: application/json&#39; --data-binary &#39;{\n  &#34;eventId&#34;: &#34;order-4711&#34;,"},
		{"renewSession", `Authorization: IBSSO $TOKEN`},
		{"listDestinations", `/events/1/destinations?profileId=shop-hook`},
		{"showClusterHealth", `Response 200`},
	} {
		if got := article(tt.id); !strings.Contains(got, tt.want) {
			t.Errorf("%s lacks %s:\n%.3000s", tt.id, tt.want, got)
		}
	}
	// Whatever a link leads to is there.
	for part := range strings.SplitSeq(page, `href="#`) {
		if id, _, ok := strings.Cut(part, `"`); ok && !strings.HasPrefix(part, "<!doctype") && !strings.Contains(page, ` id="`+id+`"`) {
			t.Errorf("nothing has the id %s", id)
		}
	}
}
