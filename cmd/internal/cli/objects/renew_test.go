package objects_test

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestRenew(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "new.pem")
	if err := os.WriteFile(file, []byte("the node reads it"), 0o600); err != nil {
		t.Fatal(err)
	}
	const tested, moved = "POST renewal-test", "POST renewal-test, POST renewal"
	for _, c := range []struct {
		args, result  string
		remaining     int
		code          int
		changes, want string
	}{
		{"old", "", 0, cli.ExitUsage, "", "takes two different IDs"},
		{"none new --cert FILE", "", 0, cli.ExitFailed, "", "404"},
		{"old new --cert FILE", "", 0, cli.ExitOK, "POST certificates, " + moved, `to delete it, run "belfry delete certificate old"`},
		{"old new --delete-old", "", 0, cli.ExitOK, moved + ", DELETE old", "SUCCESS  https://a.example/  a, b, c and 1 more"},
		{"old new --delete-old --output json", "", 0, cli.ExitOK, moved + ", DELETE old", `"oldDeleted": true`},
		{"old new --delete-old", "", 1, cli.ExitFailed, moved, "old is still used"},
		{"old new --cert FILE --delete-old", "FAIL", 0, cli.ExitFailed, "POST certificates, " + tested + ", DELETE new", "the uploaded certificate new was deleted"},
		{"old new", "UNTESTED", 0, cli.ExitFailed, tested, "SHA-256 fingerprint: AB:CD"},
		{"old new --force", "FAIL", 0, cli.ExitOK, moved, "Profiles moved from old to new: 2"},
	} {
		var changes []string
		srv := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			last := path.Base(r.URL.Path)
			if r.Method != http.MethodGet {
				changes = append(changes, r.Method+" "+last)
			}
			if last == "none" || last == "renewal" && r.Header.Get("If-Match") != `"tested"` {
				w.WriteHeader(http.StatusNotFound)
			}
			w.Header().Set("ETag", `"tested"`)
			_, _ = fmt.Fprintf(w, `{"sha256Fingerprint":"AB:CD","profileIds":["a","b"],"remaining":%d,"result":%q,"tests":[{"webhookUrl":"https://a.example/","result":%[2]q,"profileIds":["a","b","c","d"]}]}`,
				c.remaining, cmp.Or(c.result, "SUCCESS"))
		}))
		args := strings.Fields("renew certificate " + c.args)
		for i := range args {
			args[i] = strings.Replace(args[i], "FILE", file, 1)
		}
		got := clitest.Run(t, "", []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}, args...)
		srv.Close()
		if got.Code != c.code || !strings.Contains(got.Out+got.Err, c.want) || strings.Join(changes, ", ") != c.changes {
			t.Errorf("%s: exit %d after %q\n%s%s", c.args, got.Code, changes, got.Out, got.Err)
		}
	}
}
