package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

const (
	fromTestKey = "0123456789abcdef0123456789abcdef-01234567-89ab-cdef-0123-456789abcdef"
	toTestKey   = "a-key-of-belfry-0123"
)

// contractServer has the lists and the errors of the contract, and no more.
type contractServer struct {
	*httptest.Server
	key string
	mu  sync.Mutex
	// lists are the objects by path, the newest first.
	lists map[string][]map[string]any
	// before may answer a request in place of the server.
	before func(w http.ResponseWriter, r *http.Request) bool
	// session is the answer of belfry about the key. Other servers have none.
	session string
	// changes are the requests that were no GET. A configuration counts as those that it stands for.
	changes []string
	// pages are the numbers of objects in the configurations that were applied.
	pages []int
}

func newContractServer(tb testing.TB, key string) *contractServer {
	tb.Helper()
	s := &contractServer{key: key, lists: map[string][]map[string]any{}, before: func(http.ResponseWriter, *http.Request) bool { return false }}
	for _, path := range []string{certificates.path, security.path, profiles.path} {
		s.lists[path] = nil
	}
	s.Server = httptest.NewServer(s)
	tb.Cleanup(s.Close)
	return s
}

// channels adds empty lists of subscriptions.
func (s *contractServer) channels(names ...string) {
	for _, name := range names {
		s.lists[subscriptions.path+name] = nil
	}
}

// add puts objects at the beginning of a list.
func (s *contractServer) add(tb testing.TB, path string, objects ...string) {
	tb.Helper()
	for _, text := range objects {
		var o map[string]any
		if err := json.Unmarshal([]byte(text), &o); err != nil {
			tb.Fatal(err)
		}
		s.lists[path] = slices.Insert(s.lists[path], 0, o)
	}
}

func refuse(w http.ResponseWriter, status int, id, text string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, `{"requestError":{"serviceException":{"messageId":%q,"text":%q}}}`, id, text)
}

func (s *contractServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	path, id := r.URL.Path, ""
	if _, ok := s.lists[path]; !ok {
		path, id = path[:strings.LastIndex(path, "/")], path[strings.LastIndex(path, "/")+1:]
	}
	_, ok := s.lists[path]
	switch {
	case r.Header.Get("Authorization") != "App "+s.key:
		refuse(w, http.StatusUnauthorized, "UNAUTHORIZED", "Invalid login details")
	case s.before(w, r):
	case s.session != "" && r.URL.Path == "/auth/1/session":
		_, _ = io.WriteString(w, s.session)
	case s.session != "" && r.URL.Path == "/accounts/1/accounts/acme/quotas":
		_, _ = io.WriteString(w, "{}")
	case s.session != "" && r.URL.Path == configurationPath:
		s.configure(w, r)
	case !ok:
		refuse(w, http.StatusBadRequest, "BAD_REQUEST", "Bad request")
	case r.Method == http.MethodGet:
		s.page(w, r, s.lists[path])
	default:
		var o map[string]any
		if err := json.NewDecoder(r.Body).Decode(&o); err != nil {
			refuse(w, http.StatusBadRequest, "BAD_REQUEST", err.Error())
			return
		}
		s.changes = append(s.changes, r.Method+" "+r.URL.Path)
		s.change(path, id, o)
		_, _ = io.WriteString(w, "{}")
	}
}

// configure applies a configuration as belfry does, all or nothing. It rejects the objects that have
// "invalid" in their ID or name.
func (s *contractServer) configure(w http.ResponseWriter, r *http.Request) {
	var body map[string][]map[string]any
	_ = json.NewDecoder(r.Body).Decode(&body)
	var faults, changes []map[string]string
	var steps []func()
	for _, k := range []*kind{certificates, security, profiles, subscriptions} {
		for i, o := range body[k.list] {
			channel, _ := o["channel"].(string)
			delete(o, "channel")
			id, path, method, action := k.idOf(o), k.path+channel, http.MethodPost, "create"
			if slices.ContainsFunc(s.lists[path], func(old map[string]any) bool { return old[k.id] == id }) {
				method, action = http.MethodPut, "update"
			}
			if strings.Contains(fmt.Sprint(id, o["name"]), "invalid") && len(faults) < model.MaxViolations {
				faults = append(faults, map[string]string{"pointer": fmt.Sprintf("/%s/%d/name", k.list, i), "detail": "is wrong in " + id})
			}
			changes = append(changes, map[string]string{"action": action, "id": id})
			steps = append(steps, func() {
				s.changes = append(s.changes, method+" "+path)
				s.change(path, id, o)
			})
		}
	}
	if len(faults) > 0 {
		w.WriteHeader(http.StatusBadRequest)
	} else if !r.URL.Query().Has("dryRun") {
		s.pages = append(s.pages, len(steps))
		for _, step := range steps {
			step()
		}
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"errors": faults, "changes": changes})
}

