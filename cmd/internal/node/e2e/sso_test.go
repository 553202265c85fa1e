package e2e

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/sso/ssotest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

// manualRules are the rules of the manual's guide.
func manualRules(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/operations/single-sign-on.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rules, _ := strings.Cut(string(page), "```yaml\n")
	rules, _, _ = strings.Cut(rules, "```")
	return rules
}

// staffCluster has an identity provider, which knows one person of the group operations.
type staffCluster struct {
	*nodetest.Cluster
	provider *ssotest.Provider
	files    nodetest.PEMFiles
}

func newStaffCluster(t *testing.T, nodes int) staffCluster {
	t.Helper()
	c := staffCluster{provider: ssotest.New(t), files: nodetest.PEMFiles{TB: t, Dir: t.TempDir()}}
	c.provider.Behave(ssotest.Behaviour{Userinfo: ssotest.Claims{"groups": []string{"operations"}, "name": "Ana"}})
	secret, rules := c.files.File("secret", ssotest.ClientSecret), c.files.File("rules.yaml", manualRules(t))
	ca := c.files.File("ca.pem", nodetest.CertPEM(c.provider.Certificate()))
	c.Cluster = nodetest.NewCluster(t, nodes, func(cfg *config.Config) {
		cfg.OIDCIssuer, cfg.OIDCClientID, cfg.OIDCClientSecretFile, cfg.OIDCConsoleURL = c.provider.URL, ssotest.ClientID, secret, "https://belfry.example.com"
		cfg.OIDCRules, cfg.OIDCCA, cfg.LogAudit = rules, ca, true
	})
	return c
}

// signOn begins a sign-in on one node and ends it on another. It tries again after 503, as a person would.
func (c staffCluster) signOn(begin, end *nodetest.Node) (status int, authorization []string) {
	c.TB.Helper()
	c.Eventually("a sign-in is decided", func() bool {
		a := nodetest.Decode[struct{ URL, Attempt string }](c.TB, c.Must(begin, http.MethodPost, "/auth/1/oidc/attempt", map[string]any{}))
		back := c.provider.Approve(c.TB, a.URL).Query()
		got := c.Do(end, http.MethodPost, "/auth/1/oidc/session", map[string]any{"attempt": a.Attempt, "state": back.Get("state"), "code": back.Get("code")})
		if status = got.Status; status == http.StatusOK {
			authorization = []string{"Authorization", "IBSSO " + nodetest.Decode[struct{ Token string }](c.TB, got).Token}
		}
		return status != http.StatusServiceUnavailable
	})
	return status, authorization
}

func (c staffCluster) audit(n *nodetest.Node, account string) []client.AuditRecord {
	c.TB.Helper()
	return nodetest.Decode[client.Page[client.AuditRecord]](c.TB, c.Must(n, http.MethodGet, "/accounts/1/accounts/"+account+"/audit", nil)).Results
}

// Somebody who is known gets in while the cluster has no quorum, and is recorded afterwards.
func TestSingleSignOn_withoutQuorum(t *testing.T) {
	t.Parallel()
	c := newStaffCluster(t, 3)
	status, earlier := c.signOn(c.Nodes[1], c.Nodes[0])
	if status != http.StatusOK {
		t.Fatalf("the first sign-in: %d", status)
	}
	c.Eventually("the sign-in is recorded", func() bool { return c.audit(c.Nodes[0], "default")[0].Action == "user.signin" })
	c.Stop(c.Nodes[1])
	c.Stop(c.Nodes[2])
	_, later := c.signOn(c.Nodes[0], c.Nodes[0])
	c.provider.Close()
	for _, session := range [][]string{earlier, later} {
		if got := c.Do(c.Nodes[0], http.MethodGet, "/auth/1/session", nil, session...); !strings.Contains(got.String(), `"displayName":"Ana"`) {
			t.Errorf("without quorum and provider: %s", got)
		}
	}
	c.Restart(1)
	c.Eventually("the second sign-in is recorded", func() bool {
		return slices.ContainsFunc(c.audit(c.Nodes[1], "default"), func(r client.AuditRecord) bool {
			return r.Action == "user.signin" && r.ActorName == "Ana" && strings.Contains(r.Object, " at ")
		})
	})
}

// A leaver's work is in the customer's audit log and in the node's log, and their keys are found.
func TestSingleSignOn_leaver(t *testing.T) {
	t.Parallel()
	c := newStaffCluster(t, 1)
	n := c.Nodes[0]
	_, ana := c.signOn(n, n)
	c.Must(n, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "acme"})
	created, _ := c.Served(n, http.MethodPost, "/accounts/1/accounts/acme/keys", map[string]any{"scopes": []string{"events:read"}}, ana...)
	key := nodetest.Decode[client.Key](t, created)
	records := c.audit(n, "acme")
	hers := func(r client.AuditRecord) bool {
		return r.Action == "key.create" && r.ActorName == "Ana" && r.Actor == key.CreatedBy
	}
	if !slices.ContainsFunc(records, hers) || key.CreatedByName != "Ana" {
		t.Fatalf("the key is %+v, and the records are %+v", key, records)
	}
	logged := slices.DeleteFunc(strings.Split(c.Log.String(), "\n"), func(l string) bool { return !strings.Contains(l, "audit record") || !strings.Contains(l, key.KeyID) })
	if len(logged) != 1 || !strings.Contains(logged[0], "Ana") || strings.Contains(c.Log.String(), "CANARY") {
		t.Errorf("the log has %q", logged)
	}

	c.files.File("rules.yaml", "")
	if err := n.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "has no rules") {
		t.Errorf("an empty file: %v", err)
	}
	if status, _ := c.signOn(n, n); status != http.StatusOK {
		t.Errorf("with the last good rules: %d", status)
	}
	c.files.File("rules.yaml", "- {when: {/groups: board}, scopes: [events:read]}")
	if err := n.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if status, _ := c.signOn(n, n); status != http.StatusForbidden || c.Do(n, http.MethodGet, "/auth/1/session", nil, ana...).Status != http.StatusUnauthorized {
		t.Errorf("without a rule: %d, or the earlier session goes on", status)
	}

	user := "/accounts/1/accounts/default/users/" + strings.TrimPrefix(key.CreatedBy, "user:")
	warnings := strings.Join(c.Must(n, http.MethodDelete, user, nil).Header.Values("Belfry-Warning"), "\n")
	if !strings.Contains(warnings, key.KeyID+" in account acme") || !strings.Contains(warnings, "can sign in again") {
		t.Errorf("deleting the user warns of %s", warnings)
	}
	if got := c.Must(n, http.MethodGet, user+"/keys", nil).String(); !strings.Contains(got, key.KeyID) {
		t.Errorf("the deleted user's keys: %s", got)
	}
}
