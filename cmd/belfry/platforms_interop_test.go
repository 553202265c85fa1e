//go:build interop

package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// platforms have a file in docs/examples/platforms. secret has the form that the
// platform gives its customers, and read is what its library makes of the event's example.
var platforms = []struct{ name, channel, event, secret, read string }{
	{"stripe", "BILLING", "invoice.paid", "whsec_AnExistingSecretOfStripesForm123", "invoice.paid"},
	{"github", "REPOSITORIES", "issues.opened", "It's a Secret to Everybody", "issues opened"},
	{"shopify", "SHOP", "orders/create", "an-existing-secret-of-the-app", "ORDERS_CREATE acme.myshopify.com 2026-01"},
	{"twilio", "MESSAGING", "com.twilio.messaging.message.delivered", "0123456789abcdef0123456789abcdef", "delivered +441632960100 Grüße & 100 % more"},
	{"clerk", "USERS", "user.created", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "user.created"},
	{"resend", "MAIL", "email.delivered", "whsec_YW4gZXhpc3Rpbmcgc2VjcmV0IG9mIFJlc2VuZA==", "email.delivered"},
	{"lago", "BILLING", "invoice.created", "5f0c6b1e-3f4a-4b7d-9c1e-2a6d8e4f7b90", "invoice.created hmac first"},
	{"polar", "COMMERCE", "customer.created", "whsec_AnExistingSecretOfPolarsForm", "customer.created"},
}

// TestInterop_platforms moves eight platforms onto belfry, each by one file, with its own
// event names and a secret that its customer already has. The platform's unchanged library
// accepts the request, and nothing in it names belfry.
func TestInterop_platforms(t *testing.T) {
	t.Parallel()
	receiver, receiverURL := startPlatformReceiver(t)
	for _, p := range platforms {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			const key = "the-key-of-the-platform"
			node, _ := startOne(t, key)
			environ := []string{"BELFRY_URL=" + node, "BELFRY_API_KEY=" + key, "WEBHOOK_URL=" + receiverURL + "/" + p.name + "/in?shop=1", "WEBHOOK_SECRET=" + p.secret}
			updated := len(model.Channels()) + 1 // the built-in channels but the notices, that they are hidden, and the defaults
			for _, want := range []string{fmt.Sprintf("3 to create, %d to update", updated), "no differences"} {
				apply := start(t, "../../docs/examples/platforms", environ, "apply", "--file", p.name+".yaml")
				if code, out := apply.exit(t), apply.out.String(); code != 0 || !strings.Contains(out, want) || strings.Contains(out, p.secret) {
					t.Fatalf("apply ended with %d, and should say %q:\n%s", code, want, out)
				}
			}

			c, err := client.New(client.Options{BaseURLs: []string{node}, Token: client.Secret(key), TokenScheme: "Bearer"})
			if err != nil {
				t.Fatal(err)
			}
			channel, err := c.Catalogue().Channel(t.Context(), p.channel, client.Read{}, p.event)
			if err != nil {
				t.Fatal(err)
			}
			event := map[string]any{"eventId": "first", "event": p.event, "entityId": "acme", "payload": channel.Events[0].Example}
			if err := c.Do(t.Context(), http.MethodPost, "/events/1/events", event, nil); err != nil {
				t.Fatal(err)
			}
			receiver.waitFor(t, p.name+": ")
			if want := fmt.Sprintf("%s: %s; another secret: rejected; names belfry: false\n", p.name, p.read); !strings.Contains(receiver.out.String(), want) {
				t.Errorf("the receiver lacks %q:\n%s", want, receiver.out)
			}
		})
	}
}

func startPlatformReceiver(t *testing.T) (receiver running, url string) {
	t.Helper()
	w := workshop{t, t.TempDir()}
	if err := errors.Join(os.CopyFS(w.dir, os.DirFS("testdata/platforms")), os.Symlink(w.tool("platforms"), filepath.Join(w.dir, "node_modules"))); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("node", "receiver.mjs")
	cmd.Dir, cmd.Env = w.dir, os.Environ()
	for _, p := range platforms {
		cmd.Env = append(cmd.Env, "SECRET_"+p.name+"="+p.secret)
	}
	receiver = begin(t, cmd)
	receiver.waitFor(t, " is listening")
	return receiver, regexp.MustCompile(`http://127\.0\.0\.1:\d+`).FindString(receiver.out.String())
}
