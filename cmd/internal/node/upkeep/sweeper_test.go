package upkeep

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cmd/internal/node/destination"
	"example.com/belfry/fsm/model"
)

// keptObjects is a configuration in which every account has the profile "kept" and the setting "auth".
type keptObjects struct{ destination.Config }

func (keptObjects) Account(id string) (model.Account, error) { return model.Account{ID: id}, nil }

func (keptObjects) Profile(_, id string) (model.Profile, error) {
	return model.Profile{}, only("kept", id)
}

func (keptObjects) Security(_, id string) (model.Security, error) {
	return model.Security{}, only("auth", id)
}

func only(kept, id string) error {
	if id != kept {
		return model.Errorf(model.CodeNotFound, "there is no %s", id)
	}
	return nil
}

func TestSweeper(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, config := NewSweeper(), keptObjects{}
		var age atomic.Int64
		swept := make(chan string, 1000)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() {
			_ = s.Run(ctx, config, func() time.Duration { return time.Duration(age.Load()) }, func(exists Live) {
				var gone []string
				former := model.Account{ID: "acme", Generation: 7}.EventName()
				for _, o := range [][2]string{{"acme", ""}, {"acme", "kept"}, {"acme", "p"}, {"bolt", "q"}, {former, ""}} {
					if !exists.Webhook(o[0], o[1]) {
						gone = append(gone, model.AccountOf(o[0])+"/"+o[1])
					}
				}
				if !exists.Object("acme", model.EntitySecurity, "auth") || exists.Object("acme", model.EntitySecurity, "kept") {
					t.Error("a setting is taken for a profile")
				}
				swept <- strings.Join(gone, " ")
			})
		}()
		after := func(d time.Duration, want string) {
			t.Helper()
			for len(swept) > 0 {
				<-swept
			}
			time.Sleep(d)
			synctest.Wait()
			got := "no sweep"
			if len(swept) > 0 {
				got = <-swept
			}
			if got != want {
				t.Errorf("%s, want %s", got, want)
			}
		}
		s.Committed(nil, model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: "acme", ID: "kept"}}})
		after(sweepEvery, "no sweep")
		age.Store(int64(time.Minute))
		s.Committed(nil, model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: "acme", ID: "p", Deleted: true}}})
		after(sweepEvery, "no sweep")
		age.Store(0)
		after(sweepFor-2*sweepEvery, "acme/p acme/")
		after(sweepEvery, "acme/p acme/")
		after(time.Hour, "no sweep")
		s.Restored(nil)
		after(sweepEvery, "acme/p bolt/q acme/")
		after(time.Hour, "no sweep")
	})
}
