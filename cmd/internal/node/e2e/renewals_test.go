package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

// rotating is an authorization server that replaces the refresh token at every use,
// and ends the grant when one is used twice, as RFC 6749 advises in section 10.4.
type rotating struct {
	*httptest.Server

	mu       sync.Mutex
	n        int // refresh tokens issued
	under    int // requests at present
	requests int
	faults   []string
	life     int
	delay    time.Duration
	valid    map[string]bool
}

func newRotating(t *testing.T, life int) *rotating {
	t.Helper()
	a := &rotating{life: life, valid: map[string]bool{}}
	a.Server = httptest.NewServer(a)
	t.Cleanup(a.Close)
	return a
}

// refresh is the refresh token that counts. It is long, as real ones are.
func (a *rotating) refresh() string { return fmt.Sprintf("rt-%d-%s", a.n, strings.Repeat("x", 4<<10)) }

func (a *rotating) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b, _ := io.ReadAll(r.Body)
	form, _ := url.ParseQuery(string(b))
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests++
	if a.under++; a.under > 1 {
		a.faults = append(a.faults, "two requests at once")
	}
	delay := a.delay
	a.mu.Unlock()
	time.Sleep(delay)
	a.mu.Lock()
	a.under--
	if got := form.Get("refresh_token"); got != a.refresh() {
		a.faults = append(a.faults, fmt.Sprintf("%.6s was used when %.6s counted", got, a.refresh()))
		a.n = -1000 // the grant is revoked
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":"invalid_grant"}`)
		return
	}
	a.n++
	access := fmt.Sprintf("at-%d", a.n)
	a.valid[access] = true
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer","expires_in":%d,"refresh_token":%q}`, access, a.life, a.refresh())
}

func (a *rotating) check(t *testing.T) (requests int) {
	t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, f := range a.faults {
		t.Error(f)
	}
	return a.requests
}

// INV node-refresh-token-one-request: three nodes deliver with tokens of one grant that
// lives through the end of a node, and through partitions that move.
//
//test:long
func TestCluster_rotatingRefreshToken(t *testing.T) {
	t.Parallel()
	auth := newRotating(t, 2)
	auth.delay = 50 * time.Millisecond
	c := nodetest.NewCluster(t, 3, func(cfg *config.Config) { cfg.EgressAllow = []string{"127.0.0.0/8"} })
	h := nodetest.NewHook(t)
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/security", map[string]any{
		"authId": "oauth", "type": "OAUTH", "credentials": map[string]any{
			"tokenUrl": auth.URL, "grantType": "refresh_token", "clientId": "id", "clientSecret": "cs", "refreshToken": auth.refresh(),
		},
	})
	c.WaitBalanced(c.Nodes[0], "n1", "n2", "n3")
	const profiles = 12 // spread over the nodes
	for i := range profiles {
		c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": fmt.Sprint("s", i), "events": []string{"DELIVERY"},
			"profile": map[string]any{"profileId": fmt.Sprint("hook", i), "webhook": map[string]any{"notifyUrl": h.URL}, "security": map[string]any{"authId": "oauth"}},
		})
	}
	arrived := func(what string) {
		t.Helper()
		for range profiles {
			token := strings.TrimPrefix(h.Next(t).Header.Get("Authorization"), "Bearer ")
			auth.mu.Lock()
			if !auth.valid[token] {
				t.Errorf("%s: a delivery with the token %q", what, token)
			}
			auth.mu.Unlock()
		}
	}
	for round := range 4 {
		c.Must(c.Nodes[round%3], http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprint("m-", round)))
		arrived(fmt.Sprint("round ", round))
		time.Sleep(1700 * time.Millisecond) // the token is used up
	}
	before := auth.check(t)
	if before > 6 {
		t.Errorf("%d token requests for 4 rounds", before)
	}
	c.Stop(c.Nodes[2])
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-last"))
	arrived("without a node")
	if after := auth.check(t); after == before {
		t.Error("no new token was needed")
	}
	if got := string(c.Must(c.Nodes[1], http.MethodGet, "/subscriptions/1/security/oauth?reveal=true", nil).Body); !strings.Contains(got, auth.refresh()) {
		t.Error("the refresh token that counts is not the one that is stored")
	}
}
