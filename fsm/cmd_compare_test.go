package fsm

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// guessing has the settings s0, s1, … with the password "right", and keys that cannot see it.
type guessing struct {
	*Writer
	t   *testing.T
	log *local
	now time.Time
}

func newGuessing(t *testing.T, settings int) *guessing {
	t.Helper()
	w, l, _ := newWriter(t)
	g, h := &guessing{w, t, l, epoch}, head(epoch)
	w.o.Now = func() time.Time { return g.now }
	mustDo(t, l.s, CreateKey{h, testKey("default", "dev")}, CreateKey{h, testKey("default", "other")}, CreateKey{h, testKey("default", "ci")},
		CreateKey{h, testKey("default", "trusted", model.ScopeSecurityReveal)})
	for i := range settings {
		d := model.SecurityDraft{Security: testSecurity("default", fmt.Sprint("s", i)), Clear: map[model.SecretField]model.Secret{model.FieldPassword: model.NewSecret("right")}}
		if _, err := w.CreateSecurity(t.Context(), actor, d); err != nil {
			t.Fatal(err)
		}
	}
	return g
}

// passwordChanges gives the passwords to s0, s1, …; an empty one leaves its setting out.
func passwordChanges(passwords ...string) (changes []model.ObjectChange) {
	for i, password := range passwords {
		if password != "" {
			p := model.SecurityPatch{Clear: map[model.SecretField]model.Opt[model.Secret]{model.FieldPassword: model.Some(model.NewSecret(password))}}
			changes = append(changes, model.ObjectChange{Entity: model.EntitySecurity, Account: "default", ID: fmt.Sprint("s", i), SecurityPatch: &p})
		}
	}
	return changes
}

func (g *guessing) plan(keyID string, want model.Code, passwords ...string) error {
	g.t.Helper()
	_, err := g.Together(g.t.Context(), model.Actor{Name: actorKey + keyID}, passwordChanges(passwords...), nil, true)
	if model.CodeOf(err) != want {
		g.t.Fatalf("%s plans %q: %v, want %q", keyID, passwords, err, want)
	}
	return err
}

func (g *guessing) recorded(want int) {
	g.t.Helper()
	page, err := g.log.s.ListAudit("default", 0, model.MaxPageSize)
	n := 0
	for _, r := range page.Items {
		if r.Action == "security.mismatch" && r.Object == "s0" && r.Actor != "key:ci" {
			n++
		}
	}
	if err != nil || n != want {
		g.t.Errorf("%d mismatches are recorded, want %d: %v", n, want, err)
	}
}

// INV fsm-guesses-bounded.
func TestWriter_guessesOfSecrets(t *testing.T) {
	t.Parallel()
	g := newGuessing(t, 2)
	g.plan("dev", "", "right")
	g.plan("ci", "", "right", "right")
	before := g.log.s.AppliedIndex()
	for range 2 * MaxMismatches {
		g.plan("ci", "", "right", "right")
		g.plan("trusted", "", "wrong")
	}
	if g.log.s.AppliedIndex() != before {
		t.Error("a plan that tells nothing new has gone through the log")
	}
	g.recorded(0)

	// The count is that of the setting, over keys, dry runs and applies that are refused.
	refuse := func([]model.ObjectOutcome) error { return model.Errorf(model.CodeChanged, "no") }
	for i := range MaxMismatches / 2 {
		g.plan("dev", "", fmt.Sprint("guess-", i), "right")
		g.plan("dev", "", fmt.Sprint("guess-", i), "right") // the same again is no guess
		if _, err := g.Together(t.Context(), model.Actor{Name: "key:other"}, passwordChanges(fmt.Sprint("word-", i)), refuse, false); model.CodeOf(err) != model.CodeChanged {
			t.Fatal(err)
		}
	}
	g.recorded(MaxMismatches)
	g.now = epoch.Add(MismatchWindow - time.Millisecond)
	wrong, right := g.plan("dev", model.CodeLimit, "another"), g.plan("dev", model.CodeLimit, "right")
	if e, _ := errors.AsType[*model.Error](right); wrong.Error() != right.Error() || e.RetryAfter != 1 {
		t.Errorf("a wrong guess is told %q, the right one %q and to wait for %d s", wrong, right, e.RetryAfter)
	}
	if _, err := g.Together(t.Context(), model.Actor{Name: "key:other"}, passwordChanges("right"), nil, false); model.CodeOf(err) != model.CodeLimit {
		t.Errorf("an apply: %v", err)
	}
	elsewhere := &guessing{NewWriter(g.o), t, g.log, g.now}
	elsewhere.plan("dev", model.CodeLimit, "right")
	g.plan("ci", "", "right", "right")
	g.plan("trusted", "", "right")
	g.plan("dev", "", "", "wrong")
	g.recorded(MaxMismatches)

	g.now = epoch.Add(MismatchWindow)
	g.plan("dev", "", "another")
	g.recorded(MaxMismatches + 1)
}

