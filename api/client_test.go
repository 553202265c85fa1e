package api_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// tried counts the methods of the client that a test calls.
type tried map[string]bool

// ok notes a call and wants no error.
func (m tried) ok(t *testing.T, name string, err error) {
	t.Helper()
	m[name] = true
	if err != nil {
		t.Errorf("%s: %v", name, err)
	}
}

func answerOf[T any](t *testing.T, m tried, name string) func(T, error) T {
	t.Helper()
	return func(v T, err error) T {
		t.Helper()
		m.ok(t, name, err)
		return v
	}
}

// Every method of the client works against the server, and what it sends and
// gets is what the document says.
func TestClient_everyMethod(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
	c, m := apitest.ClientOf(t, h, apitest.KeyEverything), tried{}
	clientConfig(t, c, m)
	clientAccounts(t, c, m)
	clientSignOn(t, c, m)
	clientDeleted(t, c, m)
	clientErasures(t, c, m)
	clientNode(t, c, m)
	clientWatch(t, c, m)
	clientRenews(t, h, m)
	clientRenewal(t, m)
	clientCatalogue(t, m)
	if who := answerOf[client.Caller](t, m, "AsAccount")(c.AsAccount(apitest.Other).Session(t.Context())); who.AccountID != apitest.Other || who.OwnAccountID == "" {
		t.Errorf("in another account the caller is %+v", who)
	}
	m["ForAccount"] = true // has a test of its own
	for f := range reflect.TypeFor[*client.Client]().Methods() {
		if !m[f.Name] {
			t.Errorf("%s is not tried", f.Name)
		}
	}
}

func clientSignOn(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	a := answerOf[client.SignInAttempt](t, m, "BeginSignIn")(c.BeginSignIn(t.Context(), "/console/events"))
	token, next, err := c.FinishSignIn(t.Context(), a.Attempt, a.State, "a-code")
	m.ok(t, "FinishSignIn", err)
	if token.IsZero() || next != "/console/events" {
		t.Errorf("FinishSignIn leads to %q", next)
	}
	if p := answerOf[client.Page[client.Key]](t, m, "UserKeys")(c.UserKeys(t.Context(), apitest.Acme, "ana", client.Read{})); len(p.Results) != 0 {
		t.Errorf("UserKeys: %+v", p)
	}
}

func clientRenews(t *testing.T, h *apitest.Harness, m tried) {
	t.Helper()
	c, err := client.New(client.Options{
		BaseURLs: []string{"http://node"}, Token: model.NewSecret(h.Bearer(t, apitest.TokenForm())), TokenScheme: "Bearer", HTTPClient: &http.Client{Transport: apitest.InProcess{T: t, H: h}},
	})
	if err != nil {
		t.Fatal(err)
	}
	who, err := c.Session(t.Context())
	if err != nil || who.SessionEndsAt.IsZero() {
		t.Errorf("Session: %+v, %v", who, err)
	}
	if r := answerOf[client.RenewedToken](t, m, "RenewSession")(c.RenewSession(t.Context())); r.Token.IsZero() || r.TokenExpiresAt.Before(who.TokenExpiresAt) || !r.SessionEndsAt.Equal(who.SessionEndsAt) {
		t.Errorf("RenewSession: %+v of %+v", r, who)
	}
}

