package cli_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

// An unlisted name does what the listed one does, with the same flags and without a notice.
func TestOldNames_workAlike(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{"GET /cluster/1/master-keys": `{"inUse":1}`})
	ring := filepath.Join(t.TempDir(), "ring")
	for _, c := range []struct {
		old, now, args string
		code           int
	}{
		{"keys", "cluster master-keys", "create --out " + ring, cli.ExitOK},
		{"keys", "cluster master-keys", "add --file " + ring, cli.ExitUsage},
		{"keys", "cluster master-keys", "status --output json", cli.ExitOK},
		{"keys", "cluster master-keys", "rotate", cli.ExitOK},
		{"recover", "cluster recover", "--node-id n1 --data-dir d --peer-addr n1:1", cli.ExitUsage},
	} {
		run := func(name string) clitest.Result {
			defer os.Remove(ring)
			return clitest.Run(t, "", env, strings.Fields(name+" "+c.args)...)
		}
		if old, now := run(c.old), run(c.now); old != now || old.Code != c.code || c.code == cli.ExitOK && old.Err != "" {
			t.Errorf("%s %s: %+v, but %s: %+v", c.old, c.args, old, c.now, now)
		}
	}
}

func TestOldNames_areNotListed(t *testing.T) {
	t.Parallel()
	listed := regexp.MustCompile(`(?m)^ *(keys|recover)\s`)
	for _, args := range [][]string{{"--help"}, {"__complete", ""}} {
		if got := clitest.Run(t, "", nil, args...); listed.MatchString(got.Out) || !strings.Contains(got.Out, "recover-events") {
			t.Errorf("%q: %s", args, got.Out)
		}
	}
}

// A command that works on this machine's files must not seem to work on the node of --url.
func TestCluster_remoteFlags(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, nil)
	for _, line := range []string{"recover", "recover-admin", "master-keys create", "master-keys add"} {
		clitest.Run(t, "", env, strings.Fields("cluster "+line+" --context prod")...).Expect(t, cli.ExitUsage, "unknown flag: --context")
	}
	got := clitest.Run(t, "", env, "cluster", "--utc", "--output", "json", "transfer")
	if got.Code != cli.ExitOK || !strings.HasPrefix(got.Out, "{") {
		t.Errorf("flags before the command: %+v", got)
	}
}
