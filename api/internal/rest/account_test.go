package rest_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// wayOfNaming puts the id of an account somewhere into a request.
type wayOfNaming struct {
	param, header, member string
	// takenBy are the routes that must go by it. All others must refuse it.
	takenBy []rest.AccountSource
}

var waysOfNaming = []wayOfNaming{
	{header: apitest.HeaderAccount, takenBy: []rest.AccountSource{rest.ByHeader, rest.ByQuery, rest.ByEvent, apitest.ByPath}},
	{param: "accountId", takenBy: []rest.AccountSource{rest.ByQuery, rest.ByEvent}},
	{member: "accountId", takenBy: []rest.AccountSource{rest.ByEvent}},
	{header: "Ce-Accountid", takenBy: []rest.AccountSource{rest.ByEvent}},
	{param: "accountid"},
	{param: "account_id"},
	{param: "AccountID"},
	{param: "account-id"},
	{param: "account"},
	{param: "acountId"},
	{param: apitest.HeaderAccount},
	{header: "Belfry-Account-Id"},
	{header: "X-Belfry-Account"},
	{header: "Belfry_Account"},
	{header: "X-Account-Id"},
	{member: "account_id"},
	{member: "account"},
}

func (w wayOfNaming) String() string {
	return fmt.Sprintf("parameter %q header %q member %q", w.param, w.header, w.member)
}

// namedSample is a sample with headers.
type namedSample struct {
	apitest.Sample
	header http.Header
}

func (s namedSample) with(w wayOfNaming, id string) namedSample {
	switch {
	case w.header != "":
		s.header = s.header.Clone()
		s.header.Add(w.header, id)
	case w.param != "" && strings.Contains(s.URL, "?"):
		s.URL += "&" + w.param + "=" + id
	case w.param != "":
		s.URL += "?" + w.param + "=" + id
	case s.Media == apitest.TypeForm:
		s.Body += "&" + w.member + "=" + id
	case s.Body == "" || s.Body == "{}":
		s.Body = fmt.Sprintf(`{%q:%q}`, w.member, id)
	default:
		s.Body = fmt.Sprintf(`{%q:%q,%s`, w.member, id, s.Body[1:])
	}
	return s
}

// dispatched counts by account what the fakes without a state were told to change.
type dispatched struct {
	rest.Resender
	rest.Puller
	count map[string]int
}

func (d dispatched) Resend(ctx context.Context, account, deliveryID, eventID string) (event.Resent, error) {
	d.count[account]++
	return d.Resender.Resend(ctx, account, deliveryID, eventID)
}

func (d dispatched) Retry(ctx context.Context, account, profileID string) (int, error) {
	d.count[account]++
	return d.Resender.Retry(ctx, account, profileID)
}

func (d dispatched) Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error) {
	d.count[account]++
	return d.Puller.Confirm(ctx, account, profileID, cursor)
}

// accountState changes with everything that an account owns.
type accountState struct{ config, records, events, replays, sent, links, quotas int }

func stateOf(h *apitest.Harness, account string) (s accountState) {
	f := h.Config
	s.config = int(f.Accounts[account].UpdatedIndex + f.Accounts[account].CreatedIndex)
	s.config += versions(f.Subs, func(x model.Subscription) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.Profiles, func(x model.Profile) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.StoredSecurity, func(x model.Security) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.Certs, func(x model.Certificate) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.Keys, func(x model.Key) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.Users, func(x model.User) (string, model.Meta) { return x.Account, x.Meta }, account)
	s.records = len(f.AuditOf(account)) - looksAt(h, account)
	archive := h.Options.Archive.(*apitest.FakeArchive)
	for _, at := range slices.AppendSeq(slices.Clone(archive.Again), maps.Keys(h.Options.Events.(*apitest.FakeEvents).Events)) {
		if strings.HasPrefix(at, account+"/") {
			s.events++
		}
	}
	for _, job := range archive.Jobs[account] {
		s.replays += len(job.State)
	}
	for _, l := range h.Options.PortalLinks.(apitest.FakePortal) {
		if l.Account == account {
			s.links++
		}
	}
	s.sent, s.quotas = h.Options.Resender.(dispatched).count[account], len(f.StoredQuotas[account])
	return s
}

