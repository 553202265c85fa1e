package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/bench"
)

// TestBench: every delivery of three nodes is counted, and
// nothing is left behind.
//
//test:long
func TestBench(t *testing.T) {
	t.Parallel()
	const key = "bench-test-key-0123456"
	_, urls := startThree(t, key)
	dir := t.TempDir()
	p := start(t, dir, []string{"BELFRY_API_KEY=" + key}, "bench", "--url", urls[1], "--spread", "--pull", "--output=json", "--rounds=1", "--duration=300ms",
		"--rate=200", "--batch=2", "--bucket=10", "--accounts=2", "--destinations=4", "--fan-out=2", "--subscriptions=3", "--hanging=2", "--pending=5", "--event-ids")
	var r bench.Report
	if p.exit(t) != 0 || json.Unmarshal([]byte(p.out.String()), &r) != nil {
		t.Fatal(p.out)
	}
	for _, res := range []*bench.Result{r.Belfry, r.Pull} {
		if res.Accepted == 0 || res.Delivered != 2*res.Accepted || res.AllocationsPerEvent == 0 || r.PullRatio == 0 {
			t.Error(p.out)
		}
	}
	c, err := client.New(client.Options{BaseURLs: urls, Key: client.Secret(key), Retry: client.Retry{Attempts: 5}})
	if err != nil {
		t.Fatal(err)
	}
	accounts, err := c.Accounts(t.Context(), client.Read{})
	if files, _ := os.ReadDir(dir); err != nil || len(accounts.Results) != 1 || len(files) != 0 {
		t.Errorf("left behind: %v, %v, %v", accounts.Results, files, err)
	}
}

// TestBench_fleet: the nodes trust the hosts through the profiles, and all that is for healthy
// hosts arrives.
//
//test:long
func TestBench_fleet(t *testing.T) {
	t.Parallel()
	const key = "bench-test-key-0123456"
	_, urls := startThree(t, key)
	env := []string{"BELFRY_API_KEY=" + key}
	p := start(t, t.TempDir(), env, "bench", "--url", urls[0], "--output=json", "--rounds=1", "--duration=300ms",
		"--hosts=10", "--rate=200", "--http=1.1,2", "--answer=5ms", "--failing-share=20", "--hanging-share=15", "--skew=0.5")
	var r bench.Report
	if p.exit(t) != 0 || json.Unmarshal([]byte(p.out.String()), &r) != nil {
		t.Fatal(p.out)
	}
	if res := r.Belfry; res.Delivered == 0 || res.Delivered >= res.Accepted || res.Lost != 0 || !r.Load.EventIDs || r.Load.Batch != 10 || r.Load.Window != 0 {
		t.Error(p.out)
	}
	if p := start(t, t.TempDir(), env, "bench", "--url", urls[0], "--skew=1"); p.exit(t) != 2 || !strings.Contains(p.out.String(), "--skew requires --hosts") {
		t.Error(p.out)
	}
}
