package importer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func acceptUnknown(o *Options) { o.AcceptUnknown = true }

// routed is a server with SMS subscriptions, the oldest first, each as its id and further fields.
// Each has a profile of its own. what is a routing, with "?" for a key that cannot change it, "old"
// for belfry without routing, or "other".
func routed(tb testing.TB, what string, subs ...string) *contractServer {
	tb.Helper()
	s := belfryServer(tb, "the-key-of-a-server-"+what)
	for _, text := range subs {
		id, more, _ := strings.Cut(text, " ")
		s.add(tb, profiles.path, `{"profileId":"`+id+`"}`)
		s.add(tb, subscriptions.path+"SMS", fmt.Sprintf(`{"subscriptionId":%q,"profile":{"profileId":%[1]q},%s}`, id, cmp.Or(more, `"events":[]`)))
	}
	if what == "other" {
		delete(s.lists, subscriptions.path+"BELFRY")
		return s
	}
	mode, fixed := strings.CutSuffix(strings.TrimPrefix(what, "old"), "?")
	me := client.Caller{AccountID: "acme", Routing: model.Routing(mode)}
	if !fixed {
		me.Scopes = []model.Scope{model.ScopeAdminAccounts}
	}
	s.before = func(w http.ResponseWriter, r *http.Request) bool {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.HasPrefix(body, []byte(`{"routing":`)) {
			_ = json.Unmarshal(body, &me)
			s.changes = append(s.changes, string(me.Routing))
		} else if r.URL.Path != "/auth/1/session" {
			return false
		}
		return json.NewEncoder(w).Encode(me) == nil
	}
	return s
}

// routingChanges are the changes of subscriptions and of the routing.
func (s *contractServer) routingChanges() string {
	var out []string
	for _, c := range s.changes {
		if !strings.Contains(c, profiles.path) {
			out = append(out, strings.Fields(c)[0])
		}
	}
	return strings.Join(out, " ")
}

// A dry run, an import and its repetition end alike, and only the second changes something.
//
// INV cli-import-same-receivers.
func TestImport_routing(t *testing.T) {
	t.Parallel()
	const shop, bank, audit = `shop "resources":["Shop"]`, `bank "resources":["Bank"]`, `audit "subscriptionGroupId":"g"`
	for name, tc := range map[string]struct {
		from, to       *contractServer
		changes, fails string
		option         func(*Options)
	}{
		"BEST comes first":            {routed(t, "other", "all", shop, audit), routed(t, "ALL"), "BEST POST POST POST", "", nil},
		"no scope":                    {routed(t, "other", "all", shop, audit), routed(t, "ALL?"), "POST", "update account acme --routing BEST", nil},
		"no scope and no overlap":     {routed(t, "other", bank, shop), routed(t, "ALL?"), "POST POST", "", nil},
		"no scope and no need":        {routed(t, "other", "all", shop), routed(t, "BEST?"), "POST POST", "", nil},
		"takes from an existing one":  {routed(t, "other", shop), routed(t, "ALL", "mine"), "", "existing subscription mine", nil},
		"the same under BEST":         {routed(t, "other", shop), routed(t, "BEST", "mine"), "", "existing subscription mine", nil},
		"loses to an existing one":    {routed(t, "other", "all"), routed(t, "BEST", shop), "", "existing subscription shop", nil},
		"an existing one in a group":  {routed(t, "other", "all", shop), routed(t, "ALL", audit), "BEST POST POST", "", nil},
		"a group of the same name":    {routed(t, "ALL", audit), routed(t, "ALL", "my"+audit), "", "existing subscription myaudit", nil},
		"existing ones overlap":       {routed(t, "other", shop), routed(t, "ALL", bank, "my"+bank), "POST", "", nil},
		"both sides overlap":          {routed(t, "other", shop, "my"+shop), routed(t, "ALL", bank, "my"+bank), "", "BEST would change", nil},
		"imported by a release":       {routed(t, "other", "all", shop), routed(t, "ALL", "all", shop), "BEST", "", nil},
		"which dropped a group":       {routed(t, "other", "all", audit), routed(t, "ALL", "all", "audit"), "", "different 1", nil},
		"which is restored first":     {routed(t, "other", "all", audit), routed(t, "ALL", "all", "audit"), "PUT BEST", "", overwrite},
		"a tie in the wrong order":    {routed(t, "other", "a", "b"), routed(t, "BEST", "b"), "", "delete b on the target", nil},
		"a tie waits for the older":   {routed(t, "other", `a "x":1`, "b"), routed(t, "BEST"), "", "missing 2", nil},
		"and for one in its own page": {routed(t, "other", `a "name":"invalid"`, "b", "c", audit, "z"+shop), routed(t, "BEST"), "POST POST", "missing 3", nil},
		"from release 0.3":            {routed(t, "old", "all", shop), routed(t, "BEST"), "ALL POST POST", "", nil},
		"from ALL without the scope":  {routed(t, "ALL", "all", shop), routed(t, "BEST?"), "", "--routing ALL", nil},
		"ALL would widen others":      {routed(t, "ALL", shop, "my"+shop), routed(t, "BEST", bank, "my"+bank), "", "ALL would change", nil},
		"ALL on both":                 {routed(t, "ALL", "all", shop), routed(t, "ALL", "mine"), "POST POST", "", nil},
		"to release 0.3":              {routed(t, "BEST", "all", shop), routed(t, "old"), "", "upgrade it first", nil},
		"back from ALL":               {routed(t, "ALL", "all", shop), routed(t, "other"), "", "different values of subscriptionGroupId", nil},
		"back from BEST":              {routed(t, "BEST", "all", shop, audit), routed(t, "other"), "POST POST POST", "", nil},
		"unknown fields":              {routed(t, "other", `a "on":false`, `b "events":[{"event":"CLICK","if":{"x":1}}]`), routed(t, "BEST"), "", "missing 2", nil},
		"unknown fields, empty":       {routed(t, "other", `a "x":{"y":[],"z":null},"criteria":[{"entityId":"e","x":""}]`), routed(t, "BEST"), "POST", "", nil},
		"unknown fields, accepted":    {routed(t, "other", `a "on":false,"criteria":[{"x":1}]`), routed(t, "BEST"), "POST", "", acceptUnknown},
		"accepted, and thus overlaps": {routed(t, "other", `a "criteria":[{"x":1},{"entityId":"a"}]`, `b "criteria":[{"entityId":"b"}]`), routed(t, "ALL?"), "", "overlap", acceptUnknown},
		"unknown event":               {routed(t, "other", `a "events":["CLICK","NEW"]`), routed(t, "BEST"), "POST", "unknown events 1", nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var options []func(*Options)
			if tc.option != nil {
				options = append(options, tc.option)
			}
			move(t, tc.from, tc.to, tc.fails, append(options, dryRun)...)
			if len(tc.to.changes) > 0 {
				t.Errorf("the dry run made %q", tc.to.changes)
			}
			for range 2 {
				move(t, tc.from, tc.to, tc.fails, options...)
				if tc.to.routingChanges() != tc.changes {
					t.Errorf("made %q, want %q", tc.to.routingChanges(), tc.changes)
				}
			}
		})
	}
}