func versions[T any](objects map[string]T, of func(T) (string, model.Meta), account string) (sum int) {
	for _, x := range objects {
		if owner, meta := of(x); owner == account {
			sum += int(meta.UpdatedIndex)
		}
	}
	return sum
}

// looksAt counts the records of looks at an account and its secrets.
func looksAt(h *apitest.Harness, account string) (n int) {
	for _, a := range h.Config.AuditOf(account) {
		if a.Action == rest.ActionView || strings.HasSuffix(a.Action, ".reveal") {
			n++
		}
	}
	return n
}

// namingTrial makes the requests of one route, each on the state of SampleHarness. Account acme
// has everything that the sample needs, and other has nothing.
type namingTrial struct {
	t     *testing.T
	route *rest.Route
	h     *apitest.Harness // nil: the last request changed something
}

// namingResult is what came of a request.
type namingResult struct {
	*httptest.ResponseRecorder
	changed []string // accounts; "": the cluster
	viewed  []string
}

func operatorOf(account string) string { return "key-of-an-operator-in-" + account }

const keyCustomer = "key-of-a-customer-in-other"

func (n *namingTrial) send(key string, s namedSample) (out namingResult) {
	n.t.Helper()
	if n.h == nil {
		n.h = apitest.SampleHarness(n.t)
		d := dispatched{n.h.Options.Resender, n.h.Options.Puller, map[string]int{}}
		n.h = n.h.Rebuilt(n.t, func(o *api.Options) { o.Resender, o.Puller = d, d })
		n.h.AddKey(n.t, operatorOf(apitest.Acme), model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
		n.h.AddKey(n.t, operatorOf(apitest.Other), model.Key{Account: apitest.Other, Scopes: model.AllScopes()})
		n.h.AddKey(n.t, keyCustomer, model.Key{Account: apitest.Other, Scopes: slices.DeleteFunc(model.AllScopes(), func(s model.Scope) bool {
			return s == model.ScopeAdminAccounts || s == model.ScopeAdminCustomers || s == model.ScopeAdminEvents
		})})
	}
	h := n.h
	h.Router.Audit.Forget() // each look is the first
	req := httptest.NewRequestWithContext(n.t.Context(), n.route.Method, s.URL, strings.NewReader(s.Body))
	maps.Copy(req.Header, s.header)
	req.Header.Set("Content-Type", cmp.Or(s.Media, apitest.TypeJSON))
	if n.route.Scope != rest.ScopePublic {
		req.Header.Set("Authorization", h.Authorization(n.t, s.Sample, key))
	}
	before, records, calls := map[string]accountState{}, len(h.Config.Audit), h.Cluster.Calls()
	for _, id := range []string{"", apitest.Acme, apitest.Other, "spare"} {
		before[id] = stateOf(h, id)
	}
	out.ResponseRecorder = httptest.NewRecorder()
	h.ServeHTTP(out.ResponseRecorder, req)
	for id, was := range before {
		if stateOf(h, id) != was || id == "" && h.Cluster.Calls() != calls {
			out.changed, n.h = append(out.changed, id), nil
		}
	}
	for _, a := range h.Config.Audit[records:] {
		if a.Action == rest.ActionView {
			out.viewed = append(out.viewed, a.Account)
		}
	}
	return out
}

// refused wants one of the statuses, and that nothing was changed or shown.
func (n *namingTrial) refused(what string, got namingResult, statuses ...int) {
	n.t.Helper()
	if !slices.Contains(statuses, got.Code) || len(got.changed) > 0 {
		n.t.Errorf("%s: %d and %q changed, want a refusal with %v\n%s", what, got.Code, got.changed, statuses, got.Body)
	}
	apitest.WantRefusal(n.t, what, got.ResponseRecorder, got.Code)
}

// served wants that a caller of another account was served in account alone, which was told.
func (n *namingTrial) served(what string, got namingResult, s apitest.Sample, account string) {
	n.t.Helper()
	var want []string
	if n.route.Changes() {
		want = []string{account}
	} else if !slices.Contains(got.viewed, account) {
		n.t.Errorf("%s: the audit log of %s does not tell of the look", what, account)
	}
	if got.Code != s.Status || !s.Token && !slices.Equal(got.changed, want) { // a session is of no account
		n.t.Errorf("%s: %d and %q changed, want %d and %q\n%s", what, got.Code, got.changed, s.Status, want, got.Body)
	}
}

// spared wants that a caller of acme who named other has neither changed nor seen their own account.
func (n *namingTrial) spared(what string, got namingResult, s apitest.Sample) {
	n.t.Helper()
	if slices.Contains(got.changed, apitest.Acme) && !s.Token || s.Other != 0 && got.Code != s.Other {
		n.t.Errorf("%s: %d and %q changed, want %d and nothing of acme\n%s", what, got.Code, got.changed, s.Other, got.Body)
	}
	for _, m := range apitest.Marks {
		if strings.Contains(got.Body.String(), m) && !strings.Contains(s.URL+s.Body, m) && m != apitest.Canary {
			n.t.Errorf("%s: sees its own %s in\n%s", what, m, got.Body)
		}
	}
}

// INV api-named-account, INV api-view-audited: every route by every way of naming an account.
func TestNaming_everyRoute(t *testing.T) {
	t.Parallel()
	all := apitest.Samples()
	for _, r := range apitest.New(t).Router.Routes() {
		t.Run(r.Method+" "+r.Path, func(t *testing.T) {
			t.Parallel()
			plain, ok := all[r.Method+" "+r.Path]
			if !ok {
				t.Fatal("the route has no sample")
			}
			n, s := &namingTrial{t: t, route: &r}, namedSample{plain, http.Header{}}
			switch r.Account {
			case rest.NoAccount:
				n.withoutAccount(s)
			case rest.ByCredentials:
				n.withCredentials(s)
			case apitest.ByPath:
				n.withPath(s)
			case rest.ByHeader, rest.ByQuery, rest.ByEvent:
				n.withName(s)
			}
		})
	}
}

func (n *namingTrial) withName(s namedSample) {
	var taken []wayOfNaming
	for _, w := range waysOfNaming {
		if slices.Contains(w.takenBy, n.route.Account) {
			taken = append(taken, w)
			continue
		}
		n.refused(w.String(), n.send(operatorOf(apitest.Acme), s.with(w, apitest.Other)), 400)
		n.refused(w.String()+" beside the header", n.send(operatorOf(apitest.Other), s.with(waysOfNaming[0], apitest.Acme).with(w, apitest.Other)), 400)
	}
	for _, w := range taken {
		for _, second := range taken {
			n.refused(fmt.Sprintf("%v, and otherwise by %v", w, second), n.send(operatorOf(apitest.Other), s.with(w, apitest.Acme).with(second, apitest.Other)), 400)
		}
		switch got := n.send(keyCustomer, s.with(w, apitest.Acme)); {
		case w.header != apitest.HeaderCloudAccount:
			n.refused(w.String()+" by a customer", got, 400, 403)
		case got.Code != s.Status || slices.Contains(slices.Concat(got.changed, got.viewed), apitest.Acme): // to customers it is an extension of their own
			n.t.Errorf("%v by a customer: %d, and %q changed", w, got.Code, got.changed)
		}
		n.refused(w.String()+" of nobody", n.send(operatorOf(apitest.Acme), s.with(w, "nobody")), 400)
		n.spared(w.String(), n.send(operatorOf(apitest.Acme), s.with(w, apitest.Other)), s.Sample)
		n.served(w.String(), n.send(operatorOf(apitest.Other), s.with(w, apitest.Acme)), s.Sample, apitest.Acme)
	}
	for _, w := range append(taken, waysOfNaming[1]) {
		s = s.with(w, apitest.Acme)
	}
	if got := n.send(apitest.KeyFull, s); got.Code != s.Status || slices.Contains(got.viewed, apitest.Acme) {
		n.t.Errorf("the own account, named in all ways: %d, with looks at %q\n%s", got.Code, got.viewed, got.Body)
	}
}

func (n *namingTrial) withPath(s namedSample) {
	account, _, _ := strings.Cut(strings.TrimPrefix(s.URL, apitest.AccountsPath+"/"), "/")
	for _, w := range waysOfNaming {
		n.refused(w.String(), n.send(operatorOf(apitest.Acme), s.with(w, apitest.Other)), 400)
	}
	n.refused("by a customer", n.send(keyCustomer, s), 403, 404)
	n.served("the path", n.send(operatorOf(apitest.Other), s), s.Sample, account)
	n.served("path and header", n.send(operatorOf(apitest.Other), s.with(waysOfNaming[0], account)), s.Sample, account)
}

func (n *namingTrial) withoutAccount(s namedSample) {
	if n.route.Scope == rest.ScopePublic { // pages and probes, the same for everybody
		if n.route.Changes() {
			n.t.Error("a public route that changes something must take its account byCredentials")
		}
		return
	}
	for _, w := range waysOfNaming {
		switch {
		case w.member == rest.ParamAccount && n.route.Path == apitest.AccountsPath && n.route.Changes(): // of the new account
		case w.header == apitest.HeaderAccount && !n.route.Changes(): // clients send it with every request
			if got := n.send(operatorOf(apitest.Acme), s.with(w, apitest.Other)); got.Code != s.Status || len(got.changed) > 0 {
				n.t.Errorf("%v: %d and %q changed\n%s", w, got.Code, got.changed, got.Body)
			}
		default:
			n.refused(w.String(), n.send(operatorOf(apitest.Acme), s.with(w, apitest.Other)), 400)
		}
	}
}

// withCredentials tries a sample whose credentials are of acme, or of the staff.
func (n *namingTrial) withCredentials(s namedSample) {
	for _, w := range waysOfNaming {
		if w.header != "X-Account-Id" && (w.header != apitest.HeaderAccount || n.route.Changes()) {
			n.refused(w.String(), n.send("", s.with(w, apitest.Other)), 400)
		}
	}
	own := apitest.Acme
	if s.Staff {
		own = model.DefaultAccount
	}
	if got := n.send("", s.with(waysOfNaming[0], own).with(waysOfNaming[1], own)); got.Code != s.Status {
		n.t.Errorf("the own account: %d\n%s", got.Code, got.Body)
	}
}

// Refusals say the field and the remedy, and what names no account is ignored.
func TestNaming_answers(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	const config, rotate = "/accounts/1/configuration", "/events/1/profiles/prof-1/signing-secret/rotate"
	const prune = `{"prune":["subscriptions"]}`
	h.AddKey(t, apitest.KeyEvents, model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeAdminEvents, model.ScopeSubscriptionsManage, model.ScopeSigningReveal}})
	portal := h.OpenPortal(t, apitest.SampleLinkToken)
	before := h.Config.Changes()
	for _, sc := range []apitest.Scenario{
		{Method: "DELETE", URL: apitest.Profiles + "/prof-free?accountId=other", Status: 400, Has: []string{`"accountId":["specifies an account, but would be ignored here: specify the account in the header Belfry-Account"]`}},
		{Method: "GET", URL: apitest.Profiles + "?accountId=", Status: 400},
		{Method: "POST", URL: apitest.EventsPath + "?account_id=other", Body: apitest.SmallestEvent, Status: 400, Has: []string{`"/account_id"`, "query parameter accountId"}},
		{Method: "POST", URL: apitest.SubsSMS, Body: `{"subscriptionId":"s","profile":{"profileId":"prof-1","accountId":7}}`, Status: 400, Has: []string{"profile.accountId"}},
		{Method: "PUT", URL: apitest.QuotasPath + "?accountId=default", Key: apitest.KeyAdmin, Body: `{"keys":1}`, Status: 400, Has: []string{"does not apply to a single account"}},
		{Method: "POST", URL: rotate + "?accountId=acme", Key: apitest.KeyEvents, Body: `{}`, Status: 403},
		{Method: "GET", URL: strings.TrimSuffix(rotate, "/rotate") + "?accountId=acme", Key: apitest.KeyEvents, Status: 403},
		{Method: "GET", URL: apitest.EventsPath + "?accountId=other", Header: map[string]string{"Authorization": portal}, Status: 400},
		{Method: "GET", URL: apitest.Profiles, Header: map[string]string{"Authorization": portal, apitest.HeaderAccount: apitest.Other}, Status: 403},
		{Method: "PUT", URL: config + "?dryrun=true", Body: prune, Status: 400, Has: []string{`"/dryrun"`, "use dryRun"}},
		{Method: "PUT", URL: config + "?dry_run=true", Body: prune, Status: 400},
		{Method: "PUT", URL: config + "?dry-run", Body: prune, Status: 400},
		{Method: "PUT", URL: config + "?dryRnu=true", Body: prune, Status: 400},
		{Method: "PUT", URL: config + "?Consistency=stale", Body: prune, Status: 400, Has: []string{"use consistency"}},
		{Method: "DELETE", URL: apitest.Profiles + "/prof-free?dryRun=true", Status: 400, Has: []string{"is not supported by this operation"}},
		{Method: "PUT", URL: config + "?dryRun=true&trace=1&count=2&accountType=x", Body: prune, Status: 200},
		{Method: "GET", URL: apitest.Profiles + "?Size=1&accountId=acme", Header: map[string]string{"X-Account-Id": apitest.Other}, Status: 200, Has: []string{"prof-1"}},
		{Method: "GET", URL: apitest.Profiles, Key: apitest.KeyAdmin, Header: map[string]string{"X-Account-Id": "of-the-gateway"}, Status: 200},
	} {
		sc.Key = cmp.Or(sc.Key, apitest.KeyFull)
		sc.On(t, h)
	}
	if h.Config.Changes() != before {
		t.Error("something was changed")
	}
	apitest.Scenario{
		Method: "POST", URL: apitest.Profiles + "?dryRun=false", Key: apitest.KeyFull, Body: `{"profileId":"p","accountId":"acme",` + apitest.Hook + `}`, Status: 201,
		Headers: map[string]string{apitest.HeaderIgnoredMembers: "accountId"},
	}.On(t, h)
}

