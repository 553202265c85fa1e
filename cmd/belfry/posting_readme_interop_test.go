//go:build interop

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// postAsReadme runs the README's programs, and the guide's as a continuation of the one in Python.
func postAsReadme(t *testing.T, b backend) {
	t.Helper()
	const key = "readme-clients-key-0123"
	node, hook := startOne(t, key)
	c, err := client.New(client.Options{BaseURLs: []string{node}, Key: client.Secret(key)})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Catalogue().PutChannel(t.Context(), client.Channel{Name: "ORDERS", Events: []client.EventType{{EventType: model.EventType{Name: "order.paid"}}}}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateSubscription(t.Context(), "ORDERS", client.Subscription{SubscriptionID: "s", Events: []client.EventName{}, Profile: client.Profile{ProfileID: "p", Webhook: &client.Webhook{NotifyURL: hook.URL}}}); err != nil {
		t.Fatal(err)
	}
	w := workshop{t, b.dir}
	save := func(file, language string, pages ...string) string {
		var code strings.Builder
		for _, page := range pages {
			code.WriteString(found(t, "(?s)```"+language+"\n(.*?)```", readFile(t, "../../"+page)))
		}
		writeFile(t, filepath.Join(b.dir, file), strings.ReplaceAll(code.String(), "http://127.0.0.1:8600", node))
		return file
	}
	modules := w.tool("typescript")
	w.run(modules+"/.bin/tsc", "--strict", "--skipLibCheck", "--target", "es2022", "--module", "nodenext", "--typeRoots", modules+"/@types", "--types", "node", save("readme.mts", "ts", "README.md"))
	w.run("env", "BELFRY_API_KEY="+key, "node", "readme.mjs")
	if body := string(hook.Next(t).Body); body != `{"id":"o_2","amount":4200}` {
		t.Errorf("from TypeScript, the webhook got %s", body)
	}
	out := w.run("env", "BELFRY_API_KEY="+key, b.python, save("readme.py", "python", "README.md", "docs/guides/events.md"))
	if body := string(hook.Next(t).Body); body != `{"id":"o_3","amount":4200}` {
		t.Errorf("from Python, the webhook got %s", body)
	}
	if !strings.Contains(out, "/portal/") || !strings.Contains(out, "\n1 invalid /channel ") {
		t.Errorf("the guide's program printed %s", out)
	}
}
