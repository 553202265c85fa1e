package node

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// Headers from before an upgrade are sealed, also one that arrives late, and are sent as they
// were given, also under another master key.
func TestHeaderSealer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		k, log, writer := keyedStore(t)
		w, cuts := writer(k.sealer), make(chan struct{}, 3)
		store := func(id string) {
			cmd, err := fsm.Encode(fsm.CreateProfile{NewProfile: fsm.NewProfile{Profile: model.Profile{
				Account: model.DefaultAccount, ID: id, URL: "https://hooks.example.test/", Headers: map[string]string{"X-Api-Key": canary},
			}}})
			if err == nil {
				_, _, err = log.Propose(t.Context(), cmd)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		wait := func(d time.Duration) (leaked bool) {
			time.Sleep(d)
			synctest.Wait()
			var backup bytes.Buffer
			if _, err := k.store.Backup(t.Context(), &backup); err != nil {
				t.Fatal(err)
			}
			return len(leaks(backup.Bytes())) > 0
		}
		store("old")
		go func() {
			cut := func(context.Context) error { cuts <- struct{}{}; return nil }
			if err := (headerSealer{store: k.store, writer: w, cutLogs: cut, log: hclog.NewNullLogger()}).Run(t.Context(), 1); err != nil {
				t.Error(err)
			}
		}()
		if !wait(5 * time.Second) {
			t.Error("it was sealed below level three")
		}
		if err := w.SetFeatureLevel(t.Context(), system, model.LevelThree); err != nil {
			t.Fatal(err)
		}
		if wait(time.Second) {
			t.Error("a backup has it in the clear")
		}
		if store("late"); wait(5*time.Second) || len(cuts) != 2 {
			t.Errorf("a backup has the late one in the clear, or the logs were cut %d times", len(cuts))
		}
		k.rotate(t, w, []model.TokenKey{{Key: model.Sealed("k")}})
		r := &resolver{config: k.store, opener: k.sealer, cache: newResolved()}
		if d, err := r.Resolve(model.DefaultAccount, "old"); err != nil || d.Headers["X-Api-Key"] != canary {
			t.Errorf("the destination is %+v, %v", d, err)
		}
		// INV seal-bound-to-place: without its key nothing is sent, least of all the mask.
		other, _, _ := keyedStore(t)
		r = &resolver{config: k.store, opener: other.sealer, cache: newResolved()}
		if _, err := r.Resolve(model.DefaultAccount, "old"); err == nil || model.CodeOf(err) == model.CodeNotFound {
			t.Errorf("with another key: %v", err)
		}
	})
}
