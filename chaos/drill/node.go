package drill

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"syscall"
	"time"

	"example.com/belfry/chaos/process"
)

// logShown is how much of a node's log a drill that failed shows, in bytes.
const logShown = 6 << 10

// Node is one node: what its process manager would know of it. Its fields may be
// changed while it is stopped, as an operator changes a unit file.
type Node struct {
	Name      string
	Dir       string // data directory
	API, Peer string // addresses
	Flags     []string
	Env       []string
	Binary    string // empty: the one under test

	s   *Site
	log process.Output // of all its lives
	run *process.Program
}

// URL is the base URL of the API.
func (n *Node) URL() string { return "http://" + n.API }

// Command is the command line that Start runs, without the binary.
func (n *Node) Command() []string {
	return append([]string{"serve", "--node-id", n.Name, "--data-dir", n.Dir, "--api-addr", n.API, "--peer-addr", n.Peer}, n.Flags...)
}

// Start runs the process and does not wait for it to be ready.
func (n *Node) Start() {
	n.s.tb.Helper()
	if n.Alive() {
		n.s.tb.Fatalf("%s runs already", n.Name)
	}
	binary := n.Binary
	if binary == "" {
		binary = Binary(n.s.tb)
	}
	cmd := exec.Command(binary, n.Command()...) //nolint:gosec,noctx // the binary under test; the site ends it
	cmd.Env = append(process.Environ(), "BELFRY_ADMIN_KEY="+AdminKey, "BELFRY_LOG_FORMAT=json")
	cmd.Env = append(cmd.Env, n.Env...)
	var err error
	if n.run, err = process.Run(cmd, &n.log); err != nil {
		n.s.tb.Fatal(err)
	}
}

// Alive reports whether the process exists.
func (n *Node) Alive() bool { return n.run.Alive() }

// Signal sends a signal to the process.
func (n *Node) Signal(sig syscall.Signal) { n.run.Signal(sig) }

// Kill ends the process as kill -9 does.
func (n *Node) Kill() { n.run.Kill() }

// Stop asks the process to end, as systemctl stop does, and waits for it. It
// returns the exit code.
func (n *Node) Stop() int {
	n.s.tb.Helper()
	n.Signal(syscall.SIGTERM)
	return n.ExitCode()
}

// ExitCode waits until the process has ended.
func (n *Node) ExitCode() int {
	n.s.tb.Helper()
	ctx, cancel := context.WithTimeout(n.s.tb.Context(), patience)
	defer cancel()
	code, err := n.run.ExitCode(ctx)
	if err != nil {
		n.s.tb.Fatalf("%s: %v", n.Name, err)
	}
	return code
}

// Wipe takes the data directory away, as a lost disk does. The node is stopped.
func (n *Node) Wipe() {
	n.s.tb.Helper()
	if err := os.RemoveAll(n.Dir); err != nil {
		n.s.tb.Fatal(err)
	}
}

// Log is all that the node has written to its standard output and error.
func (n *Node) Log() string { return n.log.String() }

func tail(s string, most int) string { return s[max(0, len(s)-most):] }

// IsReady reports whether a load balancer would send requests to the node.
func (n *Node) IsReady() bool { return n.status("/readyz") == http.StatusOK }

// Ready waits until the node is ready.
func (n *Node) Ready() {
	n.s.tb.Helper()
	n.s.Wait(n.Name+" is ready", n.IsReady)
}

// status is that of a GET without credentials; 0: no answer.
func (n *Node) status(path string) int {
	ctx, cancel := context.WithTimeout(n.s.tb.Context(), 2*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.URL()+path, nil)
	if err != nil {
		n.s.tb.Fatal(err)
	}
	resp, err := shared.RoundTrip(req)
	if err != nil {
		return 0
	}
	_ = resp.Body.Close()
	return resp.StatusCode
}
