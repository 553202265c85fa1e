package fsm

import (
	"bytes"
	"context"
	"maps"
	"os"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

const headerCanary = "canary-of-a-header"

func withHeaders(id string) model.Profile {
	p := testProfile("default", id)
	p.Headers = map[string]string{"Authorization": "Bearer " + headerCanary, "x-api-key": "", "X-Shop": "north"}
	return p
}

func wantHeaders(t *testing.T, s *Store, sealer *seal.Sealer, id string, want map[string]string) {
	t.Helper()
	p, err := s.Profile("default", id)
	if err != nil || len(p.UnsealedHeaders()) > 0 {
		t.Fatalf("%s has %v in the clear: %v", id, p.UnsealedHeaders(), err)
	}
	if p, err = p.Opened(sealer.Open); err != nil || !maps.Equal(p.Headers, want) {
		t.Errorf("%s has the headers %v, %v, want %v", id, p.Headers, err, want)
	}
}

// INV fsm-secret-headers-sealed, for every way of writing a profile.
func TestWriter_sealsHeaders(t *testing.T) {
	t.Parallel()
	given := withHeaders("").Headers
	patch := model.ProfilePatch{Headers: model.Some(given)}
	together := func(ctx context.Context, w *Writer, c model.ObjectChange) error {
		c.Entity, c.Account = model.EntityProfile, "default"
		_, err := w.Together(ctx, actor, []model.ObjectChange{c}, nil, false)
		return err
	}
	for name, write := range map[string]func(context.Context, *Writer) (string, error){
		"create": func(ctx context.Context, w *Writer) (string, error) {
			_, err := w.CreateProfile(ctx, actor, model.ProfileDraft{Profile: withHeaders("new")})
			return "new", err
		},
		"with a subscription": func(ctx context.Context, w *Writer) (string, error) {
			_, err := w.CreateSubscription(ctx, actor, model.SubscriptionDraft{Subscription: testSub("default", "s", ""), Profile: &model.ProfileDraft{Profile: withHeaders("new")}})
			return "new", err
		},
		"update": func(ctx context.Context, w *Writer) (string, error) {
			_, err := w.UpdateProfile(ctx, actor, "default", "p", patch)
			return "p", err
		},
		"create together": func(ctx context.Context, w *Writer) (string, error) {
			return "new", together(ctx, w, model.ObjectChange{ID: "new", Profile: new(withHeaders("new"))})
		},
		"update together": func(ctx context.Context, w *Writer) (string, error) {
			return "p", together(ctx, w, model.ObjectChange{ID: "p", ProfilePatch: &patch})
		},
	} {
		w, l, sealer := newWriter(t)
		mustDo(t, l.s, CreateProfile{head(epoch), newProfile(testProfile("default", "p"), nil)})
		id, err := write(t.Context(), w)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		file, err := os.ReadFile(l.s.o.Path)
		if err != nil {
			t.Fatal(err)
		}
		for what, b := range map[string][]byte{"command": l.last, "backup": snapshotOf(t, l.s), "file": file} {
			if bytes.Contains(b, []byte(headerCanary)) || !bytes.Contains(b, []byte("sealedHeaders")) {
				t.Errorf("%s: the %s has the header in the clear, or no envelope", name, what)
			}
		}
		wantHeaders(t, l.s, sealer, id, given)
	}
	if !maps.Equal(given, withHeaders("").Headers) {
		t.Errorf("the caller's headers became %v", given)
	}
}

func TestWriter_changesSealedHeaders(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriter(t)
	if _, err := w.CreateProfile(t.Context(), actor, model.ProfileDraft{Profile: withHeaders("p")}); err != nil {
		t.Fatal(err)
	}
	type headers = map[string]string
	set := func(h headers) model.ProfilePatch { return model.ProfilePatch{Headers: model.Some(h)} }
	first := withHeaders("p").Headers
	for _, tc := range []struct {
		name          string
		patch         model.ProfilePatch
		want          headers
		changes       bool
		auditedHeader bool
	}{
		{"the same", set(first), first, false, false},
		{"another member", model.ProfilePatch{Paused: model.Some(true)}, first, true, false},
		{"the mask", set(headers{"Authorization": model.SecretMask, "x-api-key": "", "X-Shop": "north"}), first, false, false},
		{"fewer", set(headers{"Authorization": "one"}), headers{"Authorization": "one"}, true, true},
		{"another value", set(headers{"Authorization": "two"}), headers{"Authorization": "two"}, true, true},
		{"no secret", set(headers{"X-Shop": "south"}), headers{"X-Shop": "south"}, true, true},
		{"again", set(first), first, true, true},
		{"none", model.ProfilePatch{Headers: model.Null[headers]()}, nil, true, true},
	} {
		plan, err := w.Together(t.Context(), actor, []model.ObjectChange{{Entity: model.EntityProfile, Account: "default", ID: "p", ProfilePatch: &tc.patch}}, nil, true)
		if err != nil || len(plan) > 0 != tc.changes {
			t.Errorf("%s: the plan is %+v, %v", tc.name, plan, err)
		}
		if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", tc.patch); err != nil {
			t.Fatalf("%s: %v", tc.name, err)
		}
		wantHeaders(t, l.s, sealer, "p", tc.want)
		log, err := l.s.ListAudit("default", 0, 1)
		record := string(encodeRow(log.Items))
		if err != nil || strings.Contains(record, `"headers"`) != tc.auditedHeader || strings.Contains(record, "sealed") {
			t.Errorf("%s: the audit log has %s, %v", tc.name, record, err)
		}
	}
	if bytes.Contains(snapshotOf(t, l.s), []byte("sealedHeaders")) {
		t.Error("envelopes are left without their headers")
	}
	for value, want := range map[string]model.Code{strings.Repeat("é", model.MaxHeaderValue): "", strings.Repeat("é", model.MaxHeaderValue+1): model.CodeInvalid, "a\r\nb": model.CodeInvalid} {
		if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", set(headers{"Cookie": value})); model.CodeOf(err) != want {
			t.Errorf("a value of %d bytes: %v", len(value), err)
		}
	}
	if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", set(headers{"X-New-Key": model.SecretMask})); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("the mask for a header that is not stored: %v", err)
	}
	if _, err := w.UpdateProfile(t.Context(), actor, "default", "none", set(first)); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("no profile: %v", err)
	}
}
