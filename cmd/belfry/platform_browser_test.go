//go:build browser

package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/api/console/browsertest"
)

const examplePlatform = "../../docs/examples/platform"

// Inside the example application, on three nodes: a customer adds an endpoint, it fails, the platform
// gets the notice, and the customer repairs it and recovers every event, also one from before the endpoint.
func TestBrowser_examplePlatform(t *testing.T) {
	t.Parallel()
	if out, err := exec.CommandContext(t.Context(), "../../.ci/interop", "python3").CombinedOutput(); err != nil {
		t.Skipf("the example application needs Python: %s", out)
	}
	for name, look := range map[string]browsertest.Look{"desktop": browsertest.Wide, "phone": browsertest.Narrow} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startPlatform(t)
			var chromium browsertest.Browser
			t.Cleanup(chromium.Close)
			tab := chromium.Tab(t)
			if err := tab.As(tab.Ctx, look); err != nil {
				t.Fatal(err)
			}
			outside := tab.ByMouse(t)
			outside.Go(p.site)
			frame := tab.Frame(t, p.portal)
			u := frame.ByMouse(t)
			arrive := func(text, screen string) {
				t.Helper()
				u.See(text)
				u.Until(`document.readyState === "complete" && !document.querySelector(".top, .side")`)
				tab.LookAtFrame(t, frame, "platform-"+name+"-"+screen)
			}
			email := fmt.Sprint("Email to acme: Your endpoint 127.0.0.1:", p.customerPort)
			var invoices []string
			pay := func() {
				t.Helper()
				outside.Until(`(document.querySelector("output").value = "", true)`)
				outside.Press("header > button")
				outside.See("Paid in_")
				invoices = append(invoices, strings.TrimPrefix(outside.Text("output"), "Paid "))
			}

			arrive("Add your first endpoint", "1-first")
			pay() // never sent: there is no endpoint yet
			u.Fill(`[name="webhook.notifyUrl"]`, fmt.Sprintf("http://127.0.0.1:%d/webhooks", p.customerPort))
			u.Fill(`[name="description"]`, "Marks orders as **paid**.")
			u.Tick(`[value="BILLING *"]`)
			u.Press(".endpoint-form button.primary")
			arrive("whsec_", "2-secret")
			secret := "whsec_" + strings.Fields(strings.SplitN(u.Text("main"), "whsec_", 2)[1])[0]

			broken := p.startCustomer(t, "whsec_YW5vdGhlciBzZWNyZXQgdGhhbiB0aGUgZW5kcG9pbnQncw==")
			for range 3 {
				pay()
			}
			p.app.waitFor(t, email+" is failing.")
			u.Press(".endpoint-tabs a")
			u.Visible("#deliveries")
			arrive("Failing since", "3-failing")

			broken.Kill()
			repaired := p.startCustomer(t, secret)
			u.Press(`#trouble a[href$="/recover"]`)
			arrive("Recover 3 events", "4-offer")
			u.Tick(`[name="older"]`)
			u.Press(`button[value="count"]`)
			arrive("Recover 4 events", "4-counts")
			u.Press("button#start-recovery")
			arrive("All events are on their way", "5-progress")
			for _, invoice := range invoices {
				repaired.waitFor(t, `verified {"type":"invoice.paid","data":{"id":"`+invoice)
			}
			p.app.waitFor(t, email+" works again.")

			u.Press("a#to-deliveries")
			u.Until(`document.querySelectorAll("#deliveries .delivery-row").length === 4 && !document.querySelector("#trouble")`)
			arrive("204", "6-delivered")
			u.Press(`a[href$="/endpoints"]`)
			arrive("Error rate", "7-list")
			if got := repaired.out.String(); strings.Count(got, "verified") != len(invoices) || strings.Count(p.app.out.String(), "Email to") != 2 {
				t.Errorf("an event or a notice came twice:\n%s\n%s", got, p.app.out)
			}
			frame.Quiet(t, p.portal)
		})
	}
}

// platform is the example application with three nodes.
type platform struct {
	app          running
	site, portal string
	customerPort int
}

// startPlatform follows docs/start/guide.md, but with one quick retry, so that events are lost within seconds.
// The application posts to one node, and the portal is on another, which is another site to the browser.
func startPlatform(t *testing.T) platform {
	t.Helper()
	const adminKey = "the-key-of-the-operator"
	dir, base := t.TempDir(), freeBase(t, 5)
	address := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", base+i) }
	p := platform{site: fmt.Sprint("http://localhost:", base+3), portal: "http://" + address(2) + "/portal", customerPort: base + 4}
	for i, first := range []string{"--bootstrap", "--join=" + address(100), "--join=" + address(100)} {
		id := fmt.Sprint("n", i+1)
		start(t, dir, []string{"BELFRY_ADMIN_KEY=" + adminKey}, "serve", "--dev", first, "--node-id", id, "--data-dir", id, "--api-addr", address(i), "--peer-addr", address(100+i),
			"--portal-name", "Northwind", "--portal-url", "http://"+address(2), "--portal-frame-origin", p.site).waitFor(t, "is serving")
		if code, body := get(t, "http://"+address(i)+"/cluster/1/nodes", adminKey); code != http.StatusOK {
			t.Fatalf("nodes: %d %s", code, body)
		}
	}
	file, err := os.ReadFile(filepath.Join(examplePlatform, "northwind.yaml"))
	quick := strings.NewReplacer("127.0.0.1:3000", address(3), "defaults: {", "defaults: {retry: {policy: custom, schedule: [1]}, ")
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "northwind.yaml"), []byte(quick.Replace(string(file))), 0o600)); err != nil {
		t.Fatal(err)
	}
	environ := []string{"BELFRY_URL=http://" + address(1), "BELFRY_API_KEY=" + adminKey, "NOTICE_SECRET=whsec_dGhlIHNlY3JldCBvZiB0aGUgcGxhdGZvcm0ncyBub3RpY2Vz", "XDG_CONFIG_HOME=" + dir}
	if apply := start(t, dir, environ, "apply", "--file", "northwind.yaml"); apply.exit(t) != 0 {
		t.Fatal(apply.out)
	}
	key := start(t, dir, environ, "create", "key", "backend", "--scope", "admin:customers", "--scope", "admin:events", "--scope", "events:write")
	code := key.exit(t)
	_, backend, _ := strings.Cut(key.out.String(), "blf_")
	if code != 0 || backend == "" {
		t.Fatal(key.out)
	}
	p.app = startExample(t, "app.py", base+3, append(environ, "PYTHONPATH=../../../api/client/python", "BELFRY_API_KEY=blf_"+strings.Fields(backend)[0])...)
	return p
}

// startCustomer starts the customer's server, which returns 401 unless it has the endpoint's secret.
func (p platform) startCustomer(t *testing.T, secret string) running {
	t.Helper()
	return startExample(t, "receiver.py", p.customerPort, "WEBHOOK_SECRET="+secret)
}

func startExample(t *testing.T, program string, port int, environ ...string) running {
	t.Helper()
	cmd := exec.Command("python3", "-B", program, fmt.Sprint(port))
	cmd.Dir, cmd.Env = examplePlatform, append(os.Environ(), environ...)
	p := begin(t, cmd)
	p.waitFor(t, " http://127.0.0.1:")
	return p
}
