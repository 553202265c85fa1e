package rest_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// lagging is a harness whose node lacks what was made last on another one:
// Linearize brings it.
func lagging(t *testing.T) (h *apitest.Harness, key, session, bearer string) {
	t.Helper()
	h = apitest.UserHarness(t)
	session = "IBSSO " + apitest.Issue(h.Router.Tokens, credential.Session, "user:ana", apitest.Must(h.Config.User("ana")).CreatedIndex, time.Hour)
	id, _ := api.HashKey(apitest.KeyRead)
	row := apitest.Must(h.Config.Key(id))
	bearer = "Bearer " + apitest.Issue(h.Router.Tokens, credential.Bearer, "key:"+id, row.CreatedIndex, time.Hour)
	ana := apitest.Must(h.Config.User("ana"))
	delete(h.Config.Keys, id)
	delete(h.Config.Users, "ana")
	h.Cluster.OnCatchUp = func() {
		h.Config.Mu.Lock()
		defer h.Config.Mu.Unlock()
		h.Config.Keys[id], h.Config.Users["ana"] = row, ana
	}
	return h, "App " + apitest.KeyRead, session, bearer
}

// show asks who the credentials belong to, which needs no current state.
func show(t *testing.T, h *apitest.Harness, authorization string, status int) {
	t.Helper()
	apitest.Scenario{Method: "GET", URL: apitest.SessionPath, Header: map[string]string{"Authorization": authorization}, Status: status}.On(t, h)
}

// TestNewcomer_madeElsewhere: credentials that another node made work at once.
func TestNewcomer_madeElsewhere(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"key", "session", "bearer"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			h, key, session, bearer := lagging(t)
			with := map[string]string{"key": key, "session": session, "bearer": bearer}[kind]
			for range 3 {
				show(t, h, with, 200)
			}
			if n := h.Cluster.Linearized; n != 1 {
				t.Errorf("asked the leader %d times, want once", n)
			}
		})
	}
	t.Run("client credentials", func(t *testing.T) {
		t.Parallel()
		h, _, _, _ := lagging(t)
		id, _ := api.HashKey(apitest.KeyRead)
		h.AskToken(t, "grant_type=client_credentials&client_id="+id+"&client_secret="+apitest.KeyRead, 200, nil)
	})
}

// TestNewcomer_notAsked: what is known, or cannot be anybody's, asks nobody.
func TestNewcomer_notAsked(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	for name, authorization := range map[string]string{
		"disabled": "App " + apitest.KeyOff, "expired": "App " + apitest.KeyExpired, "from elsewhere": "App " + apitest.KeyElse,
		"wrong password": apitest.BasicOf("ana", "wrong"), "unknown user": apitest.BasicOf("ben", "wrong"),
		"forged token": "Bearer " + apitest.Issue(h.Signer(make([]byte, apitest.TokenKeySize)), credential.Bearer, "key:k", 1, time.Hour),
	} {
		show(t, h, authorization, 401)
		if n := h.Cluster.Linearized; n != 0 {
			t.Fatalf("%s: asked the leader %d times", name, n)
		}
	}
	show(t, h, "App "+apitest.KeyRead, 200)
	if n := h.Cluster.Linearized; n != 0 {
		t.Errorf("a known key asked the leader %d times", n)
	}
}

// TestNewcomer_limits: INV api-unknown-keys-bounded, invented keys ask the leader nodeLooks times
// a second, the same one once.
func TestNewcomer_limits(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	asked := func(want int) {
		t.Helper()
		if n := h.Cluster.Linearized; n != want {
			t.Fatalf("asked the leader %d times, want %d", n, want)
		}
	}
	for range 3 {
		show(t, h, "App the-same-invented-key", 401)
	}
	asked(1)
	h.Advance(time.Second)
	show(t, h, "App the-same-invented-key", 401)
	asked(2)
	h.Advance(time.Second)
	for i := range rest.NodeLooks {
		show(t, h, fmt.Sprintf("App invented-key-number-%d", i), 401)
	}
	asked(2 + rest.NodeLooks)
	show(t, h, "App one-above-the-limit", 401)
	asked(2 + rest.NodeLooks)
	h.Advance(time.Second / rest.NodeLooks)
	show(t, h, "App the-next-one", 401)
	show(t, h, "App and-one-more", 401)
	asked(3 + rest.NodeLooks)
	show(t, h, "App "+apitest.KeyRead, 200)
}

// silent is a cluster in which nobody answers.
type silent struct{ *apitest.FakeCluster }

func (silent) Linearize(ctx context.Context) error {
	<-ctx.Done()
	return model.Errorf(model.CodeUnavailable, "no quorum").WithCause(ctx.Err())
}

// TestNewcomer_noQuorum: without a quorum what is known works, and of what is
// not this node says soon that it cannot tell: it may have been made elsewhere.
// What it does not ask about it refuses.
func TestNewcomer_noQuorum(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := apitest.New(t, func(o *api.Options) { o.Cluster = silent{&apitest.FakeCluster{}} })
		begin := time.Now()
		show(t, h, "App "+apitest.KeyRead, 200)
		if took := time.Since(begin); took != 0 {
			t.Errorf("a known key took %s", took)
		}
		show(t, h, "App an-invented-key", 503)
		if took := time.Since(begin); took != rest.LookTimeout {
			t.Errorf("an unknown key took %s, want %s", took, rest.LookTimeout)
		}
		show(t, h, "App an-invented-key", 401)
		if took := time.Since(begin); took != rest.LookTimeout {
			t.Errorf("the same one again took %s, want nothing", took-rest.LookTimeout)
		}
	})
}
