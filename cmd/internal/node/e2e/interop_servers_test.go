//go:build interop || browser

package e2e

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// proxyLife is when a proxy ends although nobody told it to, in seconds, because
// the tests were killed.
const proxyLife = "120"

// installed returns the path of a real program; without it the test is skipped.
func installed(t *testing.T, name string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "../../../../.ci/interop", name).Output()
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Skipf("no interop test with %s: %s", name, bytes.TrimSpace(e.Stderr))
	} else if err != nil {
		t.Skipf("no interop test with %s: %v", name, err)
	}
	return strings.TrimSpace(string(out))
}

// runProxy runs a real proxy, or another server, until the test ends.
func runProxy(t *testing.T, name string, args ...string) {
	t.Helper()
	program := installed(t, name)
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	cmd := exec.CommandContext(ctx, "timeout", append([]string{"--kill-after=5", proxyLife, program}, args...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // timeout passes it on
	said := &nodetest.SyncBuffer{}
	cmd.WaitDelay, cmd.Stderr = 10*time.Second, said
	if err := cmd.Start(); err != nil {
		stop()
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stop()
		_ = cmd.Wait() // it was told to end
		if t.Failed() {
			t.Logf("%s said:\n%s", name, said)
		}
	})
}

// manualExample is the manual's example for a proxy, with the nodes, addresses and files of a test.
func manualExample(t *testing.T, name string, nodes []*nodetest.Node, replace map[string]string) string {
	t.Helper()
	manual, err := os.ReadFile("../../../../docs/operations/load-balancer.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, ok := strings.Cut(string(manual), "```"+name+"\n")
	example, _, closed := strings.Cut(example, "```")
	if !ok || !closed {
		t.Fatalf("the manual has no example for %s", name)
	}
	for i := range 3 {
		replace["n"+strconv.Itoa(i+1)+".internal:8600"] = nodes[i%len(nodes)].APIAddr()
	}
	var pairs []string
	for from, to := range replace {
		if !strings.Contains(example, from) {
			t.Fatalf("the example lacks %q", from)
		}
		pairs = append(pairs, from, to)
	}
	return strings.NewReplacer(pairs...).Replace(example)
}

// startProxy runs nginx with the example of the manual in front of the nodes.
func startProxy(t *testing.T, nodes []*nodetest.Node) (address string) {
	t.Helper()
	address = dispatchtest.ReserveAddress(t)
	startProxyAt(t, address, nodes)
	return address
}

func startProxyAt(t *testing.T, address string, nodes []*nodetest.Node) {
	t.Helper()
	dir := t.TempDir()
	files := nodetest.PEMFiles{TB: t, Dir: dir}
	cert, key := files.Pair("proxy", dispatchtest.NewCA(t).Issue(t, nodetest.NodeCertificate(30)))
	example := manualExample(t, "nginx", nodes, map[string]string{"listen 443": "listen " + address, "/etc/nginx/belfry.pem": cert, "/etc/nginx/belfry.key": key})
	head := "daemon off; master_process off; pid DIR/pid; error_log stderr info; events {}\nhttp {\naccess_log off;\n"
	for _, name := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		head += name + "_temp_path DIR/" + name + ";\n"
	}
	runProxy(t, "nginx", "-p", dir, "-c", files.File("nginx.conf", strings.ReplaceAll(head, "DIR", dir)+example+"}\n"))
}