func clientConfig(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	ctx, stale := t.Context(), client.Read{Stale: true, Size: 1}
	hmac := &client.Credentials{SecretKey: apitest.Canary, Algorithm: "HMAC_SHA_256"}
	answerOf[client.Security](t, m, "CreateSecurity")(c.CreateSecurity(ctx, client.Security{AuthID: "sec-2", Type: "HMAC", Credentials: hmac}))
	answerOf[client.Security](t, m, "UpdateSecurity")(c.UpdateSecurity(ctx, "sec-2", client.Security{Credentials: &client.Credentials{SecretKey: apitest.Canary + "2"}}))
	if s := answerOf[client.Security](t, m, "Security")(c.Security(ctx, "sec-2", stale)); s.Credentials == nil || strings.Contains(s.Credentials.SecretKey, apitest.Canary) {
		t.Errorf("Security: %+v", s)
	}
	if s := answerOf[client.Security](t, m, "RevealSecurity")(c.RevealSecurity(ctx, "sec-2")); s.Credentials == nil || s.Credentials.SecretKey != apitest.Canary+"2" {
		t.Errorf("RevealSecurity: %+v", s)
	}
	m.ok(t, "ReplaceSigningSecret", c.ReplaceSigningSecret(ctx, "prof-free", client.Secret("next"), time.Time{}))
	m.ok(t, "RotateSigningSecret", c.RotateSigningSecret(ctx, "prof-free", time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)))
	if s := answerOf[client.SigningSecret](t, m, "SigningSecret")(c.SigningSecret(ctx, "prof-free")); !s.InUse || s.SecretKey.IsZero() || s.PreviousSecretKey.IsZero() {
		t.Errorf("SigningSecret: %+v", s)
	}
	if s := answerOf[map[string]client.SigningSecret](t, m, "SigningSecrets")(c.SigningSecrets(ctx, []string{"prof-free", "none"})); len(s) != 1 || s["prof-free"].PreviousSecretKey.IsZero() {
		t.Errorf("SigningSecrets: %+v", s)
	}
	if p := answerOf[client.Page[client.Security]](t, m, "SecuritySettings")(c.SecuritySettings(ctx, client.SecurityFilter{}, stale)); p.Paging.TotalResults != 3 || len(p.Results) != 1 {
		t.Errorf("SecuritySettings: %+v", p)
	}

	chain := base64.StdEncoding.EncodeToString([]byte(apitest.TestPEM()))
	answerOf[client.CertificateStatus](t, m, "CreateCertificate")(c.CreateCertificate(ctx, client.NewCertificate{CertificateID: "cert-2", Content: chain}))
	if s := answerOf[client.CertificateStatus](t, m, "CertificateStatus")(c.CertificateStatus(ctx, "cert-2", stale)); s.Status != "READY" {
		t.Errorf("CertificateStatus: %+v", s)
	}
	if s := answerOf[client.Certificate](t, m, "Certificate")(c.Certificate(ctx, "cert-2", stale)); s.SerialNumber != "3" {
		t.Errorf("Certificate: %+v", s)
	}
	search := map[string][]string{"search": {"cert-2"}}
	if p := answerOf[client.Page[client.Certificate]](t, m, "Certificates")(c.Certificates(ctx, search, stale)); len(p.Results) != 1 {
		t.Errorf("Certificates: %+v", p)
	}
	if p := answerOf[client.Page[client.CertificateStatus]](t, m, "CertificateStatuses")(c.CertificateStatuses(ctx, search, stale)); len(p.Results) != 1 {
		t.Errorf("CertificateStatuses: %+v", p)
	}
	if r := answerOf[client.ConnectionTest](t, m, "TestConnection")(c.TestConnection(ctx, "cert-2", "https://hooks.acme.example/in")); r.CertificateID != "cert-2" {
		t.Errorf("TestConnection: %+v", r)
	}
	if r := answerOf[client.ConnectionTest](t, m, "TestConnectionFor")(c.TestConnectionFor(ctx, "cert-2", "https://hooks.acme.example/in", "")); r.CertificateID != "cert-2" {
		t.Errorf("TestConnectionFor: %+v", r)
	}

	off := false
	full := client.Profile{
		ProfileID: "prof-2", Webhook: &client.Webhook{NotifyURL: "https://hooks.acme.example/2", ContentType: apitest.TypeJSON}, Security: &client.Security{AuthID: "sec-2"}, ClientCertificateID: "cert-2",
		MaxBucketSize: 50, WindowSize: 30, ConnectTimeout: 500, ReadTimeout: 2000, EnabledSSLProtocols: []string{"TLSv1.3"}, Headers: map[string]string{"X-A": "b"}, ResponseRegex: "^2",
		ResponseBodyRegex: "ok", RateLimit: 7, Retry: &client.RetryPolicy{Policy: "custom", Schedule: []int64{1, 2}, MaxAttempts: 3}, Ordering: "NONE", Enabled: &off,
	}
	answerOf[client.Profile](t, m, "CreateProfile")(c.CreateProfile(ctx, full))
	if p := answerOf[client.Profile](t, m, "Profile")(c.Profile(ctx, "prof-2", stale)); p.Retry == nil || p.Retry.MaxAttempts != 3 || p.Headers["X-A"] != "b" || p.Enabled == nil || p.WindowSize != 30 {
		t.Errorf("Profile: %+v", p)
	}
	declared := client.Configuration{Profiles: []client.Profile{{ProfileID: "prof-declared", Webhook: &client.Webhook{NotifyURL: "https://declared.example/"}}}}
	var tag string
	if cs := answerOf[[]client.ConfigurationChange](t, m, "CompareConfiguration")(c.CompareConfiguration(client.KeepETag(ctx, &tag), declared)); len(cs) != 1 || cs[0].ID != "prof-declared" || tag == "" {
		t.Errorf("CompareConfiguration: %+v, %s", cs, tag)
	}
	if cs := answerOf[[]client.ConfigurationChange](t, m, "ApplyConfiguration")(c.ApplyConfiguration(client.IfMatch(ctx, tag), declared)); len(cs) != 1 {
		t.Errorf("ApplyConfiguration: %+v", cs)
	}
	if e := answerOf[client.Endpoint](t, m, "Endpoint")(c.Endpoint(client.KeepETag(ctx, &tag), "prof-declared", stale)); e.Profile.Webhook == nil {
		t.Errorf("Endpoint: %+v", e)
	}
	update := client.EndpointUpdate{Profile: client.ProfileUpdate{Description: model.Some("Shop")}}
	if cs := answerOf[[]client.ConfigurationChange](t, m, "CompareEndpoint")(c.CompareEndpoint(ctx, "prof-declared", update)); len(cs) != 1 {
		t.Errorf("CompareEndpoint: %+v", cs)
	}
	answerOf[[]client.ConfigurationChange](t, m, "UpdateEndpoint")(c.UpdateEndpoint(client.IfMatch(ctx, tag), "prof-declared", update))
	answerOf[[]client.ConfigurationChange](t, m, "DeleteEndpoint")(c.DeleteEndpoint(ctx, "prof-declared"))
	if p := answerOf[client.Page[json.RawMessage]](t, m, "List")(c.List(ctx, "/subscriptions/1/profiles", nil, stale)); len(p.Results) != 1 {
		t.Errorf("List: %+v", p)
	}
	answerOf[client.Profile](t, m, "UpdateProfile")(c.UpdateProfile(ctx, "prof-2", client.ProfileUpdate{Retry: model.Null[client.RetryPolicy](), WindowSize: model.Some(40), Enabled: model.Some(true)}))
	if p, err := c.Profile(ctx, "prof-2", client.Read{}); err != nil || p.Retry != nil || p.WindowSize != 40 || p.RateLimit != 7 {
		t.Errorf("after UpdateProfile: %+v, %v", p, err)
	}
	if p := answerOf[client.Page[client.Profile]](t, m, "Profiles")(c.Profiles(ctx, client.ProfileFilter{}, stale)); p.Paging.TotalResults != 3 {
		t.Errorf("Profiles: %+v", p)
	}

	sub := client.Subscription{SubscriptionID: "sub-2", Events: []client.EventName{{Event: "DELIVERY"}}, Criteria: []client.Criterion{{ApplicationID: "app"}}, Profile: client.Profile{ProfileID: "prof-2"}}
	if r := answerOf[client.Refs](t, m, "CreateSubscription")(c.CreateSubscription(ctx, "SMS", sub)); r.SubscriptionID != "sub-2" || r.Profile.ProfileID != "prof-2" {
		t.Errorf("CreateSubscription: %+v", r)
	}
	sub.Name = "Two"
	answerOf[client.Refs](t, m, "ReplaceSubscription")(c.ReplaceSubscription(ctx, "SMS", "sub-2", sub))
	if s := answerOf[client.Subscription](t, m, "Subscription")(c.Subscription(ctx, "SMS", "sub-2", stale)); s.Name != "Two" || len(s.Criteria) != 1 {
		t.Errorf("Subscription: %+v", s)
	}
	if p := answerOf[client.Page[client.ChannelSubscription]](t, m, "AllSubscriptions")(c.AllSubscriptions(ctx, client.Filter{ApplicationIDs: []string{"app"}, ProfileID: "prof-2", Event: "DELIVERY", Search: "TWO"}, stale)); len(p.Results) != 1 || p.Results[0].Channel != "SMS" {
		t.Errorf("subscriptions of all channels: %+v", p)
	}
	if p, err := c.Profiles(ctx, client.ProfileFilter{Search: "PROF", AuthID: "sec-2", ClientCertificateID: "cert-2"}, client.Read{}); err != nil || len(p.Results) != 1 || p.Results[0].ProfileID != "prof-2" {
		t.Errorf("Profiles by what they use: %+v, %v", p, err)
	}
	if p, err := c.SecuritySettings(ctx, client.SecurityFilter{Search: "FREE", Unused: true}, client.Read{}); err != nil || len(p.Results) != 1 || p.Results[0].AuthID != "sec-free" {
		t.Errorf("settings that nothing uses: %+v, %v", p, err)
	}
	if p := answerOf[client.Page[client.Subscription]](t, m, "Subscriptions")(c.Subscriptions(ctx, "SMS", client.Filter{ApplicationIDs: []string{"app"}}, stale)); len(p.Results) != 1 || p.Paging.TotalResults != 1 {
		t.Errorf("Subscriptions: %+v", p)
	}

	if e, ok := errors.AsType[*model.Error](c.DeleteProfile(ctx, "prof-2")); !ok || e.Code != model.CodeInUse || !strings.Contains(e.Message, "sub-2") {
		t.Errorf("DeleteProfile in use: %v", e)
	}
	m.ok(t, "DeleteSubscription", c.DeleteSubscription(ctx, "SMS", "sub-2"))
	m.ok(t, "DeleteProfile", c.DeleteProfile(ctx, "prof-2"))
	m.ok(t, "DeleteSecurity", c.DeleteSecurity(ctx, "sec-2"))
	m.ok(t, "DeleteCertificate", c.DeleteCertificate(ctx, "cert-2"))
	_, err := c.CreateProfile(ctx, client.Profile{ProfileID: "a b"})
	if e, ok := errors.AsType[*model.Error](err); !ok || e.Code != model.CodeInvalid || !slices.ContainsFunc(e.Violations(), func(f model.FieldError) bool { return f.Field == "profileId" }) {
		t.Errorf("a wrong profile: %v", err)
	}
}

