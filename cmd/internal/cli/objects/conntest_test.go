package objects_test

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// The exit code is the verdict, and a profile brings its URL.
func TestTestCertificate(t *testing.T) {
	t.Parallel()
	n := clitest.NewSequenceNode(t, map[string][]string{
		"GET /subscriptions/1/profiles/shop": {`{"profileId":"shop","webhook":{"notifyUrl":"https://a.example/"}}`},
		"GET /subscriptions/1/profiles/pull": {`{"profileId":"pull"}`},
		"POST /subscriptions/1/certificates/test/webhook": {
			`{"webhookUrl":"https://a.example/","result":"SUCCESS"}`,
			`{"webhookUrl":"https://b.example/","result":"FAIL","failReasons":["refused","expired"],"hint":"Renew it."}`,
		},
	})
	test := func(args string) clitest.Result {
		return clitest.Run(t, "", []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + n.URL}, strings.Fields("test certificate "+args)...)
	}
	if got := test("c --profile shop"); got.Code != cli.ExitOK || got.Out != "SUCCESS: https://a.example/\n" {
		t.Errorf("%+v", got)
	}
	if got := test("c --webhook https://b.example/"); got.Code != cli.ExitFailed || got.Out != "FAIL: https://b.example/\n  refused\n  expired\nRenew it.\n" {
		t.Errorf("%+v", got)
	}
	test("c --profile pull").Expect(t, cli.ExitUsage, "has no webhook")
	test("c").Expect(t, cli.ExitUsage, "--profile or --webhook is required")
	test("--profile shop").Expect(t, cli.ExitUsage, "one certificate ID")
}
