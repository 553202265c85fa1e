package objects_test

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/dispatch/dispatchtest"
)

// pkcs12Like begins as PKCS#12 does, and ends with a byte that is also a line end.
const pkcs12Like = "\x30\x80\x02\x01\x03\x30\n"

func TestCreate_certificateFiles(t *testing.T) {
	t.Parallel()
	der, key := dispatchtest.NewCA(t).Certificate().Raw, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("key")}))
	cert, keyFile, p12 := clitest.WriteFile(t, "c.der", string(der)), clitest.WriteFile(t, "c.key", key), clitest.WriteFile(t, "c.p12", pkcs12Like)
	create := func(env []string, stdin string, args ...string) clitest.Result {
		return clitest.Run(t, stdin, env, append([]string{"create", "cert", "c"}, args...)...)
	}
	s, env := clitest.Scripted(t, nil)
	secret := append([]string{"BELFRY_SECRET=x"}, env...)
	create(secret, "", "--cert", cert, "--private-key", keyFile).Expect(t, cli.ExitOK, "")
	create(env, "", "--cert", p12).Expect(t, cli.ExitOK, "")
	create(secret, "", "--pem", p12).Expect(t, cli.ExitOK, "")
	create(secret, "certificateContent: {file: "+p12+"}", "--file", "-").Expect(t, cli.ExitOK, "")
	create(env, "x\n", "--cert", p12, "--secret-file", "-").Expect(t, cli.ExitOK, "")
	body := func(content, more string) string {
		return fmt.Sprintf(`POST /subscriptions/1/certificates  {"certificateContent":%q,"certificateId":"c"%s}`+"\n", base64.StdEncoding.EncodeToString([]byte(content)), more)
	}
	want := body(key+string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), "") + body(pkcs12Like, "") + strings.Repeat(body(pkcs12Like, `,"passphrase":"eA=="`), 3)
	if s.Changes.String() != want {
		t.Errorf("the node got\n%s\nwant\n%s", s.Changes.String(), want)
	}
	create(env, "", "--cert", cert, "--private-key", clitest.WriteFile(t, "e.key", strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE"))).Expect(t, cli.ExitUsage, "is encrypted: set BELFRY_SECRET")
	create(env, "", "--private-key", keyFile).Expect(t, cli.ExitUsage, "with --cert")
	create(env, "", "--cert", cert, "--private-key", cert).Expect(t, cli.ExitFailed, "--private-key "+cert+": contains no private key")

	refusing := func(member string) []string {
		node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, `{"requestError":{"serviceException":{"text":"Bad request","validationErrors":{"`+member+`":["is refused"]}}}}`)
		}))
		t.Cleanup(node.Close)
		return []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + node.URL}
	}
	create(refusing("certificateContent"), "", "--cert", cert, "--private-key", keyFile).Expect(t, cli.ExitFailed, "belfry: --private-key "+keyFile+": is refused\n")
	create(refusing("certificateContent"), "", "--pem", p12).Expect(t, cli.ExitFailed, "belfry: --pem "+p12+": is refused\n")
	create(refusing("passphrase"), "", "--cert", p12).Expect(t, cli.ExitFailed, "belfry: BELFRY_SECRET or --secret-file: is refused\n")
}
