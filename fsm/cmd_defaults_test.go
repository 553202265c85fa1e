package fsm

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

// INV fsm-defaults-recorded.
func TestSetDefaults(t *testing.T) {
	t.Parallel()
	s, h := seeded(t), head(epoch)
	create := func(id string) CreateProfile { return CreateProfile{h, newProfile(testProfile("a", id), nil)} }
	set := func(agent string) SetDefaults { return SetDefaults{h, model.ProfileDefaults{UserAgent: agent}} }
	change := func(agent model.Opt[string]) UpdateProfile {
		return UpdateProfile{h, "a", "alone", model.ProfilePatch{UserAgent: agent}}
	}
	check := func(want map[string]string) {
		t.Helper()
		for id, agent := range want {
			if p, err := s.Profile("a", id); err != nil || p.Effective().UserAgent != agent {
				t.Errorf("%s: got %q, %v, want %q", id, p.Effective().UserAgent, err, agent)
			}
		}
	}
	mustDo(t, s, create("before"), set("one"))
	if d := cmp.Diff([]model.AuditChange{{Object: "defaults profiles", Member: "userAgent", After: "one"}}, lastRecord(t, s).Changes); d != "" {
		t.Errorf("audit (-want +got):\n%s", d)
	}
	forged := create("alone")
	forged.Profile.Defaults.UserAgent = "forged"
	mustDo(t, s, forged,
		CreateSubscription{h, model.Subscription{Account: "a", Channel: "SMS", ID: "new"}, new(create("inline").NewProfile)},
		Together{h, []Step{{set("two")}, {create("together")}}}, set(""), create("after"))
	check(map[string]string{"before": "", "alone": "one", "inline": "one", "together": "two", "after": ""})
	mustDo(t, s, change(model.Some("own")))
	check(map[string]string{"alone": "own"})
	mustDo(t, s, change(model.Null[string]()))
	check(map[string]string{"alone": "one"})

	stale := set("four")
	stale.Seen = set("two").Defaults.Version()
	for _, c := range []Command{set("a\n"), stale, Together{h, []Step{{set("three")}, {create("before")}}}} {
		if do(t, s, c) == nil {
			t.Errorf("%T is accepted", c)
		}
		if d, err := read(s, readDefaults); err != nil || d != (model.ProfileDefaults{}) {
			t.Errorf("a rejected %T has left %+v, %v", c, d, err)
		}
	}
	stale.Seen = model.ProfileDefaults{}.Version()
	mustDo(t, s, stale)
}

func TestDefaults_disableAfterDays(t *testing.T) {
	t.Parallel()
	w, _, _ := newWriterAt(t, model.LevelFive)
	d, never := Defaults{w}, model.ProfileDefaults{NeverDisable: true}
	check := func(set model.ProfileDefaults, inForce int) {
		t.Helper()
		if err := d.Set(t.Context(), actor, set); err != nil {
			t.Fatal(err)
		}
		stored, _ := d.Get()
		if got, err := w.o.Store.Defaults(); err != nil || got.DisableAfterDays != inForce || stored != set {
			t.Errorf("%+v is stored as %+v, and %d days are in force, want %d: %v", set, stored, got.DisableAfterDays, inForce, err)
		}
	}
	check(model.ProfileDefaults{DisableAfterDays: 7}, 7)
	check(model.ProfileDefaults{}, 0)
	proposer := w.o.Proposer
	w.o.Proposer = &overtaken{proposer, func() { t.Error("proposed a field at which release 0.5 stops") }}
	_, together := d.step(preparedStep{}, never)
	if alone := d.Set(t.Context(), actor, never); model.CodeOf(alone) != model.CodeConflict || model.CodeOf(together) != model.CodeConflict {
		t.Errorf("never, at level five: %v, and in a file: %v", alone, together)
	}
	w.o.Proposer = proposer
	if err := w.SetFeatureLevel(t.Context(), actor, model.LevelSix); err != nil {
		t.Fatal(err)
	}
	check(model.ProfileDefaults{}, model.DefaultDisableAfterDays)
	check(model.ProfileDefaults{DisableAfterDays: 7}, 7)
	check(never, 0)
}

func TestComputedHeaders_apartFromAuthentication(t *testing.T) {
	t.Parallel()
	s, h := seeded(t), head(epoch)
	p := testProfile("a", "q")
	p.ComputedHeaders = map[string]string{"authorization": "payload.token"}
	basic := model.Security{Account: "a", ID: "basic", Type: model.CredentialsBasic, Username: "u", Secrets: map[model.SecretField]model.Sealed{model.FieldPassword: {1}}}
	const want = "invalid computedHeaders.authorization: is set by the authentication setting basic: use another name"
	inline := show(do(t, s, CreateProfile{h, newProfile(p, &basic)}))
	mustDo(t, s, CreateSecurity{h, basic}, CreateProfile{h, newProfile(p, nil)})
	if later := show(do(t, s, UpdateProfile{h, "a", "q", model.ProfilePatch{SecurityID: model.Some("basic")}})); inline != want || later != want {
		t.Errorf("got %q and %q", inline, later)
	}

	hmac := model.Security{Account: "a", ID: "hmac", Type: model.CredentialsHMAC, Algorithm: model.HMACSHA256, Secrets: map[model.SecretField]model.Sealed{model.FieldSecretKey: {1}}}
	mustDo(t, s, CreateSecurity{h, hmac}, UpdateProfile{h, "a", "q", model.ProfilePatch{SecurityID: model.Some("hmac"), ComputedHeaders: model.Some(map[string]string{"X-Id": "event.eventId"})}})
	err := do(t, s, UpdateSecurity{Header: h, Account: "a", ID: "hmac", Patch: model.SecurityPatch{HeaderName: model.Some("x-id")}})
	if !strings.Contains(show(err), "must not set the header X-Id, which the endpoint q computes") {
		t.Errorf("a setting that takes the name of a computed header: %v", err)
	}
}