func clientAccounts(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	ctx, stale := t.Context(), client.Read{Stale: true}
	answerOf[client.Account](t, m, "CreateAccount")(c.CreateAccount(ctx, "acc-2", "Two"))
	answerOf[client.Quotas](t, m, "SetQuotas")(c.SetQuotas(ctx, "acc-2", model.QuotaPatch{model.QuotaKeys: model.Some(7)}))
	if q := answerOf[client.Quotas](t, m, "Quotas")(c.Quotas(ctx, "acc-2", stale)); q[model.QuotaKeys] != (client.Quota{Limit: 7}) {
		t.Errorf("Quotas: %+v", q)
	}
	m.ok(t, "ReplaceAccountSigningSecret", c.ReplaceAccountSigningSecret(ctx, "acc-2", client.Secret("next"), time.Time{}))
	m.ok(t, "RotateAccountSigningSecret", c.RotateAccountSigningSecret(ctx, "acc-2", time.Time{}))
	if s := answerOf[client.SigningSecret](t, m, "AccountSigningSecret")(c.AccountSigningSecret(ctx, "acc-2")); !s.InUse || s.SecretKey.IsZero() || !s.PreviousSecretKey.IsZero() {
		t.Errorf("AccountSigningSecret: %+v", s)
	}
	answerOf[client.Account](t, m, "UpdateAccount")(c.UpdateAccount(ctx, "acc-2", client.AccountUpdate{Name: model.Some("2")}))
	if a := answerOf[client.Account](t, m, "Account")(c.Account(ctx, "acc-2", stale)); a.Name != "2" {
		t.Errorf("Account: %+v", a)
	}
	n := 0
	for _, err := range client.All(ctx, c.Accounts) {
		m.ok(t, "Accounts", err)
		n++
	}
	if n != 5 {
		t.Errorf("%d accounts, want 5", n)
	}
	k := answerOf[client.Key](t, m, "CreateKey")(c.CreateKey(ctx, "acc-2", client.NewKey{Scopes: []model.Scope{model.ScopeSubscriptionsRead}, ExpiresAt: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), CIDRs: []string{"192.0.2.0/24"}}))
	if id, _ := api.HashKey(k.Secret.Reveal()); id != k.KeyID || k.AccountID != "acc-2" {
		t.Errorf("CreateKey: %+v", k)
	}
	tok := answerOf[client.Token](t, m, "IssueToken")(c.IssueToken(ctx, k.KeyID, k.Secret))
	if tok.ExpiresIn != time.Hour || tok.Scope != "subscriptions:read" {
		t.Errorf("IssueToken: %+v", tok)
	}
	if who := answerOf[client.Caller](t, m, "Session")(c.Session(ctx)); who.AccountID == "" || who.KeyID == "" || len(who.Scopes) == 0 || !who.TokenExpiresAt.IsZero() {
		t.Errorf("Session: %+v", who)
	}
	m.ok(t, "EndSession", c.EndSession(ctx, "Bearer", tok.AccessToken))
	if err := c.EndSession(ctx, "Bearer", tok.AccessToken); model.CodeOf(err) != model.CodeUnauthorized {
		t.Errorf("a token that was ended: %v", err)
	}
	if k := answerOf[client.Key](t, m, "UpdateKey")(c.UpdateKey(ctx, "acc-2", k.KeyID, client.KeyUpdate{ExpiresAt: model.Null[time.Time](), CIDRs: model.Null[[]string]()})); !k.ExpiresAt.IsZero() || len(k.CIDRs) > 0 {
		t.Errorf("UpdateKey: %+v", k)
	}
	if k := answerOf[client.Key](t, m, "Key")(c.Key(ctx, "acc-2", k.KeyID, stale)); !k.Secret.IsZero() {
		t.Error("Key shows a secret")
	}
	if p := answerOf[client.Page[client.Key]](t, m, "Keys")(c.Keys(ctx, "acc-2", stale)); len(p.Results) != 1 {
		t.Errorf("Keys: %+v", p)
	}
	m.ok(t, "DeleteKey", c.DeleteKey(ctx, "acc-2", k.KeyID))
	if _, err := c.IssueToken(ctx, k.KeyID, k.Secret); model.CodeOf(err) != model.CodeUnauthorized || !strings.Contains(err.Error(), "client_secret") {
		t.Errorf("a token of a deleted key: %v", err)
	}

	answerOf[client.User](t, m, "CreateUser")(c.CreateUser(ctx, "acc-2", client.NewUser{Username: "eva/x", Password: apitest.Password, Scopes: []model.Scope{}}))
	if token := answerOf[model.Secret](t, m, "OpenSession")(c.OpenSession(ctx, "eva/x", apitest.Password)); token.IsZero() {
		t.Error("OpenSession gives no token")
	}
	if token := answerOf[model.Secret](t, m, "ChangePassword")(c.ChangePassword(ctx, "eva/x", apitest.Password, apitest.Password+" too")); token.IsZero() {
		t.Error("ChangePassword gives no token")
	}
	if u := answerOf[client.User](t, m, "UpdateUser")(c.UpdateUser(ctx, "acc-2", "eva/x", client.UserUpdate{Disabled: model.Some(true)})); !u.Disabled {
		t.Errorf("UpdateUser: %+v", u)
	}
	answerOf[client.User](t, m, "User")(c.User(ctx, "acc-2", "eva/x", stale))
	if p := answerOf[client.Page[client.User]](t, m, "Users")(c.Users(ctx, "acc-2", stale)); len(p.Results) != 1 {
		t.Errorf("Users: %+v", p)
	}
	m.ok(t, "DeleteUser", c.DeleteUser(ctx, "acc-2", "eva/x"))
	if p := answerOf[client.Page[client.AuditRecord]](t, m, "Audit")(c.Audit(ctx, "acc-2", stale)); len(p.Results) == 0 || p.Results[0].Action != "user.delete" {
		t.Errorf("Audit: %+v", p)
	}
	m.ok(t, "DeleteAccount", c.DeleteAccount(ctx, "acc-2"))
}

