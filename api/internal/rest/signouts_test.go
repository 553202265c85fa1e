package rest_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// What ends the sessions of a user ends them for good, on every node, with all
// that they were renewed by.
func TestSession_endsForGood(t *testing.T) {
	t.Parallel()
	const ana = apitest.AccountsPath + "/acme/users/ana"
	h := apitest.UserHarness(t)
	other := h.Node(t)
	first := apitest.SignIn(t, h, "ana")
	renewed := "IBSSO " + h.Renewed(t, first)
	for _, token := range []string{first, renewed} {
		other.With(t, token, 200)
	}
	h.Advance(time.Second)
	h.Must(t, "PUT", ana, apitest.KeyAdmin, `{"disabled":true}`, 200)
	h.Must(t, "PUT", ana, apitest.KeyAdmin, `{"disabled":false}`, 200)
	for i, token := range []string{first, renewed} {
		for _, n := range []*apitest.Harness{h, other} {
			if n.Do(t, apitest.Scenario{Method: "GET", URL: apitest.SessionPath, Header: map[string]string{"Authorization": token}}).Code != 401 {
				t.Errorf("token %d works after the user was disabled", i)
			}
		}
	}
	other.With(t, apitest.SignIn(t, h, "ana"), 200)
}

// A sign-out during an outage says that it is not confirmed, holds on its node at
// once, and on all others as soon as there is a quorum.
func TestSignOut_withoutQuorum(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := apitest.UserHarness(t)
		other := h.Node(t)
		token := apitest.SignIn(t, h, "ana")
		ctx, stop := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() { _ = h.FinishSignOuts(ctx) }) // ends with ctx
		defer run.Wait()
		defer stop()

		h.Config.Mu.Lock()
		h.Config.Fail = model.Errorf(model.CodeUnavailable, "there is no leader right now")
		h.Config.Mu.Unlock()
		p, _ := apitest.RefusalOf(t, apitest.Scenario{Method: "DELETE", URL: apitest.SessionPath, Header: map[string]string{"Authorization": token}, Status: 503}.On(t, h))
		if !strings.Contains(p.Detail, "the session has ended on this node only") {
			t.Errorf("the answer is %q", p.Detail)
		}
		time.Sleep(10 * rest.SignOutPause)
		h.With(t, token, 401)
		other.With(t, token, 200)

		h.Config.Mu.Lock()
		h.Config.Fail = nil
		h.Config.Mu.Unlock()
		time.Sleep(rest.SignOutPause)
		synctest.Wait()
		other.With(t, token, 401)
		if left := h.Router.SignOuts.Waiting(); left > 0 {
			t.Errorf("%d are left", left)
		}
	})
}

// keptSignOuts outlives a node.
type keptSignOuts struct {
	mu  sync.Mutex
	all []rest.SignOut
}

func (k *keptSignOuts) Load() ([]rest.SignOut, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.all, nil
}

func (k *keptSignOuts) Save(all []rest.SignOut) error {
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
		h := apitest.UserHarness(t, func(o *api.Options) { o.SignOuts = kept })
		token := apitest.SignIn(t, h, "ana")
		h.Config.Mu.Lock()
		h.Config.Fail = model.Errorf(model.CodeUnavailable, "there is no leader right now")
		h.Config.Mu.Unlock()
		apitest.Scenario{Method: "DELETE", URL: apitest.SessionPath, Header: map[string]string{"Authorization": token}, Status: 503}.On(t, h)

		again := h.Node(t)
		again.With(t, token, 401)
		ctx, stop := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() { _ = again.FinishSignOuts(ctx) }) // ends with ctx
		defer run.Wait()
		defer stop()
		h.Config.Mu.Lock()
		h.Config.Fail = nil
		h.Config.Mu.Unlock()
		time.Sleep(2 * rest.SignOutPause)
		synctest.Wait()
		h.Node(t).With(t, token, 401)
		if left, _ := kept.Load(); len(left) > 0 {
			t.Errorf("%d are still kept", len(left))
		}
	})
}
