package fsm

import (
	"context"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Releases 0.1 and 0.2 deleted accounts without erasing their events. This file starts those erasures.

// EraseDeleted creates jobs for accounts that were deleted below feature level three, which it
// needs. It skips the names that need none.
type EraseDeleted struct {
	Header
	EventNames []string `json:"eventNames"`
}

func (EraseDeleted) tag() tag { return tagEraseDeleted }

func (EraseDeleted) record() (account, action, object string) { return "", "", "" }

func (c EraseDeleted) apply(t *txn) (any, error) {
	if len(c.EventNames) > MaxErasureStep {
		return nil, model.Errorf(model.CodeLimit, "one command erases at most %d deleted accounts", MaxErasureStep)
	}
	for _, name := range c.EventNames {
		if before, ok := unerased(t.tx, name); ok {
			t.put(bCluster, kDeleted, be64(t.index)) // the next account with its id gets another name
			t.eraseAccount(name, before)
			t.step++
		}
	}
	t.step = 0
	return nil, nil
}

// unerased reports whether events with that name are of a deleted account that has no job,
// and before when; zero: all are.
//
// INV fsm-erasure-spares-namesake: the job of a deleted account covers no event of a later one with its id.
func unerased(tx *bbolt.Tx, eventName string) (before time.Time, ok bool) {
	if tx.Bucket(bCluster).Get(erasedKey(eventName)) != nil {
		return before, false
	}
	a, exists := accounts.get(tx, key(model.AccountOf(eventName)))
	if !exists || a.EventName() != eventName {
		return before, true
	}
	// Below feature level two, an account got the EventName of its predecessor.
	return a.CreatedAt, a.Generation == 0 && closedEnd(tx, a.ID) != 0
}

// AnyDeleted reports whether the cluster has ever deleted an account.
func (e Erasures) AnyDeleted() bool {
	deleted, err := read(e.Writer.o.Store, func(tx *bbolt.Tx) bool {
		return tx.Bucket(bCluster).Get(kDeleted) != nil || deletedAccounts.count(tx, deletedOrder) > 0
	})
	return deleted && err == nil
}

// EraseDeleted starts jobs for those EventNames whose accounts were deleted without one.
func (e Erasures) EraseDeleted(ctx context.Context, eventNames []string) error {
	for names := range slices.Chunk(eventNames, MaxErasureStep) {
		names, err := read(e.Writer.o.Store, func(tx *bbolt.Tx) []string {
			return slices.DeleteFunc(slices.Clone(names), func(name string) bool { _, due := unerased(tx, name); return !due })
		})
		if err == nil && len(names) > 0 {
			err = e.Writer.propose(ctx, EraseDeleted{e.Writer.head(model.Actor{Name: model.SystemActor}), names}, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
