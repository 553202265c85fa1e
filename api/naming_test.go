package api

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// wayOfNaming puts the id of an account somewhere into a request.
type wayOfNaming struct {
	param, header, member string
	// takenBy are the routes that must go by it. All others must refuse it.
	takenBy []naming
}

var waysOfNaming = []wayOfNaming{
	{header: headerAccount, takenBy: []naming{byHeader, byQuery, byEvent, byPath}},
	{param: "accountId", takenBy: []naming{byQuery, byEvent}},
	{member: "accountId", takenBy: []naming{byEvent}},
	{header: "Ce-Accountid", takenBy: []naming{byEvent}},
	{param: "accountid"},
	{param: "account_id"},
	{param: "AccountID"},
	{param: "account-id"},
	{param: "account"},
	{param: "acountId"},
	{param: headerAccount},
	{header: "Belfry-Account-Id"},
	{header: "X-Belfry-Account"},
	{header: "Belfry_Account"},
	{header: "X-Account-Id"},
	{member: "account_id"},
	{member: "account"},
}

func (w wayOfNaming) String() string {
	return jsonf("parameter %q header %q member %q", w.param, w.header, w.member)
}

// namedSample is a sample with headers.
type namedSample struct {
	sample
	header http.Header
}

func (s namedSample) with(w wayOfNaming, id string) namedSample {
	switch {
	case w.header != "":
		s.header = s.header.Clone()
		s.header.Add(w.header, id)
	case w.param != "" && strings.Contains(s.url, "?"):
		s.url += "&" + w.param + "=" + id
	case w.param != "":
		s.url += "?" + w.param + "=" + id
	case s.media == typeForm:
		s.body += "&" + w.member + "=" + id
	case s.body == "" || s.body == "{}":
		s.body = jsonf(`{%q:%q}`, w.member, id)
	default:
		s.body = jsonf(`{%q:%q,%s`, w.member, id, s.body[1:])
	}
	return s
}

