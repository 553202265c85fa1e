package outbox

import (
	"bytes"
	"context"
	"errors"
	"io"
	"path/filepath"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// TestRaise: a level only rises, outlives a restart and a snapshot, and stops a
// node that does not know it. Below level 2 nothing of it is in the file, which
// release 0.1 had to be able to read.
func TestRaise(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "outbox.db")
	d := driveAt(t, 0, openTest(t, Options{Path: path}))
	d.apply(&Claim{Partition: 1, Owner: "n1", Epoch: 1})
	if bytes.Contains(snapshotOf(t, d.s), metaLevel) {
		t.Error("the level is in a file that was never raised")
	}
	for _, c := range []struct{ to, want uint64 }{{1, 1}, {2, 2}, {1, 2}} {
		d.apply(&Raise{Level: c.to})
		if got := d.s.Level(); got != c.want {
			t.Errorf("raised to %d: level %d, want %d", c.to, got, c.want)
		}
	}
	other := openTest(t, Options{})
	if err := other.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, d.s)))); err != nil {
		t.Fatal(err)
	}
	if err := d.s.Close(); err != nil {
		t.Fatal(err)
	}
	d = driveAt(t, 0, openTest(t, Options{Path: path}))
	if a, b := d.s.Level(), other.Level(); a != model.LevelTwo || b != model.LevelTwo {
		t.Errorf("after a restart: level %d, in a snapshot: %d", a, b)
	}
	if _, err := Decode(Encode(&Raise{Level: model.FeatureLevel + 1})); !errors.Is(err, ErrUnknownCommand) {
		t.Errorf("a level to come: %v", err)
	}
}

// ownLog applies what is proposed, unless it has an error to answer with.
type ownLog struct {
	*driver
	err      error
	proposed int
}

func (l *ownLog) Propose(_ context.Context, cmd []byte) (uint64, []byte, error) {
	c, err := Decode(cmd)
	l.proposed++
	if err != nil || l.err != nil {
		return 0, nil, errors.Join(err, l.err)
	}
	answer, _ := l.apply(c).([]byte)
	return 0, answer, nil
}

// INV outbox-level-of-config.
func TestLevels_Raise(t *testing.T) {
	t.Parallel()
	log := &ownLog{driver: driveAt(t, 0, openTest(t, Options{})), err: model.Errorf(model.CodeUnknownOutcome, "the leader is silent")}
	set, config, unreadable := Single(log.s, log), model.LevelFive, error(nil)
	set.Levels.Config = func() (uint64, error) { return config, unreadable }
	check := func(when string, code model.Code, level uint64, proposed int) {
		t.Helper()
		got, err := set.Levels.Raise(t.Context(), 0)
		if err == nil && got != level {
			t.Errorf("%s: returned level %d, want %d", when, got, level)
		}
		if (err == nil) != (code == "") || err != nil && model.CodeOf(err) != code || log.s.Level() != level || log.proposed != proposed {
			t.Errorf("%s: level %d after %d proposals, want %d after %d; error %v, want %q", when, log.s.Level(), log.proposed, level, proposed, err, code)
		}
	}
	check("without a quorum", model.CodeUnavailable, 0, 1)
	log.err = nil
	check("behind", "", config, 2)
	check("up to date", "", config, 2)
	unreadable = errors.New("closed")
	check("without a configuration", model.CodeUnavailable, config, 2)
}

// INV outbox-used-from-min-level.
func TestSet_Proposer(t *testing.T) {
	t.Parallel()
	log := &ownLog{driver: driveAt(t, 0, openTest(t, Options{}))}
	set, config := Single(log.s, log), model.LevelFour
	set.Levels.Config = func() (uint64, error) { return config, nil }
	claim := func(when string, code model.Code, owner string) {
		t.Helper()
		_, _, err := set.Proposer(0).Propose(t.Context(), Encode(&Claim{Partition: 1, Owner: "n1", Epoch: 1}))
		if got := log.s.Claimed(1).Owner; model.CodeOf(err) != code || got != owner {
			t.Errorf("%s: the owner is %q at level %d; error %v, want %q", when, got, log.s.Level(), err, code)
		}
	}
	claim("the cluster is below the level", model.CodeUnavailable, "")
	config, log.err = model.LevelFive, model.Errorf(model.CodeUnknownOutcome, "the leader is silent")
	claim("the group cannot be raised", model.CodeUnavailable, "")
	log.err = nil
	claim("the group is raised first", "", "n1")
	if got := log.s.Level(); got != config {
		t.Errorf("level %d, want %d", got, config)
	}
}

// A replica that lacks the level neither refuses a resend nor has an erasure hold up other accounts.
func TestSet_replicaBelowLevel(t *testing.T) {
	t.Parallel()
	behind := func() *Set {
		d := driveAt(t, 0, openTest(t, Options{}))
		d.accept(testEpoch, given("e"), 1, time.Hour, "d")
		set := Single(d.s, &ownLog{driver: d})
		set.Levels.Config = func() (uint64, error) { return model.FeatureLevel, nil }
		return set
	}
	set := behind()
	held, _, _ := set.Store(0).Delivery("d")
	lane := LaneKey{Partition: held.Target.Partition, Account: held.Event.Account, Destination: held.Target.Destination()}
	if n, err := set.Hasten(t.Context(), func() time.Time { return testEpoch }, Hasten{Lane: lane, Select: SelectAll}); err != nil || set.Store(0).Level() != model.FeatureLevel {
		t.Errorf("hastened %d at level %d: %v", n, set.Store(0).Level(), err)
	}
	set = behind()
	other := set.ErasuresOf("other")
	if err := set.Begin(t.Context(), 0, "erasing", testEpoch); err != nil || set.ErasuresOf("other") != other || set.ErasuresOf("erasing") == other {
		t.Errorf("erasures of the account: %v, of another: %v; error: %v", set.ErasuresOf("erasing"), set.ErasuresOf("other"), err)
	}
}