func TestImport_listsOverlaps(t *testing.T) {
	t.Parallel()
	subs := []string{"all"}
	for i := range maxOverlaps + 1 {
		subs = append(subs, fmt.Sprintf(`s%d "resources":["%[1]d"]`, i))
	}
	for omitted := range 2 {
		subs := subs[:1+maxOverlaps+omitted]
		r := move(t, routed(t, "other", subs...), routed(t, "BEST", subs...), "").Routing
		if len(r.Overlaps) != maxOverlaps || r.Omitted != omitted || r.Overlaps[0] != (Overlap{"SMS", "", "s0", "all", "it matches by resource"}) {
			t.Errorf("%d overlaps, %d omitted, the first is %+v", len(r.Overlaps), r.Omitted, r.Overlaps[0])
		}
	}
}

func TestImport_targetDropsFields(t *testing.T) {
	t.Parallel()
	from, to := routed(t, "BEST", `a "keywords":["A"],"events":["CLICK","DELIVERY"]`), routed(t, "other")
	to.before = func(http.ResponseWriter, *http.Request) bool {
		for _, s := range to.lists[subscriptions.path+"SMS"] {
			s["keywords"], s["events"] = nil, []any{"CLICK"}
		}
		return false
	}
	if r := move(t, from, to, "different 1"); !strings.HasSuffix(r.states(), "a different events,keywords") || r.Counts[3].Created != 0 {
		t.Errorf("%+v\n%s", r.Counts, r.states())
	}
}

// A list that breaks off is not a channel that the source lacks.
func TestImport_laterPageRejected(t *testing.T) {
	t.Parallel()
	from := routed(t, "other")
	for i := range model.MaxPageSize + 1 {
		from.add(t, subscriptions.path+"SMS", fmt.Sprintf(`{"subscriptionId":"s%d"}`, i))
	}
	from.before = func(w http.ResponseWriter, r *http.Request) bool {
		if r.FormValue("page") == "0" {
			return false
		}
		refuse(w, http.StatusBadRequest, "BAD_REQUEST", "Bad request")
		return true
	}
	move(t, from, routed(t, "BEST"), "page 1 of the list")
}

func TestInParts(t *testing.T) {
	t.Parallel()
	for above := range 2 {
		name := strings.Repeat("x", maxTypesSize+above-2*len(`{"name":""}`))
		if parts := batchEventTypes([]model.EventType{{Name: name}, {}}); len(parts) != 1+above {
			t.Errorf("%d above the limit: %d parts", above, len(parts))
		}
	}
}

func TestSome(t *testing.T) {
	t.Parallel()
	if names := make([]string, maxNamed+1); strings.Contains(joinNames(names[1:]), "more") || !strings.HasSuffix(joinNames(names), " and 1 more") {
		t.Errorf("%q, %q", joinNames(names[1:]), joinNames(names))
	}
}