func (s *contractServer) change(path, id string, o map[string]any) {
	at := slices.IndexFunc(s.lists[path], func(old map[string]any) bool { return id != "" && old[idMember(path)] == id })
	if at < 0 {
		s.lists[path] = slices.Insert(s.lists[path], 0, o)
		return
	}
	maps.Copy(s.lists[path][at], o)
}

func idMember(path string) string {
	for _, k := range []*kind{certificates, security, profiles} {
		if path == k.path {
			return k.id
		}
	}
	return subscriptions.id
}

func (s *contractServer) page(w http.ResponseWriter, r *http.Request, list []map[string]any) {
	page, _ := strconv.Atoi(r.FormValue("page"))
	size, _ := strconv.Atoi(cmp.Or(r.FormValue("size"), "20"))
	if size < 1 || size > 100 {
		refuse(w, http.StatusBadRequest, "BAD_REQUEST", "Bad request")
		return
	}
	from := min(page*size, len(list))
	_ = json.NewEncoder(w).Encode(map[string]any{
		"results": append([]map[string]any{}, list[from:min(from+size, len(list))]...),
		"paging":  map[string]int{"page": page, "size": size, "totalPages": (len(list) + size - 1) / size, "totalResults": len(list)},
	})
}

func dryRun(o *Options)    { o.DryRun = true }
func overwrite(o *Options) { o.Overwrite = true }

// withSecrets reads the text of a secrets file. Every file that it names holds "PEM".
func withSecrets(tb testing.TB, text string) func(*Options) {
	tb.Helper()
	files := map[string]string{"secrets.yaml": text}
	secrets, err := SecretReader{
		ReadFile: func(path string, _ int64) ([]byte, error) { return []byte(cmp.Or(files[path], "PEM")), nil },
		Getenv:   func(name string) string { return map[string]string{"SHOP_KEY": "the-secret-of-the-shop"}[name] },
	}.Read("secrets.yaml")
	if err != nil {
		tb.Fatal(err)
	}
	return func(o *Options) { o.Secrets = secrets }
}

func (s *contractServer) client(tb testing.TB) *client.Client {
	tb.Helper()
	c, err := client.New(client.Options{BaseURLs: []string{s.URL}, Key: client.Secret(s.key), AnyServer: true})
	if err != nil {
		tb.Fatal(err)
	}
	return c
}

// move imports between two servers. message is a part of the expected error; empty: success.
func move(tb testing.TB, from, to *contractServer, message string, options ...func(*Options)) *Report {
	tb.Helper()
	o := Options{From: from.client(tb), To: to.client(tb), Rate: 1000, Sleep: func(context.Context, time.Duration) error { return nil }}
	for _, set := range options {
		set(&o)
	}
	r, err := Run(tb.Context(), o)
	if err != nil {
		err = fmt.Errorf("ended early: %w", err)
	}
	if err = cmp.Or(err, r.Err()); (err == nil) != (message == "") || !strings.Contains(fmt.Sprint(err), message) {
		tb.Errorf("the error is %v, want %q", err, message)
	}
	if all := fmt.Sprint(r, err); strings.Contains(all, "p-in-the-clear") || strings.Contains(all, "the-secret-of-the-shop") {
		tb.Errorf("a secret is shown: %s", all)
	}
	return r
}

// states are the objects of a report in a short form.
func (r *Report) states() string {
	var out []string
	for _, it := range r.Objects {
		out = append(out, strings.TrimSpace(it.Kind+" "+it.ID+" "+it.State+" "+strings.Join(it.Fields, ",")))
	}
	return strings.Join(out, "\n")
}