func clientNode(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	ctx := t.Context()
	e := client.Event{EventID: "e 2/ü", Channel: "SMS", Event: "DELIVERY", OccurredAt: time.Unix(7, 0), Webhook: &event.Webhook{URL: "https://hooks.acme.example/in"}, Payload: map[string]int{"a": 1}}
	if r := answerOf[[]event.Receipt](t, m, "Publish")(c.Publish(ctx, e, client.Event{Channel: "SMS", Event: "DELIVERY", Payload: struct{}{}})); len(r) != 2 || r[0].EventID != e.EventID || r[1].EventID == "" {
		t.Errorf("Publish: %+v", r)
	}
	if r := answerOf[[]event.Receipt](t, m, "PublishRaw")(c.PublishRaw(ctx, apitest.TypeNDJSON, []byte(apitest.SmallestEvent+"\n"+apitest.SmallestEvent), false)); len(r) != 2 {
		t.Errorf("PublishRaw: %+v", r)
	}
	if r := answerOf[[]event.Receipt](t, m, "PublishLenient")(c.PublishLenient(ctx, client.Event{Channel: "SMS", Event: "INBOUND_MESSAGE", AccountID: "nobody", Payload: struct{}{}})); len(r) != 1 || r[0].Field != "/accountId" {
		t.Errorf("PublishLenient: %+v", r)
	}
	if r := answerOf[[]event.Receipt](t, m, "PublishRawLenient")(c.PublishRawLenient(ctx, apitest.TypeNDJSON, []byte("?"), false)); len(r) != 1 || r[0].Status != event.Rejected {
		t.Errorf("PublishRawLenient: %+v", r)
	}
	if r := answerOf[event.Record](t, m, "Event")(c.Event(ctx, e.EventID)); r.ID != e.EventID || string(r.Payload) != `{"a":1}` {
		t.Errorf("Event: %+v", r)
	}
	_, err := c.Publish(ctx, e, client.Event{Channel: "SMS"})
	if f, ok := errors.AsType[*model.Error](err); !ok || len(f.Fields) != 1 || f.Fields[0].Field != "/1/event" {
		t.Errorf("a wrong event: %v", err)
	}
	if r := answerOf[event.Record](t, m, "EventAt")(c.EventAt(ctx, e.EventID, time.Now())); r.ID != e.EventID {
		t.Errorf("EventAt: %+v", r)
	}
	if _, err := c.Event(ctx, "none"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("an event that is not there: %v", err)
	}

	if n := answerOf[[]client.Node](t, m, "Nodes")(c.Nodes(ctx)); len(n) != 2 {
		t.Errorf("Nodes: %+v", n)
	}
	answerOf[[]client.Partition](t, m, "Partitions")(c.Partitions(ctx))
	answerOf[event.Series](t, m, "PlatformSeries")(c.PlatformSeries(ctx, time.Minute))
	var backups bytes.Buffer
	m.ok(t, "Backup", c.Backup(ctx, true, &backups))
	m.ok(t, "BackupWithoutEvents", c.BackupWithoutEvents(ctx, true, &backups))
	m.ok(t, "BackupEvents", c.BackupEvents(ctx, true, &backups))
	if backups.String() != "with events"+"a backup"+"with events" {
		t.Errorf("the backups are %q", backups.String())
	}
	m.ok(t, "DrainNode", c.DrainNode(ctx, "n2"))
	m.ok(t, "UndrainNode", c.UndrainNode(ctx, "n2"))
	answerOf[client.ClusterHealth](t, m, "ClusterHealth")(c.ClusterHealth(ctx))
	answerOf[client.EventGroups](t, m, "EventGroups")(c.EventGroups(ctx))
	answerOf[client.EventGroups](t, m, "SetEventGroups")(c.SetEventGroups(ctx, 2))
	answerOf[client.Digests](t, m, "Digests")(c.Digests(ctx, client.GroupEvents, "n2"))
	if k := answerOf[client.MasterKeys](t, m, "MasterKeys")(c.MasterKeys(ctx)); k.InUse != 0 {
		t.Errorf("MasterKeys: %+v", k)
	}
	m.ok(t, "RotateMasterKey", c.RotateMasterKey(ctx))
	if pem := answerOf[string](t, m, "Authority")(c.Authority(ctx)); pem != "a certificate" {
		t.Errorf("Authority: %q", pem)
	}
	if j := answerOf[client.JoinToken](t, m, "CreateJoinToken")(c.CreateJoinToken(ctx)); j.Token.Reveal() != "the-token" {
		t.Errorf("CreateJoinToken: %+v", j)
	}
	if js := answerOf[[]client.JoinToken](t, m, "JoinTokens")(c.JoinTokens(ctx)); len(js) != 1 || js[0].UsedBy != "n2" {
		t.Errorf("JoinTokens: %+v", js)
	}
	m.ok(t, "RevokeJoinToken", c.RevokeJoinToken(ctx, "j1"))
	link := answerOf[client.PortalLink](t, m, "CreatePortalLink")(c.CreatePortalLink(ctx, apitest.Acme, client.PortalLinkRequest{}))
	_, linkToken, _ := strings.Cut(link.URL.Reveal(), "token=")
	answerOf[model.Secret](t, m, "OpenPortalSession")(c.OpenPortalSession(ctx, model.NewSecret(linkToken)))
	m.ok(t, "RevokePortalLink", c.RevokePortalLink(ctx, apitest.Acme, link.LinkID))
	m.ok(t, "TransferLeadership", c.TransferLeadership(ctx))
	m.ok(t, "RemoveNode", c.RemoveNode(ctx, "n2"))
	m.ok(t, "Live", c.Live(ctx))
	if r := answerOf[client.Readiness](t, m, "Ready")(c.Ready(ctx)); r.Status != "ok" || len(r.Checks) != 1 {
		t.Errorf("Ready: %+v", r)
	}
	if b := answerOf[[]byte](t, m, "Metrics")(c.Metrics(ctx)); !bytes.Contains(b, []byte("belfry_http_requests_total")) {
		t.Error("Metrics lacks those of the server")
	}
	if b := answerOf[[]byte](t, m, "OpenAPI")(c.OpenAPI(ctx)); !bytes.Equal(b, api.OpenAPI()) {
		t.Error("OpenAPI is another document")
	}
	var page rest.Page[map[string]any]
	m.ok(t, "Do", c.Do(ctx, http.MethodGet, "/accounts/1/accounts?size=1", nil, &page))
	c.CloseIdle()
	m["CloseIdle"] = true
}

