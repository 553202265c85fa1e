package rest_test

import (
	"context"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

var errNoLeader = model.Errorf(model.CodeUnavailable, "no leader is known")

const leaderlessRemedy = "use another node, or restore the quorum"

// confidentialField names the fields of responses that hold payloads, bodies or signing secrets.
var confidentialField = regexp.MustCompile(`^(payload|body|response|responseBody|requestHeaders|secretKey)$`)

func hasConfidentialField(s *openapi3.SchemaRef, seen map[*openapi3.Schema]bool) bool {
	if s == nil || seen[s.Value] {
		return false
	}
	seen[s.Value] = true
	inner := append(append(openapi3.SchemaRefs{s.Value.Items}, s.Value.AllOf...), s.Value.OneOf...)
	for name, field := range s.Value.Properties {
		if confidentialField.MatchString(name) {
			return true
		}
		// Credentials are revealed only after a write to the audit log, and the handler of incidents omits their response.
		if name != "credentials" && name != "incident" {
			inner = append(inner, field)
		}
	}
	for _, x := range inner {
		if hasConfidentialField(x, seen) {
			return true
		}
	}
	return false
}

// INV api-leaderless-shows-nothing: no read that the document gives such a field is left open.
func TestRoutes_confidentialByDocument(t *testing.T) {
	t.Parallel()
	doc, err := openapi3.NewLoader().LoadFromData(api.OpenAPI())
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, r := range apitest.New(t).Router.Routes() {
		res := doc.Paths.Value(r.Path).GetOperation(r.Method).Responses.Status(http.StatusOK)
		if res == nil || r.Changes() {
			continue
		}
		for _, media := range res.Value.Content {
			if hasConfidentialField(media.Schema, map[*openapi3.Schema]bool{}) {
				found++
				if !r.Confidential() {
					t.Errorf("%s %s returns payloads or secrets, and is open without a leader", r.Method, r.Path)
				}
			}
		}
	}
	if found < 5 {
		t.Errorf("only %d routes with payloads were found", found)
	}
}

// INV api-leaderless-shows-nothing, for every route that is confidential or reads events.
func TestRoutes_withoutLeader(t *testing.T) {
	t.Parallel()
	samples := apitest.Samples()
	for name, tt := range map[string]struct {
		age        time.Duration
		sinceStart bool
		leader     error
		served     bool
	}{
		"at the limit":      {rest.MaxLeaderless, false, errNoLeader, true},
		"above it":          {rest.MaxLeaderless + 1, false, errNoLeader, false},
		"none since start":  {0, true, errNoLeader, false},
		"one just returned": {0, true, nil, true},
	} {
		h := apitest.SampleHarness(t)
		h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
		h.Cluster.Stale, h.Cluster.Unbounded, h.Cluster.Err = tt.age, tt.sinceStart, tt.leader
		for _, r := range h.Router.Routes() {
			if !r.Confidential() && r.Scope != model.ScopeEventsRead {
				continue
			}
			res := h.Send(t, &r, samples[r.Method+" "+r.Path], "App "+apitest.KeyEverything, "")
			refused := res.Code == http.StatusServiceUnavailable && strings.Contains(res.Body.String(), leaderlessRemedy)
			if refused != (r.Confidential() && !tt.served) {
				t.Errorf("%s: %s %s = %d %s", name, r.Method, r.Path, res.Code, res.Body)
			}
		}
	}
}

func TestLeaderless_whatStays(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
	h.Must(t, "POST", apitest.Profiles, apitest.KeyEverything, `{"profileId":"keyed",`+apitest.Hook+`,"headers":{"X-Key":"`+apitest.Canary+`"}}`, 201)
	const stale = apitest.Profiles + "/keyed?consistency=stale"
	h.Cluster.Stale, h.Cluster.Err = rest.MaxLeaderless, errNoLeader
	apitest.Scenario{Method: "GET", URL: stale, Key: apitest.KeyEverything, Status: 200, Has: []string{apitest.Canary}}.On(t, h)
	h.Cluster.Stale++
	apitest.Scenario{Method: "GET", URL: stale, Key: apitest.KeyEverything, Status: 200, Has: []string{model.SecretMask}, HasNot: []string{apitest.Canary}}.On(t, h)
	for _, url := range []string{"/events/1/health", "/events/1/stats", "/cluster/1/health", "/cluster/1/backup?consistency=stale"} {
		h.Must(t, "GET", url, apitest.KeyEverything, "", 200)
	}
}

func TestLeaderless_incidentWithoutResponse(t *testing.T) {
	t.Parallel()
	at := time.Unix(1, 0).UTC()
	state := event.DestinationState{ProfileID: "p", Breaker: "closed", Incident: &event.Incident{Since: at, At: at, Outcome: "temporary", Response: apitest.Canary}}
	h := apitest.New(t, func(o *api.Options) {
		o.Destinations = &apitest.FakeDestinations{Answer: event.DestinationStates{Destinations: []event.DestinationState{state}}}
	})
	const url = "/events/1/destinations?profileId=p"
	apitest.Scenario{Method: "GET", URL: url, Key: apitest.KeyFull, Status: 200, Has: []string{apitest.Canary}}.On(t, h)
	h.Cluster.Stale, h.Cluster.Err = rest.MaxLeaderless+1, errNoLeader
	apitest.Scenario{Method: "GET", URL: url, Key: apitest.KeyFull, Status: 200, Has: []string{"temporary"}, HasNot: []string{apitest.Canary}}.On(t, h)
}

// The leader that a node finds again knows of the revocation.
func TestLeaderless_checksCredentialsAgain(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	h.Cluster.Stale, h.Cluster.OnCatchUp = time.Hour, func() {
		h.Cluster.OnCatchUp = nil
		deleteKey(t, h, apitest.Acme, apitest.KeyFull)
	}
	h.Must(t, "GET", apitest.EventsPath, apitest.KeyFull, "", 401)
}

func TestTail_endsWithoutLeader(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t)
	watcher.OnTail = func(_ context.Context, send func(event.TailBatch) error) error {
		if err := send(event.TailBatch{Entries: []event.TailEntry{apitest.TailEntry("early")}}); err != nil {
			return err
		}
		h.Cluster.Stale, h.Cluster.Err = rest.MaxLeaderless+1, errNoLeader
		return send(event.TailBatch{Entries: []event.TailEntry{apitest.TailEntry("late")}})
	}
	apitest.Scenario{Method: "GET", URL: "/events/1/tail", Key: apitest.KeyFull, Status: 200, Has: []string{"early"}, HasNot: []string{"late"}}.On(t, h)
}
