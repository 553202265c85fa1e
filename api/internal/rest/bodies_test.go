package rest_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// While one account sends as much as it may, another one's requests are taken, and the
// room comes back with the answer.
func TestBodies_greedyAccount(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	bodies := fairshare.NewBytes(4000)
	h.Router.SetBodies(bodies)
	h.AddKey(t, otherKey, model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeSubscriptionsManage}})
	body := func(n int) string { return `{"name":"` + strings.Repeat("x", n) + `"}` }
	for range 3 {
		h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, body(1900), 400) // it was read
	}
	bodies.Take(apitest.Acme, 2000)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, body(10), 429)
	h.Must(t, "POST", apitest.Profiles, otherKey, body(900), 400)
	if bodies.Take("third", 1001) || !bodies.Take("third", 1000) { // half of what is free
		t.Error("other than 2000 bytes are taken")
	}
}

// A service's post takes the room of the account that it is for, so one customer's campaign leaves room for the others.
func TestBodies_postForCustomer(t *testing.T) {
	t.Parallel()
	h, _ := apitest.EventsHarness(t)
	bodies := fairshare.NewBytes(4000)
	h.Router.SetBodies(bodies)
	bodies.Take(apitest.Other, 2000)
	for account, status := range map[string]int{apitest.Other: 429, apitest.Acme: 202} {
		h.Must(t, "POST", apitest.EventsPath, apitest.KeyAdmin, `{"accountId":"`+account+`","channel":"SMS","event":"DELIVERY","payload":{}}`, status)
	}
	bodies.Give(apitest.Other, 2000)
	if bodies.Take("third", 2001) || !bodies.Take("third", 2000) {
		t.Error("not all room has come back")
	}
}
