package fsm

import (
	"context"
	"errors"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// switchWriter has the profile p of the account default, at a feature level.
func switchWriter(t *testing.T, level uint64) (*Writer, model.Profile) {
	t.Helper()
	w, _, _ := newWriterAt(t, level)
	if _, err := w.CreateProfile(t.Context(), actor, model.ProfileDraft{Profile: testProfile("default", "p")}); err != nil {
		t.Fatal(err)
	}
	return w, patched(t, w, model.ProfilePatch{})
}

// patched changes p a minute after the last change, and returns the result.
func patched(t *testing.T, w *Writer, patch model.ProfilePatch) model.Profile {
	t.Helper()
	now := w.o.Now().Add(time.Minute)
	w.o.Now = func() time.Time { return now }
	if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", patch); err != nil {
		t.Fatal(err)
	}
	p, err := w.o.Store.Profile("default", "p")
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func disableGone(t *testing.T, w *Writer, p model.Profile, want bool) model.Profile {
	t.Helper()
	if did, err := w.DisableGone(t.Context(), p.Account, p.ID, p.CreatedIndex, p.URL); did != want || err != nil {
		t.Fatalf("disabled: %v, %v; want %v", did, err, want)
	}
	p, _ = w.o.Store.Profile(p.Account, p.ID)
	return p
}

// INV fsm-disabled-stays-kept.
func TestProfile_disabling(t *testing.T) {
	t.Parallel()
	w, p := switchWriter(t, model.FeatureLevel)
	check := func(step string, p model.Profile, intake model.Intake, by string, at time.Time) {
		t.Helper()
		if gotBy, gotAt := p.Disabling(); p.Intake() != intake || gotBy != by || !gotAt.Equal(at) {
			t.Errorf("%s: intake %d, by %q at %v; want %d, %q, %v", step, p.Intake(), gotBy, gotAt, intake, by, at)
		}
	}
	gone := disableGone(t, w, p, true)
	check("410", gone, model.IntakeKeep, "system", gone.UpdatedAt)
	check("written back", patched(t, w, model.ProfilePatch{Enabled: model.Some(false), RateLimit: model.Some(5)}), model.IntakeKeep, "system", gone.UpdatedAt)
	check("paused too", patched(t, w, model.ProfilePatch{Paused: model.Some(true)}), model.IntakeQueue, "system", gone.UpdatedAt)
	p = patched(t, w, model.ProfilePatch{Enabled: model.Some(false), DisabledReason: model.Null[string]()})
	check("taken over", p, model.IntakeSkip, actor.Name, p.UpdatedAt)
	check("410 for a person's", disableGone(t, w, p, false), model.IntakeSkip, actor.Name, p.UpdatedAt)
	p = patched(t, w, model.ProfilePatch{Enabled: model.Some(true)})
	check("enabled", p, model.IntakeQueue, "", time.Time{})
	if !p.ResumedAt.IsZero() || p.DisabledBy != "" {
		t.Errorf("still paused: %+v", p)
	}
	if p = patched(t, w, model.ProfilePatch{Paused: model.Null[bool]()}); p.Halted() || !p.ResumedAt.Equal(p.UpdatedAt) {
		t.Errorf("resumed: %+v", p)
	}
}

func TestWriter_StopKeeping(t *testing.T) {
	t.Parallel()
	w, p := switchWriter(t, model.FeatureLevel)
	// stop also proposes the command itself, as a node would that has not seen the last change.
	stop := func() model.Profile {
		t.Helper()
		if err := errors.Join(w.StopKeeping(t.Context(), "default", "p"), w.propose(t.Context(), StopKeeping{w.head(actor), "default", "p"}, nil)); err != nil {
			t.Fatal(err)
		}
		p, _ := w.o.Store.Profile("default", "p")
		return p
	}
	if got := stop(); got.UpdatedIndex != p.UpdatedIndex {
		t.Errorf("enabled: %+v", got)
	}
	disableGone(t, w, p, true)
	gone := patched(t, w, model.ProfilePatch{RateLimit: model.Some(5)})
	p = stop()
	if p.Intake() != model.IntakeSkip || !p.KeptUntil.Equal(p.UpdatedAt) || p.Skipped().From != (model.Moment{At: p.KeptUntil, Index: p.UpdatedIndex}) {
		t.Errorf("stopped: %+v", p)
	}
	if p.DisabledReason != model.ReasonGone || !p.DisabledAt.Equal(gone.DisabledAt) || p.Version() != gone.Version() {
		t.Errorf("stopping changed more than the intake: %+v", p)
	}
	patched(t, w, model.ProfilePatch{Enabled: model.Some(false), Paused: model.Some(true)})
	if got := stop(); got.Intake() != model.IntakeSkip || !got.KeptUntil.Equal(p.KeptUntil) {
		t.Errorf("written back, paused and stopped again: %+v", got)
	}
	p = patched(t, w, model.ProfilePatch{Enabled: model.Some(true), Paused: model.Some(false)})
	if !p.KeptUntil.IsZero() || p.Skipped().To.Index != p.UpdatedIndex {
		t.Errorf("enabled again: %+v", p)
	}
	patched(t, w, model.ProfilePatch{Enabled: model.Some(false)})
	if got := stop(); !got.KeptUntil.IsZero() {
		t.Errorf("disabled by a user: %+v", got)
	}
}

// overtaken lets another change reach the log first.
type overtaken struct {
	Proposer
	first func()
}

func (o *overtaken) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	if first := o.first; first != nil {
		o.first = nil
		first()
	}
	return o.Proposer.Propose(ctx, cmd)
}

