package fsm

import (
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// INV fsm-retention-never-returns.
func TestPayloadRetention_raised(t *testing.T) {
	t.Parallel()
	s := seededAt(t, model.LevelThree)
	set := func(minute int, seconds model.Opt[int64], want time.Time) {
		t.Helper()
		mustDo(t, s, UpdateAccount{Header: head(epoch.Add(time.Duration(minute) * time.Minute)), ID: "default", Patch: model.AccountPatch{PayloadRetention: seconds}})
		if got := (Shared{s}).PayloadsGoneBy("default"); !got.Equal(want) {
			t.Errorf("minute %d: gone by %s, want %s", minute, got, want)
		}
	}
	set(1, model.Some[int64](0), time.Time{})
	set(2, model.Some[int64](600), time.Time{}) // release 0.3 noted nothing
	mustDo(t, s, SetFeatureLevel{head(epoch), model.LevelFour})
	set(3, model.Some[int64](60), time.Time{})
	set(4, model.Some[int64](3600), epoch.Add(3*time.Minute))
	set(5, model.Null[int64](), epoch.Add(3*time.Minute))
	set(6, model.Some[int64](0), epoch.Add(3*time.Minute))
	set(7, model.Null[int64](), epoch.Add(7*time.Minute))

	// The clocks go back.
	set(4, model.Some[int64](0), epoch.Add(7*time.Minute))
	set(4, model.Some[int64](1), epoch.Add(7*time.Minute))
	mustDo(t, s, raiseTo(model.FeatureLevel))
	set(5, model.Some[int64](60), epoch.Add(7*time.Minute))
	set(4, model.Null[int64](), epoch.Add(3*time.Minute))
	set(8, model.Some[int64](60), epoch.Add(3*time.Minute))
	set(9, model.Some[int64](3600), epoch.Add(8*time.Minute))
}
