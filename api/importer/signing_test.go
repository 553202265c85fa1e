package importer

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"

	"golang.org/x/time/rate"

	"example.com/belfry/fsm/model"
)

func TestImport_keepsForms(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		contentType, scheme string
		shown, want         any
	}{
		{model.ContentTypeForm, "twilio", nil, "BRACKETS"},
		{model.ContentTypeForm, "github", "JSON", "JSON"},
		{model.ContentTypeForm, "stripe", nil, nil},
		{model.DefaultContentType, "github", nil, nil},
	} {
		wanted := map[string]any{"webhook.contentType": c.contentType, fieldScheme: c.scheme, fieldFormStyle: c.shown}
		keepFormStyle(wanted)
		if wanted[fieldFormStyle] != c.want {
			t.Errorf("%+v: got %v", c, wanted[fieldFormStyle])
		}
	}
}

// Secrets are read by the page where the source can do that, and else singly.
func TestImport_readsSecrets(t *testing.T) {
	t.Parallel()
	const n = model.MaxRevealedSecrets + 1
	for name, tc := range map[string]struct {
		status        int
		omitted       string
		pages, singly int
	}{
		"this release":       {http.StatusOK, "", 2, 0},
		"a page lacks one":   {http.StatusOK, "p7", 2, 1},
		"an earlier release": {http.StatusNotFound, "", 2, n},
		"during an upgrade":  {http.StatusConflict, "", 2, n},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			from, to := profileSource(t, n), belfryServer(t, toTestKey)
			from.channels(model.ChannelNotices)
			from.session = `{"accountId":"acme","routing":"ALL","scopes":["signing:reveal"]}`
			secret := func(id string) map[string]string {
				if id == "p3" {
					return map[string]string{"secretKey": "of " + id, "previousSecretKey": "before"}
				}
				return map[string]string{"secretKey": "of " + id}
			}
			pages, singly := 0, 0
			from.before = func(w http.ResponseWriter, r *http.Request) bool {
				if profile, ok := strings.CutSuffix(r.URL.Path, "/signing-secret"); ok {
					singly++
					return json.NewEncoder(w).Encode(secret(path.Base(profile))) == nil
				}
				var in struct{ ProfileIDs []string }
				if r.URL.Path != "/events/1/signing-secrets" || json.NewDecoder(r.Body).Decode(&in) != nil {
					return false
				}
				pages++
				secrets := map[string]any{}
				for _, id := range in.ProfileIDs {
					secrets[id] = secret(id)
				}
				delete(secrets, tc.omitted)
				w.WriteHeader(tc.status)
				return json.NewEncoder(w).Encode(map[string]any{"secrets": secrets}) == nil
			}
			r := move(t, from, to, "")
			if pages != tc.pages || singly != tc.singly || !strings.Contains(fmt.Sprint(r.Warnings), "previous signing secrets of profiles p3 are") {
				t.Errorf("%d pages, %d single requests, warnings %q", pages, singly, r.Warnings)
			}
			for _, p := range to.lists[profiles.path] {
				if fields, _ := profiles.flatten(p); fields[fieldSecret] != "of "+profiles.idOf(p) {
					t.Fatalf("created %v", p)
				}
			}
		})
	}
}

// The default rate is for servers that do not say when requests come too fast.
func TestImport_whoIsSlowed(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		from, to                   string
		slowSource, source, target bool
	}{
		{"ALL", "ALL", false, false, false},
		{"ALL", "ALL", true, true, false},
		{"other", "ALL", false, true, false},
		{"ALL", "other", true, false, true},
	} {
		m := importer{report: &Report{}, slowSource: tc.slowSource}
		m.from = &server{c: routed(t, tc.from).client(t), limiter: rate.NewLimiter(1000, 1)}
		m.to = &server{c: routed(t, tc.to).client(t), limiter: rate.NewLimiter(rate.Inf, 1)}
		if err := m.detectServers(t.Context()); err != nil {
			t.Fatal(err)
		}
		if source, target := m.from.limiter.Limit(), m.to.limiter.Limit(); (source != rate.Inf) != tc.source || (target != rate.Inf) != tc.target {
			t.Errorf("%+v: the rates are %v and %v", tc, source, target)
		}
	}
}
