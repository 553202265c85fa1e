package fsm

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// The writer proposes no command and no field of a profile above the cluster's feature level, because
// a node of the previous release would stop at it. The open level has neither, so earlier ones stand in.
func TestWriter_waitsForLevel(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriterAt(t, model.LevelThree)
	mustDo(t, l.s, CreateProfile{head(epoch), newProfile(testProfile("default", "p"), nil)})
	describe := func(text string) error {
		_, err := w.UpdateProfile(t.Context(), actor, "default", "p", model.ProfilePatch{Description: model.Some(text)})
		return err
	}
	create := func() error {
		p := testProfile("default", "q")
		p.Description = "Shop"
		_, err := w.CreateProfile(t.Context(), actor, model.ProfileDraft{Profile: p})
		return err
	}
	hide := func() error { return w.propose(t.Context(), HideBuiltIn{head(epoch), true}, nil) }
	before := l.s.AppliedIndex()
	for i, err := range []error{describe("Shop"), create(), hide()} {
		if model.CodeOf(err) != model.CodeConflict || l.s.AppliedIndex() != before {
			t.Errorf("change %d: %v; nothing may be proposed", i, err)
		}
	}
	if err := describe(""); err != nil || bytes.Contains(l.last, []byte("description")) {
		t.Errorf("clearing what cannot be set yet: %v, and proposed %s", err, l.last)
	}
	succeeds(t, w.SetFeatureLevel(t.Context(), actor, model.FeatureLevel))
	succeeds(t, errors.Join(describe("Shop"), create(), hide()))
}

// A new cluster is raised from level 0, also before it has an account.
func TestWriter_SetFeatureLevel(t *testing.T) {
	t.Parallel()
	for from := range uint64(model.FeatureLevel) {
		l := &local{t: t, s: newStoreAt(t, from)}
		w := NewWriter(WriterOptions{Proposer: l, Sealer: seal.NewSealer(nil, l.s.DataKey), Store: l.s, CatchUp: l.catchUp, Now: func() time.Time { return epoch }})
		succeeds(t, w.SetFeatureLevel(t.Context(), model.Actor{Name: model.SystemActor}, model.FeatureLevel))
		if got, err := l.s.FeatureLevel(); err != nil || got != model.FeatureLevel {
			t.Errorf("from level %d: at %d, %v", from, got, err)
		}
	}
}