// A look into an account is recorded even if one into a deleted account with its id just was.
func TestViews_accountCreatedAgain(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	for range 2 {
		h.Must(t, "POST", apitest.AccountsPath, apitest.KeyAdmin, `{"accountId":"again"}`, 201)
		before := looksAt(h, "again")
		h.Must(t, "GET", apitest.AccountsPath+"/again/keys", apitest.KeyAdmin, "", 200)
		if looksAt(h, "again") != before+1 {
			t.Error("the look is not recorded")
		}
		h.Must(t, "DELETE", apitest.AccountsPath+"/again", apitest.KeyAdmin, "", 204)
	}
}

// The clients of another account name it on every route that is about one, or make no request.
func TestNaming_client(t *testing.T) {
	t.Parallel()
	all := apitest.Samples()
	for _, r := range apitest.New(t).Router.Routes() {
		s := all[r.Method+" "+r.Path]
		if s.Token || r.Account != rest.ByHeader && r.Account != rest.ByQuery && r.Account != rest.ByEvent {
			continue
		}
		c, err := client.New(client.Options{BaseURLs: []string{"http://node"}, Key: model.NewSecret(apitest.KeyAdmin), Transport: namesAccount{t, &r}})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.AsAccount(apitest.Acme).Do(t.Context(), r.Method, s.URL, nil, nil); err != nil {
			t.Errorf("AsAccount, %s %s: %v", r.Method, r.Path, err)
		}
		if err := c.ForAccount(apitest.Acme).Do(t.Context(), r.Method, s.URL, nil, nil); err != nil && r.Account == rest.ByQuery {
			t.Errorf("ForAccount, %s %s: %v", r.Method, r.Path, err)
		}
	}
}

// namesAccount is a node that wants acme named in a way that the route takes.
type namesAccount struct {
	t     *testing.T
	route *rest.Route
}

func (n namesAccount) RoundTrip(req *http.Request) (*http.Response, error) {
	names := (&rest.Request{HTTP: req, Route: n.route, Query: req.URL.Query()}).AccountNames()
	if len(names) == 0 || slices.ContainsFunc(names, func(x rest.AccountName) bool { return !x.Selects || x.ID != apitest.Acme }) {
		n.t.Errorf("%s %s names %v", req.Method, req.URL, names)
	}
	return &http.Response{StatusCode: http.StatusNoContent, Header: http.Header{"Belfry-Node": {"n1"}}, Body: http.NoBody}, nil
}