// dispatched counts by account what the fakes without a state were told to change.
type dispatched struct {
	Resender
	Puller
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

func (h *harness) stateOf(account string) (s accountState) {
	f := h.config
	s.config = int(f.accounts[account].UpdatedIndex + f.accounts[account].CreatedIndex)
	s.config += versions(f.subs, func(x model.Subscription) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.profiles, func(x model.Profile) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.security, func(x model.Security) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.certs, func(x model.Certificate) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.keys, func(x model.Key) (string, model.Meta) { return x.Account, x.Meta }, account) +
		versions(f.users, func(x model.User) (string, model.Meta) { return x.Account, x.Meta }, account)
	s.records = len(f.auditOf(account)) - h.looksAt(account)
	archive := h.opts.Archive.(*fakeArchive)
	for _, at := range slices.AppendSeq(slices.Clone(archive.again), maps.Keys(h.opts.Events.(*fakeEvents).events)) {
		if strings.HasPrefix(at, account+"/") {
			s.events++
		}
	}
	for _, job := range archive.jobs[account] {
		s.replays += len(job.State)
	}
	for _, l := range h.opts.PortalLinks.(fakePortal) {
		if l.Account == account {
			s.links++
		}
	}
	s.sent, s.quotas = h.opts.Resender.(dispatched).count[account], len(f.quotas[account])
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
func (h *harness) looksAt(account string) (n int) {
	for _, a := range h.config.auditOf(account) {
		if a.Action == actionView || strings.HasSuffix(a.Action, ".reveal") {
			n++
		}
	}
	return n
}

// namingTrial makes the requests of one route, each on the state of sampleHarness. Account acme
// has everything that the sample needs, and other has nothing.
type namingTrial struct {
	t     *testing.T
	route *route
	h     *harness // nil: the last request changed something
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
		n.h = sampleHarness(n.t)
		d := dispatched{n.h.opts.Resender, n.h.opts.Puller, map[string]int{}}
		n.h = n.h.rebuilt(n.t, func(o *Options) { o.Resender, o.Puller = d, d })
		n.h.addKey(n.t, operatorOf(accAcme), model.Key{Account: accAcme, Scopes: model.AllScopes()})
		n.h.addKey(n.t, operatorOf(accOther), model.Key{Account: accOther, Scopes: model.AllScopes()})
		n.h.addKey(n.t, keyCustomer, model.Key{Account: accOther, Scopes: slices.DeleteFunc(model.AllScopes(), func(s model.Scope) bool {
			return s == model.ScopeAdminAccounts || s == model.ScopeAdminCustomers || s == model.ScopeAdminEvents
		})})
	}
	h := n.h
	h.router.views.Forget() // each look is the first
	req := httptest.NewRequestWithContext(n.t.Context(), n.route.method, s.url, strings.NewReader(s.body))
	maps.Copy(req.Header, s.header)
	req.Header.Set("Content-Type", cmp.Or(s.media, typeJSON))
	if n.route.scope != scopePublic {
		req.Header.Set("Authorization", h.authorization(n.t, s.sample, key))
	}
	before, records, calls := map[string]accountState{}, len(h.config.audit), h.cluster.calls()
	for _, id := range []string{"", accAcme, accOther, "spare"} {
		before[id] = h.stateOf(id)
	}
	out.ResponseRecorder = httptest.NewRecorder()
	h.ServeHTTP(out.ResponseRecorder, req)
	for id, was := range before {
		if h.stateOf(id) != was || id == "" && h.cluster.calls() != calls {
			out.changed, n.h = append(out.changed, id), nil
		}
	}
	for _, a := range h.config.audit[records:] {
		if a.Action == actionView {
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
	wantRefusal(n.t, what, got.ResponseRecorder, got.Code)
}

// served wants that a caller of another account was served in account alone, which was told.
func (n *namingTrial) served(what string, got namingResult, s sample, account string) {
	n.t.Helper()
	var want []string
	if n.route.changes() {
		want = []string{account}
	} else if !slices.Contains(got.viewed, account) {
		n.t.Errorf("%s: the audit log of %s does not tell of the look", what, account)
	}
	if got.Code != s.status || !s.token && !slices.Equal(got.changed, want) { // a session is of no account
		n.t.Errorf("%s: %d and %q changed, want %d and %q\n%s", what, got.Code, got.changed, s.status, want, got.Body)
	}
}

// spared wants that a caller of acme who named other has neither changed nor seen their own account.
func (n *namingTrial) spared(what string, got namingResult, s sample) {
	n.t.Helper()
	if slices.Contains(got.changed, accAcme) && !s.token || s.other != 0 && got.Code != s.other {
		n.t.Errorf("%s: %d and %q changed, want %d and nothing of acme\n%s", what, got.Code, got.changed, s.other, got.Body)
	}
	for _, m := range marks {
		if strings.Contains(got.Body.String(), m) && !strings.Contains(s.url+s.body, m) && m != canary {
			n.t.Errorf("%s: sees its own %s in\n%s", what, m, got.Body)
		}
	}
}

// INV api-named-account, INV api-view-audited: every route by every way of naming an account.
func TestNaming_everyRoute(t *testing.T) {
	t.Parallel()
	all := samples()
	for _, r := range newHarness(t).router.Routes() {
		t.Run(r.method+" "+r.path, func(t *testing.T) {
			t.Parallel()
			plain, ok := all[r.method+" "+r.path]
			if !ok {
				t.Fatal("the route has no sample")
			}
			n, s := &namingTrial{t: t, route: &r}, namedSample{plain, http.Header{}}
			switch r.account {
			case noAccount:
				n.withoutAccount(s)
			case byCredentials:
				n.withCredentials(s)
			case byPath:
				n.withPath(s)
			case byHeader, byQuery, byEvent:
				n.withName(s)
			}
		})
	}
}

func (n *namingTrial) withName(s namedSample) {
	var taken []wayOfNaming
	for _, w := range waysOfNaming {
		if slices.Contains(w.takenBy, n.route.account) {
			taken = append(taken, w)
			continue
		}
		n.refused(w.String(), n.send(operatorOf(accAcme), s.with(w, accOther)), 400)
		n.refused(w.String()+" beside the header", n.send(operatorOf(accOther), s.with(waysOfNaming[0], accAcme).with(w, accOther)), 400)
	}
	for _, w := range taken {
		for _, second := range taken {
			n.refused(jsonf("%v, and otherwise by %v", w, second), n.send(operatorOf(accOther), s.with(w, accAcme).with(second, accOther)), 400)
		}
		switch got := n.send(keyCustomer, s.with(w, accAcme)); {
		case w.header != headerCloudAccount:
			n.refused(w.String()+" by a customer", got, 400, 403)
		case got.Code != s.status || slices.Contains(slices.Concat(got.changed, got.viewed), accAcme): // to customers it is an extension of their own
			n.t.Errorf("%v by a customer: %d, and %q changed", w, got.Code, got.changed)
		}
		n.refused(w.String()+" of nobody", n.send(operatorOf(accAcme), s.with(w, "nobody")), 400)
		n.spared(w.String(), n.send(operatorOf(accAcme), s.with(w, accOther)), s.sample)
		n.served(w.String(), n.send(operatorOf(accOther), s.with(w, accAcme)), s.sample, accAcme)
	}
	for _, w := range append(taken, waysOfNaming[1]) {
		s = s.with(w, accAcme)
	}
	if got := n.send(keyFull, s); got.Code != s.status || slices.Contains(got.viewed, accAcme) {
		n.t.Errorf("the own account, named in all ways: %d, with looks at %q\n%s", got.Code, got.viewed, got.Body)
	}
}

func (n *namingTrial) withPath(s namedSample) {
	account, _, _ := strings.Cut(strings.TrimPrefix(s.url, accountsPath+"/"), "/")
	for _, w := range waysOfNaming {
		n.refused(w.String(), n.send(operatorOf(accAcme), s.with(w, accOther)), 400)
	}
	n.refused("by a customer", n.send(keyCustomer, s), 403, 404)
	n.served("the path", n.send(operatorOf(accOther), s), s.sample, account)
	n.served("path and header", n.send(operatorOf(accOther), s.with(waysOfNaming[0], account)), s.sample, account)
}

func (n *namingTrial) withoutAccount(s namedSample) {
	if n.route.scope == scopePublic { // pages and probes, the same for everybody
		if n.route.changes() {
			n.t.Error("a public route that changes something must take its account byCredentials")
		}
		return
	}
	for _, w := range waysOfNaming {
		switch {
		case w.member == paramAccount && n.route.path == accountsPath && n.route.changes(): // of the new account
		case w.header == headerAccount && !n.route.changes(): // clients send it with every request
			if got := n.send(operatorOf(accAcme), s.with(w, accOther)); got.Code != s.status || len(got.changed) > 0 {
				n.t.Errorf("%v: %d and %q changed\n%s", w, got.Code, got.changed, got.Body)
			}
		default:
			n.refused(w.String(), n.send(operatorOf(accAcme), s.with(w, accOther)), 400)
		}
	}
}

// withCredentials tries a sample whose credentials are of acme.
func (n *namingTrial) withCredentials(s namedSample) {
	for _, w := range waysOfNaming {
		if w.header != "X-Account-Id" && (w.header != headerAccount || n.route.changes()) {
			n.refused(w.String(), n.send("", s.with(w, accOther)), 400)
		}
	}
	if got := n.send("", s.with(waysOfNaming[0], accAcme).with(waysOfNaming[1], accAcme)); got.Code != s.status {
		n.t.Errorf("the own account: %d\n%s", got.Code, got.Body)
	}
}

// Refusals say the field and the remedy, and what names no account is ignored.
func TestNaming_answers(t *testing.T) {
	t.Parallel()
	h := sampleHarness(t)
	const config, rotate = "/accounts/1/configuration", "/events/1/profiles/prof-1/signing-secret/rotate"
	const prune = `{"prune":["subscriptions"]}`
	h.addKey(t, keyEvents, model.Key{Account: accOther, Scopes: []model.Scope{model.ScopeAdminEvents, model.ScopeSubscriptionsManage, model.ScopeSigningReveal}})
	portal := h.openPortal(t, sampleLinkToken)
	before := h.config.changes()
	for _, sc := range []scenario{
		{method: "DELETE", url: profiles + "/prof-free?accountId=other", status: 400, has: []string{`"accountId":["specifies an account, but would be ignored here: specify the account in the header Belfry-Account"]`}},
		{method: "GET", url: profiles + "?accountId=", status: 400},
		{method: "POST", url: eventsPath + "?account_id=other", body: least, status: 400, has: []string{`"/account_id"`, "query parameter accountId"}},
		{method: "POST", url: subsSMS, body: `{"subscriptionId":"s","profile":{"profileId":"prof-1","accountId":7}}`, status: 400, has: []string{"profile.accountId"}},
		{method: "PUT", url: quotasPath + "?accountId=default", key: keyAdmin, body: `{"keys":1}`, status: 400, has: []string{"does not apply to a single account"}},
		{method: "POST", url: rotate + "?accountId=acme", key: keyEvents, body: `{}`, status: 403},
		{method: "GET", url: strings.TrimSuffix(rotate, "/rotate") + "?accountId=acme", key: keyEvents, status: 403},
		{method: "GET", url: eventsPath + "?accountId=other", header: map[string]string{"Authorization": portal}, status: 400},
		{method: "GET", url: profiles, header: map[string]string{"Authorization": portal, headerAccount: accOther}, status: 403},
		{method: "PUT", url: config + "?dryrun=true", body: prune, status: 400, has: []string{`"/dryrun"`, "use dryRun"}},
		{method: "PUT", url: config + "?dry_run=true", body: prune, status: 400},
		{method: "PUT", url: config + "?dry-run", body: prune, status: 400},
		{method: "PUT", url: config + "?dryRnu=true", body: prune, status: 400},
		{method: "PUT", url: config + "?Consistency=stale", body: prune, status: 400, has: []string{"use consistency"}},
		{method: "DELETE", url: profiles + "/prof-free?dryRun=true", status: 400, has: []string{"is not supported by this operation"}},
		{method: "PUT", url: config + "?dryRun=true&trace=1&count=2&accountType=x", body: prune, status: 200},
		{method: "GET", url: profiles + "?Size=1&accountId=acme", header: map[string]string{"X-Account-Id": accOther}, status: 200, has: []string{"prof-1"}},
		{method: "GET", url: profiles, key: keyAdmin, header: map[string]string{"X-Account-Id": "of-the-gateway"}, status: 200},
	} {
		sc.key = cmp.Or(sc.key, keyFull)
		sc.on(t, h)
	}
	if h.config.changes() != before {
		t.Error("something was changed")
	}
	scenario{
		method: "POST", url: profiles + "?dryRun=false", key: keyFull, body: `{"profileId":"p","accountId":"acme",` + hook + `}`, status: 201,
		headers: map[string]string{headerIgnoredMembers: "accountId"},
	}.on(t, h)
}

// A look into an account is recorded even if one into a deleted account with its id just was.
func TestViews_accountCreatedAgain(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for range 2 {
		h.must(t, "POST", accountsPath, keyAdmin, `{"accountId":"again"}`, 201)
		before := h.looksAt("again")
		if h.must(t, "GET", accountsPath+"/again/keys", keyAdmin, "", 200); h.looksAt("again") != before+1 {
			t.Error("the look is not recorded")
		}
		h.must(t, "DELETE", accountsPath+"/again", keyAdmin, "", 204)
	}
}

// The clients of another account name it on every route that is about one, or make no request.
func TestNaming_client(t *testing.T) {
	t.Parallel()
	all := samples()
	for _, r := range newHarness(t).router.Routes() {
		s := all[r.method+" "+r.path]
		if s.token || r.account != byHeader && r.account != byQuery && r.account != byEvent {
			continue
		}
		c, err := client.New(client.Options{BaseURLs: []string{"http://node"}, Key: model.NewSecret(keyAdmin), Transport: namesAccount{t, &r}})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.AsAccount(accAcme).Do(t.Context(), r.method, s.url, nil, nil); err != nil {
			t.Errorf("AsAccount, %s %s: %v", r.method, r.path, err)
		}
		if err := c.ForAccount(accAcme).Do(t.Context(), r.method, s.url, nil, nil); err != nil && r.account == byQuery {
			t.Errorf("ForAccount, %s %s: %v", r.method, r.path, err)
		}
	}
}

// namesAccount is a node that wants acme named in a way that the route takes.
type namesAccount struct {
	t     *testing.T
	route *route
}

func (n namesAccount) RoundTrip(req *http.Request) (*http.Response, error) {
	names := (&request{http: req, route: n.route, query: req.URL.Query()}).accountNames()
	if len(names) == 0 || slices.ContainsFunc(names, func(x accountName) bool { return !x.taken || x.id != accAcme }) {
		n.t.Errorf("%s %s names %v", req.Method, req.URL, names)
	}
	return &http.Response{StatusCode: http.StatusNoContent, Header: http.Header{"Belfry-Node": {"n1"}}, Body: http.NoBody}, nil
}