func oldServer(tb testing.TB) *contractServer {
	tb.Helper()
	from := newContractServer(tb, fromTestKey)
	from.channels("SMS", "EMAIL")
	from.add(tb, certificates.path, `{"certificateId":"shop-client","issuedBy":"CN=Root","issuedTo":"CN=shop","validFrom":1,"validUntil":2,"certificateStatus":"READY","serialNumber":"77"}`)
	from.add(tb, security.path,
		`{"authId":"clear","type":"BASIC","credentials":{"username":"u","password":"p-in-the-clear"}}`,
		`{"authId":"starred","type":"HMAC","credentials":{"secretKey":"****","algorithm":"HMAC_SHA_256"}}`,
		`{"authId":"absent","type":"OAUTH","credentials":{"tokenUrl":"https://id.example/token","grantType":"client_credentials","clientId":"c"}}`)
	from.add(tb, profiles.path,
		`{"profileId":"hook","webhook":{"notifyUrl":"https://shop.example/hook","contentType":"application/json"},"security":{"authId":"clear"},"headers":{"X-Env":"prod"},"rateLimit":50,"notifyGroup":"night","webhook2":{}}`,
		`{"profileId":"signed","webhook":{"notifyUrl":"https://shop.example/signed"},"security":{"authId":"starred"},"clientCertificateId":null}`,
		`{"profileId":"mutual","webhook":{"notifyUrl":"https://shop.example/mutual"},"clientCertificateId":"shop-client"}`)
	from.add(tb, subscriptions.path+"SMS",
		`{"subscriptionId":"all","name":"All","profile":{"profileId":"hook","security":{"authId":"clear"}},"events":[],"criteria":[],"resources":[],"users":[]}`,
		`{"subscriptionId":"reports","profile":{"profileId":"signed"},"events":["DELIVERY",{"event":"INBOUND_MESSAGE","format":"MO_JSON_2"},"TELEPATHY"],"criteria":[{"applicationId":"shop","entityId":"eu"}]}`,
		`{"subscriptionId":"narrow","profile":{"profileId":"hook"},"events":["DELIVERY"],"criteria":[{"planet":"earth"}]}`)
	return from
}

// Everything is created that can be, in the order in which objects refer to others, and
// nothing without a secret that it needs.
//
// INV cli-import-whole.
func TestImport(t *testing.T) {
	t.Parallel()
	from, to := oldServer(t), routed(t, "ALL")
	const first = `certificate shop-client secretMissing certificateContent
security clear created
security starred secretMissing credentials.secretKey
security absent secretMissing credentials.clientSecret
profile hook created
profile signed blocked
profile mutual blocked
subscription all created
subscription reports blocked
subscription narrow refused`
	r := move(t, from, to, "objects missing 6, different 0", dryRun)
	if got := r.states(); got != first || len(to.changes) != 0 {
		t.Errorf("dry run: %v\n%s", to.changes, got)
	}
	r = move(t, from, to, "objects missing 6, different 0")
	if got := r.states(); got != first {
		t.Errorf("first run:\n%s", got)
	}
	if got := fmt.Sprint(r.Ignored); got != "[{profile notifyGroup 1} {subscription events: SMS TELEPATHY 1} {subscription criteria[].planet 1}]" {
		t.Errorf("ignored %s", got)
	}
	if len(r.ChannelsNotThere) != len(model.Channels())-3 {
		t.Errorf("not there: %v", r.ChannelsNotThere)
	}
	if got := fmt.Sprint(to.lists[subscriptions.path+"SMS"], to.lists[profiles.path]); got != "[map[events:[] name:All profile:map[profileId:hook] subscriptionId:all]] "+
		"[map[headers:map[X-Env:prod] profileId:hook rateLimit:50 security:map[authId:clear] webhook:map[contentType:application/json notifyUrl:https://shop.example/hook]]]" {
		t.Errorf("created %s", got)
	}

	secrets := "security:\n  starred: {secretKey: {env: SHOP_KEY}}\ncertificates:\n  shop-client: {certificateContent: {file: c.pem}}\n"
	from.lists[subscriptions.path+"SMS"] = from.lists[subscriptions.path+"SMS"][1:] // without narrow
	r = move(t, from, to, "", withSecrets(t, secrets), acceptUnknown)
	if got := r.states(); got != `certificate shop-client created
security starred created
security absent secretMissing credentials.clientSecret
profile signed created
profile mutual created
subscription reports created` {
		t.Errorf("second run:\n%s", got)
	}
	if got := fmt.Sprint(to.lists[security.path][0], to.lists[certificates.path][0]); got != "map[authId:starred credentials:map[algorithm:HMAC_SHA_256 secretKey:the-secret-of-the-shop] type:HMAC] map[certificateContent:UEVN certificateId:shop-client]" {
		t.Errorf("created %s", got)
	}
}

