package events_test

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestVerifySignature(t *testing.T) {
	t.Parallel()
	// RFC 4231, test case 2, and the vector of the Standard Webhooks libraries.
	const jefe = "what do ya want for nothing?"
	hmacLine := "X-Ib-Hmac-Signature: SHA256=5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"
	env := []string{"BELFRY_WEBHOOK_SECRET=Jefe"}
	got := clitest.Run(t, jefe, env, "verify-signature", "-H", hmacLine)
	got.Expect(t, cli.ExitOK, "")
	if got.Out != "X-Ib-Hmac-Signature: ok\nStandard Webhooks: not present\n" {
		t.Errorf("printed %q", got.Out)
	}
	got = clitest.Run(t, jefe+"!", env, "verify-signature", "-H", hmacLine)
	got.Expect(t, cli.ExitFailed, "do not trust the request")
	if !strings.Contains(got.Out, "X-Ib-Hmac-Signature: WRONG: ") {
		t.Errorf("printed %q", got.Out)
	}
	hubLine := strings.Replace(hmacLine, "X-Ib-Hmac", "x-hub", 1)
	got = clitest.Run(t, jefe, env, "verify-signature", "-H", strings.ToUpper(hubLine))
	got.Expect(t, cli.ExitOK, "")
	if !strings.Contains(got.Out, "X-Hub-Signature: ok\n") {
		t.Errorf("printed %q", got.Out)
	}
	clitest.Run(t, jefe, env, "verify-signature", "-H", hmacLine, "-H", strings.Replace(hubLine, "=5", "=6", 1)).Expect(t, cli.ExitFailed, "do not trust the request")
	clitest.Run(t, jefe, env, "verify-signature", "-H", hmacLine, "-H", "X-Hub-Signature: sha1=of-a-scheme").Expect(t, cli.ExitOK, "")
	clitest.Run(t, jefe, env, "verify-signature", "-H", hubLine, "--hmac-header", "X-Ib-Hmac-Signature").Expect(t, cli.ExitFailed, "has no signature")
	clitest.Run(t, jefe, env, "verify-signature", "-H", "X-Other: 1").Expect(t, cli.ExitFailed, "has no signature")
	clitest.Run(t, jefe, env, "verify-signature", "-H", "nonsense").Expect(t, cli.ExitUsage, "--header must be")
	clitest.Run(t, jefe, env, "verify-signature", "-H", hmacLine, "--algorithm", "SHA256").Expect(t, cli.ExitFailed, "do not trust the request")
	clitest.Run(t, jefe, env, "verify-signature", "-H", hmacLine, "--at", "yesterday").Expect(t, cli.ExitUsage, "--at must be a time")
	clitest.Run(t, jefe, env, "verify-signature", "-H", hmacLine, "--body", "/does/not/exist").Expect(t, cli.ExitUsage, "--body")

	std := []string{
		"verify-signature", "--secret-file", clitest.WriteFile(t, "s", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n"), "--body", clitest.WriteFile(t, "b", `{"test": 2432232314}`),
		"-H", "webhook-id: msg_p5jXN8AQM9LWM0D4loKWxJek", "-H", "webhook-timestamp: 1614265330", "-H", "webhook-signature: v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
	}
	got = clitest.Run(t, "", nil, append(std, "--at", "2021-02-25T15:02:10Z")...)
	got.Expect(t, cli.ExitOK, "")
	if got.Out != "X-Ib-Hmac-Signature: not present\nStandard Webhooks: ok\n" {
		t.Errorf("printed %q", got.Out)
	}
	clitest.Run(t, "", nil, std...).Expect(t, cli.ExitFailed, "do not trust the request") // long ago

	// The example of GitHub's documentation.
	const hub = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"
	env = []string{"BELFRY_WEBHOOK_SECRET=It's a Secret to Everybody"}
	got = clitest.Run(t, "Hello, World!", env, "verify-signature", "-H", "X-Hub-Signature-256: "+hub)
	got.Expect(t, cli.ExitOK, "")
	if got.Out != "X-Hub-Signature-256: ok\n" {
		t.Errorf("printed %q", got.Out)
	}
	clitest.Run(t, "Hello, World!", env, "verify-signature", "-H", "X-Sig: "+hub, "--signing-scheme", "github", "--signing-header", "X-Sig").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "Hello!", env, "verify-signature", "-H", "X-Hub-Signature-256: "+hub).Expect(t, cli.ExitFailed, "do not trust the request")
	clitest.Run(t, "", env, "verify-signature", "-H", "X-Twilio-Signature: AAAA").Expect(t, cli.ExitUsage, "--request-url is required")
	clitest.Run(t, "", env, "verify-signature", "--signing-scheme", "hub").Expect(t, cli.ExitUsage, "must be one of standard")
}
