package upkeep

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/node/destination"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Headers from before an upgrade are sealed, also one that arrives late, and are sent as they
// were given, also under another master key.
func TestHeaderSealer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const canary = "CANARY7d1f"
		k := newConfigAt(t, model.LevelTwo)
		w, cuts := k.writer, make(chan struct{}, 3)
		store := func(id string) {
			cmd, err := fsm.Encode(fsm.CreateProfile{NewProfile: fsm.NewProfile{Profile: model.Profile{
				Account: model.DefaultAccount, ID: id, URL: "https://hooks.example.test/", Headers: map[string]string{"X-Api-Key": canary},
			}}})
			if err == nil {
				_, _, err = k.Propose(t.Context(), cmd)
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
			b64 := func(pad string) string { return base64.StdEncoding.EncodeToString([]byte(pad + canary))[4:12] }
			return slices.ContainsFunc([]string{canary, hex.EncodeToString([]byte(canary)), b64(""), b64("x"), b64("xx")}, func(form string) bool {
				return strings.Contains(backup.String(), form)
			})
		}
		store("old")
		if !wait(0) {
			t.Fatal("the old profile does not have it in the clear")
		}
		if err := w.SetFeatureLevel(t.Context(), job.System, model.FeatureLevel); err != nil {
			t.Fatal(err)
		}
		go func() {
			cut := func(context.Context) error { cuts <- struct{}{}; return nil }
			if err := (HeaderSealer{Writer: w, TruncateLogs: cut, Logger: hclog.NewNullLogger()}).Run(t.Context(), 1); err != nil {
				t.Error(err)
			}
		}()
		if wait(time.Second) {
			t.Error("a backup has it in the clear")
		}
		store("late")
		if wait(5*time.Second) || len(cuts) != 2 {
			t.Errorf("a backup has the late one in the clear, or the logs were cut %d times", len(cuts))
		}
		k.rotate(t)
		r := &destination.Resolver{Config: k.store, Secrets: k.sealer, Cache: destination.NewCache()}
		if d, err := r.Resolve(model.DefaultAccount, "old"); err != nil || d.Headers["X-Api-Key"] != canary {
			t.Errorf("the destination is %+v, %v", d, err)
		}
		// INV seal-bound-to-place: without its key nothing is sent, least of all the mask.
		r = &destination.Resolver{Config: k.store, Secrets: newTestConfig(t).sealer, Cache: destination.NewCache()}
		if _, err := r.Resolve(model.DefaultAccount, "old"); err == nil || model.CodeOf(err) == model.CodeNotFound {
			t.Errorf("with another key: %v", err)
		}
	})
}

// rotate has the store use a new master key.
func (c *testConfig) rotate(t *testing.T) {
	t.Helper()
	next, err := c.ring.Rotated()
	if err != nil {
		t.Fatal(err)
	}
	c.sealer.SetRing(next)
	newest := next.Keys()[1].Number
	was, _ := c.store.DataKey(model.DefaultAccount)
	now, err := c.sealer.Rewrap(model.DefaultAccount, was, newest)
	if err = errors.Join(err, c.writer.RotateMasterKey(t.Context(), job.System, newest, was, now, []model.TokenKey{{Key: model.Sealed("k")}})); err != nil {
		t.Fatal(err)
	}
}
