package api

import (
	"context"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// fakeEventHealth knows of trouble in acme.
type fakeEventHealth struct{ refused []string }

func (*fakeEventHealth) Health(account string, _ int) (h event.Health, err error) {
	if at := time.Unix(1, 0).UTC(); account == accAcme || account == "" {
		h.Webhooks = []event.WebhookHealth{{Account: accAcme, AccountName: "Acme", ProfileID: "hook.acme.example", Trouble: event.TroubleFailing, WaitingSince: at, LastSuccessAt: at, Channel: "SMS", Event: "DELIVERY"}}
		h.Refusals = []event.Refusal{{Account: accAcme, AccountName: "Acme"}}
	}
	return h, nil
}

func (f *fakeEventHealth) Refused(account, _, reason string) {
	f.refused = append(f.refused, account+": "+reason)
}

func TestEventHealth(t *testing.T) {
	t.Parallel()
	h := newHarness(t, func(o *Options) { o.EventHealth = &fakeEventHealth{} })
	for id, left := range map[string]time.Duration{"unused": -time.Hour, "spare": time.Hour, "over": -time.Hour, "soon": certificateWarning - time.Hour, "late": certificateWarning + time.Hour} {
		c := model.Certificate{Account: accAcme, ID: id, ValidUntil: h.opts.Now().Add(left)}
		if _, err := h.config.CreateCertificate(t.Context(), model.Actor{Name: "system"}, c, model.NewSecret("key")); err != nil {
			t.Fatal(err)
		}
	}
	h.addKey(t, keyEvents, model.Key{Account: accOther, Scopes: []model.Scope{model.ScopeAdminEvents, model.ScopeEventsRead, model.ScopeSubscriptionsRead}})
	for _, id := range []string{"over", "soon", "late"} {
		h.must(t, "POST", profiles, keyManage, jsonf(`{"profileId":%q,"clientCertificateId":%[1]q,%s}`, id, hook), 201)
	}
	scenario{method: "GET", url: certs + "?inUse=true", key: keyRead, status: 200, has: []string{`"totalResults":3`}}.on(t, h)
	found := []string{"hook.acme.example"}
	for _, sc := range []scenario{
		{key: keyFull, status: 200, has: []string{`"expiredCertificates":1`, `"expiringCertificates":1`}},
		{key: keyAdmin, status: 200, hasNot: found},
		{key: keyAdmin, url: "?accountId=acme", status: 200, has: []string{found[0], `"expiredCertificates":1`}},
		{key: keyEvents, url: "?accountId=acme", status: 200, has: found, hasNot: []string{"Certificates"}},
		{key: keyAdmin, url: "?allAccounts=true&limit=200", status: 200, has: found},
		{key: keyAdmin, url: "?limit=201", status: 400},
		{key: keyAdmin, url: "?allAccounts=true&accountId=acme", status: 400},
		{key: keyFull, url: "?allAccounts=true", status: 403},
	} {
		sc.method, sc.url = "GET", eventHealthPath+sc.url
		sc.on(t, h)
	}
}

// secondIsFull refuses every post because of its second event.
type secondIsFull struct{ Events }

func (secondIsFull) Publish(context.Context, []*event.Event) ([]event.Receipt, error) {
	return nil, &model.Error{Code: model.CodeLimit, Field: "/1/accountId", Message: "77 deliveries wait"}
}

func TestEventHealth_refusalsByAccount(t *testing.T) {
	t.Parallel()
	health := &fakeEventHealth{}
	h := newHarness(t, func(o *Options) { o.EventHealth, o.Events = health, secondIsFull{} })
	const of = `{"accountId":%q,"channel":"SMS","event":"DELIVERY","payload":{}}`
	h.must(t, "POST", eventsPath, keyAdmin, jsonf("["+of+","+of+","+of+"]", accOther, accAcme, accAcme), 429)
	h.must(t, "POST", eventsPath, keyAdmin, `{}`, 400)
	if want := []string{"other: they were in the same request as other events that were rejected", "acme: 77 deliveries wait"}; !slices.Equal(health.refused, want) {
		t.Errorf("noted %q, want %q", health.refused, want)
	}
}
