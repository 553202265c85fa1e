package main

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// tokenCluster is a cluster whose nodes enter by tokens, as docs/operations/deployment.md shows.
type tokenCluster struct {
	dir  string
	base int
	env  []string // of all commands, with the admin key
}

func (c *tokenCluster) api(i int) string  { return "127.0.0.1:" + strconv.Itoa(c.base+i-1) }
func (c *tokenCluster) peer(i int) string { return "127.0.0.1:" + strconv.Itoa(c.base+i+99) }

// serve starts node i with its usual flags and more.
func (c *tokenCluster) serve(t *testing.T, i int, more ...string) running {
	t.Helper()
	id := "n" + strconv.Itoa(i)
	return start(t, c.dir, append(c.env, "BELFRY_EGRESS_ALLOW=127.0.0.0/8", "BELFRY_SHUTDOWN_DELAY=0s"), append([]string{"serve", "--node-id", id, "--data-dir", id, "--api-addr", c.api(i), "--peer-addr", c.peer(i)}, more...)...)
}

// first starts the first node and notes the key that it writes.
func (c *tokenCluster) first(t *testing.T, more ...string) running {
	t.Helper()
	n := c.serve(t, 1, append([]string{"--bootstrap", "--auto-tls"}, more...)...)
	n.waitFor(t, "Keep a copy separate from the backups")
	key, err := os.ReadFile(filepath.Join(c.dir, "n1", "admin.key"))
	if err != nil {
		t.Fatal(err)
	}
	c.env = append(c.env, "BELFRY_API_KEY="+strings.TrimSpace(string(key)))
	return n
}

// command runs a command to its end and returns its standard output.
func (c *tokenCluster) command(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, args...)
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), c.env...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("belfry %s: %v\n%s%s", strings.Join(args, " "), err, out, stderr.String())
	}
	return strings.TrimSpace(string(out))
}

// client talks to node i.
func (c *tokenCluster) client(t *testing.T, i int) *client.Client {
	t.Helper()
	cl, err := client.New(client.Options{BaseURLs: []string{"http://" + c.api(i)}, Key: model.NewSecret(strings.TrimPrefix(c.env[len(c.env)-1], "BELFRY_API_KEY="))})
	if err != nil {
		t.Fatal(err)
	}
	return cl
}

