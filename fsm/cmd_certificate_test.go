package fsm

import (
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

// renewalWriter has the certificates old, new and other, and the profiles p and q with old.
func renewalWriter(t *testing.T) *Writer {
	t.Helper()
	w, _, _ := newWriter(t)
	for _, id := range []string{"old", "new", "other"} {
		addCertificate(t, w, id)
	}
	addUser(t, w, "p")
	addUser(t, w, "q")
	return w
}

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func addCertificate(t *testing.T, w *Writer, id string) {
	t.Helper()
	_, err := w.CreateCertificate(t.Context(), actor, testCertificate("default", id), model.NewSecret("key"))
	succeeds(t, err)
}

// addUser creates a profile with the certificate old.
func addUser(t *testing.T, w *Writer, id string) {
	t.Helper()
	p := testProfile("default", id)
	p.CertificateID = "old"
	_, err := w.CreateProfile(t.Context(), actor, model.ProfileDraft{Profile: p})
	succeeds(t, err)
}

func renewalOf(t *testing.T, w *Writer) model.Renewal {
	t.Helper()
	r, err := w.Renewal("default", "old", "new")
	succeeds(t, err)
	return r
}

func usersOf(t *testing.T, w *Writer, certificate string) int {
	t.Helper()
	p, err := w.o.Store.ListProfiles("default", model.ProfileFilter{CertificateID: certificate}, 0, 1)
	succeeds(t, err)
	return p.Total
}

func TestRenew(t *testing.T) {
	t.Parallel()
	w := renewalWriter(t)
	want := []string{"certificate.renew old", "profile.update q", "profile.update p"}
	succeeds(t, w.Renew(t.Context(), actor, renewalOf(t, w)))
	succeeds(t, w.Renew(t.Context(), actor, renewalOf(t, w))) // again: nothing is written
	log, err := w.o.Store.ListAudit("default", 0, len(want))
	succeeds(t, err)
	var got []string
	for _, r := range log.Items {
		got = append(got, r.Action+" "+r.Object)
		if len(r.Changes) != 1 || r.Changes[0].After != "new" || r.Actor != actor.Name {
			t.Errorf("record %+v", r)
		}
	}
	if !slices.Equal(got, want) || usersOf(t, w, "new") != 2 {
		t.Errorf("records %q, want %q; %d profiles moved", got, want, usersOf(t, w, "new"))
	}
	succeeds(t, w.DeleteCertificate(t.Context(), actor, "default", "old"))
}

// INV fsm-renewal-complete.
func TestRenew_overtaken(t *testing.T) {
	t.Parallel()
	w := renewalWriter(t)
	for _, tc := range []struct {
		name      string
		meanwhile func()
	}{
		{"another profile uses it", func() { addUser(t, w, "r") }},
		{"a profile has another URL", func() { patched(t, w, model.ProfilePatch{URL: model.Some("https://elsewhere.test/")}) }},
		{"a profile has another certificate", func() { patched(t, w, model.ProfilePatch{CertificateID: model.Some("other")}) }},
		{"a profile is gone", func() { _, err := w.DeleteProfile(t.Context(), actor, "default", "r"); succeeds(t, err) }},
		{"another certificate has the new id", func() {
			succeeds(t, w.DeleteCertificate(t.Context(), actor, "default", "new"))
			addCertificate(t, w, "new")
		}},
	} {
		r := renewalOf(t, w)
		tc.meanwhile()
		if err := w.Renew(t.Context(), actor, r); model.CodeOf(err) != model.CodeChanged || usersOf(t, w, "new") != 0 {
			t.Errorf("%s: %v; %d profiles moved", tc.name, err, usersOf(t, w, "new"))
		}
	}
	succeeds(t, w.Renew(t.Context(), actor, renewalOf(t, w)))
	if got := []int{usersOf(t, w, "old"), usersOf(t, w, "new"), usersOf(t, w, "other")}; !slices.Equal(got, []int{0, 1, 1}) {
		t.Errorf("users of old, new and other: %v", got)
	}
}

func TestRenewal(t *testing.T) {
	t.Parallel()
	w := renewalWriter(t)
	for id, s := range map[string]model.Security{
		"basic": {Type: model.CredentialsBasic, Username: "u"},
		"oauth": {Type: model.CredentialsOAuth, GrantType: model.GrantPassword, Username: "u", ClientID: "c", TokenURL: "https://id.test/"},
	} {
		s.Account, s.ID = "default", id
		_, err := w.CreateSecurity(t.Context(), actor, model.SecurityDraft{Security: s, Clear: map[model.SecretField]model.Secret{model.FieldPassword: model.NewSecret("p")}})
		succeeds(t, err)
	}
	for _, tc := range []struct {
		patch model.ProfilePatch
		same  bool
	}{
		{model.ProfilePatch{RateLimit: model.Some(5), ConnectTimeoutMs: model.Some(model.DefaultConnectTimeoutMs)}, true},
		{model.ProfilePatch{SecurityID: model.Some("oauth")}, false},
		{model.ProfilePatch{SecurityID: model.Some("basic")}, true},
		{model.ProfilePatch{EnabledSSLProtocols: model.Some([]string{"TLSv1.2"})}, false},
		{model.ProfilePatch{EnabledSSLProtocols: model.Null[[]string]()}, true},
		{model.ProfilePatch{CACertificates: model.Some([]model.CACertificate{{Subject: "CN=a", ValidUntil: epoch, DER: []byte("a")}})}, false},
		{model.ProfilePatch{CACertificates: model.Null[[]model.CACertificate](), URL: model.Some("https://elsewhere.test/")}, false},
	} {
		patched(t, w, tc.patch)
		if ps := renewalOf(t, w).Profiles; (ps[0].Connection == ps[1].Connection) != tc.same {
			t.Errorf("after %+v the connections are the same: want %v", tc.patch, tc.same)
		}
	}
	w.o.Store.limits.renewed = 2
	renewalOf(t, w)
	addUser(t, w, "r")
	for ids, want := range map[[2]string]model.Code{{"old", "new"}: model.CodeTooLarge, {"none", "new"}: model.CodeNotFound, {"old", "none"}: model.CodeInvalid} {
		if _, err := w.Renewal("default", ids[0], ids[1]); model.CodeOf(err) != want {
			t.Errorf("%v: %v, want %s", ids, err, want)
		}
	}
}

func TestListCertificates_inUse(t *testing.T) {
	t.Parallel()
	s, f := renewalWriter(t).o.Store, model.CertificateFilter{InUse: true}
	page, err := s.ListCertificates("default", f, 0, 10)
	succeeds(t, err)
	part, err := s.CertificatesBefore("default", f, 1<<40, 10)
	succeeds(t, err)
	if page.Total != 1 || page.Items[0].ID != "old" || len(part.Items) != 1 || part.Items[0].ID != "old" {
		t.Errorf("by page %+v, by cursor %+v; want old alone", page.Items, part.Items)
	}
}
