package dispatch

import (
	"context"
	"testing"
	"time"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// A webhook that refuses every token gets a request as soon as its profile or its
// credentials have changed, also when that was while the last one was under way.
// Changes of others, and refresh tokens that an endpoint has issued, leave the pause.
func TestDispatcher_unauthorizedAndConfig(t *testing.T) {
	t.Parallel()
	auth := webhook.Auth{Type: model.CredentialsOAuth, GrantType: model.GrantRefreshToken, Scope: "wrong", RefreshToken: model.NewSecret("r1")}
	corrected, refreshed := auth, auth
	corrected.Scope, refreshed.RefreshToken = "right", model.NewSecret("r2")
	credentials := func(a webhook.Auth) func(w *world) {
		return func(w *world) { w.config.authorize(a); w.d.Committed(model.ChangeSet{}) }
	}
	for _, tc := range []struct {
		name   string
		wait   time.Duration // before the change
		change func(w *world)
		more   int // requests in the second after it
	}{
		{"the credentials", time.Minute, credentials(corrected), 1},
		{"the credentials, under way", 5 * time.Second, credentials(corrected), 1},
		{"the profile", time.Minute, func(w *world) {
			w.profile("p", func(p *model.Profile) { at(wrongURL)(p); p.UpdatedIndex = 9 })
		}, 1},
		{"another profile", time.Minute, func(w *world) { w.profile("q", nil) }, 0},
		{"a refresh token", time.Minute, credentials(refreshed), 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
					time.Sleep(10 * time.Second)
					return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 401, Pause: 5 * time.Minute}
				})
				w.config.authID = "s"
				w.config.authorize(auth)
				w.profile("p", at(wrongURL))
				w.accept("p", many(50, flatEvent(`{}`))...)
				w.start()
				pass(tc.wait)
				tc.change(w)
				pass(10 * time.Second)
				if n := len(w.sender.requests()); n != 1+tc.more {
					t.Errorf("%d requests, want %d", n, 1+tc.more)
				}
			})
		})
	}
}