// eventually asks until ok: there is nothing to wait for.
func eventually(tb testing.TB, what string, ok func(context.Context) bool) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), time.Minute)
	defer cancel()
	for !ok(ctx) {
		if ctx.Err() != nil {
			tb.Fatalf("not within a minute: %s", what)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// voters waits until a node sees so many live voters.
func (c *tokenCluster) voters(t *testing.T, of, n int) {
	t.Helper()
	waitForVoters(t, c.client(t, of), n)
}

// waitForVoters returns when a node sees so many live voters: one that serves may
// still have to catch up before it votes.
func waitForVoters(tb testing.TB, c *client.Client, n int) {
	tb.Helper()
	eventually(tb, strconv.Itoa(n)+" live voters", func(ctx context.Context) bool {
		nodes, _ := c.Nodes(ctx) // none then
		live := 0
		for _, x := range nodes {
			if x.Live && x.Voter {
				live++
			}
		}
		return live == n
	})
}

// send posts an event through node i and waits for its webhook.
func (c *tokenCluster) send(t *testing.T, i int, hook *dispatchtest.Receiver, id string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "event.json")
	if err := os.WriteFile(file, []byte(`{"eventId":"`+id+`","channel":"SMS","event":"DELIVERY","payload":{"id":"`+id+`"}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	cl := c.client(t, i)
	eventually(t, "the node is ready", func(ctx context.Context) bool {
		r, err := cl.Ready(ctx)
		return err == nil && r.Status == "ok"
	})
	c.command(t, "send", "--url", "http://"+c.api(i), "--file", file)
	if got := hook.Next(t); !strings.Contains(string(got.Body), id) {
		t.Errorf("the webhook got %s, want %s", got.Body, id)
	}
}

func (c *tokenCluster) subscribe(t *testing.T, hook *dispatchtest.Receiver) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+c.api(1)+"/subscriptions/1/subscription/SMS",
		strings.NewReader(`{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p","webhook":{"notifyUrl":"`+hook.URL+`"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "App "+strings.TrimPrefix(c.env[len(c.env)-1], "BELFRY_API_KEY="))
	req.Header.Set("Content-Type", "application/json")
	resp, err := (&http.Client{}).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusCreated {
		t.Fatalf("subscribe: %s", resp.Status)
	}
}

// Three nodes with TLS in five commands; the first one is lost, makes no second
// cluster, and comes back by a token.
//
//test:long
func TestCluster_byTokens(t *testing.T) {
	t.Parallel()
	hook := dispatchtest.New(t, dispatchtest.Options{})
	c := &tokenCluster{dir: t.TempDir(), base: freeBase(t, 4)}
	n1 := c.first(t)
	token2 := c.command(t, "cluster", "token", "--url", "http://"+c.api(1))
	n2 := c.serve(t, 2, "--join-token", token2)
	token3 := c.command(t, "cluster", "token", "--url", "http://"+c.api(1))
	n3 := c.serve(t, 3, "--join-token", token3)
	c.voters(t, 1, 3)
	c.subscribe(t, hook)
	c.send(t, 3, hook, "e-1")

	again := c.serve(t, 4, "--join-token", token2)
	if code := again.exit(t); code != 1 || !strings.Contains(again.out.String(), "the join token was already used by node n2") {
		t.Errorf("a token that was used: exit %d\n%s", code, again.out)
	}
	n2.Signal(syscall.SIGTERM)
	if code := n2.exit(t); code != 0 {
		t.Fatalf("n2: exit %d\n%s", code, n2.out)
	}
	n2 = c.serve(t, 2) // no word of tokens or certificates
	c.voters(t, 2, 3)
	n3.Kill()
	c.serve(t, 3, "--join-token", token3).waitFor(t, "is serving") // it may stay in a unit file
	c.voters(t, 2, 3)

	n1.Kill()
	if err := os.RemoveAll(filepath.Join(c.dir, "n1")); err != nil {
		t.Fatal(err)
	}
	n1 = c.serve(t, 1, "--bootstrap", "--auto-tls")
	if code := n1.exit(t); code != 1 || !strings.Contains(n1.out.String(), "start this one with --join-token") {
		t.Errorf("a first node without its disk: exit %d\n%s", code, n1.out)
	}
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("\""+c.command(t, "cluster", "token", "--url", "http://"+c.api(2))+"\"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.serve(t, 1, "--bootstrap", "--auto-tls", "--join-token", "@"+file)
	c.voters(t, 1, 3)
	c.send(t, 1, hook, "e-2")
	for _, n := range []int{1, 2, 3} {
		for _, secret := range []string{"tls/node.pem", "master.keys"} {
			if st, err := os.Stat(filepath.Join(c.dir, "n"+strconv.Itoa(n), secret)); err != nil || st.Mode().Perm() != 0o600 {
				t.Errorf("n%d: %s: %v, %v", n, secret, st, err)
			}
		}
	}
	if out := n1.out.String() + n2.out.String(); strings.Contains(out, token2) || strings.Contains(out, token3) {
		t.Error("a token is in the log")
	}
}

// A backup brings the authority along: further nodes enter the restored cluster by its
// tokens, and clients go on trusting it.
//
//test:long
func TestCluster_restoredWithItsAuthority(t *testing.T) {
	t.Parallel()
	c := &tokenCluster{dir: t.TempDir(), base: freeBase(t, 2)}
	n1 := c.first(t, "--api-tls", "auto")
	ca := filepath.Join(c.dir, "n1/tls/ca.pem")
	trusting := func(args ...string) []string { return append(args, "--url", "https://"+c.api(1), "--ca", ca) }
	pem := c.command(t, trusting("cluster", "ca")...)
	if err := os.WriteFile(filepath.Join(c.dir, "ca.pem"), []byte(pem), 0o600); err != nil {
		t.Fatal(err)
	}
	ca = filepath.Join(c.dir, "ca.pem")
	c.command(t, trusting("backup", "save", "--out", "b")...)
	n1.Signal(syscall.SIGTERM)
	if code := n1.exit(t); code != 0 {
		t.Fatalf("exit %d\n%s", code, n1.out)
	}
	if err := os.Rename(filepath.Join(c.dir, "n1/master.keys"), filepath.Join(c.dir, "keys")); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(c.dir, "n1")); err != nil {
		t.Fatal(err)
	}
	c.command(t, "backup", "restore", "--file", "b", "--node-id", "n1", "--data-dir", "n1", "--peer-addr", c.peer(1), "--master-key-file", "keys")
	n1 = c.serve(t, 1, "--bootstrap", "--auto-tls", "--api-tls", "auto", "--master-key-file", "keys")
	n1.waitFor(t, "is serving")
	token := c.command(t, trusting("cluster", "token")...)
	c.serve(t, 2, "--join-token", token)
	c.voters(t, 2, 2)
	if got := c.command(t, trusting("cluster", "ca")...); got != pem {
		t.Errorf("the restored cluster has another authority:\n%s\nbefore\n%s", got, pem)
	}
}
