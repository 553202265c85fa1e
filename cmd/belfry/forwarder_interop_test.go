//go:build interop

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

func syslogNG(t *testing.T) (program string) {
	t.Helper()
	out, err := exec.Command("../../.ci/interop", "syslog-ng").Output()
	if err != nil {
		t.Skipf("syslog-ng cannot be had: %v", err)
	}
	return strings.TrimSpace(string(out))
}

// forwarderRecipe writes a file of events, and returns the recipe of docs/guides/events.md with that file and a URL.
func forwarderRecipe(t *testing.T, url string, lines []string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/events.ndjson", []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	blocks := pageCommands(t, "guides/events.md")
	recipe := blocks[slices.IndexFunc(blocks, func(b string) bool { return strings.Contains(b, "destination belfry") })]
	return strings.NewReplacer("/var/log/shop", dir, "https://belfry.example.com", url).Replace(strings.TrimPrefix(recipe, "text\n"))
}

// forwarderCommand runs a recipe as Debian's service does: included by the main file, with the key in the environment.
func forwarderCommand(t *testing.T, program, key, recipe string) *exec.Cmd {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"belfry.conf": recipe, "syslog-ng.conf": fmt.Sprintf("@version: 3.38\n@include %q\n", dir+"/belfry.conf")} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	modules, _ := filepath.Glob(filepath.Join(filepath.Dir(program), "usr/lib/syslog-ng/[0-9]*"))
	cmd := exec.Command(program, "--foreground", "--stderr", "--no-caps", "--module-path", strings.Join(modules, ":"), "--cfgfile", dir+"/syslog-ng.conf",
		"--persist-file", dir+"/persist", "--pidfile", dir+"/pid", "--control", dir+"/ctl")
	cmd.Env = append(os.Environ(), "BELFRY_API_KEY="+key, "no_proxy=*")
	return cmd
}

// The recipe keeps a batch through more refusals than syslog-ng would retry, whatever their status.
// Each status has a copy of the recipe under its own names, so that all wait at the same time.
func TestInterop_forwarderStatuses(t *testing.T) {
	t.Parallel()
	const refusals, perProcess = 4, 50
	program := syslogNG(t)
	statuses := []int{http.StatusOK, http.StatusNoContent}
	for status := 300; status < 600; status++ {
		statuses = append(statuses, status)
	}
	var mu sync.Mutex
	posts, accepted := map[int]int{}, make(chan int, len(statuses))
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var status int
		if _, err := fmt.Fscan(r.Body, &status); err != nil {
			t.Errorf("the body is not the file's line: %v", err)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if posts[status]++; posts[status] <= refusals {
			w.Header().Set("Location", "/sign-in")
			w.WriteHeader(status)
			return
		}
		w.WriteHeader(http.StatusAccepted)
		accepted <- status
	}))
	t.Cleanup(balancer.Close)
	names := regexp.MustCompile(`(source|destination)[ (](events|belfry)`)
	for some := range slices.Chunk(statuses, perProcess) {
		var recipes strings.Builder
		for _, status := range some {
			recipe := forwarderRecipe(t, fmt.Sprint(balancer.URL, "/", status), []string{fmt.Sprint(status)})
			recipes.WriteString(names.ReplaceAllString(recipe, fmt.Sprint("${0}", status)))
		}
		begin(t, forwarderCommand(t, program, "key", recipes.String()))
	}
	for late := time.After(time.Minute); len(statuses) > 0; {
		select {
		case status := <-accepted:
			statuses = slices.DeleteFunc(statuses, func(s int) bool { return s == status })
		case <-late:
			t.Fatalf("the batch was given up after %v", statuses)
		}
	}
}

// A backlog of the largest events passes a balancer that takes 1 MiB, where 413 would stop it for good.
func TestInterop_forwarderBatchSize(t *testing.T) {
	t.Parallel()
	lines := slices.Repeat([]string{strings.Repeat("x", event.DefaultMaxEventBytes-1)}, 20)
	bodies := make(chan string, len(lines))
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.WriteHeader(http.StatusAccepted)
		bodies <- string(body)
	}))
	t.Cleanup(balancer.Close)
	forwarder := begin(t, forwarderCommand(t, syslogNG(t), "key", forwarderRecipe(t, balancer.URL, lines)))
	for left := len(lines); left > 0; {
		select {
		case body := <-bodies:
			left -= strings.Count(body, lines[0])
			if len(body) > 1<<20 {
				t.Errorf("a request has %d bytes", len(body))
			}
		case <-time.After(time.Minute):
			t.Fatalf("%d lines are missing\n%s", left, forwarder.out)
		}
	}
}

