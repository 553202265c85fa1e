//go:build interop

package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/dispatchtest"
)

// TestInterop_posting builds the packages of the clients, installs them outside the checkout as the
// manual says, and tries them.
func TestInterop_posting(t *testing.T) {
	t.Parallel()
	b := installClients(t)
	for name, test := range map[string]func(*testing.T, backend){
		"faults": postThroughFaults, "node": postToNode, "responses": postToStandIns, "languages": testInLanguages, "readme": postAsReadme,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, b)
		})
	}
}

// backend is a user's project, with a copy of testdata/posting and the three clients installed.
type backend struct{ dir, python string }

// packaged lists the clients that "make clients" builds.
var packaged = []string{"typescript", "python"}

func installClients(t *testing.T) backend {
	t.Helper()
	w, clone := workshop{t, t.TempDir()}, t.TempDir()
	root, err := filepath.Abs("../..")
	if err := errors.Join(err, os.CopyFS(w.dir, os.DirFS("testdata/posting"))); err != nil {
		t.Fatal(err)
	}
	modules, python := w.tool("typescript"), w.tool("pytools")+"/python"
	w.run("make", "-C", root, "clients", "DIST="+filepath.Join(clone, "dist"), "VERSION=1.2.3-dev.4.5")

	w.run(python, "-m", "venv", "venv")
	writeFile(t, filepath.Join(w.dir, "package.json"), "{}")
	install := found(t, "(?s)```sh\nmake clients.*?\n(.*?)```", readFile(t, "../../docs/guides/events.md"))
	w.run("bash", "-euc", "source venv/bin/activate; export npm_config_offline=true PIP_NO_INDEX=1\n"+strings.ReplaceAll(install, "/path/to/belfry", `"$0"`), clone)
	b := backend{w.dir, filepath.Join(w.dir, "venv/bin/python")}
	versions := w.run("node", "-p", `require("./node_modules/belfry-client/package.json").version`) +
		w.run(b.python, "-c", `import importlib.metadata as m; print(m.version("belfry-client"), m.requires("belfry-client"))`)
	if want := "1.2.3-dev.4.5\n1.2.3.dev4+5 None\n"; versions != want {
		t.Errorf("the versions are %q, want %q", versions, want)
	}
	// Both find the types in the installed packages.
	w.run(modules+"/.bin/tsc", "--strict", "--target", "es2022", "--module", "nodenext", "--typeRoots", modules+"/@types", "--types", "node",
		"typescript/driver.mts", "typescript/client.test.cts")
	w.run(filepath.Join(filepath.Dir(python), "mypy"), "--strict", "--python-executable", b.python, "python/driver.py")
	w.run("bash", "-euc", `cd go; go mod init backend; go mod edit -replace example.com/belfry="$0"; go mod tidy; go build -trimpath -o driver`, root)
	return b
}

// testInLanguages runs the tests that are written in the clients' own languages.
func testInLanguages(t *testing.T, b backend) {
	t.Helper()
	closed := "CLOSED_URL=http://" + dispatchtest.ReserveAddress(t)
	w := workshop{t, b.dir}
	w.run("env", closed, "node", "typescript/client.test.cjs")
	w.run("env", closed, b.python, "-W", "error", "python/test_client.py")
}

// settings are those of a driver's client. Times are in seconds.
type settings struct {
	URLs     []string `json:"urls"`
	Key      string   `json:"key"`
	RetryFor float64  `json:"retryFor"`
	Timeout  float64  `json:"timeout,omitempty"`
	CAFile   string   `json:"caFile,omitempty"`
}

// clientCall creates a customer or a portal link if it names one. Otherwise it posts its events.
type clientCall struct {
	ID       int            `json:"id"`
	Events   []client.Event `json:"events"`
	Customer string         `json:"customer,omitempty"`
	Portal   string         `json:"portal,omitempty"`
}

type clientReply struct {
	ID       int
	Receipts []client.Receipt
	Created  bool
	Link     struct{ URL string }
	Error    clientError
}

// clientError is what a call raised. Text is how it is logged, and empty after a success.
type clientError struct {
	Code, Field, Reason, Text string
	RetryAfter                float64
	Failures                  []struct {
		Index       int
		Event       client.Event
		Code, Field string
	}
}

// driver is a program of testdata/posting. Its argument is its settings. It reads a clientCall from each
// line, makes the calls concurrently with one client, and writes a line with a clientReply for each.
type driver struct {
	t   *testing.T
	key string
	log *process.Output

	mu      sync.Mutex
	in      io.Writer
	waiting []chan clientReply // by the id of the call
}

func (b backend) drive(t *testing.T, language string, s settings) *driver {
	t.Helper()
	argument, err := json.Marshal(s)
	program := map[string][]string{"go": {"go/driver"}, "typescript": {"node", "typescript/driver.mjs"}, "python": {b.python, "python/driver.py"}}[language]
	d := &driver{t: t, key: s.Key, log: &process.Output{}}
	cmd := exec.CommandContext(t.Context(), program[0], append(program[1:], string(argument))...)
	cmd.Dir, cmd.Stderr = b.dir, d.log
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(err, inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	d.in = in
	var reading sync.WaitGroup
	reading.Go(func() {
		replies := json.NewDecoder(bufio.NewReader(out))
		for r := (clientReply{}); replies.Decode(&r) == nil; r = (clientReply{}) {
			d.mu.Lock()
			d.waiting[r.ID] <- r
			d.mu.Unlock()
		}
	})
	t.Cleanup(func() {
		reading.Wait()
		_ = cmd.Wait() // the end of the test has killed it
	})
	return d
}

// call waits for the reply, which must not hold the key. Goroutines may call it.
func (d *driver) call(c clientCall) clientReply {
	const patience = 2 * time.Minute
	reply := make(chan clientReply, 1)
	d.mu.Lock()
	c.ID, d.waiting = len(d.waiting), append(d.waiting, reply)
	err := json.NewEncoder(d.in).Encode(c)
	d.mu.Unlock()
	if err == nil {
		select {
		case r := <-reply:
			if strings.Contains(r.Error.Text, d.key) {
				d.t.Errorf("an error holds the key: %s", r.Error.Text)
			}
			return r
		case <-time.After(patience):
		}
	}
	d.t.Errorf("no reply from the driver: %v\n%s", err, d.log)
	return clientReply{Error: clientError{Text: "no reply"}}
}

func (d *driver) post(events ...client.Event) clientReply {
	return d.call(clientCall{Events: append([]client.Event{}, events...)})
}

// report is an event without an id.
func report(messageID string) client.Event {
	return client.Event{Channel: "SMS", Event: "DELIVERY", Payload: map[string]any{"messageId": messageID}}
}
