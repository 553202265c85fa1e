package events_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/events"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestEventHealth(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.EventHealth = &apitest.FakeEventHealth{} })
	for id, left := range map[string]time.Duration{"unused": -time.Hour, "spare": time.Hour, "over": -time.Hour, "soon": events.CertificateWarning - time.Hour, "late": events.CertificateWarning + time.Hour} {
		c := model.Certificate{Account: apitest.Acme, ID: id, ValidUntil: h.Options.Now().Add(left)}
		if _, err := h.Config.CreateCertificate(t.Context(), model.Actor{Name: "system"}, c, model.NewSecret("key")); err != nil {
			t.Fatal(err)
		}
	}
	h.AddKey(t, apitest.KeyEvents, model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeAdminEvents, model.ScopeEventsRead, model.ScopeSubscriptionsRead}})
	for _, id := range []string{"over", "soon", "late"} {
		h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, fmt.Sprintf(`{"profileId":%q,"clientCertificateId":%[1]q,%s}`, id, apitest.Hook), 201)
	}
	apitest.Scenario{Method: "GET", URL: apitest.Certs + "?inUse=true", Key: apitest.KeyRead, Status: 200, Has: []string{`"totalResults":3`}}.On(t, h)
	found := []string{"hook.acme.example"}
	for _, sc := range []apitest.Scenario{
		{Key: apitest.KeyFull, Status: 200, Has: []string{`"expiredCertificates":1`, `"expiringCertificates":1`}},
		{Key: apitest.KeyFull, Status: 200, Has: []string{`"historyFrom"`, `"deadLetterFillers"`}, HasNot: []string{`"room"`}}, // INV api-room-for-operators
		{Key: apitest.KeyAdmin, Status: 200, Has: []string{`"room"`}, HasNot: found},
		{Key: apitest.KeyAdmin, URL: "?accountId=acme", Status: 200, Has: []string{found[0], `"expiredCertificates":1`}},
		{Key: apitest.KeyEvents, URL: "?accountId=acme", Status: 200, Has: found, HasNot: []string{"Certificates", `"room"`}},
		{Key: apitest.KeyAdmin, URL: "?allAccounts=true&limit=200", Status: 200, Has: []string{found[0], `"room"`}},
		{Key: apitest.KeyAdmin, URL: "?limit=201", Status: 400},
		{Key: apitest.KeyAdmin, URL: "?allAccounts=true&accountId=acme", Status: 400},
		{Key: apitest.KeyFull, URL: "?allAccounts=true", Status: 403},
	} {
		sc.Method, sc.URL = "GET", apitest.EventHealthPath+sc.URL
		sc.On(t, h)
	}
}

// secondIsFull refuses every post because of its second event.
type secondIsFull struct{ rest.Events }

func (secondIsFull) Publish(context.Context, []*event.Event) ([]event.Receipt, error) {
	return nil, &model.Error{Code: model.CodeLimit, Field: "/1/accountId", Message: "77 deliveries wait"}
}

func TestEventHealth_refusalsByAccount(t *testing.T) {
	t.Parallel()
	health := &apitest.FakeEventHealth{}
	h := apitest.New(t, func(o *api.Options) { o.EventHealth, o.Events = health, secondIsFull{o.Events} })
	const of = `{"accountId":%q,"channel":"SMS","event":"DELIVERY","payload":{}}`
	h.Must(t, "POST", apitest.EventsPath, apitest.KeyAdmin, fmt.Sprintf("["+of+","+of+","+of+"]", apitest.Other, apitest.Acme, apitest.Acme), 429)
	h.Must(t, "POST", apitest.EventsPath, apitest.KeyAdmin, `{}`, 400)
	if want := []string{"other: they were in the same request as other events that were rejected", "acme: 77 deliveries wait"}; !slices.Equal(health.Refusals, want) {
		t.Errorf("noted %q, want %q", health.Refusals, want)
	}
}
