package apitest

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"maps"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/argon2"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// FakeEvents keeps events in memory, by account.
type FakeEvents struct {
	mu     sync.Mutex
	Events map[string]*event.Event // account/id
	// Fail, when set, is what Publish and EventAt answer.
	Fail error
	// Records are what EventAt shows in place of the bare event.
	Records map[string]event.Record
}

// Publish implements rest.Events.
func (f *FakeEvents) Publish(ctx context.Context, es []*event.Event) ([]event.Receipt, error) {
	return f.publish(ctx, es, true)
}

// PublishInParts is that of rest.Events.
func (f *FakeEvents) PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error) {
	return f.publish(ctx, es, false)
}

func (f *FakeEvents) publish(ctx context.Context, es []*event.Event, atomic bool) ([]event.Receipt, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, bounded := ctx.Deadline(); !bounded {
		return nil, errors.New("a change without a limit of time")
	}
	if f.Fail != nil {
		return nil, f.Fail
	}
	out, added := make([]event.Receipt, len(es)), map[string]*event.Event{}
	var conflicts []model.FieldError
	for i, e := range es {
		key := JoinPath(e.Account, e.ID)
		out[i] = event.Receipt{EventID: e.ID, Status: event.Accepted}
		if first := cmp.Or(f.Events[key], added[key]); first != nil {
			out[i].Status, out[i].Conflict = event.Duplicate, event.Identity(first) != event.Identity(e)
		} else {
			added[key] = e
		}
		if out[i].Conflict {
			conflicts = append(conflicts, model.FieldError{Field: "/" + strconv.Itoa(i) + "/eventId"})
		}
	}
	if atomic && conflicts != nil {
		return nil, &model.Error{Code: model.CodeConflict, Fields: conflicts}
	}
	maps.Copy(f.Events, added)
	return out, nil
}

// Count implements rest.Events.
func (*FakeEvents) Count(int, int) {}

// Rejected implements rest.Events.
func (*FakeEvents) Rejected(event.Rejection) {}

// Repeats implements rest.Events.
func (*FakeEvents) Repeats(*event.Event) bool { return false }

// EventAt implements rest.Events.
func (f *FakeEvents) EventAt(_ context.Context, account string, at event.Ref) (event.Record, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Fail != nil {
		return event.Record{}, f.Fail
	}
	if rec, ok := f.Records[JoinPath(account, at.EventID)]; ok {
		return rec, nil
	}
	e, ok := f.Events[JoinPath(account, at.EventID)]
	if !ok {
		return event.Record{}, model.Errorf(model.CodeNotFound, "there is no such event")
	}
	return event.Record{Event: *e}, nil
}

// Sample is a request of a route that is taken when a caller of account acme
// with exactly the scope of the route makes it.
type Sample struct {
	URL, Body, Media string
	Status           int
	// Other is the status for the same scope in another account; 0: the
	// scope rules over all accounts.
	Other int
	// Token: the route wants a token, not a key.
	Token bool
	// OwnAuth: the route proves the credentials of the request itself, wherever they are.
	OwnAuth bool
	// Staff: the route signs in to the account default, not to acme.
	Staff bool
	// Grants are scopes that the request gives away or uses, so that the caller needs them too.
	Grants []model.Scope
}

// Of is the sample with the name of the account that it is about: in an event, or in
// the query.
func (s Sample) Of(account string) Sample {
	if s.Body != "" && (s.URL == EventsPath || s.URL == MatchPath) {
		s.Body = `{"accountId":"` + account + `",` + s.Body[1:]
		return s
	}
	sep := "?"
	if strings.Contains(s.URL, sep) {
		sep = "&"
	}
	s.URL += sep + "accountId=" + account
	return s
}

