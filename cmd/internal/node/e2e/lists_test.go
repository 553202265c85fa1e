package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/console"
	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/destination"
	"example.com/belfry/cmd/internal/node/fleet"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/history/room"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/dispatch/tenant"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// counted is an API that notes how often it is asked and how much it answers.
type counted struct {
	http.Handler
	requests, bytes atomic.Int64
}

func (c *counted) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.requests.Add(1)
	c.Handler.ServeHTTP(&countedWriter{w, c}, r)
}

type countedWriter struct {
	http.ResponseWriter
	c *counted
}

func (w *countedWriter) Write(b []byte) (int, error) {
	w.c.bytes.Add(int64(len(b)))
	return w.ResponseWriter.Write(b)
}

// quorum is the cluster of a node that is never asked for more than to read.
type quorum struct{ api.Cluster }

func (quorum) Linearize(context.Context) error { return nil }
func (quorum) StateAge() (time.Duration, bool) { return 0, true }
func (quorum) AppliedEverywhere(uint64) bool   { return true }
func (quorum) Fresh() bool                     { return true }
func (quorum) NodeID() string                  { return "n1" }

// readOnly is the log of a node whose configuration nobody changes.
type readOnly struct {
	fsm.Proposer
	fsm.Sealer
}

// noSecrets has no signing secrets.
type noSecrets struct{ *fsm.Writer }

func (noSecrets) SigningSecrets(string, string) (model.SigningSecrets, error) {
	return model.SigningSecrets{}, model.Errorf(model.CodeUnavailable, "there is no master key")
}

// readOnlyOptions are those of an API that reads a store and figures. Its other parts are zero values,
// which must not be asked.
func readOnlyOptions(store *fsm.Store, queries tenant.Queries, figures *stats.Recorder) api.Options {
	writer := fsm.NewWriter(fsm.WriterOptions{Proposer: readOnly{}, Sealer: readOnly{}, Store: store, Now: time.Now, CatchUp: quorum{}.Linearize})
	finder := struct {
		*fsm.Store
		tenant.Queries
	}{store, queries}
	links := struct {
		*fsm.Store
		*fsm.Writer
	}{store, writer}
	builtIn := func() *model.Catalogue { return nil } // that of the current level, to which crowd does not raise the store
	return api.Options{
		Reader: store, Writer: writer, Catalogue: builtIn, Channels: fsm.Channels{Writer: writer}, Defaults: fsm.Defaults{Writer: writer},
		Events: tenant.Events{Queries: queries}, Archive: queries, Watcher: queries, Destinations: queries, Resender: queries, Room: room.Room{Parts: queries.Service.Parts(), DeadLimit: outbox.Load{Count: 1 << 20, Bytes: 1 << 30}}, Finder: finder,
		EventHealth: tenant.Health{Queries: queries, Recorder: figures}, Erasures: noErasures{}, Drops: noDrops{}, SigningSecrets: noSecrets{writer},
		Cluster: quorum{}, PortalLinks: links, SignOuts: api.SignOutFile(""), TokenKeys: func() [][]byte { return [][]byte{[]byte(strings.Repeat("k", 32))} },
		Drill: func() bool { return false }, Gatherer: prometheus.NewRegistry(),

		Opener: &seal.Sealer{}, Tester: destination.Tester{}, URLs: &webhook.Guard{}, StoredURLs: &webhook.Guard{}, Intake: noIntake{}, Puller: tenant.Puller{},
		Fleet: &fleet.Fleet{}, EventGroups: noGroups{}, JoinTokens: nodetls.JoinTokens{}, MasterKeys: noMasterKeys{}, Backup: datadir.Backups{},
	}
}

type (
	noIntake     struct{ api.Intake }
	keysOfNodes  = api.MasterKeys // a name that its method does not have
	noMasterKeys struct{ keysOfNodes }
	noDrops      struct{}
	noGroups     struct{}
)

func (noGroups) EventGroups() ([]client.EventGroup, error) { return nil, errors.ErrUnsupported }

func (noGroups) SetEventGroups(context.Context, model.Actor, int) error { return errors.ErrUnsupported }

func (noDrops) Drops(_ context.Context, _ string, changes []model.ObjectOutcome) (each []int, all bool) {
	return make([]int, len(changes)), true
}

// crowdedPages are the console, the real API under it and the real state
// machine under that, with n subscriptions, n profiles, n authentication
// settings, and figures of all profiles. Profile p00000 has every other
// subscription, and setting a00000 every other profile.
type crowdedPages struct {
	pages  *console.Console
	api    *counted
	cookie *http.Cookie
}

