package fakeapi

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// ShopActivity returns the activity of two of [Shop]'s webhooks: one has recovered and one is failing.
func ShopActivity() event.DestinationStates {
	return event.DestinationStates{Activity: []event.Activity{
		{ProfileID: "orders-hook", DeliveredAt: Now, FailedAt: Now.Add(-time.Hour)},
		{ProfileID: "calls", DeliveredAt: Now.Add(-time.Hour), FailedAt: Now, FailingSince: Now},
	}}
}

// EndpointTag is the ETag of every endpoint of an [Account].
const EndpointTag = `"endpoint"`

// Account is the configuration of a sample account.
type Account struct {
	Subs     map[string][]client.Subscription // by channel
	Profiles []client.Profile
	Settings []client.Security
	Certs    []client.Certificate
}

// Behind makes f serve the account: its lists, the first 20 objects of each list by ID, and sample
// statistics and destination states.
func (a Account) Behind(f *API) {
	all := []client.ChannelSubscription{}
	channels := slices.Collect(maps.Keys(a.Subs))
	for _, c := range model.Channels() {
		channels = append(channels, c.Name)
	}
	slices.Sort(channels)
	for _, c := range slices.Compact(channels) {
		subs := a.Subs[c]
		for _, s := range subs {
			all = append(all, client.ChannelSubscription{Channel: c, Subscription: s})
		}
		f.Set("GET /subscriptions/1/subscription/"+c, fitting(subs, func(q url.Values, s client.Subscription) bool {
			return fits(q, client.ChannelSubscription{Channel: c, Subscription: s})
		}))
		for _, s := range subs[:min(len(subs), 20)] {
			f.Set("GET /subscriptions/1/subscription/"+c+"/"+s.SubscriptionID, s)
		}
	}
	f.Set("GET /subscriptions/1/subscription", fitting(all, func(q url.Values, s client.ChannelSubscription) bool {
		if q.Has("search") && searched(q, s.Channel) {
			q = url.Values{"event": q["event"], "profileId": q["profileId"]}
			maps.DeleteFunc(q, func(_ string, v []string) bool { return len(v) == 0 })
		}
		return fits(q, s)
	}))
	used := map[string]bool{}
	for _, p := range a.Profiles {
		used[settingOf(p)] = true
	}
	f.Set("GET /subscriptions/1/profiles", fitting(a.Profiles, func(q url.Values, p client.Profile) bool {
		return searched(q, p.ProfileID, cmp.Or(p.Webhook, &client.Webhook{}).NotifyURL, settingOf(p), p.ClientCertificateID) &&
			(!q.Has("authId") || settingOf(p) == q.Get("authId")) && (!q.Has("clientCertificateId") || p.ClientCertificateID == q.Get("clientCertificateId"))
	}))
	for _, p := range a.Profiles[:min(len(a.Profiles), 20)] {
		f.Set("GET /subscriptions/1/profiles/"+p.ProfileID, p)
		subs := []client.ChannelSubscription{}
		for i := range all {
			if all[i].Profile.ProfileID == p.ProfileID {
				subs = append(subs, all[i])
			}
		}
		e := client.Endpoint{Profile: p, Subscriptions: subs[:min(len(subs), model.MaxEndpointSubscriptions)], TotalSubscriptions: len(subs)}
		f.Set("GET /subscriptions/1/endpoints/"+p.ProfileID, Tagged{EndpointTag, e})
	}
	f.Set("GET /subscriptions/1/security", fitting(a.Settings, func(q url.Values, s client.Security) bool {
		return searched(q, s.AuthID, s.Type) && (!q.Has("unused") || !used[s.AuthID])
	}))
	for _, s := range a.Settings[:min(len(a.Settings), 20)] {
		f.Set("GET /subscriptions/1/security/"+s.AuthID, s)
	}
	f.Set("GET /subscriptions/1/certificates", fitting(a.Certs, func(q url.Values, c client.Certificate) bool {
		end, _ := time.Parse(time.RFC3339, q.Get("expiresBefore"))
		return searched(q, c.CertificateID) && (end.IsZero() || c.ValidUntil < end.UnixMilli()) &&
			(!q.Has("inUse") || slices.ContainsFunc(a.Profiles, func(p client.Profile) bool { return p.ClientCertificateID == c.CertificateID }))
	}))
	for _, c := range a.Certs[:min(len(a.Certs), 20)] {
		f.Set("GET /subscriptions/1/certificates/"+c.CertificateID, c)
	}
	f.Set("GET /events/1/stats", event.Stats{From: Now.Add(-5 * time.Minute), To: Now, Profiles: []event.ProfileStats{Figures("orders-hook", 1200, 1188)}})
	f.Set("GET /events/1/destinations", ShopActivity())
}

