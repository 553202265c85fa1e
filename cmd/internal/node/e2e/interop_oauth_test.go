//go:build interop

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
)

// authorizationServer is a real one that replaces refresh tokens, and ends the grant
// when one is used twice, with a webhook that asks it about every access token.
type authorizationServer struct{ Token, Hook, Resource, Scope, RefreshToken string }

func startAuthorizationServer(t *testing.T) (s authorizationServer) {
	t.Helper()
	provider := installed(t, "oidc")
	ready := filepath.Join(t.TempDir(), "ready")
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	cmd := exec.CommandContext(ctx, "timeout", "--kill-after=5", proxyLife, "node", "../../../../dispatch/webhook/testdata/interop/oidc.mjs", provider, ready)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // timeout passes it on
	cmd.WaitDelay = 10 * time.Second
	if err := cmd.Start(); err != nil {
		stop()
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stop()
		_ = cmd.Wait() // it was told to end
	})
	for {
		text, err := os.ReadFile(ready)
		if err == nil {
			if err := json.Unmarshal(text, &s); err != nil {
				t.Fatal(err)
			}
			return s
		}
		if t.Context().Err() != nil || ctx.Err() != nil {
			t.Fatal("the authorization server does not start")
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (s authorizationServer) get(t *testing.T, path string, out any) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.Hook+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := (&http.Client{Timeout: 10 * time.Second}).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if out == nil {
		return
	}
	if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
		t.Fatal(err)
	}
}

// Three nodes deliver with the tokens of one grant. It stays valid when access tokens
// are revoked, when a node ends and when its partitions move.
func TestInterop_rotatingRefreshToken(t *testing.T) {
	t.Parallel()
	auth := startAuthorizationServer(t)
	c := nodetest.NewCluster(t, 3)
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/security", map[string]any{
		"authId": "oauth", "type": "OAUTH", "credentials": map[string]any{
			"tokenUrl": auth.Token, "grantType": "refresh_token", "clientId": "rotated", "clientSecret": "secret of rotated",
			"refreshToken": auth.RefreshToken, "resource": auth.Resource, "scope": auth.Scope,
		},
	})
	c.WaitBalanced(c.Nodes[0], "n1", "n2", "n3")
	const profiles = 9 // spread over the nodes
	for i := range profiles {
		c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": fmt.Sprint("s", i), "events": []string{"DELIVERY"},
			"profile": map[string]any{"profileId": fmt.Sprint("hook", i), "webhook": map[string]any{"notifyUrl": auth.Hook + "/in"}, "security": map[string]any{"authId": "oauth"}},
		})
	}
	type seen struct {
		Tokens     []struct{ Grant, Error string }
		Deliveries []struct{ Status int }
	}
	var all seen
	for round := range 6 {
		if round == 4 {
			c.Stop(c.Nodes[2])
		}
		c.Must(c.Nodes[round%2], http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprint("m-", round)))
		c.Eventually("the events of a round have arrived", func() bool {
			all = seen{}
			auth.get(t, "/seen", &all)
			taken := 0
			for _, d := range all.Deliveries {
				if d.Status == http.StatusOK {
					taken++
				}
			}
			return taken == (round+1)*profiles
		})
		auth.get(t, "/revoke?client=rotated", nil)
	}
	for _, r := range all.Tokens {
		if r.Grant == "refresh_token" && r.Error != "" {
			t.Errorf("a token request was refused: %s", r.Error)
		}
	}
	if n := len(all.Tokens); n < 6 || n > 12 {
		t.Errorf("%d token requests for 5 revoked tokens", n)
	}
}
