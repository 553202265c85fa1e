package health_test

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

func TestOverview_rejections(t *testing.T) {
	t.Parallel()
	since := fakeapi.Now.Add(-time.Hour)
	c := consoletest.New(t, fakeapi.New().Set(fakeapi.HealthRoute, event.Health{At: fakeapi.Now, Rejections: []event.Rejection{
		{Account: "shop", Reason: "is not valid JSON", Events: 900, Since: since, LastAt: fakeapi.Now.Add(-web.RefusingFor - time.Second)},
		{Account: "bank", Field: "/<i>", Reason: "is not a known event field", Events: 1, Since: since, LastAt: fakeapi.Now, Channel: "SMS", Event: "<b>NEW", PostedFor: "gone"},
	}}))
	page := consoletest.Get(t, c, "/").Body.String()
	consoletest.CheckPage(t, c, page)
	_, rest, _ := strings.Cut(page, `id="attention"`)
	for _, want := range []string{
		"1 event rejected", "The field &lt;i&gt; is not a known event field. Last event: SMS &lt;b&gt;NEW for gone",
		"rejected earlier", "900 events rejected", "The event is not valid JSON",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%q is missing or out of order:\n%s", want, page)
		}
	}
}
