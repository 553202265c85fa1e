package rest_test

import (
	"context"
	"encoding/base64"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

func signInHarness(t *testing.T) (*apitest.Harness, *apitest.AuditTrail) {
	t.Helper()
	trail := &apitest.AuditTrail{}
	return apitest.UserHarness(t, trail.Use), trail
}

// INV api-sign-ins-recorded.
func TestSignIns_pace(t *testing.T) {
	t.Parallel()
	keyID, _ := api.HashKey(apitest.KeyNone)
	token := "grant_type=client_credentials&client_id=" + keyID + "&client_secret=" + apitest.KeyNone
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("ana:"+apitest.Password))
	for name, c := range map[string]struct {
		signIn func(*apitest.Harness)
		atOnce int
		pause  time.Duration
		record string
	}{
		"sessions": {func(h *apitest.Harness) { apitest.SignIn(t, h, "ana") }, rest.SessionRecords, rest.SessionWindow / rest.SessionRecords, "user:ana acme user.signin ana"},
		"Basic":    {func(h *apitest.Harness) { h.With(t, basic, 200) }, 1, rest.ProgramPause, "user:ana acme user.signin ana"},
		"tokens":   {func(h *apitest.Harness) { h.Bearer(t, token) }, 1, rest.ProgramPause, "key:" + keyID + " acme key.signin " + keyID},
	} {
		h, trail := signInHarness(t)
		for range c.atOnce + 1 {
			c.signIn(h)
		}
		h.Advance(c.pause - time.Second)
		c.signIn(h)
		paced := len(trail.Records)
		h.Advance(2 * time.Second)
		c.signIn(h)
		if paced != c.atOnce || !slices.Equal(trail.Records, slices.Repeat([]string{c.record}, c.atOnce+1)) {
			t.Errorf("%s: %d records, and after the pause %q", name, paced, trail.Records)
		}
	}
}

// INV api-sign-ins-recorded.
func TestSignIns_failures(t *testing.T) {
	t.Parallel()
	h, trail := signInHarness(t)
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "left", Disabled: true})
	fail := func(name, password string) {
		h.Must(t, "POST", apitest.SessionPath, "", `{"username":"`+name+`","password":"`+password+`"}`, 401)
	}
	fail(apitest.Canary, "ana")
	fail("left", apitest.Password)
	fail("ana", apitest.Canary)
	h.Advance(rest.FailurePause - time.Second)
	fail("ana", apitest.Canary)
	h.Advance(time.Second)
	h.With(t, "Basic "+base64.StdEncoding.EncodeToString([]byte("ana:"+apitest.Canary)), 401)
	lines := slices.DeleteFunc(strings.Split(h.Log.String(), "\n"), func(l string) bool { return !strings.Contains(l, "a sign-in failed") })
	want := [][2]string{{"the user is disabled", "=0 user=left"}, {"the password is wrong", "=0 user=ana"}, {"from=192.0.2.1", "unloggedFailures=1 user=ana"}}
	if !slices.EqualFunc(lines, want, func(l string, w [2]string) bool { return strings.Contains(l, w[0]) && strings.Contains(l, w[1]) }) {
		t.Errorf("the log has\n%s", strings.Join(lines, "\n"))
	}
	if strings.Contains(h.Log.String(), apitest.Canary) || len(trail.Records) > 0 {
		t.Errorf("recorded %q and\n%s", trail.Records, h.Log)
	}
}

// Without a quorum people sign in, their records wait, and support can still open accounts.
func TestSignIns_withoutQuorum(t *testing.T) {
	t.Parallel()
	h, trail := signInHarness(t)
	trail.Err = model.Errorf(model.CodeUnavailable, "there is no leader")
	for range rest.MaxWaitingSignIns - 1 {
		h.Router.Audit.QueueSignIn()
	}
	for _, want := range []string{"queued=true", "queued=false"} {
		apitest.SignIn(t, h, "ana")
		if !strings.Contains(h.Log.String(), want) {
			t.Errorf("the log lacks %s:\n%s", want, h.Log)
		}
	}
	apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: apitest.KeyAdmin, Header: apitest.InAccount(apitest.Acme), Status: 200}.On(t, h)
	trail.Err = nil
	if h.Router.Audit.Finish(t.Context()) || len(trail.Records) != rest.MaxWaitingSignIns+1 {
		t.Fatalf("%d records were written", len(trail.Records))
	}
	if got := trail.Records[rest.MaxWaitingSignIns-1]; got != "user:ana acme user.signin ana at 2026-11-23T10:00:00Z" {
		t.Errorf("recorded %q", got)
	}
}

// strictTrail refuses the records of users, as the state machine does once they are disabled.
type strictTrail struct{ *apitest.AuditTrail }

func (s strictTrail) AuditReplay(ctx context.Context, by model.Actor, account, action, id string) error {
	if s.Err == nil && by.Name != model.SystemActor {
		return model.Errorf(model.CodeUnauthorized, "the user was disabled")
	}
	return s.AuditTrail.AuditReplay(ctx, by, account, action, id)
}

// The record of somebody who was removed while it waited is written, and holds up no other.
func TestSignIns_ofRemovedUser(t *testing.T) {
	t.Parallel()
	trail := &apitest.AuditTrail{Err: model.Errorf(model.CodeUnavailable, "there is no leader")}
	h := apitest.UserHarness(t, trail.Use, func(o *api.Options) { o.Writer = strictTrail{trail} })
	apitest.SignIn(t, h, "ana")
	trail.Err = nil
	if want := []string{"system acme user.signin ana at 2026-11-23T10:00:00Z by user:ana"}; h.Router.Audit.Finish(t.Context()) || !slices.Equal(trail.Records, want) {
		t.Errorf("recorded %q, want %q", trail.Records, want)
	}
}
