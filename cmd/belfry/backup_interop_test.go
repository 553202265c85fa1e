//go:build interop

package main

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/dispatchtest"
)

// backupBucket starts a MinIO and returns the variables that lead to it, and to nothing of AWS.
func backupBucket(t *testing.T) []string {
	t.Helper()
	out, err := exec.Command("../../.ci/interop", "archive").Output()
	if err != nil {
		t.Skipf("MinIO cannot be had: %v", err)
	}
	s := &s3Server{t: t, programs: strings.TrimSpace(string(out)), dir: t.TempDir(), address: fmt.Sprintf("127.0.0.1:%d", freeBase(t, 1))}
	s.start()
	return []string{
		"AWS_ENDPOINT_URL_S3=http://" + s.address, "AWS_ACCESS_KEY_ID=" + s3User, "AWS_SECRET_ACCESS_KEY=" + s3Secret, "AWS_SESSION_TOKEN=", "AWS_EC2_METADATA_DISABLED=true",
		"AWS_PROFILE=", "AWS_REGION=eu-west-1", "AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull,
	}
}

// TestInterop_backupRestore saves to MinIO by hand and by schedule, and restores each backup from there.
func TestInterop_backupRestore(t *testing.T) {
	t.Parallel()
	dir, base := t.TempDir(), freeBase(t, 1)
	api, peer := fmt.Sprintf("127.0.0.1:%d", base), fmt.Sprintf("127.0.0.1:%d", base+100)
	url := "http://" + api
	env := append(backupBucket(t), "BELFRY_API_KEY="+alertsKey, "BELFRY_URL="+url)
	belfry := func(code int, want string, args ...string) {
		t.Helper()
		p := start(t, dir, env, args...)
		if got := p.exit(t); got != code {
			t.Fatalf("%v: exit code %d\n%s", args, got, p.out)
		}
		p.waitFor(t, want)
	}
	serve := func(env []string, data string, more ...string) running {
		t.Helper()
		n := start(t, dir, env, append([]string{"serve", "--dev", "--bootstrap", "--node-id", "n1", "--data-dir", data, "--api-addr", api, "--peer-addr", peer, "--master-key-file", "keys"}, more...)...)
		n.waitFor(t, "is serving")
		return n
	}
	post := func(path, body string) {
		t.Helper()
		eventually(t, "an answer to "+body, func(context.Context) bool { return postJSON(t, url+path, body) != http.StatusServiceUnavailable })
	}
	belfry(0, "keys", "keys", "create", "--out", "keys")
	n := serve([]string{"BELFRY_ADMIN_KEY=" + alertsKey}, "old")
	hook := dispatchtest.New(t, dispatchtest.Options{})
	post("/subscriptions/1/subscription/SMS", fmt.Sprintf(`{"subscriptionId":"shop","events":["CLICK"],"profile":{"profileId":"shop","webhook":{"notifyUrl":"%s/in"},`+
		`"security":{"authId":"shop","type":"BASIC","credentials":{"username":"shop","password":"sealed"}}}}`, hook.URL))
	post("/subscriptions/1/subscription/SMS", `{"subscriptionId":"later","events":["DELIVERY"],"profile":{"profileId":"later","webhook":{"notifyUrl":"http://`+dispatchtest.ReserveAddress(t)+`"}}}`)
	belfry(0, "wrote s3://history/dated/belfry-", "backup", "save", "--out", "s3://history/dated/")
	post("/events/1/events", `{"eventId":"pending","channel":"SMS","event":"DELIVERY","payload":{}}`)
	belfry(0, "wrote s3://history/one.backup:", "backup", "save", "--events=false", "--out", "s3://history/one.backup")
	belfry(2, "already exists", "backup", "save", "--events", "--out", "s3://history/one.backup")
	belfry(0, "1 deliveries pending", "backup", "save", "--out", "s3://history/dated/")
	belfry(0, "s3://history/one.backup is complete", "backup", "verify", "s3://history/one.backup")
	belfry(1, "there is no backup", "backup", "verify", "s3://history/none")
	belfry(1, "NoSuchBucket", "backup", "save", "--out", "s3://missing/")
	n.Kill()
	n = serve(env, "old", "--backup-to", "s3://history/daily", "--backup-events")
	n.waitFor(t, "a scheduled backup was verified and stored")
	n.Kill()

	for from, pending := range map[string]int{"one.backup": http.StatusNotFound, "dated/": http.StatusOK, "daily": http.StatusOK} {
		data := "from-" + strings.TrimSuffix(from, "/")
		belfry(0, "start n1 with --bootstrap", "backup", "restore", "--file", "s3://history/"+from, "--node-id", "n1", "--data-dir", data, "--peer-addr", peer, "--master-key-file", "keys")
		n := serve(nil, data)
		post("/events/1/events", `{"channel":"SMS","event":"CLICK","payload":{}}`)
		if got := hook.Next(t).Header.Get("Authorization"); got != "Basic "+base64.StdEncoding.EncodeToString([]byte("shop:sealed")) {
			t.Errorf("%s: the webhook got the credentials %q", from, got)
		}
		if code, text := get(t, url+"/events/1/events/pending", alertsKey); code != pending {
			t.Errorf("%s: the pending event: %d %s", from, code, text)
		}
		n.Kill()
	}

	// A restored cluster continues the old one's backups. An empty one does not hide them.
	saveAs := func(data string) {
		t.Helper()
		n := serve(env, data, "--backup-to", "s3://history/daily")
		n.waitFor(t, "a scheduled backup was verified and stored")
		n.Kill()
	}
	saveAs("from-daily")
	belfry(0, "is complete", "backup", "verify", "s3://history/daily")
	saveAs("empty")
	belfry(1, "it has backups of 2 clusters", "backup", "restore", "--file", "s3://history/daily", "--node-id", "n1", "--data-dir", "guess", "--peer-addr", peer)
}

// TestInterop_backupSchedule: backups go on without the node that took them, and all nodes know.
func TestInterop_backupSchedule(t *testing.T) {
	t.Parallel()
	trio, err := process.Open(t.Context(), process.Options{
		Binary: binary, Dir: t.TempDir(), Nodes: 3, AdminKey: alertsKey, Direct: true, Env: backupBucket(t), Flags: []string{"--backup-to=s3://history/prod", "--backup-interval=2s", "--master-key-file=" + masterKeys(t)},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = trio.Close() })
	awaitBackup := func(nodes []*process.Node) {
		t.Helper()
		now := float64(time.Now().Unix())
		eventually(t, "a new backup that all nodes know of", func(ctx context.Context) bool {
			return !slices.ContainsFunc(nodes, func(n *process.Node) bool {
				m, _ := n.Metrics(ctx) // without an answer it is 0, and asked again
				return m.Sum("belfry_backup_last_success_timestamp_seconds") <= now
			})
		})
	}
	awaitBackup(trio.Nodes())
	trio.Nodes()[0].Kill()
	awaitBackup(trio.Nodes()[1:])
	for _, n := range trio.Nodes() {
		if strings.Contains(n.LogFrom(0), s3Secret) {
			t.Errorf("the log of %s has the secret key", n.ID())
		}
	}
}