// Samples has one request for every route, by method and path.
func Samples() map[string]Sample {
	const acct, own = AccountsPath + "/acme", AccountsPath + "/{accountId}"
	keyID, _ := api.HashKey(KeyNone)
	m := map[string]Sample{
		"GET /openapi.yaml": {Status: 200}, "GET /configuration.schema.json": {Status: 200}, "GET /": {Status: 200}, "GET /docs": {Status: 200}, "GET /livez": {Status: 200}, "GET /readyz": {Status: 200}, "GET /metrics": {Status: 200},

		"POST /auth/1/session":                   {Body: `{"username":"ana","password":"` + Canary + `-password"}`, Status: 200},
		"PUT /auth/1/password":                   {Body: `{"username":"ana","password":"` + Canary + `-password","newPassword":"` + Canary + `-next-password"}`, Status: 200, OwnAuth: true},
		"POST /auth/1/oidc/attempt":              {Body: `{"next":"/console/"}`, Status: 200, Staff: true},
		"POST /auth/1/oidc/session":              {Body: sampleCode(), Status: 200, OwnAuth: true, Staff: true},
		"GET " + own + "/users/{username}/keys":  {URL: acct + "/users/ana/keys", Status: 200, Other: 404},
		"GET /auth/1/session":                    {Status: 200, Token: true},
		"POST /auth/1/session/renewal":           {Body: "{}", Status: 200, Token: true},
		"DELETE /auth/1/session":                 {Status: 204, Token: true},
		"POST /auth/1/oauth2/token":              {Body: "grant_type=client_credentials&client_id=" + keyID + "&client_secret=" + KeyNone, Media: TypeForm, Status: 200, OwnAuth: true},
		"GET /accounts/1/accounts":               {Status: 200},
		"POST /accounts/1/accounts":              {Body: `{"accountId":"new"}`, Status: 201},
		"GET " + own:                             {URL: acct, Status: 200, Other: 404},
		"PUT " + own:                             {URL: acct, Body: `{"name":"Acme"}`, Status: 200},
		"DELETE " + own:                          {URL: AccountsPath + "/spare", Status: 204},
		"PUT /accounts/1/configuration":          {Body: `{"securitySettings":[{"authId":"new","type":"BASIC","credentials":{"username":"u","password":"` + Canary + `"}}]}`, Status: 200, Other: 200},
		"GET /accounts/1/quotas":                 {Status: 200},
		"PUT /accounts/1/quotas":                 {Body: `{"accounts":5,"keys":3}`, Status: 200},
		"GET " + own + "/quotas":                 {URL: acct + "/quotas", Status: 200, Other: 404},
		"PUT " + own + "/quotas":                 {URL: acct + "/quotas", Body: `{"profiles":5}`, Status: 200},
		"GET " + own + "/signing-secret":         {URL: acct + "/signing-secret", Status: 200, Other: 404},
		"POST " + own + "/signing-secret/rotate": {URL: acct + "/signing-secret/rotate", Body: `{}`, Status: 200, Other: 404},
		"GET " + own + "/keys":                   {URL: acct + "/keys", Status: 200, Other: 404},
		"POST " + own + "/keys":                  {URL: acct + "/keys", Body: `{"scopes":[]}`, Status: 201, Other: 404},
		"GET " + own + "/audit":                  {URL: acct + "/audit", Status: 200, Other: 404},
		"GET " + own + "/users":                  {URL: acct + "/users", Status: 200, Other: 404},
		"POST " + own + "/users":                 {URL: acct + "/users", Body: `{"username":"new","password":"` + Canary + `-password","scopes":[]}`, Status: 201, Other: 404},
		"GET /cluster/1/nodes":                   {Status: 200},
		"GET /cluster/1/partitions":              {Status: 200},
		"GET /cluster/1/backup":                  {URL: BackupPath + "?events=false", Status: 200},
		"GET /cluster/1/health":                  {Status: 200},
		"GET /cluster/1/digests":                 {URL: "/cluster/1/digests?group=events&nodeId=n2", Status: 200},
		"GET /cluster/1/event-groups":            {Status: 200},
		"PUT /cluster/1/event-groups":            {Body: `{"count":4}`, Status: 200},
		"GET /cluster/1/master-keys":             {Status: 200},
		"GET /cluster/1/authority":               {Status: 200},
		"GET /cluster/1/join-tokens":             {Status: 200},
		"POST /events/1/events":                  {Body: `{"eventId":"e2","channel":"SMS","event":"DELIVERY","payload":{"text":"` + Canary + `"}}`, Status: 202, Other: 202},
		"GET /events/1/events/{eventId}":         {URL: EventsPath + "/e1", Status: 200, Other: 404},

		"GET /events/1/events":                                      {URL: EventsPath + "?channel=SMS&limit=1", Status: 200, Other: 200},
		"GET /events/1/dead-letters":                                {URL: DeadLettersPath + "?profileId=prof-1", Status: 200, Other: 200},
		"DELETE /events/1/dead-letters":                             {URL: DeadLettersPath + "?profileId=prof-1", Status: 200, Other: 200},
		"GET /events/1/dead-letters/{deliveryId}":                   {URL: DeadLettersPath + "/d1", Status: 200, Other: 404},
		"POST /events/1/dead-letters/{deliveryId}/replay":           {URL: DeadLettersPath + "/d1/replay", Body: `{}`, Status: 202, Other: 404},
		"POST /events/1/replays":                                    {Body: `{"filter":{"profileId":"prof-1"},"rate":5,"all":false}`, Status: 202, Other: 400},
		"GET /events/1/deliveries/{deliveryId}/body":                {URL: "/events/1/deliveries/d1/body", Status: 200, Other: 404},
		"POST /events/1/deliveries/{deliveryId}/resend":             {URL: "/events/1/deliveries/d1/resend", Body: `{}`, Status: 202, Other: 404},
		"GET /events/1/profiles/{profileId}/missed":                 {URL: "/events/1/profiles/prof-1/missed", Status: 200, Other: 404},
		"POST /events/1/profiles/{profileId}/retry":                 {URL: "/events/1/profiles/prof-1/retry", Body: `{}`, Status: 202, Other: 404},
		"POST /events/1/profiles/{profileId}/recover":               {URL: "/events/1/profiles/prof-1/recover", Body: `{"from":"2026-11-23T10:00:00Z","rate":5}`, Status: 202, Other: 404, Grants: []model.Scope{model.ScopeEventsRead}},
		"POST /events/1/profiles/{profileId}/recover/count":         {URL: "/events/1/profiles/prof-1/recover/count", Body: `{"from":"2026-11-23T10:00:00Z","rate":5}`, Status: 200, Other: 404},
		"POST /events/1/replays/count":                              {Body: `{"filter":{"profileId":"prof-1"},"rate":5,"all":false}`, Status: 200, Other: 400},
		"GET /events/1/replays":                                     {Status: 200, Other: 200},
		"GET /events/1/replays/{replayId}":                          {URL: ReplaysPath + "/r1", Status: 200, Other: 404},
		"POST /events/1/replays/{replayId}/cancel":                  {URL: ReplaysPath + "/r1/cancel", Body: `{}`, Status: 200, Other: 404},
		"GET /events/1/tail":                                        {URL: TailPath + "?kind=accepted", Status: 200, Other: 200},
		"POST /events/1/evaluate":                                   {Body: `{"channel":"SMS","filter":"true","transform":"[payload]"}`, Status: 200, Other: 200},
		"POST /events/1/match":                                      {Body: `{"channel":"SMS","event":"DELIVERY","applicationId":"app"}`, Status: 200, Other: 200},
		"POST /events/1/profiles/{profileId}/test":                  {URL: "/events/1/profiles/prof-1/test", Body: `{"channel":"SMS","event":"DELIVERY"}`, Status: 200, Other: 404},
		"GET /events/1/profiles/{profileId}/signing-secret":         {URL: "/events/1/profiles/prof-1/signing-secret", Status: 200, Other: 404},
		"POST /events/1/profiles/{profileId}/signing-secret/rotate": {URL: "/events/1/profiles/prof-1/signing-secret/rotate", Body: `{}`, Status: 200, Other: 404},
		"POST /events/1/signing-secrets":                            {Body: `{"profileIds":["prof-1"]}`, Status: 200, Other: 200},
		"GET /events/1/stats/usage":                                 {URL: UsagePath, Status: 200, Other: 200},
		"GET /events/1/stats/series":                                {URL: SeriesPath + "?window=1m&profileId=p", Status: 200, Other: 200},
		"GET /events/1/profiles/{profileId}/poll":                   {URL: "/events/1/profiles/prof-1/poll", Status: 200, Other: 404},
		"POST /events/1/profiles/{profileId}/confirm":               {URL: "/events/1/profiles/prof-1/confirm", Body: `{"cursor":"c"}`, Status: 200, Other: 404},
		"GET /events/1/health":                                      {URL: EventHealthPath, Status: 200, Other: 200},
		"GET /events/1/destinations":                                {URL: DestinationsPath + "?profileId=p&profileId=q", Status: 200, Other: 200},
		"GET /search/1/results":                                     {URL: SearchPath + "?q=x", Status: 200, Other: 200},
		"GET /events/1/stats":                                       {URL: StatsPath + "?window=1m", Status: 200, Other: 200},

		"POST /cluster/1/leader/transfer":         {Body: `{}`, Status: 204},
		"POST /cluster/1/master-keys/rotate":      {Body: `{}`, Status: 204},
		"POST /cluster/1/join-tokens":             {Body: `{}`, Status: 201},
		"DELETE /cluster/1/join-tokens/{tokenId}": {URL: "/cluster/1/join-tokens/j1", Status: 204},
		"POST /cluster/1/nodes/{nodeId}/drain":    {URL: "/cluster/1/nodes/n2/drain", Body: `{}`, Status: 204},
		"DELETE /cluster/1/nodes/{nodeId}/drain":  {URL: "/cluster/1/nodes/n2/drain", Status: 204},
		"DELETE /cluster/1/nodes/{nodeId}":        {URL: "/cluster/1/nodes/n2", Status: 204},
	}
	for what, id := range map[string]string{"/keys/{keyId}": "/keys/" + keyID, "/users/{username}": "/users/ana"} {
		m["GET "+own+what] = Sample{URL: acct + id, Status: 200, Other: 404}
		m["PUT "+own+what] = Sample{URL: acct + id, Body: `{"disabled":true}`, Status: 200, Other: 404}
		m["DELETE "+own+what] = Sample{URL: acct + id, Status: 204, Other: 404}
	}
	m["POST "+ErasuresPath] = Sample{Body: `{"eventId":"e1"}`, Status: 202, Other: 202}
	m["GET "+ErasuresPath] = Sample{Status: 200, Other: 200}
	m["GET "+ErasuresPath+"/{erasureId}"] = Sample{URL: ErasuresPath + "/x1", Status: 200, Other: 404}
	m["GET "+DefaultsPath] = Sample{Status: 200, Other: 200}
	m["PUT "+DefaultsPath] = Sample{Body: `{"userAgent":"Acme/1.0"}`, Status: 200}
	m["GET "+ChannelsPath] = Sample{Status: 200, Other: 200}
	m["PATCH "+ChannelsPath] = Sample{Body: `{"hideBuiltInChannels":true}`, Status: 200}
	m["GET "+ChannelPath] = Sample{URL: ChannelsPath + "/SMS", Status: 200, Other: 200}
	m["PUT "+ChannelPath] = Sample{URL: BillingPath, Body: `{"events":[{"name":"invoice.paid"}]}`, Status: 200}
	m["PATCH "+ChannelPath] = Sample{URL: BillingPath, Body: `{"hidden":true}`, Status: 200}
	m["DELETE "+ChannelPath] = Sample{URL: ChannelsPath + "/SMS", Status: 204}
	m["POST "+RenewalPath] = Sample{URL: RenewalOfOne, Body: ToFree, Status: 200, Other: 404}
	m["POST "+RenewalPath+"-test"] = Sample{URL: RenewalOfOne + "-test", Body: ToFree, Status: 200, Other: 404}
	m["GET "+DeletedAccountsPath] = Sample{Status: 200}
	m["GET "+DeletedAccountsPath+"/{deletedId}/audit"] = Sample{URL: DeletedAccountsPath + "/acme/audit", Status: 200}
	m["POST "+PortalLinksPath] = Sample{URL: AcmeLinks, Body: `{"expiresInSeconds":60}`, Status: 201, Other: 404, Grants: model.DefaultPortalScopes()}
	m["DELETE "+PortalLinksPath+"/{linkId}"] = Sample{URL: AcmeLinks + "/" + SampleLinkID, Status: 204, Other: 404}
	m["POST "+PortalSessionPath] = Sample{Body: `{"token":"` + SampleLinkToken + `"}`, Status: 200, OwnAuth: true}
	for _, op := range ContractOps() {
		s := Sample{URL: op.URL, Body: op.Body, Status: op.Status, Other: 404}
		if !strings.HasSuffix(op.Path, "Id}") {
			switch op.Method + " " + strings.TrimPrefix(op.Path, ContractPrefix) {
			case "POST /certificates/test/webhook":
			case "POST /subscription/{channel}", "POST /profiles":
				s.Other = 400 // they name objects of acme
			case "POST /security", "POST /certificates":
				s.Other = 201 // in the caller's account, whatever acme has
			default:
				s.Other = 200 // an empty list
			}
		}
		m[op.Method+" "+op.Path] = s
	}
	for k, s := range m {
		if s.URL == "" {
			_, s.URL, _ = strings.Cut(k, " ")
		}
		m[k] = s
	}
	return m
}

