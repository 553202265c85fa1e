package cli

import (
	"context"
	"errors"
	"strings"
	"testing"
)

// recoverWith runs the command on a node that has some events.
func recoverWith(t *testing.T, stdin string, terminal bool, c Contents, args ...string) outcome {
	t.Helper()
	var out, errOut lockedBuffer
	code := Run(t.Context(), Options{
		Recover: func(_ context.Context, r RecoverOptions) (string, error) {
			if r.NodeID != "n3" || r.DataDir != "d" || r.PeerAddress != "h:1" {
				return "", errors.New("it was told something else")
			}
			return "d/kept", r.Agree(c)
		},
		Stdin: strings.NewReader(stdin), Terminal: terminal, Stdout: &out, Stderr: &errOut,
	}, append([]string{"recover"}, args...))
	return outcome{code, out.String(), errOut.String()}
}

func TestRecover(t *testing.T) {
	t.Parallel()
	all := []string{"--node-id", "n3", "--data-dir", "d", "--peer-addr", "h:1"}
	c := Contents{ConfigIndex: 70, EventsIndex: 500, Events: true, Owed: 12, DeadLetters: 3, RefersTo: 70}
	const has = "n3 has the configuration after entry 70 and the events after entry 500 (12 deliveries pending, 3 dead letters).\n"
	const done = "--join h:1. The old files are in d/kept: delete them when the new cluster works.\n"
	got := recoverWith(t, "", false, c, append(all, "--yes")...)
	if got.code != ExitOK || !strings.HasPrefix(got.out, has+"n3 is the only member") || !strings.HasSuffix(got.out, done) {
		t.Errorf("%+v", got)
	}
	if got = recoverWith(t, "yes\n", true, c, all...); got.code != ExitOK || !strings.Contains(got.out, "Are all other nodes stopped, and their data directories moved aside") || !strings.HasSuffix(got.out, done) {
		t.Errorf("%+v", got)
	}
	for _, answer := range []string{"no\n", "y\n", "\n", "", strings.Repeat(" ", maxAnswer) + "yes\n"} {
		recoverWith(t, answer, true, c, all...).expect(t, ExitFailed, "nothing was changed")
	}
	recoverWith(t, "yes\n", false, c, all...).expect(t, ExitUsage, "use --yes")
	for i := 0; i < len(all); i += 2 {
		recoverWith(t, "", false, c, append(append([]string{"--yes"}, all[:i]...), all[i+2:]...)...).expect(t, ExitUsage, all[i]+" is required")
	}
	c.RefersTo = 71
	if got = recoverWith(t, "", false, c, append(all, "--yes")...); !strings.Contains(got.out, "refer to changes up to entry 71 that are missing") {
		t.Errorf("%+v", got)
	}
}