// fitting returns a response function that serves a page of the items that keep accepts for the query.
func fitting[T any](all []T, keep func(url.Values, T) bool) func(*http.Request) any {
	return func(r *http.Request) any {
		q, out := r.URL.Query(), []T{}
		for _, x := range all {
			if keep(q, x) {
				out = append(out, x)
			}
		}
		return Paged(out)(r)
	}
}

// searched reports whether any of the texts contains the query's search term, ignoring case.
func searched(q url.Values, texts ...string) bool {
	search := strings.ToLower(q.Get("search"))
	return slices.ContainsFunc(texts, func(s string) bool { return strings.Contains(strings.ToLower(s), search) })
}

// fits reports whether a subscription matches the query. It implements only the filters that the tests
// use.
func fits(q url.Values, s client.ChannelSubscription) bool {
	c, _ := model.ChannelByName(s.Channel)
	event := q.Get("event")
	takes := event == "" || len(s.Events) == 0 && c.Has(event) || slices.ContainsFunc(s.Events, func(e client.EventName) bool { return e.Event == event })
	return takes && searched(q, s.SubscriptionID, s.Name, s.Profile.ProfileID) && (!q.Has("profileId") || s.Profile.ProfileID == q.Get("profileId")) &&
		(!q.Has("keyword") || slices.Contains(s.Keywords, q.Get("keyword"))) && (!q.Has("subscriptionGroupId") || s.SubscriptionGroupID == q.Get("subscriptionGroupId"))
}

// ProfileNamed returns a profile that delivers to url. auth and cert are the IDs of its authentication
// setting and client certificate; either may be empty.
func ProfileNamed(id, url, auth, cert string) client.Profile {
	p := client.Profile{
		ProfileID: id, Webhook: &client.Webhook{NotifyURL: url, ContentType: "application/json"}, ClientCertificateID: cert,
		MaxBucketSize: 100, WindowSize: 20, ConnectTimeout: 10000, ReadTimeout: 10000,
	}
	if auth != "" {
		p.Security = &client.Security{AuthID: auth}
	}
	return p
}

// Through returns the reference to a profile that a subscription holds. auth is the ID of the
// profile's authentication setting, or empty.
func Through(id, auth string) client.Profile {
	p := client.Profile{ProfileID: id}
	if auth != "" {
		p.Security = &client.Security{AuthID: auth}
	}
	return p
}

// Shop returns an account with a few objects of every kind.
func Shop() Account {
	off := false
	orders := ProfileNamed("orders-hook", "https://hooks.shop.example/orders", "shop-hmac", "shop-client")
	orders.Headers, orders.RateLimit, orders.Ordering, orders.EnabledSSLProtocols = map[string]string{"X-Source": "belfry"}, 200, "KEY", []string{"TLSv1.3"}
	orders.Retry = &client.RetryPolicy{Policy: "custom", Schedule: []int64{5, 30, 300, 3600}, MaxAttempts: 12, MaxAge: 86400}
	orders.ResponseRegex = `2\d\d`
	crm := ProfileNamed("crm", "https://crm.shop.example/api/v2/notifications", "shop-hmac", "")
	crm.Enabled, crm.DisabledReason, crm.DisabledBy = &off, "the webhook answered 410 Gone", model.SystemActor
	crm.DisabledAt = Now
	until := Now.Add(20 * time.Hour)
	return Account{
		Subs: map[string][]client.Subscription{
			"SMS": {
				{SubscriptionID: "orders-sms", Name: "Orders by SMS", Events: []client.EventName{{Event: "DELIVERY"}, {Event: "CLICK"}, {Event: "INBOUND_MESSAGE", Format: "MO_JSON_2"}}, Criteria: []client.Criterion{{ApplicationID: "shop", EntityID: "eu"}, {ApplicationID: "shop", EntityID: "us"}}, Resources: []string{"ShopSender"}, Profile: Through("orders-hook", "shop-hmac")},
				{SubscriptionID: "all-sms", Events: []client.EventName{}, Profile: Through("archive", "archive-basic")},
			},
			"WHATSAPP":    {{SubscriptionID: "orders-whatsapp", Name: "Orders by WhatsApp", Events: []client.EventName{{Event: "DELIVERY"}, {Event: "SEEN"}}, Criteria: []client.Criterion{{ApplicationID: "shop"}}, Users: []string{"ops"}, Profile: Through("orders-hook", "shop-hmac")}},
			"EMAIL":       {{SubscriptionID: "newsletter", Name: "Newsletter", Events: []client.EventName{{Event: "OPEN"}, {Event: "CLICK"}, {Event: "COMPLAINT"}, {Event: "UNSUBSCRIBE"}, {Event: "LATE_BOUNCE"}}, Profile: Through("crm", "shop-hmac")}},
			"VOICE_VIDEO": {{SubscriptionID: "calls", Name: "Call centre", Events: []client.EventName{{Event: "CALL_FINISHED"}}, Criteria: []client.Criterion{{CallsConfigurationID: "berlin"}}, Profile: Through("calls", "")}},
		},
		Profiles: []client.Profile{orders, crm, ProfileNamed("calls", "http://10.0.4.7:9000/calls", "", ""), ProfileNamed("archive", "https://archive.shop.example/in", "archive-basic", "")},
		Settings: []client.Security{
			{AuthID: "shop-hmac", Type: "HMAC", Credentials: &client.Credentials{SecretKey: model.SecretMask, Algorithm: "HMAC_SHA_256", PreviousSecretKey: model.SecretMask, PreviousSecretKeyValidUntil: &until}},
			{AuthID: "archive-basic", Type: "BASIC", Credentials: &client.Credentials{Username: "belfry", Password: model.SecretMask}},
			{AuthID: "partner-oauth", Type: "OAUTH", Credentials: &client.Credentials{TokenURL: "https://login.partner.example/token", GrantType: "client_credentials", ClientID: "shop", ClientSecret: model.SecretMask, Headers: map[string]string{"X-Tenant": model.SecretMask}}}, //nolint:gosec // sample data
		},
		Certs: []client.Certificate{
			CertificateNamed("shop-client", "READY", -300, 65),
			CertificateNamed("shop-client-2025", "EXPIRED", -400, -35),
			CertificateNamed("partner", "PROCESSING", -340, 12),
		},
	}
}

