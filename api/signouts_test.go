package api

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/fsm/model"
)

// What ends the sessions of a user ends them for good, on every node, with all
// that they were renewed by, also those of nodes of the release.
func TestSession_endsForGood(t *testing.T) {
	t.Parallel()
	const ana = accountsPath + "/acme/users/ana"
	h := userHarness(t)
	other := h.node(t)
	first := signIn(t, h, "ana")
	renewed := "IBSSO " + h.renewed(t, first)
	u := must(h.config.User("ana"))
	released := "IBSSO " + issue(h.router.tokens, authtoken.Session, "user:ana", u.CreatedIndex, time.Hour)
	for _, token := range []string{first, renewed, released} {
		other.with(t, token, 200)
	}
	h.advance(time.Second)
	h.must(t, "PUT", ana, keyAdmin, `{"disabled":true}`, 200)
	h.must(t, "PUT", ana, keyAdmin, `{"disabled":false}`, 200)
	for i, token := range []string{first, renewed, released} {
		for _, n := range []*harness{h, other} {
			if n.do(t, scenario{method: "GET", url: sessionPath, header: map[string]string{"Authorization": token}}).Code != 401 {
				t.Errorf("token %d works after the user was disabled", i)
			}
		}
	}
	other.with(t, signIn(t, h, "ana"), 200)
}

// renewed gives the token that comes of a renewal.
func (h *harness) renewed(t *testing.T, authorization string) string {
	t.Helper()
	body := scenario{method: "POST", url: sessionPath + "/renewal", header: map[string]string{"Authorization": authorization}, status: 200}.on(t, h)
	_, token, _ := strings.Cut(body, `"token":"`)
	token, _, _ = strings.Cut(token, `"`)
	return token
}

// A sign-out during an outage says that it is not confirmed, holds on its node at
// once, and on all others as soon as there is a quorum.
func TestSignOut_withoutQuorum(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := userHarness(t)
		other := h.node(t)
		token := signIn(t, h, "ana")
		ctx, stop := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() { _ = h.FinishSignOuts(ctx) }) // ends with ctx
		defer run.Wait()
		defer stop()

		h.config.mu.Lock()
		h.config.fail = model.Errorf(model.CodeUnavailable, "there is no leader right now")
		h.config.mu.Unlock()
		p, _ := refusal(t, scenario{method: "DELETE", url: sessionPath, header: map[string]string{"Authorization": token}, status: 503}.on(t, h))
		if !strings.Contains(p.Detail, "the session has ended on this node only") {
			t.Errorf("the answer is %q", p.Detail)
		}
		time.Sleep(10 * signOutPause)
		h.with(t, token, 401)
		other.with(t, token, 200)

		h.config.mu.Lock()
		h.config.fail = nil
		h.config.mu.Unlock()
		time.Sleep(signOutPause)
		synctest.Wait()
		other.with(t, token, 401)
		if left := h.router.signOuts.Waiting(); len(left) > 0 {
			t.Errorf("%d are left", len(left))
		}
	})
}

func TestSignOuts_limit(t *testing.T) {
	t.Parallel()
	named := func(id string) signOut { return signOut{SignOut: SignOut{Token: model.RevokedToken{ID: id}}} }
	s := newSignOuts(routerOptions{}, nil)
	for i := range maxSignOuts {
		if !s.add(named(strconv.Itoa(i))) {
			t.Fatalf("sign-out %d is refused", i)
		}
	}
	if s.add(named("one more")) || !s.add(named("0")) {
		t.Error("the limit does not hold, or refuses one that waits already")
	}
}

// keptSignOuts outlives a node.
type keptSignOuts struct {
	mu  sync.Mutex
	all []SignOut
}

func (k *keptSignOuts) Load() ([]SignOut, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.all, nil
}

func (k *keptSignOuts) Save(all []SignOut) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.all = all
	return nil
}

// A node that restarts before there is a quorum refuses the session all the same,
// and ends it everywhere once there is one.
func TestSignOut_afterRestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		kept := &keptSignOuts{}
		h := userHarness(t, func(o *Options) { o.SignOuts = kept })
		token := signIn(t, h, "ana")
		h.config.mu.Lock()
		h.config.fail = model.Errorf(model.CodeUnavailable, "there is no leader right now")
		h.config.mu.Unlock()
		scenario{method: "DELETE", url: sessionPath, header: map[string]string{"Authorization": token}, status: 503}.on(t, h)

		again := h.node(t)
		again.with(t, token, 401)
		ctx, stop := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() { _ = again.FinishSignOuts(ctx) }) // ends with ctx
		defer run.Wait()
		defer stop()
		h.config.mu.Lock()
		h.config.fail = nil
		h.config.mu.Unlock()
		time.Sleep(2 * signOutPause)
		synctest.Wait()
		h.node(t).with(t, token, 401)
		if left, _ := kept.Load(); len(left) > 0 {
			t.Errorf("%d are still kept", len(left))
		}
	})
}
