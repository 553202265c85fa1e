package e2e

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/fsm/model"
)

// Who has the data directory of any node gets an admin key from the running
// cluster, and the audit log says on which node.
func TestRecoverAdmin(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 2)
	const adminRequestFile = "admin-key.request"
	dir := c.Nodes[1].Config.DataDir
	if _, _, err := upkeep.RequestAdminKey(dir); err != nil { // replaced by the next one
		t.Fatal(err)
	}
	key, answered, err := upkeep.RequestAdminKey(dir)
	if err != nil {
		t.Fatal(err)
	}
	if st, err := os.Stat(filepath.Join(dir, adminRequestFile)); err != nil || st.Mode().Perm() != 0o600 {
		t.Errorf("the request has mode %v, %v", st.Mode(), err)
	} else if b, err := os.ReadFile(filepath.Join(dir, adminRequestFile)); err != nil || strings.Contains(string(b), key) {
		t.Errorf("the request holds the key, %v", err)
	}
	c.Eventually("the node has answered", answered)
	for _, tn := range c.Nodes {
		if a, _ := c.Served(tn, http.MethodGet, "/cluster/1/nodes", nil, "Authorization", "App "+key); a.Status != http.StatusOK {
			t.Errorf("%s answers the key with %s", tn.Config.NodeID, a)
		}
	}
	var audit struct {
		Results []auditRow
	}
	if err := json.Unmarshal(c.Must(c.Nodes[0], http.MethodGet, "/accounts/1/accounts/default/audit", nil).Body, &audit); err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(audit.Results, auditRow{"system", "node n2", "key.create"}) {
		t.Errorf("the records are %+v", audit.Results)
	}
	if left, err := filepath.Glob(filepath.Join(dir, adminRequestFile+"*")); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	if _, _, err := upkeep.RequestAdminKey(t.TempDir()); err == nil || !strings.Contains(err.Error(), "is not the data directory of a node") {
		t.Errorf("asked in another directory: %v", err)
	}
}

type auditRow struct{ Actor, ActorFrom, Action string }

// An operator who has disabled the account of the keys gets in again too.
func TestRecoverAdmin_disabledAccount(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	tn := c.Nodes[0]
	c.Must(tn, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "ops"})
	c.Must(tn, http.MethodPost, "/accounts/1/accounts/ops/keys", map[string]any{"scopes": []string{string(model.ScopeAdminAccounts)}})
	c.Must(tn, http.MethodPut, "/accounts/1/accounts/default", map[string]any{"disabled": true})
	key, answered, err := upkeep.RequestAdminKey(tn.Config.DataDir)
	if err != nil {
		t.Fatal(err)
	}
	c.Eventually("the node has answered", answered)
	if a := c.Do(tn, http.MethodGet, "/cluster/1/nodes", nil, "Authorization", "App "+key); a.Status != http.StatusOK {
		t.Errorf("the key is answered with %s", a)
	}
}