// TestInterop_forwarder runs the recipe of docs/guides/events.md with syslog-ng. Every batch has events of a
// disabled account and broken lines, and one account exceeds its rate for longer than syslog-ng
// would retry by itself.
func TestInterop_forwarder(t *testing.T) {
	t.Parallel()
	program := syslogNG(t)
	const key, rounds = "forwarder-test-key-0123", 140
	dir, base := t.TempDir(), freeBase(t, 1)
	api := fmt.Sprintf("127.0.0.1:%d", base)
	node := start(t, dir, []string{"BELFRY_ADMIN_KEY=" + key}, "serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", api,
		"--peer-addr", fmt.Sprintf("127.0.0.1:%d", base+100), "--bootstrap", "--dev", "--account-event-rate", "30")
	node.waitFor(t, "is serving")
	c, err := client.New(client.Options{BaseURLs: []string{"http://" + api}, Key: client.Secret(key)})
	if err != nil {
		t.Fatal(err)
	}
	hook := dispatchtest.New(t, dispatchtest.Options{})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, account := range []string{"busy", "quiet", "left"} {
		must(c.Do(t.Context(), "POST", "/accounts/1/accounts", map[string]string{"accountId": account}, nil))
		_, err := c.AsAccount(account).CreateSubscription(t.Context(), "SMS", client.Subscription{
			SubscriptionID: "s", Events: []client.EventName{}, Profile: client.Profile{ProfileID: "p", Webhook: &client.Webhook{NotifyURL: hook.URL + "/" + account}},
		})
		must(err)
	}
	must(c.Do(t.Context(), "PUT", "/accounts/1/accounts/left", map[string]bool{"disabled": true}, nil))
	var posting struct{ Key string }
	must(c.Do(t.Context(), "POST", "/accounts/1/accounts/default/keys", map[string]any{"name": "forwarder", "scopes": []string{"events:write", "admin:events"}}, &posting))

	var lines, want []string
	for range rounds {
		lines = append(lines, "this is \"no\" JSON \xff\x00", "")
		for _, account := range append(slices.Repeat([]string{"busy"}, 10), "left", "quiet") {
			id := fmt.Sprintf("%s-%d", account, len(lines))
			lines = append(lines, fmt.Sprintf(`{"eventId":%q,"accountId":%q,"channel":"SMS","event":"DELIVERY","payload":{"messageId":%[1]q}}`, id, account))
			if account != "left" {
				want = append(want, "/"+account+" "+id)
			}
		}
	}
	forwarder := begin(t, forwarderCommand(t, program, posting.Key, forwarderRecipe(t, "http://"+api, lines)))

	var got []string
	messageID := regexp.MustCompile(`"messageId":"([^"]+)"`)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	seen := 0
	hook.Until(ctx, func() bool {
		all := hook.Arrivals()
		for _, a := range all[seen:] {
			for _, m := range messageID.FindAllSubmatch(a.Body, -1) {
				got = append(got, a.Path+" "+string(m[1]))
			}
		}
		seen = len(all)
		return len(got) >= len(want)
	})
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Fatalf("%d events arrived, want each of %d once\n%s\n%s", len(got), len(want), forwarder.out, node.out)
	}
	node.waitFor(t, "exceeded its rate limit")
	t.Logf("syslog-ng was refused %d times", strings.Count(forwarder.out.String(), "status_code='429'"))

	// Each counts once, however often its batch was repeated.
	h, err := c.EventHealth(t.Context(), client.HealthFilter{AllAccounts: true})
	must(err)
	got = nil
	for _, r := range h.Rejections {
		got = append(got, fmt.Sprint(r.Account, " ", r.Events, " ", r.Field))
	}
	if want := []string{fmt.Sprint("default ", rounds, " "), fmt.Sprint("left ", rounds, " /accountId")}; !slices.Equal(got, want) {
		t.Errorf("health has %q, want %q", got, want)
	}
	if h, err := c.AsAccount("quiet").EventHealth(t.Context(), client.HealthFilter{}); err != nil || len(h.Rejections) > 0 {
		t.Errorf("another account is shown %+v, %v", h.Rejections, err)
	}
	metrics, err := c.Metrics(t.Context())
	if line := fmt.Sprintf("belfry_publish_events_total{outcome=\"rejected\"} %d\n", 2*rounds); err != nil || !strings.Contains(string(metrics), line) {
		t.Errorf("the metrics lack %s: %v", line, err)
	}
}
