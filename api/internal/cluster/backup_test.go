package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const withoutEvents = apitest.BackupPath + "?events=false"

// breaking fails after what it has written.
type breaking struct {
	apitest.FakeBackup

	err error
}

func (b breaking) Backup(ctx context.Context, w io.Writer) (uint64, error) {
	if _, err := b.FakeBackup.Backup(ctx, w); err != nil {
		return 0, err
	}
	return 0, b.err
}

func TestBackup(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Backup = apitest.FakeBackup{"one ", "two"} })
	got := apitest.Scenario{Method: "GET", URL: withoutEvents, Key: apitest.KeyAdmin, Status: 200, Headers: map[string]string{
		"Content-Type": apitest.TypeBackup, "Content-Disposition": `attachment; filename="belfry-20261123T100000Z.backup"`, apitest.HeaderStaleness: "",
	}}.On(t, h)
	if got != "one two" || h.Cluster.Linearized != 1 {
		t.Errorf("got %q after %d looks at the leader", got, h.Cluster.Linearized)
	}
	if got := h.Must(t, "HEAD", withoutEvents, apitest.KeyAdmin, "", 200); got != "" {
		t.Errorf("HEAD brings %q", got)
	}
	h.Must(t, "GET", withoutEvents, apitest.KeyFull, "", 403)
	h.Must(t, "GET", withoutEvents+"&group=events", apitest.KeyAdmin, "", 400)
	h.Must(t, "GET", withoutEvents+"&consistency=old", apitest.KeyAdmin, "", 400)
	h.Cluster.Err = model.Errorf(model.CodeUnavailable, "there is no leader right now")
	h.Must(t, "GET", withoutEvents, apitest.KeyAdmin, "", 503)
	if got := (apitest.Scenario{Method: "GET", URL: withoutEvents + "&consistency=stale", Key: apitest.KeyAdmin, Status: 200, Headers: map[string]string{apitest.HeaderStaleness: "0"}}).On(t, h); got != "one two" {
		t.Errorf("without a quorum got %q", got)
	}
}

// One backup is made at a time; whoever comes meanwhile is told when to come.
func TestBackup_oneAtATime(t *testing.T) {
	t.Parallel()
	var h *apitest.Harness
	h = apitest.New(t, func(o *api.Options) {
		o.Backup = interruptedBackup{meanwhile: func() {
			(apitest.Scenario{Method: "GET", URL: withoutEvents, Key: apitest.KeyAdmin, Status: 429, Headers: map[string]string{"Retry-After": "10"}}).On(t, h)
		}}
	})
	h.Must(t, "GET", withoutEvents, apitest.KeyAdmin, "", 200)
	h.Must(t, "GET", withoutEvents, apitest.KeyAdmin, "", 200)
}

// interruptedBackup is called while a backup is being made.
type interruptedBackup struct {
	apitest.FakeBackup

	meanwhile func()
}

func (b interruptedBackup) Backup(ctx context.Context, w io.Writer) (uint64, error) {
	b.meanwhile()
	return apitest.FakeBackup{"x"}.Backup(ctx, w)
}

// A backup that fails before it begins is an error; one that breaks off, or is
// larger than its limit, ends the connection.
func TestBackup_breaks(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) {
		o.Backup = breaking{nil, model.Errorf(model.CodeUnavailable, "this node is stopping")}
	})
	h.Must(t, "GET", withoutEvents, apitest.KeyAdmin, "", 503)

	for name, c := range map[string]struct {
		b     rest.Backup
		limit int64
		whole bool
	}{
		"at the limit":    {apitest.FakeBackup{"1234", "5678"}, 8, true},
		"above the limit": {apitest.FakeBackup{"1234", "56789"}, 8, false},
		"breaks off":      {breaking{apitest.FakeBackup{"1234"}, errors.New("secret place")}, 8, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t, func(o *api.Options) { o.Backup, o.Limits.BackupBytes = c.b, c.limit })
			srv := httptest.NewServer(h.Server)
			defer srv.Close()
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, srv.URL+withoutEvents, http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("Authorization", "App "+apitest.KeyAdmin)
			resp, err := srv.Client().Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = resp.Body.Close() }()
			b, err := io.ReadAll(resp.Body)
			if c.whole != (err == nil) || !bytes.HasPrefix(b, []byte("1234")) || strings.Contains(string(b), "secret") {
				t.Errorf("read %q, %v", b, err)
			}
			again, err := srv.Client().Do(req.Clone(t.Context()))
			if err != nil {
				t.Fatal(err)
			}
			_ = again.Body.Close()
			if again.StatusCode != http.StatusOK {
				t.Errorf("the next backup is answered %d", again.StatusCode)
			}
		})
	}
}

// By default a backup has the events of all accounts, and is of moments that fit together.
func TestBackup_events(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Backup = apitest.FakeBackup{"one"} })
	const url = apitest.BackupPath
	if got := h.Must(t, "GET", url, apitest.KeyAdmin, "", 200); got != "with events" || h.Cluster.Linearized != 2 {
		t.Errorf("got %q after %d looks at the leader", got, h.Cluster.Linearized)
	}
	if got := h.Must(t, "GET", apitest.BackupPath+"?events=false", apitest.KeyAdmin, "", 200); got != "one" {
		t.Errorf("without events got %q", got)
	}
	h.Must(t, "GET", apitest.BackupPath+"?events=yes", apitest.KeyAdmin, "", 400)
	for key, scopes := range map[string][]model.Scope{
		"key-that-may-read-no-events":   {model.ScopeAdminCluster, model.ScopeAdminAccounts},
		"key-that-may-read-one-account": {model.ScopeAdminCluster, model.ScopeEventsRead},
		"key-that-may-not-back-up":      {model.ScopeAdminAccounts, model.ScopeEventsRead},
	} {
		h.AddKey(t, key, model.Key{Account: model.DefaultAccount, Scopes: scopes})
		h.Must(t, "GET", url, key, "", 403)
	}
	h.Must(t, "GET", withoutEvents, "key-that-may-read-no-events", "", 200)
	h.Cluster.Err = model.Errorf(model.CodeUnavailable, "there is no leader right now")
	h.Must(t, "GET", url, apitest.KeyAdmin, "", 503)
	if got := h.Must(t, "GET", url+"?events=true&consistency=stale", apitest.KeyAdmin, "", 200); got != "with events" {
		t.Errorf("without a quorum got %q", got)
	}
}