// SampleHarness has everything that samples asks for.
func SampleHarness(t *testing.T) *Harness {
	t.Helper()
	events := &FakeEvents{Events: map[string]*event.Event{"acme/e1": {
		Account: Acme, ID: "e1", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{"text":"of acme.example"}`), ReceivedAt: time.Unix(0, 0).UTC(), OccurredAt: time.Unix(0, 0).UTC(),
	}}}
	archive := NewFakeArchive()
	archive.Dead[Acme] = []event.DeadLetter{SampleDead()}
	archive.Jobs[Acme] = []event.ReplayJob{{ID: "r1", Rate: 1, Filter: event.DeadFilter{ProfileID: "sub-1"}, State: event.ReplayRunning, CreatedBy: "user:ana"}}
	archive.Page[Acme] = event.Page{Records: []event.Record{{Event: *events.Events["acme/e1"]}}}
	watcher := &FakeWatcher{Only: Acme, Result: event.TestReport{Attempt: event.Attempt{Attempt: 1, Outcome: "ok", NodeID: "n1"}, URL: "https://hooks.acme.example/in", Payload: []byte(`{}`)}}
	watcher.StatsResult.Profiles = []event.ProfileStats{{ProfileID: "hook.acme.example"}}
	watcher.UsageResult = []event.UsageDay{{Account: Acme, AccountName: "acme.example"}}
	watcher.SeriesResult.Points = []event.SeriesPoint{{At: time.Unix(0, 0).UTC(), Attempts: 7}}
	watcher.Report.Matched = []event.MatchedSubscription{{SubscriptionID: "sub-1"}}
	states := event.DestinationStates{Destinations: []event.DestinationState{{ProfileID: "hook.acme.example", Breaker: event.BreakerClosed}}}
	h := ContractHarness(t, WithPortal, WithProvider(&FakeProvider{Person: SamplePerson()}), func(o *api.Options) {
		o.Reader = FakeDeleted{o.Reader}
		o.Events, o.Archive, o.Watcher, o.Destinations = events, archive, watcher, &FakeDestinations{only: Acme, Answer: states}
		o.EventHealth = &FakeEventHealth{}
		erasures := NewFakeErasures()
		o.Erasures, erasures.audit = erasures, o.Writer
	})
	ctx, by := t.Context(), model.Actor{Name: "system"}
	if _, err := h.Config.CreateAccount(ctx, by, model.Account{ID: "spare"}); err != nil {
		t.Fatal(err)
	}
	u := model.User{Account: Acme, Username: "ana", PasswordHash: SampleHash()}
	if _, err := h.Config.CreateUser(ctx, by, u); err != nil {
		t.Fatal(err)
	}
	h.Cluster.NodeList = []client.Node{{NodeID: "n1", Role: "LEADER"}, {NodeID: "n2", Role: "FOLLOWER"}}
	return h
}

// SampleHash is a hash of Password with the least work that argon2id allows. A stored hash names its own
// parameters, so checking it is as cheap.
func SampleHash() string {
	salt, encode := []byte("of the tests"), base64.RawStdEncoding.EncodeToString
	sum := argon2.IDKey([]byte(Password), salt, 1, 8, 1, 32)
	return "$argon2id$v=19$m=8,t=1,p=1$" + encode(salt) + "$" + encode(sum)
}

// Send makes the sample's request with an Authorization header, "" for none.
func (h *Harness) Send(t *testing.T, r *rest.Route, s Sample, authorization, remote string) *httptest.ResponseRecorder {
	t.Helper()
	req := httptest.NewRequestWithContext(t.Context(), r.Method, s.URL, strings.NewReader(s.Body))
	if remote != "" {
		req.RemoteAddr = remote
	}
	if s.Body != "" {
		req.Header.Set("Content-Type", TypeJSON)
	}
	if s.Media != "" {
		req.Header.Set("Content-Type", s.Media)
	}
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	res := httptest.NewRecorder()
	h.ServeHTTP(res, req)
	h.checkAgainstDocument(t, req, []byte(s.Body), res, false)
	return res
}