func clientWatch(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	ctx, at := t.Context(), time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC)
	all := event.Filter{Channel: "SMS", Name: "DELIVERY", Resource: "r", ApplicationID: "a", EntityID: "e", Status: event.StatusDead, ProfileID: "p", SubscriptionID: "s", From: at, To: at.Add(time.Hour)}
	if l := answerOf[client.EventList](t, m, "SearchEvents")(c.SearchEvents(ctx, all, client.Part{Limit: 1, Cursor: eventsCursor})); len(l.Events) != 1 || l.Events[0].ID != "e1" {
		t.Errorf("SearchEvents: %+v", l)
	}
	dead := event.DeadFilter{ProfileID: "p", Channel: "SMS", Name: "CLICK", EventID: "e/1", From: at}
	if l := answerOf[client.DeadLetterList](t, m, "DeadLetters")(c.DeadLetters(ctx, dead, client.Part{})); len(l.DeadLetters) != 1 || len(l.DeadLetters[0].Event.Payload) > 0 {
		t.Errorf("DeadLetters: %+v", l)
	}
	if d := answerOf[client.DeadLetter](t, m, "DeadLetter")(c.DeadLetter(ctx, "d1")); d.Event.ID != "e1" || d.Failure.StatusCode != http.StatusServiceUnavailable || !d.AcceptedAt.Equal(at) || len(d.Event.Payload) == 0 {
		t.Errorf("DeadLetter: %+v", d)
	}
	for name, export := range map[string]func(*bytes.Buffer) error{
		"ExportEvents": func(b *bytes.Buffer) error {
			return c.ExportEvents(ctx, all, client.CSV, eventsCursor, b)
		},
		"ExportDeadLetters": func(b *bytes.Buffer) error { return c.ExportDeadLetters(ctx, dead, client.NDJSON, "", b) },
		"ExportUsage":       func(b *bytes.Buffer) error { return c.ExportUsage(ctx, client.UsageFilter{}, client.CSV, b) },
		"ExportAuditIn":     func(b *bytes.Buffer) error { return c.ExportAuditIn(ctx, apitest.Acme, model.Period{}, client.CSV, b) },
		"ExportAudit":       func(b *bytes.Buffer) error { return c.ExportAudit(ctx, apitest.Acme, client.CSV, b) },
	} {
		var b bytes.Buffer
		m.ok(t, name, export(&b))
		if n := bytes.Count(b.Bytes(), []byte("\n")); n == 0 {
			t.Errorf("%s: %s", name, &b)
		}
	}
	if err := c.ExportEvents(ctx, event.Filter{Channel: "NOPE"}, client.CSV, "", io.Discard); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("an export of nothing: %v", err)
	}
	if found := answerOf[client.SearchResults](t, m, "Search")(c.Search(ctx, client.Search{Text: "x", Only: client.OnlyEvents, Limit: 1})); len(found.Events) != 1 {
		t.Errorf("Search: %+v", found)
	}
	if p := answerOf[client.Page[client.AuditRecord]](t, m, "AuditIn")(c.AuditIn(ctx, apitest.Acme, model.Period{}, client.Read{})); len(p.Results) == 0 {
		t.Errorf("AuditIn: %+v", p)
	}
	m.ok(t, "ReplayDeadLetter", c.ReplayDeadLetter(ctx, "d1"))
	if done := answerOf[client.Discarded](t, m, "DiscardDeadLetters")(c.DiscardDeadLetters(ctx, client.DiscardRequest{ProfileID: "prof-1"})); done.Count != 3 {
		t.Errorf("DiscardDeadLetters: %+v", done)
	}
	job := answerOf[event.ReplayJob](t, m, "StartReplay")(c.StartReplay(ctx, client.ReplayRequest{Filter: dead, Rate: 3}))
	if job.ID == "" || job.Rate != 3 || job.Filter != dead {
		t.Errorf("StartReplay: %+v", job)
	}
	if n := answerOf[event.ReplayCount](t, m, "CountReplay")(c.CountReplay(ctx, client.ReplayRequest{Filter: dead})); n.Count != 7 || !n.Incomplete {
		t.Errorf("CountReplay: %+v", n)
	}
	if _, err := c.StartReplay(ctx, client.ReplayRequest{}); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("a replay of nothing: %v", err)
	}
	if j, err := c.StartReplay(ctx, client.ReplayRequest{All: true}); err != nil || j.Rate != event.DefaultReplayRate {
		t.Errorf("a replay of everything: %+v %v", j, err)
	}
	if l := answerOf[[]event.ReplayJob](t, m, "Replays")(c.Replays(ctx)); len(l) != 3 {
		t.Errorf("Replays: %+v", l)
	}
	since := client.RecoveryRequest{From: time.Now().UTC()}
	if n := answerOf[client.RecoveryCount](t, m, "CountRecovery")(c.CountRecovery(ctx, "prof-1", since)); n.Count != 7 || !n.Incomplete {
		t.Errorf("CountRecovery: %+v", n)
	}
	if j := answerOf[event.ReplayJob](t, m, "Recover")(c.Recover(ctx, "prof-1", since)); !j.Filter.Recover || !j.Filter.From.Equal(since.From) {
		t.Errorf("Recover: %+v", j)
	}
	if j := answerOf[event.ReplayJob](t, m, "Replay")(c.Replay(ctx, job.ID)); j.State != event.ReplayRunning || j.Total != 7 {
		t.Errorf("Replay: %+v", j)
	}
	if j := answerOf[event.ReplayJob](t, m, "CancelReplay")(c.CancelReplay(ctx, job.ID)); j.State != event.ReplayCancelled {
		t.Errorf("CancelReplay: %+v", j)
	}
	if r := answerOf[client.MatchReport](t, m, "Match")(c.Match(ctx, client.Event{Channel: "SMS", Event: "DELIVERY"})); r.Matched == nil || r.More {
		t.Errorf("Match: %+v", r)
	}
	if r := answerOf[event.Evaluations](t, m, "Evaluate")(c.Evaluate(ctx, client.Expressions{Channel: "SMS", Filter: "true"})); len(r.Results) == 0 || !r.Results[0].Passes {
		t.Errorf("Evaluate: %+v", r)
	}
	if r := answerOf[event.TestReport](t, m, "TestProfile")(c.TestProfile(ctx, "prof-1", "SMS", "DELIVERY")); r.Attempt.Outcome != "ok" {
		t.Errorf("TestProfile: %+v", r)
	}
	polled := answerOf[event.PollPage](t, m, "Poll")(c.Poll(ctx, "prof-1", event.Poll{After: "c", Limit: 5, Wait: time.Second, Signed: true}))
	answerOf[event.Confirmation](t, m, "Confirm")(c.Confirm(ctx, "prof-1", polled.Cursor))
	answerOf[client.EventHealth](t, m, "EventHealth")(c.EventHealth(ctx, client.HealthFilter{Limit: 1}))
	answerOf[event.DestinationStates](t, m, "Destinations")(c.Destinations(ctx, "p", "q"))
	answerOf[event.SentBody](t, m, "SentBody")(c.SentBody(ctx, event.AttemptRef{DeliveryID: "d1", EventID: "e1", Attempt: 1, WebhookID: "d1"}))
	answerOf[event.Missed](t, m, "Missed")(c.Missed(ctx, "prof-1"))
	answerOf[event.Resent](t, m, "Resend")(c.Resend(ctx, "d1", "e1"))
	answerOf[int](t, m, "RetryProfile")(c.RetryProfile(ctx, "prof-1"))
	answerOf[event.Series](t, m, "Series")(c.Series(ctx, "p", time.Minute))
	answerOf[client.Stats](t, m, "Stats")(c.Stats(ctx, 90*time.Second, client.StatsFilter{Search: "p", Sort: "failing", Size: 5}))
	var got []string
	m.ok(t, "Tail", c.Tail(ctx, event.TailFilter{Kind: event.TailAccepted, Channel: "SMS"}, func(b event.TailBatch) error {
		for _, e := range b.Entries {
			got = append(got, e.EventID)
		}
		return nil
	}))
	if !slices.Equal(got, []string{"e1"}) {
		t.Errorf("Tail: %v", got)
	}
}

