//go:build interop

package e2e

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// verification is what a receiver has before it, and whether it should believe it.
type verification struct {
	name, secret, id, timestamp, signature string
	body                                   string // the name of a file
	valid                                  bool
}

// verifications are of a delivery that was signed with two secrets.
func verifications(t *testing.T, dir string, got dispatchtest.Arrival, secrets ...model.Secret) []verification {
	t.Helper()
	body, other := filepath.Join(dir, "body"), filepath.Join(dir, "other")
	if err := errors.Join(os.WriteFile(body, got.Body, 0o600), os.WriteFile(other, append(bytes.Clone(got.Body), ' '), 0o600)); err != nil {
		t.Fatal(err)
	}
	v := verification{id: got.Header.Get("Webhook-Id"), timestamp: got.Header.Get("Webhook-Timestamp"), signature: got.Header.Get("Webhook-Signature"), body: body}
	with := func(name string, valid bool, change func(*verification)) verification {
		c := v
		c.name, c.secret, c.valid = name, secrets[0].Reveal(), valid
		change(&c)
		return c
	}
	return []verification{
		with("the new secret", true, func(*verification) {}),
		with("the previous secret", true, func(c *verification) { c.secret = secrets[1].Reveal() }),
		with("another secret", false, func(c *verification) { c.secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw" }),
		with("another body", false, func(c *verification) { c.body = other }),
		with("another id", false, func(c *verification) { c.id = "another" }),
		with("a signature that is cut", false, func(c *verification) { c.signature = c.signature[:20] }),
		with("a request of ten minutes ago", false, func(c *verification) {
			c.timestamp = strconv.FormatInt(time.Now().Add(-10*time.Minute).Unix(), 10)
			key, _ := model.SigningKey(secrets[0])
			mac := hmac.New(sha256.New, key)
			mac.Write([]byte(c.id + "." + c.timestamp + "."))
			mac.Write(got.Body)
			c.signature = "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
		}),
	}
}

var codeBlock = regexp.MustCompile("(?s)```([a-z]+)\n(.*?)```")

// receivingCode are the code blocks of docs/guides/receiving.md by language.
func receivingCode(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/guides/receiving.md")
	if err != nil {
		t.Fatal(err)
	}
	out := map[string][]string{}
	for _, m := range codeBlock.FindAllStringSubmatch(string(page), -1) {
		out[m[1]] = append(out[m[1]], m[2])
	}
	if want := []string{"go", "java", "js", "php", "python", "sh"}; !slices.Equal(slices.Sorted(maps.Keys(out)), want) {
		t.Fatalf("docs/guides/receiving.md has code in %q, want %q", slices.Sorted(maps.Keys(out)), want)
	}
	return out
}

// The programs get five arguments for each case and print true or false.
const (
	goDriver = `package main

import ("fmt"; "net/http"; "os")

func main() {
	for a := os.Args[1:]; len(a) > 0; a = a[5:] {
		h := http.Header{}
		h.Set("webhook-id", a[1])
		h.Set("webhook-timestamp", a[2])
		h.Set("webhook-signature", a[3])
		body, err := os.ReadFile(a[4])
		fmt.Println(err == nil && Verify(a[0], h, body))
	}
}
`
	goLibrary = `package main

import ("net/http"; library "IMPORT")

func Verify(secret string, h http.Header, body []byte) bool {
	w, err := library.NewWebhook(secret)
	return err == nil && w.Verify(body, h) == nil
}
`
	jsDriver = `import { readFileSync } from 'node:fs'
for (let a = process.argv.slice(2); a.length > 0; a = a.slice(5)) {
  console.log(verify(a[0], { 'webhook-id': a[1], 'webhook-timestamp': a[2], 'webhook-signature': a[3] }, readFileSync(a[4])))
}
`
	jsLibrary = `import { Webhook } from 'NAME'
function verify(secret, headers, body) {
  try { new Webhook(secret).verify(body, headers); return true } catch { return false }
}
`
	pythonDriver = `
import sys
a = sys.argv[1:]
while a:
    print(str(verify(a[0], {"webhook-id": a[1], "webhook-timestamp": a[2], "webhook-signature": a[3]}, open(a[4], "rb").read())).lower())
    a = a[5:]
`
	phpDriver = `
for ($a = array_slice($argv, 1); $a; $a = array_slice($a, 5)) {
    echo json_encode(verify($a[0], ['webhook-id' => $a[1], 'webhook-timestamp' => $a[2], 'webhook-signature' => $a[3]], file_get_contents($a[4]))), "\n";
}
`
	javaDriver = `class Main {
  public static void main(String[] a) throws Exception {
    for (int i = 0; i < a.length; i += 5) {
      System.out.println(Webhooks.verify(a[i], a[i + 1], a[i + 2], a[i + 3], java.nio.file.Files.readAllBytes(java.nio.file.Path.of(a[i + 4]))));
    }
  }
}

class Webhooks {`
	shDriver = `verify() {
BLOCK
}
while [ $# -gt 0 ]; do
  SECRET=$1 ID=$2 TIMESTAMP=$3 SIGNATURE=$4
  cp "$5" body.json
  if [ "$(verify)" = valid ]; then echo true; else echo false; fi
  shift 5
done
`
)

// runIn runs a program in a directory. It leaves to .ci/interop one that is not on the PATH.
func runIn(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		name = installed(t, name)
	}
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=mod")
	var errs bytes.Buffer
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", name, err, out, errs.Bytes())
	}
	return string(out)
}