func newCrowdedPages(tb testing.TB, n int) *crowdedPages {
	tb.Helper()
	table := index.New()
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(tb.TempDir(), "config.db"), NoSync: true, Observers: []fsm.Observer{table}})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = store.Close() }) // it is thrown away
	crowd(tb, store, n)
	figures := crowdedFigures(tb, n)
	figures.Index, figures.Config, figures.Account, figures.Profile = table, store, store.Account, store.Profile
	questions := query.New(figures)
	queries := tenant.Queries{Config: fsm.Shared{Store: store}, Service: questions}
	srv, err := api.New(readOnlyOptions(store, queries, figures.Stats))
	if err != nil {
		tb.Fatal(err)
	}
	c := &crowdedPages{api: &counted{Handler: srv}}
	if c.pages, err = console.New(console.Options{API: c.api, Version: "test"}); err != nil {
		tb.Fatal(err)
	}
	r := httptest.NewRequestWithContext(tb.Context(), http.MethodPost, console.Prefix+"/sign-in", strings.NewReader(url.Values{"way": {"key"}, "key": {nodetest.AdminKey}}.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	w := httptest.NewRecorder()
	c.pages.ServeHTTP(w, r)
	for _, k := range w.Result().Cookies() {
		if k.Value != "" && k.HttpOnly {
			c.cookie = k
		}
	}
	if c.cookie == nil {
		tb.Fatalf("the sign-in answered %d\n%s", w.Code, w.Body)
	}
	return c
}

// crowd fills a store, a thousand commands a batch.
func crowd(tb testing.TB, store *fsm.Store, n int) {
	tb.Helper()
	id, hash := api.HashKey(nodetest.AdminKey)
	head, account := fsm.Header{At: time.Unix(1_800_000_000, 0).UTC(), By: model.Actor{Name: "system"}}, model.DefaultAccount
	commands := []fsm.Command{fsm.Bootstrap{Header: head, Account: model.Account{ID: account, DataKey: model.Sealed("wrapped")}, Key: model.Key{Account: account, ID: id, Hash: hash, Scopes: model.ScopesAt(0)}}}
	channels := []string{"SMS", "EMAIL", "RCS", "WHATSAPP", "VIBER"}
	for i := range n {
		auth, profile := fmt.Sprintf("a%05d", i), model.Profile{Account: account, ID: fmt.Sprintf("p%05d", i), URL: fmt.Sprintf("https://hooks%d.example.com/in", i%97)}
		if i%2 == 0 {
			profile.SecurityID = "a00000"
		}
		sub := model.Subscription{
			Account: account, Channel: channels[i%len(channels)], ID: fmt.Sprintf("s%05d", i), Name: "Orders of shop " + fmt.Sprint(i%1000), Events: []model.EventRef{{Event: "DELIVERY"}},
			Criteria: []model.Criterion{{ApplicationID: "shop", EntityID: fmt.Sprint(i % 10)}}, Resources: []string{"ShopSender"}, ProfileID: profile.ID,
		}
		if i%2 == 0 {
			sub.ProfileID = "p00000"
		}
		setting := model.Security{Account: account, ID: auth, Type: model.CredentialsBasic, Username: "u", Secrets: map[model.SecretField]model.Sealed{model.FieldPassword: model.Sealed("sealed")}}
		commands = append(commands, fsm.CreateSecurity{Header: head, Security: setting}, fsm.CreateProfile{Header: head, NewProfile: fsm.NewProfile{Profile: profile}}, fsm.CreateSubscription{Header: head, Subscription: sub})
	}
	for len(commands) > 0 {
		batch := commands[:min(1000, len(commands))]
		commands = commands[len(batch):]
		logs := make([]*raft.Log, len(batch))
		for i, c := range batch {
			b, err := fsm.Encode(c)
			if err != nil {
				tb.Fatal(err)
			}
			logs[i] = &raft.Log{Index: store.AppliedIndex() + uint64(i) + 1, Type: raft.LogCommand, Data: b}
		}
		for _, a := range store.ApplyBatch(logs) {
			if err, failed := a.(error); failed {
				tb.Fatal(err)
			}
		}
	}
}

// get asks for a page of the console.
func (c *crowdedPages) get(tb testing.TB, path string) string {
	tb.Helper()
	r := httptest.NewRequestWithContext(tb.Context(), http.MethodGet, console.Prefix+path, http.NoBody)
	r.AddCookie(c.cookie)
	w := httptest.NewRecorder()
	c.pages.ServeHTTP(w, r)
	if w.Code != http.StatusOK {
		tb.Fatalf("%s: %d\n%s", path, w.Code, w.Body)
	}
	return w.Body.String()
}

// crowdedPaths are pages with something that is in them.
func crowdedPaths(n int) map[string]string {
	last := n - 1
	return map[string]string{
		"/":                         "/?window=1h&amp;account=default",
		"/profiles?compare=failing": ">p00000<",
		fmt.Sprintf("/profiles?compare=name&page=%d", n/50):             fmt.Sprintf(">p%05d<", last),
		fmt.Sprintf("/profiles?compare=latency&window=1h&q=%05d", last): fmt.Sprintf(">p%05d<", last),
		"/profiles?compare=backlog":                                     ">p00000<",
		"/profiles/p00000?tab=statistics":                               "Attempts by result",
		"/subscriptions":                                                fmt.Sprintf(">s%05d<", last),
		fmt.Sprintf("/subscriptions?page=%d", n/50):                     ">s00000<",
		fmt.Sprintf("/subscriptions?q=S%05d", last):                     fmt.Sprintf(">s%05d<", last),
		"/subscriptions?q=orders":                                       fmt.Sprintf(">s%05d<", last),
		"/subscriptions?entityId=7&resource=ShopSender":                 ">s",
		"/subscriptions?event=DELIVERY&channel=SMS":                     ">s",
		"/subscriptions?profileId=p00000":                               fmt.Sprintf(">s%05d<", n-2),
		"/subscriptions/SMS/s00000":                                     ">s00000<",
		"/subscriptions/SMS/s00000/delete":                              ">s00000<",
		"/new-subscription?channel=SMS":                                 "INBOUND_MESSAGE",
		"/profiles":                                                     fmt.Sprintf(">p%05d<", last),
		"/profiles?q=hooks7.EXAMPLE":                                    fmt.Sprintf(">p%05d<", (last-7)/97*97+7),
		"/profiles?authId=a00000":                                       fmt.Sprintf(">p%05d<", n-2),
		"/profiles/p00000?tab=settings":                                 fmt.Sprintf(">s%05d<", n-2),
		"/profiles/p00000/delete":                                       "subscriptions. Move them to another profile",
		"/profiles/p00000/test":                                         "VIBER DELIVERY",
		"/authentication?q=basic":                                       fmt.Sprintf(">a%05d<", last),
		"/authentication/a00000":                                        fmt.Sprintf(">p%05d<", n-2),
		"/authentication/a00000/delete":                                 "This authentication setting is used by",
		"/hierarchy":                                                    fmt.Sprintf("Profile p%05d", last),
		fmt.Sprintf("/hierarchy?page=%d", n/40):                         "Profile p00000",
		"/hierarchy?q=a00000":                                           fmt.Sprintf("Profile p%05d", n-2),
		"/hierarchy?q=viber":                                            "Profile p00000",
	}
}

// What a page may take with 10,000 rows of each kind behind it: questions to
// the API, bytes of its answers, and pieces of memory. None of them depends on
// what else the machine does; decoding 10,000 rows once takes twice as many
// pieces.
const (
	pageRequests = 90
	pageBytes    = 96 << 10
	pageMallocs  = 100_000
)

// The console over the real API and the real state machine does not read lists
// to their end.
//
//test:long
func TestNode_crowdedPages(t *testing.T) { //nolint:paralleltest // it counts what the process allocates
	n := 10_000
	if testing.Short() { // the race detector is slow at filling the store
		n = 1_000
	}
	c := newCrowdedPages(t, n)
	for path, has := range crowdedPaths(n) {
		c.get(t, path) // templates and caches are made
		c.api.requests.Store(0)
		c.api.bytes.Store(0)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		body := c.get(t, path)
		runtime.ReadMemStats(&after)
		mallocs, requests, size := after.Mallocs-before.Mallocs, c.api.requests.Load(), c.api.bytes.Load()
		t.Logf("%-50s %3d requests, %6d bytes, %6d mallocs", path, requests, size, mallocs)
		if !strings.Contains(body, has) {
			t.Errorf("%s lacks %q", path, has)
		}
		if requests > pageRequests || size > pageBytes || mallocs > pageMallocs {
			t.Errorf("%s: %d requests, %d bytes, %d mallocs; at most %d, %d, %d", path, requests, size, mallocs, pageRequests, pageBytes, pageMallocs)
		}
	}
}

// noErasures is a cluster in which nothing has been erased.
type noErasures struct{ api.Erasures }

func (noErasures) Serves(context.Context) error { return nil }

func (noErasures) Progress() ([]model.ErasureProgress, error) { return nil, nil }

func (noErasures) List(string, int, int) (page model.Page[model.Erasure], _ error) { return page, nil }

func (noErasures) ListBefore(string, uint64, int) (part model.Part[model.Erasure], _ error) {
	return part, nil
}
