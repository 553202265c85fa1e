package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// A first node that waits for the others, and so has no master key yet, answers its probes.
//
//test:long
func TestServe_probesWhileWaiting(t *testing.T) {
	t.Parallel()
	base := freeBase(t, 2)
	addr := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", base+i) }
	p := start(t, t.TempDir(), nil, "serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", addr(0), "--peer-addr", addr(100),
		"--bootstrap", "--dev", "--join", addr(100), "--join", addr(101))
	p.waitFor(t, "does not belong to a cluster yet")
	if code, body := get(t, "http://"+addr(0)+"/livez", ""); code != http.StatusOK {
		t.Errorf("/livez: %d %s", code, body)
	}
	if code, body := get(t, "http://"+addr(0)+"/readyz", ""); code != http.StatusServiceUnavailable || !strings.Contains(body, "start failed: the node is") {
		t.Errorf("/readyz: %d %s", code, body)
	}
}
