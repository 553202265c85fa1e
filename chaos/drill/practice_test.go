//go:build drill

package drill

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// TestDrill_practice: an operator practises a restore with the settings of production, adds a node,
// loses the first, recovers the second, and restores its backup without --drill. Nothing
// connects to the outside, and deliveries stay pending. A real restore then does connect.
func TestDrill_practice(t *testing.T) {
	s := New(t)
	var connections atomic.Int64
	outside := httptest.NewUnstartedServer(http.NotFoundHandler()) // the proxy and the bucket
	outside.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	outside.Start()
	t.Cleanup(outside.Close)

	production, hook := s.Cluster(1)[0], s.Webhook()
	s.Subscribe("reports", hook.URL())
	hook.Answer(http.StatusServiceUnavailable)
	load := s.Load("reports", production)
	s.Wait("events are pending", func() bool { return load.Accepted() > 0 })
	load.Pause()
	original, copied, folder := filepath.Join(s.Dir(), "original"), filepath.Join(s.Dir(), "copied"), filepath.Join(s.Dir(), "store")
	mustCommand(t, production, "backup", "save", "--events", "--out", original)
	production.Kill()
	hook.Answer(http.StatusOK)

	direct := []string{"--backup-to", folder, "--history-archive", "s3://store/archive"}
	proxied := []string{"--backup-to", "s3://store/backups", "--history-archive", folder, "--egress-proxy", outside.URL}
	node := func(name string, settings []string, how ...string) *Node {
		n := s.Node(name, slices.Concat(settings, how, []string{"--master-key-file", filepath.Join(production.Dir, "master.keys")})...)
		n.Env = []string{
			"AWS_ENDPOINT_URL_S3=" + outside.URL, "AWS_REGION=eu-west-1", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test-secret",
			"AWS_EC2_METADATA_DISABLED=true", "AWS_PROFILE=", "AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull,
		}
		return n
	}
	restore := func(name, file string, flags ...string) *Node {
		n := node(name, direct, "--bootstrap")
		mustCommand(t, n, append([]string{"backup", "restore", "--file", file, "--node-id", name, "--data-dir", n.Dir, "--peer-addr", n.Peer}, flags...)...)
		n.Start()
		return n
	}
	// Events that match nothing are for the archive, which a node writes at the latest when it stops.
	unmatched := func(n *Node) {
		l := s.Load("nobody", n)
		s.Wait("events are unmatched", func() bool { return l.Accepted() > 0 })
		l.Pause()
	}
	expectDrill := func(ns ...*Node) {
		t.Helper()
		s.Voters(ns...)
		s.For(3 * time.Second) // for the retries
		for _, n := range ns {
			unmatched(n)
			test, err := s.Client(n).TestProfile(t.Context(), "reports", "SMS", "DELIVERY")
			for _, text := range []string{test.Attempt.Error, n.Log(), mustCommand(t, n, "health"), mustCommand(t, n, "cluster", "nodes")} {
				if err != nil || !strings.Contains(text, "is a drill") {
					t.Errorf("%s does not say that it is a drill: %v, %s", n.Name, err, text)
				}
			}
			r, err := s.Client(n).Event(t.Context(), load.accepted[0])
			if err != nil || len(r.Deliveries) != 1 || !r.Deliveries[0].EndedAt.IsZero() || len(r.Deliveries[0].Attempts) > 0 {
				t.Errorf("%s has %+v, %v", n.Name, r, err)
			}
		}
	}

	first := restore("d1", original, "--drill")
	second := node("d2", proxied, "--join", first.Peer)
	second.Start()
	expectDrill(first, second)
	s.Equal(first, second)
	second.Stop()
	first.Stop()
	recoverNode(t, second)
	second.Start()
	expectDrill(second)
	mustCommand(t, second, "backup", "save", "--events", "--out", copied)
	second.Stop()
	third := restore("d3", copied)
	expectDrill(third)
	mustCommand(t, third, "backup", "save", "--events=false", "--out", copied+"-config")
	third.Stop()
	fourth := restore("d4", copied+"-config")
	fourth.Ready()
	if out := mustCommand(t, fourth, "health"); strings.Count(out, "is a drill") != 1 {
		t.Errorf("without events: %s", out)
	}
	fourth.Stop()
	if _, err := os.Stat(folder); err == nil || connections.Load() > 0 || len(hook.Taken()) > 0 {
		t.Fatalf("the drills made %d connections and delivered %d events; the folder: %v", connections.Load(), len(hook.Taken()), err)
	}

	unmatched(restore("r1", original))
	s.Wait("a real restore delivers, archives and backs up", func() bool {
		_, err := os.Stat(folder)
		return err == nil && connections.Load() > 0 && len(hook.Taken()) >= load.Accepted()
	})
}
