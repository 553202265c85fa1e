package nodes_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// A backup is downloaded from the cluster's page; without a quorum it is of
// what the node has, and for who may not there is neither button nor file.
func TestBackup_download(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("GET /cluster/1/backup", fakeapi.Octets("\x00bytes of a backup"))
	clusterOf(threeNodes()...)(api)
	c := consoletest.New(t, api)
	if body := consoletest.Get(t, c, "/cluster").Body.String(); !strings.Contains(body, web.Prefix+"/cluster/backup") || !strings.Contains(body, "Download backup</a>") {
		t.Error("the page of the cluster has no button")
	}
	res := consoletest.Get(t, c, "/cluster/backup")
	if res.Code != http.StatusOK || res.Body.String() != "\x00bytes of a backup" || !strings.HasPrefix(res.Header().Get("Content-Type"), "application/octet-stream") ||
		res.Header().Get("Content-Disposition") != `attachment; filename="belfry-20261126T120000Z.backup"` {
		t.Errorf("%d %q %v", res.Code, res.Body, res.Header())
	}
	api.NoQuorum = true
	if res := consoletest.Get(t, consoletest.New(t, api), "/cluster/backup"); res.Code != http.StatusOK {
		t.Errorf("without a quorum: %d", res.Code)
	}
	calls := api.Seen("GET /cluster/1/backup")
	if len(calls) != 2 || calls[0].Query != "events=true" || calls[1].Query != "consistency=stale&events=true" {
		t.Errorf("asked by %v", calls)
	}
	api.NoQuorum = false
	api.Caller.Scopes = []model.Scope{model.ScopeAdminCluster}
	c = consoletest.New(t, api)
	if body := consoletest.Get(t, c, "/cluster").Body.String(); !strings.Contains(body, "Download backup without events") {
		t.Error("the button does not say that the events are missing")
	}
	consoletest.Get(t, c, "/cluster/backup")
	if calls := api.Seen("GET /cluster/1/backup"); calls[len(calls)-1].Query != "events=false" {
		t.Errorf("without the scopes for events, asked by %v", calls)
	}
	api.Set("GET /cluster/1/backup", model.Errorf(model.CodeLimit, "this node is already making a backup: try again when it is finished"))
	if res := consoletest.Get(t, consoletest.New(t, api), "/cluster/backup"); res.Code != http.StatusTooManyRequests || !strings.Contains(res.Body.String(), "already making a backup") {
		t.Errorf("a refusal is %d\n%s", res.Code, res.Body)
	}
	api.Caller.Scopes = []model.Scope{model.ScopeEventsRead}
	if res := consoletest.Get(t, consoletest.New(t, api), "/cluster/backup"); res.Code != http.StatusForbidden {
		t.Errorf("without the scope: %d", res.Code)
	}
}
