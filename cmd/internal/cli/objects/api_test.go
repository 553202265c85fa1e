package objects_test

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestAPI(t *testing.T) {
	t.Parallel()
	s, env := clitest.Scripted(t, map[string]string{
		"GET /events/1/stats?window=1h": `{"a":[1]}`, "GET /metrics": "belfry_up 1\n", "PUT /accounts/1/quotas": `{"users":{}}`,
	})
	for _, c := range []struct {
		args, stdin string
		code        int
		want        string
	}{
		{"/events/1/stats?window=1h", "", cli.ExitOK, "{\n  \"a\": [\n    1\n  ]\n}\n"},
		{"GET /metrics", "", cli.ExitOK, "belfry_up 1\n"},
		{"PUT /accounts/1/quotas --file - --output yaml", "users: 20", cli.ExitOK, "users: {}\n"},
		{"/x --file -", "[1]", cli.ExitOK, "{}\n"},
		{"stats", "", cli.ExitUsage, "takes a path such as /events/1/stats"},
		{"TRACE /x", "", cli.ExitUsage, "takes a path such as /events/1/stats"},
	} {
		got := clitest.Run(t, c.stdin, env, append([]string{"api"}, strings.Fields(c.args)...)...)
		if got.Code != c.code || c.code == cli.ExitOK && got.Out != c.want || !strings.Contains(got.Out+got.Err, c.want) {
			t.Errorf("%s: exit %d, %q, %s", c.args, got.Code, got.Out, got.Err)
		}
	}
	if want := "PUT /accounts/1/quotas  {\"users\":20}\nPOST /x  [1]\n"; s.Changes.String() != want {
		t.Errorf("the node got %s", s.Changes.String())
	}
}