// A client of ForAccount does with the events of another account all that one with
// credentials of that account does, and nothing with what else the two own.
func TestClient_forAccount(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Other, Scopes: model.AllScopes()})
	c := apitest.ClientOf(t, h, apitest.KeyEverything).ForAccount(apitest.Acme)
	clientWatch(t, c, tried{})
	if _, err := c.Publish(t.Context(), client.Event{EventID: "of-acme", Channel: "SMS", Event: "DELIVERY", Payload: json.RawMessage(`{}`)}); err != nil {
		t.Error(err)
	}
	if _, err := c.Event(t.Context(), "of-acme"); err != nil {
		t.Errorf("the event that was posted: %v", err)
	}
	if _, err := apitest.ClientOf(t, h, apitest.KeyEverything).Event(t.Context(), "of-acme"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("the same in the other account: %v", err)
	}
	if _, err := c.PublishRaw(t.Context(), apitest.TypeJSON, []byte(apitest.SmallestEvent), false); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("a body that names no account: %v", err)
	}
	if err := c.DeleteProfile(t.Context(), "prof-1"); model.CodeOf(err) != model.CodeInvalid || !strings.Contains(err.Error(), apitest.Acme) {
		t.Errorf("a profile: %v", err)
	}
}

// What the server says of waiting reaches the caller.
func TestClient_retryAfter(t *testing.T) {
	t.Parallel()
	h, plane := apitest.EventsHarness(t)
	plane.Fail = &model.Error{Code: model.CodeLimit, Message: "too much is on its way already", RetryAfter: 7}
	_, err := apitest.ClientOf(t, h, apitest.KeyFull).PublishRaw(t.Context(), apitest.TypeJSON, []byte(apitest.SmallestEvent), false)
	if e, ok := errors.AsType[*model.Error](err); !ok || e.Code != model.CodeLimit || e.RetryAfter != 7 || e.Message != "too much is on its way already" {
		t.Errorf("%v", err)
	}
}

// eventsCursor is a valid cursor of the list of events.
const eventsCursor = "AQAAAAcAAAAAZQ"
