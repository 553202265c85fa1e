package fsm

import (
	"testing"

	"example.com/belfry/fsm/model"
)

func toAll(id, profile string) model.Subscription {
	return model.Subscription{Account: "default", Channel: model.ChannelNotices, ID: id, ProfileID: profile, AllAccounts: true}
}

// INV fsm-all-accounts-guarded, for each command alone and as a step.
func TestAllAccounts_guarded(t *testing.T) {
	t.Parallel()
	plain := func(id string) model.Subscription {
		s := toAll(id, "p")
		s.AllAccounts = false
		return s
	}
	patch := func(p model.ProfilePatch) func(Header) Command {
		return func(h Header) Command { return UpdateProfile{h, "default", "p", p} }
	}
	for name, command := range map[string]func(Header) Command{
		"create": func(h Header) Command { return CreateSubscription{h, toAll("new", "p"), nil} },
		"create with a profile": func(h Header) Command {
			return CreateSubscription{h, toAll("new", ""), new(newProfile(testProfile("default", "new"), nil))}
		},
		"widen":  func(h Header) Command { return ReplaceSubscription{h, toAll("own", "p")} },
		"narrow": func(h Header) Command { return ReplaceSubscription{h, plain("all")} },
		"move":   func(h Header) Command { return ReplaceSubscription{h, toAll("all", "q")} },
		"delete": func(h Header) Command { return DeleteSubscription{h, "default", model.ChannelNotices, "all"} },
		"URL":    patch(model.ProfilePatch{URL: model.Some("https://other.example.test/")}),
		"pull":   patch(model.ProfilePatch{Delivery: model.Some(model.DeliveryPull)}),
		"pause":  patch(model.ProfilePatch{Paused: model.Some(true)}),
		"credentials": func(h Header) Command {
			return UpdateSecurity{Header: h, Account: "default", ID: "s", Patch: model.SecurityPatch{Username: model.Some("other")}}
		},
		"signing secret": func(h Header) Command { return RotateSigning{Header: h, Account: "default", ProfileID: "p"} },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, h := newStore(t), head(epoch)
			mustDo(t, s, bootstrap(), CreateKey{h, testKey("default", "holder", model.ScopeAdminEvents)}, CreateKey{h, testKey("default", "editor", model.ScopeSubscriptionsManage)},
				CreateSubscription{h, toAll("all", ""), new(newProfile(testProfile("default", "p"), new(testSecurity("default", "s"))))}, CreateSubscription{h, plain("own"), nil},
				CreateProfile{h, newProfile(testProfile("default", "q"), new(testSecurity("default", "t")))})
			for who, by := range map[string]model.Actor{
				"an editor": {Name: "key:editor"}, "a token without the scope": {Name: "key:holder"}, "a key that has just lost it": {Name: "key:editor", AdminEvents: true},
			} {
				h.By = by
				commands := []Command{command(h)}
				if stepTags[commands[0].tag()] {
					commands = append(commands, Together{h, []Step{{command(Header{})}}})
				}
				for _, c := range commands {
					if err := do(t, s, c); model.CodeOf(err) != model.CodeForbidden {
						t.Errorf("%T by %s: %v", c, who, err)
					}
				}
			}
			// Other subscriptions of the profile, and other profiles, stay open to the editor.
			mustDo(t, s, ReplaceSubscription{h, plain("own")}, UpdateProfile{h, "default", "q", model.ProfilePatch{Paused: model.Some(true)}},
				RotateSigning{Header: h, Account: "default", ProfileID: "q"},
				UpdateSecurity{Header: h, Account: "default", ID: "t", Patch: model.SecurityPatch{Username: model.Some("other")}})
			h.By = model.Actor{Name: "key:holder", AdminEvents: true}
			mustDo(t, s, command(h))
		})
	}
}

func TestAllAccounts_channel(t *testing.T) {
	t.Parallel()
	w, _, _ := newWriter(t)
	ctx, by := t.Context(), model.Actor{Name: "key:root", AdminEvents: true}
	if _, err := w.CreateProfile(ctx, by, model.ProfileDraft{Profile: testProfile("default", "p")}); err != nil {
		t.Fatal(err)
	}
	draft := model.SubscriptionDraft{Subscription: toAll("all", "p")}
	if _, err := w.CreateSubscription(ctx, by, draft); err != nil {
		t.Errorf("on the channel of notices: %v", err)
	}
	draft.Channel = "SMS"
	if _, err := w.CreateSubscription(ctx, by, draft); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("on another channel: %v", err)
	}
}
