package cli

import (
	"strings"
	"testing"
)

// The exit code is the verdict, and a profile brings its URL.
func TestTestCertificate(t *testing.T) {
	t.Parallel()
	n := newClusterNode(t, map[string][]string{
		"GET /subscriptions/1/profiles/shop": {`{"profileId":"shop","webhook":{"notifyUrl":"https://a.example/"}}`},
		"GET /subscriptions/1/profiles/pull": {`{"profileId":"pull"}`},
		"POST /subscriptions/1/certificates/test/webhook": {
			`{"webhookUrl":"https://a.example/","result":"SUCCESS"}`,
			`{"webhookUrl":"https://b.example/","result":"FAIL","failReasons":["refused","expired"],"hint":"Renew it."}`,
		},
	})
	test := func(args string) outcome {
		return run(t, "", []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + n.URL}, strings.Fields("test certificate "+args)...)
	}
	if got := test("c --profile shop"); got.code != ExitOK || got.out != "SUCCESS: https://a.example/\n" {
		t.Errorf("%+v", got)
	}
	if got := test("c --webhook https://b.example/"); got.code != ExitFailed || got.out != "FAIL: https://b.example/\n  refused\n  expired\nRenew it.\n" {
		t.Errorf("%+v", got)
	}
	test("c --profile pull").expect(t, ExitUsage, "has no webhook")
	test("c").expect(t, ExitUsage, "--profile or --webhook is required")
	test("--profile shop").expect(t, ExitUsage, "one certificate ID")
}