// CertificateNamed returns a client certificate. from and until give its validity in days from [Now].
func CertificateNamed(id, status string, from, until int) client.Certificate {
	const day = 24 * time.Hour
	return client.Certificate{
		CertificateID: id, IssuedBy: "CN=Example Issuing CA 3,O=Example", IssuedTo: "CN=" + id + ".shop.example", Status: status, SerialNumber: "297012845730118",
		SHA256Fingerprint: "BA:78:16:BF:8F:01:CF:EA:41:41:40:DE:5D:AE:22:23:B0:03:61:A3:96:17:7A:9C:B4:10:FF:61:F2:00:15:AD",
		ValidFrom:         Now.Add(time.Duration(from) * day).UnixMilli(), ValidUntil: Now.Add(time.Duration(until) * day).UnixMilli(),
	}
}

// Called returns an account that has text in every ID and name, for texts that are hard to display.
// Real IDs cannot contain such texts, but pages must not rely on that.
func Called(text string) Account {
	p := ProfileNamed(text, "https://example.com/"+text, text, text)
	p.Headers = map[string]string{"X-" + text: text}
	return Account{
		Subs: map[string][]client.Subscription{"SMS": {{
			SubscriptionID: text, Name: text, Events: []client.EventName{{Event: text, Format: text}}, Criteria: []client.Criterion{{ApplicationID: text, EntityID: text, CallsConfigurationID: text}}, Resources: []string{text}, Users: []string{text}, Profile: Through(text, text),
		}}},
		Profiles: []client.Profile{p},
		Settings: []client.Security{{AuthID: text, Type: "CUSTOM", Credentials: &client.Credentials{Headers: map[string]string{text: model.SecretMask}, Username: text}}},
		Certs:    []client.Certificate{{CertificateID: text, IssuedBy: text, IssuedTo: text, Status: "READY", SerialNumber: "1", ValidFrom: Now.Add(-time.Hour).UnixMilli(), ValidUntil: Now.Add(1000 * time.Hour).UnixMilli()}},
	}
}

// Crowd returns an account with 10,000 objects of every kind. It is built once and must not be
// modified.
var Crowd = sync.OnceValue(func() Account {
	const n = 10_000
	a := Account{Subs: map[string][]client.Subscription{}}
	for i := range n {
		ch := []string{"SMS", "EMAIL"}[i%2]
		a.Subs[ch] = append(a.Subs[ch], client.Subscription{SubscriptionID: fmt.Sprintf("s%05d", i), Events: []client.EventName{{Event: "DELIVERY"}}, Profile: Through(fmt.Sprintf("p%05d", i), "")})
		a.Profiles = append(a.Profiles, ProfileNamed(fmt.Sprintf("p%05d", i), "https://example.com/hook", "", ""))
		a.Settings = append(a.Settings, client.Security{AuthID: fmt.Sprintf("a%05d", i), Type: "BASIC", Credentials: &client.Credentials{Username: "u", Password: model.SecretMask}})
		a.Certs = append(a.Certs, CertificateNamed(fmt.Sprintf("c%05d", i), "READY", -1, 300))
	}
	return a
})

func settingOf(p client.Profile) string { return cmp.Or(p.Security, &client.Security{}).AuthID }

// WithShop returns a new fake that serves [Shop], and that account.
func WithShop() (*API, Account) {
	api, a := New(), Shop()
	a.Behind(api)
	return api, a
}
