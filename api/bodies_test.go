package api

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// While one account sends as much as it may, another one's requests are taken, and the
// room comes back with the answer.
func TestBodies_greedyAccount(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	bodies := fairshare.NewBytes(4000)
	h.router.SetBodies(bodies)
	h.addKey(t, otherKey, model.Key{Account: accOther, Scopes: []model.Scope{model.ScopeSubscriptionsManage}})
	body := func(n int) string { return `{"name":"` + strings.Repeat("x", n) + `"}` }
	for range 3 {
		h.must(t, "POST", profiles, keyManage, body(1900), 400) // it was read
	}
	bodies.Take(accAcme, 2000)
	h.must(t, "POST", profiles, keyManage, body(10), 429)
	h.must(t, "POST", profiles, otherKey, body(900), 400)
	if bodies.Take("third", 1001) || !bodies.Take("third", 1000) { // half of what is free
		t.Error("other than 2000 bytes are taken")
	}
}
