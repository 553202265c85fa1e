package e2e

import (
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// A plan warns of the configuration as it will be, like the apply that follows it.
func TestApply_warnings(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	sub := func(id string) string {
		return "\n- {channel: SMS, subscriptionId: " + id + ", events: [], profile: {profileId: p}}"
	}
	for _, step := range [][]string{
		{"profiles: [{profileId: p, delivery: PULL}]\nsubscriptions:" + sub("z") + sub("a"), "!warning"},
		{"routing: BEST", "SMS/a: this subscription can never win", "!SMS/z:"},
		{"subscriptions:" + sub("new") + sub("a"), "SMS/new: this subscription can never win", "loses to a", "!SMS/a:"},
		{"channels: [{name: INSTAGRAM, events: [x]}]", "replace the built-in channel"},
		{"channels: [{name: MINE, events: [{name: x, archived: true}]}]\nsubscriptions: [{channel: MINE, subscriptionId: m, events: [x], profile: {profileId: p}}]", "x is archived"},
		{"subscriptions:" + sub("y") + sub("b"), "SMS/b: this subscription can never win", "!SMS/y:"},
		{"routing: ALL\nprofiles: [{profileId: p, delivery: PULL, paused: true}]", "p: it is paused", "!never win"},
	} {
		s.write("f.yaml", step[0])
		s.run("diff --prune --file ~/f.yaml", 1, step[1:]...)
		s.apply(step[0], 0, step[1:]...)
	}
	s.run("update account default --routing BEST", 0, "SMS/b: this subscription can never win")

	key, err := s.client().CreateKey(t.Context(), model.DefaultAccount, client.NewKey{Scopes: []model.Scope{model.ScopeAdminAccounts}})
	if err != nil {
		t.Fatal(err)
	}
	s.key = key.Secret.Reveal() // it cannot read subscriptions
	s.run("update account default --routing BEST", 0, "!warning")
}
