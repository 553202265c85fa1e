package api

import (
	"context"
	"testing"
	"time"

	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/fsm/model"
)

// starting makes the node of a harness one that has not caught up and reaches no leader.
func (h *harness) starting() {
	h.cluster.unbounded, h.cluster.err = true, model.Errorf(model.CodeUnavailable, "no leader is known")
}

func (h *harness) started() { h.cluster.unbounded, h.cluster.err = false, nil }

// TestStarting_cannotTell: INV api-401-only-when-known, for every kind of credentials and
// beyond the limit on questions to the leader.
func TestStarting_cannotTell(t *testing.T) {
	t.Parallel()
	h, key, session, bearer := lagging(t)
	h.addUser(t, model.User{Account: accAcme, Username: "ben"})
	ben := must(h.config.User("ben"))
	h.starting()
	id, _ := HashKey(keyRead)
	for range nodeLooks + 1 {
		for _, authorization := range []string{
			key, session, bearer, basicOf("ana", "of a user that is not here"), basicOf("ben", "changed elsewhere"),
			"Bearer " + issue(h.signer([]byte("a key that the state holds")), authtoken.Bearer, "key:"+id, 1, time.Hour),
			"IBSSO " + issue(h.router.tokens, authtoken.Session, "user:ben", ben.CreatedIndex+5, time.Hour),
		} {
			h.show(t, authorization, 503)
		}
		h.askToken(t, "grant_type=client_credentials&client_id="+id+"&client_secret="+keyRead, 503, nil)
	}
}

// TestStarting_known: what the node knows, and what can be nobody's, keeps its answer.
func TestStarting_known(t *testing.T) {
	t.Parallel()
	h := userHarness(t)
	ana := must(h.config.User("ana"))
	expired := "IBSSO " + issue(h.router.tokens, authtoken.Session, "user:ana", ana.CreatedIndex, time.Second)
	h.advance(time.Minute)
	h.starting()
	for authorization, status := range map[string]int{
		"App " + keyRead: 200, basicOf("ana", password): 200, "IBSSO " + issue(h.router.tokens, authtoken.Session, "user:ana", ana.CreatedIndex, time.Hour): 200,
		"App " + keyOff: 401, "App " + keyExpired: 401, expired: 401, "Bearer no-token": 401, "Basic ?": 401, "Other x": 401,
	} {
		h.show(t, authorization, status)
	}
}

// TestStarting_passwords: guessing is limited while the answer is 503, and a client with the
// right password is not locked out for having tried then.
func TestStarting_passwords(t *testing.T) {
	t.Parallel()
	h := userHarness(t)
	h.starting()
	const failedLogins = 10 // the default
	for range failedLogins - 1 {
		h.show(t, basicOf("ana", "a guess"), 503)
	}
	h.show(t, basicOf("ana", password), 200)
	h.show(t, basicOf("ana", "a guess"), 503)
	h.show(t, basicOf("ana", password), 503)
	h.started()
	h.show(t, basicOf("ana", password), 200)
	h.show(t, basicOf("ana", "a guess"), 401)
}

// passedOver is a cluster whose node has caught up once, and has missed changes since.
type passedOver struct{ *fakeCluster }

func (passedOver) Fresh() bool { return false }

func (p passedOver) Refresh(ctx context.Context) (context.Context, error) {
	return ctx, p.Linearize(ctx)
}

// TestPassedOver: a node that is not fresh catches up before it refuses credentials or accepts
// events, and never calls a key unknown without having done so.
func TestPassedOver(t *testing.T) {
	t.Parallel()
	c := passedOver{&fakeCluster{}}
	h := userHarness(t, func(o *Options) { o.Cluster = c })
	id, _ := HashKey(keyOff)
	c.catchUp = func() {
		h.config.mu.Lock()
		defer h.config.mu.Unlock()
		k := h.config.keys[id]
		k.Disabled = false
		h.config.keys[id] = k
	}
	h.show(t, "App "+keyOff, 200)
	c.err = model.Errorf(model.CodeUnavailable, "no leader is known")
	for range 3 {
		h.show(t, "App made-elsewhere", 503)
	}
	h.show(t, basicOf("ana", "wrong"), 401)
	h.show(t, "App "+keyRead, 200)
}

// TestPassedOver_events: events wait until the node has caught up, and then meet the accounts
// and credentials of that state.
func TestPassedOver_events(t *testing.T) {
	t.Parallel()
	c := passedOver{&fakeCluster{err: model.Errorf(model.CodeUnavailable, "no leader is known")}}
	h, plane := eventsHarness(t, func(o *Options) { o.Cluster = c })
	h.publish(t, typeJSON, least, 503)
	c.err = nil
	h.publish(t, typeJSON, least, 202)
	c.catchUp = func() {
		h.config.mu.Lock()
		defer h.config.mu.Unlock()
		id, _ := HashKey(keyFull)
		delete(h.config.keys, id)
	}
	h.publish(t, typeJSON, least, 401)
	if len(plane.events) != 1 {
		t.Errorf("%d events were accepted, want 1", len(plane.events))
	}
}
