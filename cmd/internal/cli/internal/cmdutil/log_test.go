package cmdutil_test

import (
	"io"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/internal/clitest"
)

func TestAnnounce_closedOutput(t *testing.T) {
	t.Parallel()
	var log clitest.Buffer
	o := &cli.Options{Stderr: &log}
	out := o.OpenOutput("error", "text")
	r, w := io.Pipe()
	r.Close()
	out.Announce(w, "blf_first", true)
	o.FlushOutput(t.Context())
	if got := log.String(); !strings.Contains(got, "belfry cluster recover-admin") || strings.Contains(got, "blf_first") {
		t.Errorf("the log: %q", got)
	}
}
