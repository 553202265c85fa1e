//go:build interop

package webhook_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

const (
	burst   = 5000 // events
	workers = 100  // requests at a time
)

// all sends events, some at a time, and fails for each attempt that fails.
func all(t *testing.T, s *webhook.Sender, d *webhook.Destination, id string, events, workers int) {
	t.Helper()
	var wait sync.WaitGroup
	for w := range workers {
		wait.Go(func() {
			for i := w; i < events; i += workers {
				if res := send(t, s, d, id+"-"+strconv.Itoa(i)); res.Class != webhook.ClassOK {
					t.Errorf("event %d: %+v", i, res)
				}
			}
		})
	}
	wait.Wait()
}

// nginx ends a connection after 1,000 requests, and closes idle ones when the burst has
// used up its worker_connections.
func TestInterop_nginxBurst(t *testing.T) {
	t.Parallel()
	n := startNginx(t)
	for _, server := range []string{"http1", "http2"} {
		all(t, n.sender(t), n.destination(server, &n.good), "burst-"+server, burst, workers)
		b, err := os.ReadFile(filepath.Join(n.dir, "access.log"))
		if err != nil {
			t.Fatal(err)
		}
		seen, connections := map[string]int{}, map[string]bool{}
		for line := range bytes.Lines(b) {
			var a access
			if json.Unmarshal(line, &a) == nil && strings.HasPrefix(a.ID, "burst-"+server) {
				seen[a.ID]++
				connections[a.Connection] = true
			}
		}
		twice := 0
		for _, times := range seen {
			twice += times - 1
		}
		t.Logf("%s: %d events over %d connections, %d of them twice", server, len(seen), len(connections), twice)
		if len(seen) < burst-workers || twice > 0 { // the last ones may not be noted yet
			t.Errorf("%s: %d events arrived, want %d; %d of them twice", server, len(seen), burst, twice)
		}
	}
}

// Servers close connections that wait: Node.js after five seconds by default, and
// says so; uvicorn after five, and does not; Python's own after each answer.
func TestInterop_servers(t *testing.T) {
	t.Parallel()
	servers := newAuthority(t, nil, "servers")
	cert := servers.server(t)
	file := filepath.Join(t.TempDir(), "server.pem")
	writePEM(t, file, cert.Certificate, cert.PrivateKey)
	const dir = "testdata/interop"
	for _, tt := range []struct {
		name, program string
		args          func(program, port string) []string
		workers       int
		tls           bool
		pause         time.Duration // between the requests of a worker
	}{
		{"Node.js", "node", func(p, port string) []string { return []string{p, dir + "/hooks.mjs", port} }, workers, false, 5 * time.Second},
		{"Node.js with HTTP/2, one request at a time", "node", func(p, port string) []string { return []string{p, dir + "/hooks.mjs", port, file} }, workers, true, 0},
		{"Python", "python3", func(p, port string) []string { return []string{p, dir + "/hooks.py", port} }, model.DefaultWindowSize, false, 0},
		{"uvicorn", "uvicorn", func(p, port string) []string {
			return []string{"env", "PYTHONPATH=" + p, "python3", "-m", "uvicorn", "--app-dir", dir, "--port", port, "hooks:app"}
		}, workers, false, 5 * time.Second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			port := strconv.Itoa(dispatchtest.ReservePort(t))
			address := "127.0.0.1:" + port
			args := tt.args(need(t, tt.program), port)
			alive := start(t, args[0], args[1:]...)
			poll(alive, t, tt.name+" is ready", func() bool { return listens(t, address) })
			s := newSender(t, func(o *webhook.SenderOptions) { o.RootCAs = servers.pool() })
			url := "http://" + address
			if tt.tls {
				url = "https://" + address
			}
			events := burst
			if tt.tls {
				events = 500 // nearly each opens connections
			}
			d := newDestination(url)
			waves := 1
			if tt.program == "python3" {
				// Its accept queue of five overflows, and TCP tries a dropped connection ever more rarely.
				// One long burst can keep that out until its timeout; the end of a wave lets it in.
				waves = 10
			}
			for wave := range waves {
				all(t, s, d, fmt.Sprint("burst", wave), events/waves, tt.workers)
			}
			if tt.pause > 0 { // around the moment when connections are closed
				var wait sync.WaitGroup
				for w := range workers {
					wait.Go(func() {
						for i := range 2 {
							time.Sleep(tt.pause + time.Duration(w-workers/2)*time.Millisecond/2)
							wantOK(t, send(t, s, d, fmt.Sprintf("late-%d-%d", w, i)))
						}
					})
				}
				wait.Wait()
				events += 2 * workers
			}
			seen, dropped := counts(t, servers, url), map[string]int{}
			if tt.tls {
				// Offered more streams than it allows, Node.js now and then ends a connection with a
				// request unanswered. That is the one repetition of INV webhook-safe-repeat.
				dropped = counts(t, servers, url+"/dropped")
			}
			t.Logf("%d events arrived, %d of them again after a dropped connection", len(seen), len(dropped))
			if len(seen) != events {
				t.Errorf("%d events arrived, want %d", len(seen), events)
			}
			for id, n := range seen {
				if n != 1+dropped[id] {
					t.Errorf("%s arrived %d times, and the receiver dropped %d of its connections", id, n, dropped[id])
				}
			}
		})
	}
}

// counts asks a receiver for a number for each webhook-id.
func counts(t *testing.T, servers *authority, url string) (byID map[string]int) {
	t.Helper()
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: servers.pool()}, DisableKeepAlives: true}}
	resp, err := client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if b, err := io.ReadAll(resp.Body); err != nil || json.Unmarshal(b, &byID) != nil {
		t.Fatalf("%s, %v", b, err)
	}
	return byID
}
