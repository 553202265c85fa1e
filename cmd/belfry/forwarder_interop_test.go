//go:build interop

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
)

// TestInterop_forwarder runs the recipe of docs/events.md with syslog-ng. Every batch has events of a
// disabled account and broken lines, and one account exceeds its rate for longer than syslog-ng
// would retry by itself.
func TestInterop_forwarder(t *testing.T) {
	t.Parallel()
	program, err := exec.Command("../../.ci/interop", "syslog-ng").Output()
	if err != nil {
		t.Skipf("syslog-ng cannot be had: %v", err)
	}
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
		lines = append(lines, "this is \"no\" JSON \xff", "")
		for _, account := range append(slices.Repeat([]string{"busy"}, 10), "left", "quiet") {
			id := fmt.Sprintf("%s-%d", account, len(lines))
			lines = append(lines, fmt.Sprintf(`{"eventId":%q,"accountId":%q,"channel":"SMS","event":"DELIVERY","payload":{"messageId":%[1]q}}`, id, account))
			if account != "left" {
				want = append(want, "/"+account+" "+id)
			}
		}
	}
	must(os.WriteFile(filepath.Join(dir, "events.ndjson"), []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	blocks := pageCommands(t, "events.md")
	recipe := blocks[slices.IndexFunc(blocks, func(b string) bool { return strings.Contains(b, "destination belfry") })]
	recipe = strings.NewReplacer("text\n", "@version: 3.38\n", "/var/log/shop", dir, "https://belfry.example.com", "http://"+api).Replace(recipe)
	must(os.WriteFile(filepath.Join(dir, "syslog-ng.conf"), []byte(recipe), 0o600))
	run := strings.TrimSpace(string(program))
	modules, _ := filepath.Glob(filepath.Join(filepath.Dir(run), "usr/lib/syslog-ng/[0-9]*"))
	cmd := exec.Command(run, "--foreground", "--stderr", "--no-caps", "--module-path", strings.Join(modules, ":"), "--cfgfile", dir+"/syslog-ng.conf",
		"--persist-file", dir+"/persist", "--pidfile", dir+"/pid", "--control", dir+"/ctl")
	cmd.Env = append(os.Environ(), "BELFRY_API_KEY="+posting.Key, "no_proxy=*")
	forwarder := begin(t, cmd)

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
	if slices.Sort(want); !slices.Equal(got, want) {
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
