package setup_test

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

func TestLeftovers_offered(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	c := consoletest.New(t, api)
	consoletest.HasTexts(t, consoletest.Get(t, c, "/subscriptions/SMS/all-sms/delete").Body.String(), "Also delete the unused profile archive and authentication setting archive-basic<")
	consoletest.HasTexts(t, consoletest.Get(t, c, "/subscriptions/EMAIL/newsletter/delete").Body.String(), "Also delete the unused profile crm<")
	if strings.Contains(consoletest.Get(t, c, "/subscriptions/SMS/orders-sms/delete").Body.String(), "Also delete") {
		t.Error("a shared profile is offered")
	}
}

func TestLeftovers_deleted(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		box     string
		profile any
		calls   int
		want    string
	}{
		{"", nil, 1, "all-sms was deleted."},
		{"archive/archive-basic", nil, 3, "Also deleted: the profile archive and authentication setting archive-basic."},
		{"archive/archive-basic", model.Errorf(model.CodeInUse, "it is in use"), 2, "archive-basic could not be deleted: it is in use"},
	} {
		api, _ := fakeapi.WithShop()
		api.Set("DELETE /subscriptions/1/subscription/SMS/all-sms", nil).Set("DELETE /subscriptions/1/profiles/archive", tt.profile).Set("DELETE /subscriptions/1/security/archive-basic", nil)
		consoletest.HasTexts(t, consoletest.NextMessage(consoletest.Post(t, consoletest.New(t, api), "/subscriptions/SMS/all-sms/delete", url.Values{"confirm": {"all-sms"}, "unused": {tt.box}})), tt.want)
		if got := len(api.Seen("DELETE")); got != tt.calls {
			t.Errorf("%s: %d deletions, want %d", tt.want, got, tt.calls)
		}
	}
}