// What differs is left as it is, unless it is to be overwritten.
func TestImport_differences(t *testing.T) {
	t.Parallel()
	from, to := newContractServer(t, fromTestKey), belfryServer(t, toTestKey)
	from.channels("SMS")
	from.add(t, security.path, `{"authId":"s","type":"BASIC","credentials":{"username":"new","password":"p-in-the-clear"}}`)
	to.add(t, security.path, `{"authId":"s","type":"BASIC","credentials":{"username":"old","password":"********"}}`)
	from.add(t, profiles.path, `{"profileId":"p","webhook":{"notifyUrl":"https://x.example"},"enabledSSLProtocols":["TLSv1.3","TLSv1.2"]}`,
		`{"profileId":"same","webhook":{"notifyUrl":"https://x.example"},"headers":{"Authorization":"****"}}`)
	to.add(t, profiles.path, `{"profileId":"p","webhook":{"notifyUrl":"https://x.example","contentType":"application/json"},"security":{"authId":"s"},"headers":{"A.b":"c"},"windowSize":20,"enabledSSLProtocols":["TLSv1.2","TLSv1.3"]}`,
		`{"profileId":"same","webhook":{"notifyUrl":"https://x.example"},"headers":{"Authorization":"Bearer x"},"retry":{"policy":"standard"}}`)
	from.add(t, subscriptions.path+"SMS", `{"subscriptionId":"x","events":["CLICK"],"users":["b","a"],"profile":{"profileId":"p"}}`)
	to.add(t, subscriptions.path+"SMS", `{"subscriptionId":"x","events":["CLICK"],"users":["a","b"],"profile":{"profileId":"p","security":{"authId":"s"}}}`, `{"subscriptionId":"mine","events":[],"profile":{"profileId":"p"}}`)

	r := move(t, from, to, "objects missing 0, different 2")
	if got := r.states(); got != "security s different credentials.username\nprofile p different headers.A.b,security.authId\nsubscription mine onlyHere" || len(to.changes) > 0 {
		t.Errorf("%v\n%s", to.changes, got)
	}
	var puts []string
	to.before = func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut {
			b, _ := io.ReadAll(r.Body)
			puts = append(puts, r.URL.Path+" "+string(b))
			r.Body = io.NopCloser(strings.NewReader(string(b)))
		}
		return false
	}
	move(t, from, to, "", overwrite)
	if want := []string{
		`/subscriptions/1/security/s {"credentials":{"password":"p-in-the-clear","username":"new"},"type":"BASIC"}`,
		`/subscriptions/1/profiles/p {"enabledSSLProtocols":["TLSv1.3","TLSv1.2"],"headers":null,"security":null,"webhook":{"notifyUrl":"https://x.example"}}`,
	}; !slices.Equal(puts, want) {
		t.Errorf("%q", puts)
	}
}

// An import that was cut off continues and creates nothing twice.
func TestImport_continues(t *testing.T) {
	t.Parallel()
	from, to := newContractServer(t, fromTestKey), belfryServer(t, toTestKey)
	from.channels("SMS")
	from.add(t, profiles.path, `{"profileId":"p","webhook":{"notifyUrl":"https://x.example"}}`)
	for i := range configfile.MaxBatch + 250 {
		from.add(t, subscriptions.path+"SMS", fmt.Sprintf(`{"subscriptionId":"s%d","events":[],"profile":{"profileId":"p"}}`, i))
	}
	to.before = func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && len(to.pages) == 1 {
			w.WriteHeader(http.StatusBadGateway)
			return true
		}
		return false
	}
	if r := move(t, from, to, "ended early"); r.Counts[3].Created != configfile.MaxBatch {
		t.Errorf("%+v", r.Counts)
	}
	to.before = func(http.ResponseWriter, *http.Request) bool { return false }
	if r := move(t, from, to, ""); r.Counts[3].Created != 250 || r.Counts[3].Unchanged != configfile.MaxBatch || len(to.changes) != configfile.MaxBatch+251 {
		t.Errorf("%d changes, %+v", len(to.changes), r.Counts)
	}
	if first := to.lists[subscriptions.path+"SMS"][0]["subscriptionId"]; first != "s1249" {
		t.Errorf("the newest is %v", first)
	}
}

