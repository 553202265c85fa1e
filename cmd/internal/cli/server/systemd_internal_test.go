package server

import (
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// A service manager that does not read holds up no message for longer than the timeout.
func TestSupervisor_notRead(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "s")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	var log strings.Builder
	s := newSupervisor(&cmdutil.Options{Environ: []string{"NOTIFY_SOCKET=" + path}}, hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Debug}))
	defer s.close()
	s.timeout = 10 * time.Millisecond
	for i := 0; i < 100_000 && log.String() == ""; i++ {
		s.tell("WATCHDOG=1")
	}
	if !strings.Contains(log.String(), "does not listen") {
		t.Errorf("the log: %q", log.String())
	}
}
