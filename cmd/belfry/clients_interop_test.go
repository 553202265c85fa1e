//go:build interop

package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
)

// workshop is a copy of testdata/clients in which commands run.
type workshop struct {
	t   *testing.T
	dir string
}

func newWorkshop(t *testing.T) workshop {
	t.Helper()
	w := workshop{t, t.TempDir()}
	if err := os.CopyFS(w.dir, os.DirFS("testdata/clients")); err != nil {
		t.Fatal(err)
	}
	return w
}

// tool is the path of a program or of packages, or skips the test.
func (w workshop) tool(name string) string {
	w.t.Helper()
	out, err := exec.CommandContext(w.t.Context(), "../../.ci/interop", name).Output()
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		w.t.Skipf("no interop test with %s: %s", name, e.Stderr)
	} else if err != nil {
		w.t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

// run gives what a command writes to its standard output.
func (w workshop) run(name string, args ...string) string {
	w.t.Helper()
	cmd := exec.CommandContext(w.t.Context(), name, args...)
	var errs strings.Builder
	cmd.Dir, cmd.Stderr = w.dir, &errs
	out, err := cmd.Output()
	if err != nil {
		w.t.Fatalf("%s %s: %v\n%s%s", filepath.Base(name), strings.Join(args, " "), err, out, errs.String())
	}
	return string(out)
}

// javaScript installs the packages of npm next to the programs in js.
func (w workshop) javaScript() string {
	w.t.Helper()
	modules := w.tool("jsclients")
	if err := os.Symlink(modules, filepath.Join(w.dir, "js/node_modules")); err != nil {
		w.t.Fatal(err)
	}
	return modules
}

// startOne starts a node and a webhook.
func startOne(t *testing.T, key string) (url string, hook *dispatchtest.Receiver) {
	t.Helper()
	port := freeBase(t, 1)
	api := "127.0.0.1:" + strconv.Itoa(port)
	node := start(t, t.TempDir(), []string{"BELFRY_ADMIN_KEY=" + key}, "serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", api, "--peer-addr", "127.0.0.1:"+strconv.Itoa(port+100), "--bootstrap", "--dev")
	node.waitFor(t, "node n1 is serving") // the key works
	return "http://" + api, dispatchtest.New(t, dispatchtest.Options{})
}

func openAPIFile(t *testing.T) string {
	t.Helper()
	file, err := filepath.Abs("../../api/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// TestInterop_document: a linter passes openapi.yaml.
func TestInterop_document(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t)
	modules := w.javaScript()
	w.run(modules+"/.bin/redocly", "lint", "--config", "redocly.yaml", "--format", "stylish", openAPIFile(t))
}

// TestInterop_generatedGo: ogen and oapi-codegen take openapi.yaml, what they write
// compiles, and a program with ogen's client creates a profile and a subscription,
// posts an event and finds it.
func TestInterop_generatedGo(t *testing.T) {
	t.Parallel()
	w, file := newWorkshop(t), openAPIFile(t)
	w.run(w.tool("ogen"), "--config", "ogen.yml", "--target", "api", "--package", "api", file)
	w.run(w.tool("oapi-codegen"), "--config", "oapi-codegen.yml", file)
	w.run("go", "build", "-trimpath", "./oapi")
	const key = "ogen-test-key-0123"
	node, hook := startOne(t, key)
	if got, want := w.run("go", "run", "-trimpath", "./ogen", node, key, hook.URL), "ogen-1 ACCEPTED 1\nogen-1 SMS\n"+hook.URL+"\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if a := hook.Next(t); !strings.Contains(string(a.Body), "ogen-1") {
		t.Errorf("the webhook got %s", a.Body)
	}
}

// TestInterop_generatedTypeScript does the same with the types of openapi-typescript,
// which must fit the program.
func TestInterop_generatedTypeScript(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t)
	bin := w.javaScript() + "/.bin/"
	const flag = "--default-non-nullable=false"
	pageSays(t, "reference/api.md", flag)
	pageSays(t, "reference/api.md", found(t, `(createClient<.*>)\(`, readFile(t, "testdata/clients/js/client.ts")))
	w.run(bin+"openapi-typescript", openAPIFile(t), flag, "--output", "js/api.d.ts")
	w.run(bin+"tsc", "--project", "js")
	const key = "typescript-test-key-0123"
	node, hook := startOne(t, key)
	if got, want := w.run("node", "js/client.js", node, key, hook.URL), "ts-1 ACCEPTED\nts-1 SMS\ntrue invalid\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestInterop_generatedPython does the same with openapi-python-client and the manual's settings for it.
func TestInterop_generatedPython(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t)
	bin := w.tool("pygenerator")
	writeFile(t, filepath.Join(w.dir, "config.yaml"), found(t, "(?s)```yaml\n(.*?)```", readFile(t, "../../docs/reference/api.md")))
	w.run("env", "PATH="+bin+":"+os.Getenv("PATH"), "openapi-python-client", "generate", "--path", openAPIFile(t), "--config", "config.yaml")
	const key = "python-test-key-0123"
	node, hook := startOne(t, key)
	if got, want := w.run("env", "PYTHONPATH=belfry-api", bin+"/python", "python/client.py", node, key, hook.URL), "py-1 1\npy-2 1 py-3 1\nunauthorized\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if a := hook.Next(t); !strings.Contains(string(a.Body), "py-") {
		t.Errorf("the webhook got %s", a.Body)
	}
}

// TestInterop_cloudEvents: events of the CloudEvents SDKs arrive, however they send them.
func TestInterop_cloudEvents(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t)
	w.javaScript()
	const key = "cloudevents-test-key-0123"
	node, hook := startOne(t, key)
	c, err := client.New(client.Options{BaseURLs: []string{node}, Key: client.Secret(key)})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateSubscription(t.Context(), "SMS", client.Subscription{
		SubscriptionID: "s", Events: []client.EventName{}, Criteria: []client.Criterion{{ApplicationID: "shop"}}, Resources: []string{"ShopSender"},
		Profile: client.Profile{ProfileID: "p", Webhook: &client.Webhook{NotifyURL: hook.URL}},
	}); err != nil {
		t.Fatal(err)
	}
	for _, program := range [][]string{{"go", "run", "-trimpath", "./cloudevents"}, {"node", "js/cloudevents.mjs"}} {
		if got := w.run(program[0], append(program[1:], node, key)...); got != "ok\n" {
			t.Errorf("%v: %s", program, got)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	missing := ""
	if !hook.Until(ctx, func() bool {
		var all strings.Builder
		for _, a := range hook.Arrivals() {
			all.Write(a.Body)
		}
		for _, id := range []string{"go-binary", "go-structured", "go-batch-1", "go-batch-2", "js-binary", "js-structured", "js-batch-1", "js-batch-2", "js-emitter"} {
			missing = id
			if !strings.Contains(all.String(), `"`+id+`"`) {
				return false
			}
		}
		return true
	}) {
		t.Errorf("%s did not arrive", missing)
	}
}
