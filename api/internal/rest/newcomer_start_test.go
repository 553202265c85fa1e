package rest_test

import (
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// starting makes the node of a harness one that has not caught up and reaches no leader.
func starting(h *apitest.Harness) {
	h.Cluster.Unbounded, h.Cluster.Err = true, model.Errorf(model.CodeUnavailable, "no leader is known")
}

func started(h *apitest.Harness) { h.Cluster.Unbounded, h.Cluster.Err = false, nil }

// TestStarting_cannotTell: INV api-401-only-when-known, for every kind of credentials and
// beyond the limit on questions to the leader.
func TestStarting_cannotTell(t *testing.T) {
	t.Parallel()
	h, key, session, bearer := lagging(t)
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "ben"})
	ben := apitest.Must(h.Config.User("ben"))
	starting(h)
	id, _ := api.HashKey(apitest.KeyRead)
	for range rest.NodeLooks + 1 {
		for _, authorization := range []string{
			key, session, bearer, apitest.BasicOf("ana", "of a user that is not here"), apitest.BasicOf("ben", "changed elsewhere"),
			"Bearer " + apitest.Issue(h.Signer([]byte("a key that the state holds")), credential.Bearer, "key:"+id, 1, time.Hour),
			"IBSSO " + apitest.Issue(h.Router.Tokens, credential.Session, "user:ben", ben.CreatedIndex+5, time.Hour),
		} {
			show(t, h, authorization, 503)
		}
		h.AskToken(t, "grant_type=client_credentials&client_id="+id+"&client_secret="+apitest.KeyRead, 503, nil)
	}
}

// TestStarting_known: what the node knows, and what can be nobody's, keeps its answer.
func TestStarting_known(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	ana := apitest.Must(h.Config.User("ana"))
	expired := "IBSSO " + apitest.Issue(h.Router.Tokens, credential.Session, "user:ana", ana.CreatedIndex, time.Second)
	h.Advance(time.Minute)
	starting(h)
	for authorization, status := range map[string]int{
		"App " + apitest.KeyRead: 200, apitest.BasicOf("ana", apitest.Password): 200, "IBSSO " + apitest.Issue(h.Router.Tokens, credential.Session, "user:ana", ana.CreatedIndex, time.Hour): 200,
		"App " + apitest.KeyOff: 401, "App " + apitest.KeyExpired: 401, expired: 401, "Bearer no-token": 401, "Basic ?": 401, "Other x": 401,
	} {
		show(t, h, authorization, status)
	}
}

// TestStarting_passwords: guessing is limited while the answer is 503, and a client with the
// right password is not locked out for having tried then.
func TestStarting_passwords(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	starting(h)
	const failedLogins = 10 // the default
	for range failedLogins - 1 {
		show(t, h, apitest.BasicOf("ana", "a guess"), 503)
	}
	show(t, h, apitest.BasicOf("ana", apitest.Password), 200)
	show(t, h, apitest.BasicOf("ana", "a guess"), 503)
	show(t, h, apitest.BasicOf("ana", apitest.Password), 503)
	started(h)
	show(t, h, apitest.BasicOf("ana", apitest.Password), 200)
	show(t, h, apitest.BasicOf("ana", "a guess"), 401)
}

// TestPassedOver: a node that is not fresh catches up before it refuses credentials or accepts
// events, and never calls a key unknown without having done so.
func TestPassedOver(t *testing.T) {
	t.Parallel()
	c := apitest.PassedOver{FakeCluster: &apitest.FakeCluster{}}
	h := apitest.UserHarness(t, func(o *api.Options) { o.Cluster = c })
	id, _ := api.HashKey(apitest.KeyOff)
	c.OnCatchUp = func() {
		h.Config.Mu.Lock()
		defer h.Config.Mu.Unlock()
		k := h.Config.Keys[id]
		k.Disabled = false
		h.Config.Keys[id] = k
	}
	show(t, h, "App "+apitest.KeyOff, 200)
	c.Err = model.Errorf(model.CodeUnavailable, "no leader is known")
	for range 3 {
		show(t, h, "App made-elsewhere", 503)
	}
	show(t, h, apitest.BasicOf("ana", "wrong"), 401)
	show(t, h, "App "+apitest.KeyRead, 200)
}

// TestPassedOver_events: events wait until the node has caught up, and then meet the accounts
// and credentials of that state.
func TestPassedOver_events(t *testing.T) {
	t.Parallel()
	c := apitest.PassedOver{FakeCluster: &apitest.FakeCluster{Err: model.Errorf(model.CodeUnavailable, "no leader is known")}}
	h, plane := apitest.EventsHarness(t, func(o *api.Options) { o.Cluster = c })
	h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent, 503)
	c.Err = nil
	h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent, 202)
	c.OnCatchUp = func() {
		h.Config.Mu.Lock()
		defer h.Config.Mu.Unlock()
		id, _ := api.HashKey(apitest.KeyFull)
		delete(h.Config.Keys, id)
	}
	h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent, 401)
	if len(plane.Events) != 1 {
		t.Errorf("%d events were accepted, want 1", len(plane.Events))
	}
}