// Real deliveries of a real node are verified by the code of docs/guides/receiving.md in every
// language, and by the libraries that follow Standard Webhooks.
func TestInterop_signatures(t *testing.T) {
	c := nodetest.NewCluster(t, 1)
	n, h := c.Nodes[0], nodetest.NewHook(t)
	c.Must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "dlr", "events": []string{"DELIVERY"}, "profile": map[string]any{"profileId": "dlr-hook", "webhook": map[string]any{"notifyUrl": h.URL}},
	})
	previous := c.SigningSecret(n, ofProfile)
	c.Must(n, http.MethodPost, ofProfile+"/rotate", nil)
	next := c.SigningSecret(n, ofProfile)
	report := nodetest.SMSReport("m-1")
	report["payload"] = map[string]any{"messageId": "m-1", "text": "Zürich 👋"}
	c.Must(n, http.MethodPost, "/events/1/events", report)
	cases := verifications(t, t.TempDir(), h.Next(t), next, previous)
	args := make([]string, 0, 5*len(cases))
	for _, v := range cases {
		args = append(args, v.secret, v.id, v.timestamp, v.signature, v.body)
	}
	code := receivingCode(t)

	// file, content, …; the program and its arguments before those of the cases
	verify := func(name string, files []string, prepare func(t *testing.T, dir string), program ...string) {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for i := 0; i < len(files); i += 2 {
				if err := os.WriteFile(filepath.Join(dir, files[i]), []byte(files[i+1]), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if prepare != nil {
				prepare(t, dir)
			}
			got := strings.Fields(runIn(t, dir, program[0], append(program[1:], args...)...))
			if len(got) != len(cases) {
				t.Fatalf("%d answers to %d cases: %q", len(got), len(cases), got)
			}
			for i, v := range cases {
				if got[i] != strconv.FormatBool(v.valid) {
					t.Errorf("%s: %s, want %v", v.name, got[i], v.valid)
				}
			}
		})
	}
	verify("Go", []string{"go.mod", "module receiver\n\ngo 1.24\n", "main.go", goDriver, "verify.go", strings.Replace(code["go"][0], "package webhook", "package main", 1)}, nil, "go", "run", ".")
	verify("Node.js", []string{"main.mjs", code["js"][0] + jsDriver}, nil, "node", "main.mjs")
	verify("Python", []string{"main.py", code["python"][0] + pythonDriver}, nil, "python3", "main.py")
	verify("Java", []string{"Main.java", strings.Replace(code["java"][0], "class Webhooks {", javaDriver, 1)}, nil, "java", "Main.java")
	verify("PHP", []string{"main.php", code["php"][0] + phpDriver}, nil, "php", "main.php")
	verify("shell", []string{"main.sh", strings.Replace(shDriver, "BLOCK", code["sh"][0], 1)}, nil, "sh", "main.sh")

	for _, library := range []struct{ module, version, path string }{
		{"github.com/standard-webhooks/standard-webhooks/libraries", "v0.0.1", "/go"},
		{"github.com/svix/svix-webhooks", "v1.44.0", "/go"},
	} {
		verify(library.module, []string{"go.mod", "module receiver\n\ngo 1.24\n\nrequire " + library.module + " " + library.version + "\n", "main.go", goDriver, "verify.go", strings.Replace(goLibrary, "IMPORT", library.module+library.path, 1)},
			func(t *testing.T, dir string) {
				t.Helper()
				cmd := exec.CommandContext(t.Context(), "go", "mod", "tidy")
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=mod")
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Skipf("%s cannot be fetched: %s", library.module, bytes.TrimSpace(out))
				}
			}, "go", "run", ".")
	}
	for _, name := range []string{"standardwebhooks", "svix"} {
		verify(name+" for Node.js", []string{"main.mjs", strings.Replace(jsLibrary, "NAME", name, 1) + jsDriver}, func(t *testing.T, dir string) {
			t.Helper()
			linkModules(t, dir, filepath.Join(installed(t, "libraries"), "node_modules"))
		}, "node", "main.mjs")
	}

	t.Run("X-Ib-Hmac-Signature", func(t *testing.T) {
		c.Subscribe(n, "EMAIL", "mail", h.URL, "DELIVERY")
		c.Must(n, http.MethodPost, "/events/1/events", map[string]any{"eventId": "e-1", "channel": "EMAIL", "event": "DELIVERY", "payload": map[string]any{"messageId": "e-1"}})
		got, dir := h.Next(t), t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "body.json"), got.Body, 0o600); err != nil {
			t.Fatal(err)
		}
		if value := strings.TrimSpace(runIn(t, dir, "sh", "-c", "SECRET=s3cr3t-mail\n"+code["sh"][1])); value != got.Header.Get("X-Ib-Hmac-Signature") {
			t.Errorf("the shell comes to %s, the header is %s", value, got.Header.Get("X-Ib-Hmac-Signature"))
		}
	})
}