// One request can replace any number of secrets, but it uses up what the account has.
func TestCompareSecrets_account(t *testing.T) {
	t.Parallel()
	s, h := newStore(t), head(epoch)
	differing := func(account, name string, n int) Command {
		c := CompareSecrets{Header: h, Account: account}
		for i := range n {
			c.Settings = append(c.Settings, Comparison{fmt.Sprint(name, i), true})
		}
		return c
	}
	mustDo(t, s, bootstrap(), CreateAccount{h, testAccount("a")},
		differing("a", "s", MaxAccountMismatches-1), differing("a", "t", 1), differing("default", "s", 2*MaxAccountMismatches))
	for _, account := range []string{"a", "default"} {
		if err := do(t, s, CompareSecrets{h, account, []Comparison{{ID: "new"}}}); model.CodeOf(err) != model.CodeLimit {
			t.Errorf("%s: %v", account, err)
		}
	}
	mustDo(t, s, DeleteAccount{h, "a"}, CreateAccount{h, testAccount("a")}, differing("a", "s", 1))
}

func TestLastAsked_bounded(t *testing.T) {
	t.Parallel()
	a := newLastAsked()
	job, given := question{actor: "job"}, fingerprint{1}
	a.remember(map[question]fingerprint{job: given})
	for i := range maxAsked + 1 {
		a.remember(map[question]fingerprint{{setting: fmt.Sprint(i)}: given})
		if i%(maxAsked/4) == 0 && !a.repeats(job, given) {
			t.Fatal("a job that keeps coming is forgotten")
		}
	}
	if n := a.Len(); n > maxAsked {
		t.Errorf("%d are remembered", n)
	}
}

// INV fsm-guesses-bounded, for the secret headers of a profile.
func TestWriter_guessesOfHeaders(t *testing.T) {
	t.Parallel()
	type headers = map[string]string
	for kind, patch := range map[string]func(value string) model.ProfilePatch{
		"fixed": func(value string) model.ProfilePatch {
			return model.ProfilePatch{Headers: model.Some(headers{"X-Key": value, "X-Shop": "south"})}
		},
		"computed": func(value string) model.ProfilePatch {
			return model.ProfilePatch{ComputedHeaders: model.Some(headers{"X-Token": value})}
		},
	} {
		g, p := newGuessing(t, 0), testProfile("default", "p")
		p.Headers, p.ComputedHeaders = headers{"X-Key": "'right'", "X-Shop": "north"}, headers{"X-Token": "'right'"}
		if _, err := g.CreateProfile(t.Context(), actor, model.ProfileDraft{Profile: p}); err != nil {
			t.Fatal(err)
		}
		plan := func(keyID, value string, want model.Code) {
			t.Helper()
			c := model.ObjectChange{Entity: model.EntityProfile, Account: "default", ID: "p", ProfilePatch: new(patch(value))}
			if _, err := g.Together(t.Context(), model.Actor{Name: actorKey + keyID}, []model.ObjectChange{c}, nil, true); model.CodeOf(err) != want {
				t.Errorf("%s: %s plans %s: %v, want %q", kind, keyID, value, err, want)
			}
		}
		plan("dev", "'right'", "")
		for i := range MaxMismatches {
			plan("dev", fmt.Sprintf("'guess-%d'", i), "")
		}
		plan("dev", "'another'", model.CodeLimit)
		plan("dev", "'right'", model.CodeLimit)
		plan("dev", model.SecretMask, "")
		plan("trusted", "'another'", "")
	}
}
