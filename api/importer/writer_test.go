package importer

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"example.com/belfry/api/configfile"
)

// profileSource is a server of the contract with the profiles p0 to p(n-1), and then those with the IDs in more.
func profileSource(tb testing.TB, n int, more ...string) *contractServer {
	tb.Helper()
	s := newContractServer(tb, fromTestKey)
	s.channels("SMS")
	for i := range n {
		s.add(tb, profiles.path, fmt.Sprintf(`{"profileId":"p%d"}`, i))
	}
	for _, id := range more {
		s.add(tb, profiles.path, `{"profileId":"`+id+`"}`)
	}
	return s
}

func TestImport_writesPages(t *testing.T) {
	t.Parallel()
	for n, want := range map[int][]int{configfile.MaxBatch: {configfile.MaxBatch}, configfile.MaxBatch + 2: {configfile.MaxBatch, 2}} {
		from, to := profileSource(t, n), belfryServer(t, toTestKey)
		move(t, from, to, "")
		if !slices.Equal(to.pages, want) || fmt.Sprint(to.lists[profiles.path]) != fmt.Sprint(from.lists[profiles.path]) {
			t.Errorf("%d profiles in the pages %v, or in another order", n, to.pages)
		}
	}
}

// A response names fewer objects than are invalid here. The others of the page still take one commit.
func TestImport_invalidInPage(t *testing.T) {
	t.Parallel()
	const invalid = 40
	var ids []string
	for i := range invalid {
		ids = append(ids, fmt.Sprint("invalid", i), fmt.Sprint("good", i))
	}
	from, to := profileSource(t, 0, ids...), belfryServer(t, toTestKey)
	for _, options := range [][]func(*Options){{dryRun}, nil} {
		for i, it := range move(t, from, to, fmt.Sprint("objects missing ", invalid), options...).Objects {
			want := Object{Kind: profiles.name, ID: ids[i], State: StateCreated}
			if i%2 == 0 {
				want.State, want.Reason = StateRefused, "400: name is wrong in "+ids[i]
			}
			if fmt.Sprint(it) != fmt.Sprint(want) {
				t.Errorf("got %+v, want %+v", it, want)
			}
		}
	}
	if !slices.Equal(to.pages, []int{invalid}) {
		t.Errorf("the pages are %v", to.pages)
	}
}

// A page that is rejected as a whole, here by a proxy, is halved until it passes.
func TestImport_halvesPage(t *testing.T) {
	t.Parallel()
	from, to := profileSource(t, 8), belfryServer(t, toTestKey)
	to.before = func(w http.ResponseWriter, r *http.Request) bool {
		if r.ContentLength < int64(len(`{"profileId":"p0"},`)*4) {
			return false
		}
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		return true
	}
	move(t, from, to, "")
	if !slices.Equal(to.pages, []int{2, 2, 2, 2}) {
		t.Errorf("the pages are %v", to.pages)
	}
}

// A page does not replace an object that somebody has created since the list was read.
func TestImport_createdMeanwhile(t *testing.T) {
	t.Parallel()
	from, to := profileSource(t, 4), belfryServer(t, toTestKey)
	theirs := map[string]any{"profileId": "p3", "rateLimit": 1}
	to.before = func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && len(to.lists[profiles.path]) == 0 {
			to.lists[profiles.path] = []map[string]any{theirs}
		}
		if r.Method != http.MethodPost || len(to.lists[profiles.path]) < 4 {
			return false
		}
		refuse(w, http.StatusBadRequest, "BAD_REQUEST", "it exists")
		return true
	}
	r := move(t, from, to, "objects missing 1")
	if r.states() != "profile p0 created\nprofile p1 created\nprofile p2 created\nprofile p3 refused" || len(to.changes) != 3 {
		t.Errorf("%q\n%s", to.changes, r.states())
	}
}

// The oldest objects fill the quota, and an invalid one takes none of it.
func TestImport_fillsQuota(t *testing.T) {
	t.Parallel()
	from, to := profileSource(t, 2, "invalid", "a", "b", "c"), belfryServer(t, toTestKey)
	to.before = func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/accounts/1/accounts/acme/quotas" {
			return false
		}
		fmt.Fprint(w, `{"profiles":{"limit":5,"used":1}}`)
		return true
	}
	const want = "profile p0 created\nprofile p1 created\nprofile invalid refused\nprofile a created\nprofile b created\nprofile c refused"
	if got := move(t, from, to, "objects missing 2").states(); got != want || len(to.changes) != 4 {
		t.Errorf("%q\n%s", to.changes, got)
	}
}