// INV fsm-gone-of-current-url.
func TestWriter_DisableGone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		meanwhile model.ProfilePatch
		disables  bool
	}{
		"another URL":     {model.ProfilePatch{URL: model.Some("https://new.example/")}, false},
		"polled":          {model.ProfilePatch{Delivery: model.Some(model.DeliveryPull)}, false},
		"a person's":      {model.ProfilePatch{Enabled: model.Some(false)}, false},
		"any other thing": {model.ProfilePatch{RateLimit: model.Some(5)}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, p := switchWriter(t, model.FeatureLevel)
			namesake := p
			namesake.CreatedIndex--
			disableGone(t, w, namesake, false)
			w.o.Proposer = &overtaken{w.o.Proposer, func() { patched(t, w, c.meanwhile) }}
			if p = disableGone(t, w, p, c.disables); (p.DisabledReason != "") != c.disables {
				t.Errorf("%+v", p)
			}
		})
	}
}

// Only a person's disabling skips events: neither a pause nor a 410 does.
func TestProfile_skipped(t *testing.T) {
	t.Parallel()
	w, p := switchWriter(t, model.FeatureLevel)
	enable := func(on bool) model.Moment {
		p = patched(t, w, model.ProfilePatch{Enabled: model.Some(on)})
		return model.Moment{At: p.UpdatedAt, Index: p.UpdatedIndex}
	}
	check := func(step string, want model.Interval) {
		t.Helper()
		patched(t, w, model.ProfilePatch{Paused: model.Some(true)})
		if got := patched(t, w, model.ProfilePatch{Paused: model.Some(false)}).Skipped(); got != want {
			t.Errorf("%s: %+v, want %+v", step, got, want)
		}
	}
	disableGone(t, w, p, true)
	enable(true)
	check("410", model.Interval{})
	first := enable(false)
	check("disabled once", model.Interval{From: first, To: enable(true)})
	enable(false)
	check("disabled twice", model.Interval{From: first, To: enable(true)})

	w, _ = switchWriter(t, model.LevelFour)
	enable(false)
	resumed := enable(true)
	if err := w.SetFeatureLevel(t.Context(), actor, model.FeatureLevel); err != nil || p.Skipping != nil {
		t.Fatalf("at level four: %+v, %v", p.Skipping, err)
	}
	check("disabled before the upgrade", model.Interval{To: model.Moment{At: resumed.At}})
}