func TestImport_limits(t *testing.T) {
	t.Parallel()
	from, to := newContractServer(t, fromTestKey), belfryServer(t, toTestKey)
	from.channels("SMS")
	var fields strings.Builder
	for i := range maxIgnored + 1 {
		fmt.Fprintf(&fields, `,"m%04d":1`, i)
	}
	from.add(t, security.path, `{"authId":"s","type":"BASIC","credentials":{"username":"u","password":"p-in-the-clear"}`+fields.String()+`}`)
	if r := move(t, from, to, ""); len(r.Ignored) != maxIgnored {
		t.Errorf("%d fields are named", len(r.Ignored))
	}
}

// A list that the other server refuses does not keep the others from being copied.
func TestImport_unreadList(t *testing.T) {
	t.Parallel()
	from, to := oldServer(t), belfryServer(t, toTestKey)
	to.add(t, security.path, `{"authId":"clear","type":"BASIC","credentials":{"username":"u","password":"********"}}`)
	from.before = func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != security.path {
			return false
		}
		refuse(w, http.StatusForbidden, "FORBIDDEN", "Forbidden")
		return true
	}
	r := move(t, from, to, "lists not read 1")
	if got := r.states(); !strings.Contains(got, "profile hook created\nprofile signed blocked") || strings.Contains(got, StateOnlyHere) {
		t.Errorf("%s", got)
	}
	if got := fmt.Sprint(r.Unread); got != "[{authentication settings 403: Forbidden}]" {
		t.Errorf("unread %s", got)
	}
}

func TestImport_warnsOfResponseRegex(t *testing.T) {
	t.Parallel()
	from, to := newContractServer(t, fromTestKey), belfryServer(t, toTestKey)
	from.channels("SMS")
	from.add(t, profiles.path,
		`{"profileId":"lax","webhook":{"notifyUrl":"https://a.example/"},"responseRegex":"[0-9]+"}`,
		`{"profileId":"example","webhook":{"notifyUrl":"https://a.example/"},"responseRegex":"[1-9][0-9]"}`)
	for _, state := range []string{StateCreated, StateUnchanged} {
		if got := move(t, from, to, "").Warnings; len(got) != 1 || !strings.HasPrefix(got[0], "profile lax: responseRegex accepts status 408") {
			t.Errorf("%s: the warnings are %q", state, got)
		}
	}
}

// What only the target has is named, and fails an exact import if it changes who gets an event.
func TestImport_onlyHere(t *testing.T) {
	t.Parallel()
	const sub = `"events":[],"profile":{"profileId":"p"}}`
	for _, tc := range []struct{ path, object, state, diverging string }{
		{certificates.path, `{"certificateId":"x"}`, "certificate x onlyHere", ""},
		{security.path, `{"authId":"x"}`, "security x onlyHere", ""},
		{profiles.path, `{"profileId":"x"}`, "profile x onlyHere", ""},
		{subscriptions.path + "SMS", `{"subscriptionId":"x",` + sub, "subscription x onlyHere", "subscription SMS/x"},
		{subscriptions.path + "EMAIL", `{"subscriptionId":"x",` + sub, "subscription x onlyHere", "subscription EMAIL/x"}, // the source lacks the channel
		{subscriptions.path + "BELFRY", `{"subscriptionId":"x",` + sub, "subscription x onlyHere", ""},
		{subscriptions.path + "SMS", `{"subscriptionId":"both","filter":"false",` + sub, "", "subscription SMS/both"},
	} {
		from, to := newContractServer(t, fromTestKey), belfryServer(t, toTestKey)
		from.add(t, subscriptions.path+"SMS", `{"subscriptionId":"both",`+sub)
		if tc.state != "" {
			to.add(t, subscriptions.path+"SMS", `{"subscriptionId":"both",`+sub)
		}
		to.add(t, tc.path, tc.object)
		if r := move(t, from, to, "", dryRun); r.states() != tc.state || !strings.Contains(fmt.Sprint(r.Warnings), tc.diverging) {
			t.Errorf("%s: %s, warnings %q", tc.object, r.states(), r.Warnings)
		}
		move(t, from, to, tc.diverging, func(o *Options) { o.Exact = true })
	}
}

func TestReport_warningLimit(t *testing.T) {
	t.Parallel()
	var r Report
	for i := range maxWarnings + 2 {
		r.warnOnce(strconv.Itoa(i))
	}
	if len(r.Warnings) != maxWarnings+1 || slices.Index(r.Warnings, moreWarnings) != maxWarnings {
		t.Errorf("%d warnings", len(r.Warnings))
	}
}
