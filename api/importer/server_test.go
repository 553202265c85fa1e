package importer

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/time/rate"
)

// reader reads from s; it notes its waits and does not wait.
func reader(tb testing.TB, s *contractServer) (r *server, waits *[]time.Duration) {
	tb.Helper()
	waits = &[]time.Duration{}
	return &server{c: s.client(tb), limiter: rate.NewLimiter(rate.Inf, 1), maxObjects: 400, sleep: func(_ context.Context, d time.Duration) error {
		*waits = append(*waits, d)
		return nil
	}}, waits
}

func withProfiles(tb testing.TB, n int) *contractServer {
	tb.Helper()
	s := newContractServer(tb, fromTestKey)
	for i := range n {
		s.add(tb, profiles.path, fmt.Sprintf(`{"profileId":"p%d"}`, i))
	}
	return s
}

// What exists all the time comes once, whatever is created or deleted between two pages.
func TestServer_changingList(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(s *contractServer, request int){
		"created": func(s *contractServer, n int) { s.add(t, profiles.path, fmt.Sprintf(`{"profileId":"new%d"}`, n)) },
		"deleted": func(s *contractServer, n int) {
			if n == 1 || n == 4 {
				s.lists[profiles.path] = s.lists[profiles.path][1:]
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, n := withProfiles(t, 350), 0
			s.before = func(http.ResponseWriter, *http.Request) bool {
				if n++; n > 1 {
					change(s, n-1)
				}
				return false
			}
			r, _ := reader(t, s)
			list, err := r.all(t.Context(), profiles.path, profiles.id)
			if err != nil {
				t.Fatal(err)
			}
			seen := map[any]int{}
			for _, it := range list {
				seen[it["profileId"]]++
			}
			for i := range 340 {
				if id := fmt.Sprintf("p%d", i); seen[id] != 1 {
					t.Errorf("%s came %d times", id, seen[id])
				}
			}
		})
	}
	s := withProfiles(t, 399)
	s.before = func(http.ResponseWriter, *http.Request) bool {
		s.lists[profiles.path] = s.lists[profiles.path][1:]
		return false
	}
	r, _ := reader(t, s)
	if _, err := r.all(t.Context(), profiles.path, profiles.id); err == nil || !strings.Contains(err.Error(), "run the command again later") {
		t.Errorf("a list that always shrinks: %v", err)
	}
}

func TestServer_limits(t *testing.T) {
	t.Parallel()
	for n, ok := range map[int]bool{400: true, 401: false} {
		r, _ := reader(t, withProfiles(t, n))
		if list, err := r.all(t.Context(), profiles.path, profiles.id); ok != (err == nil) || ok && len(list) != n {
			t.Errorf("%d objects: %d, %v", n, len(list), err)
		}
	}
}

// A server that has enough is left alone for as long as it asks for.
func TestServer_waits(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		status  int
		after   string
		times   int // that it refuses, from the second request on
		want    []time.Duration
		message string
	}{
		"Retry-After":       {http.StatusTooManyRequests, "7", 2, []time.Duration{7 * time.Second, 7 * time.Second}, ""},
		"no Retry-After":    {http.StatusTooManyRequests, "", 3, []time.Duration{time.Second, 2 * time.Second, 4 * time.Second}, ""},
		"longest":           {http.StatusTooManyRequests, "900", 1, []time.Duration{15 * time.Minute}, ""},
		"longer":            {http.StatusTooManyRequests, "901", 1, nil, "run the command again then"},
		"an internal error": {http.StatusInternalServerError, "", 1, []time.Duration{time.Second}, ""},
		"for good":          {http.StatusTooManyRequests, "1", 99, slices.Repeat([]time.Duration{time.Second}, maxReadTries-1), "Too many requests"},
		"forbidden":         {http.StatusForbidden, "1", 99, nil, "Too many requests"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, n := withProfiles(t, 150), 0
			s.before = func(w http.ResponseWriter, _ *http.Request) bool {
				if n++; n == 1 || n > 1+tt.times {
					return false
				}
				if tt.after != "" {
					w.Header().Set("Retry-After", tt.after)
				}
				refuse(w, tt.status, "TOO_MANY_REQUESTS", "Too many requests")
				return true
			}
			r, waits := reader(t, s)
			_, err := r.all(t.Context(), profiles.path, profiles.id)
			if !slices.Equal(*waits, tt.want) || (err == nil) != (tt.message == "") || err != nil && !strings.Contains(err.Error(), tt.message) {
				t.Errorf("waited %v, %v", *waits, err)
			}
		})
	}
	s := withProfiles(t, 1)
	r, waits := reader(t, s)
	s.Close()
	if _, err := r.all(t.Context(), profiles.path, profiles.id); err == nil || len(*waits) > 0 {
		t.Errorf("a server that never answered: waited %v, %v", *waits, err)
	}
}
