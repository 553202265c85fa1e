package server_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/server"
)

// recoverWith runs the command on a node that has some events.
func recoverWith(t *testing.T, stdin string, terminal bool, c backup.Contents, args ...string) clitest.Result {
	t.Helper()
	var out, errOut clitest.Buffer
	code := cli.Run(t.Context(), cli.Options{
		Recover: func(_ context.Context, r cmdutil.RecoverOptions) (string, error) {
			if r.NodeID != "n3" || r.DataDir != "d" || r.PeerAddress != "h:1" {
				return "", errors.New("it was told something else")
			}
			return "d/kept", r.Agree(c)
		},
		Stdin: strings.NewReader(stdin), Terminal: terminal, Stdout: &out, Stderr: &errOut,
	}, append([]string{"recover"}, args...))
	return clitest.Result{Code: code, Out: out.String(), Err: errOut.String()}
}

func TestRecover(t *testing.T) {
	t.Parallel()
	all := []string{"--node-id", "n3", "--data-dir", "d", "--peer-addr", "h:1"}
	c := backup.Contents{ConfigIndex: 70, EventsIndex: 500, Owed: 12, DeadLetters: 3, RefersTo: 70}
	const has = "n3 has the configuration after entry 70 and the events after entry 500 (12 deliveries pending, 3 dead letters).\n"
	const done = "--join h:1. The old files are in d/kept: delete them when the new cluster works.\n"
	got := recoverWith(t, "", false, c, append(all, "--yes")...)
	if got.Code != cli.ExitOK || !strings.HasPrefix(got.Out, has+"n3 is the only member") || !strings.HasSuffix(got.Out, done) {
		t.Errorf("%+v", got)
	}
	if got = recoverWith(t, "yes\n", true, c, all...); got.Code != cli.ExitOK || !strings.Contains(got.Out, "Are all other nodes stopped, and their data directories moved aside") || !strings.HasSuffix(got.Out, done) {
		t.Errorf("%+v", got)
	}
	for _, answer := range []string{"no\n", "y\n", "\n", "", strings.Repeat(" ", server.MaxAnswer) + "yes\n"} {
		recoverWith(t, answer, true, c, all...).Expect(t, cli.ExitFailed, "nothing was changed")
	}
	recoverWith(t, "yes\n", false, c, all...).Expect(t, cli.ExitUsage, "use --yes")
	for i := 0; i < len(all); i += 2 {
		recoverWith(t, "", false, c, append(append([]string{"--yes"}, all[:i]...), all[i+2:]...)...).Expect(t, cli.ExitUsage, all[i]+" is required")
	}
	c.RefersTo = 71
	if got = recoverWith(t, "", false, c, append(all, "--yes")...); !strings.Contains(got.Out, "refer to changes up to entry 71 that are missing") {
		t.Errorf("%+v", got)
	}
}
