package node

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/fsm/model"
)

// The log of an account that an earlier release deleted is kept for its time from the upgrade on.
func TestAuditKeeper(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		k, _, writer := keyedStore(t)
		w, ctx := writer(k.sealer), t.Context()
		_, err := w.CreateAccount(ctx, system, model.Account{ID: "shop"})
		if err = errors.Join(err, w.AuditReplay(ctx, system, "shop", "account.view", "shop"), w.DeleteAccount(ctx, system, "shop")); err != nil {
			t.Fatal(err)
		}
		keptAfter := func(term time.Duration) int {
			ctx, cancel := context.WithTimeout(ctx, term)
			defer cancel()
			if err := (auditKeeper{store: k.store, writer: w, age: time.Minute}).Run(ctx, 1); err != nil {
				t.Fatal(err)
			}
			p, err := k.store.QueryAudit(model.AuditQuery{Account: "shop", Of: model.AuditOfDeleted}, 0, 1)
			if err != nil {
				t.Fatal(err)
			}
			return len(p.Items)
		}
		if keptAfter(2*time.Minute) != 1 {
			t.Error("it was removed below level three")
		}
		if err := w.SetFeatureLevel(ctx, system, model.LevelThree); err != nil {
			t.Fatal(err)
		}
		if keptAfter(time.Minute) != 1 {
			t.Error("it was removed before its time")
		}
		if keptAfter(time.Second) != 0 {
			t.Error("it is kept beyond its time")
		}
	})
}
