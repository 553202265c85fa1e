//go:build interop

package main

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// startDeclared starts a node with an own channel and an event added to SMS, and returns the
// document that it serves.
func startDeclared(t *testing.T, key string) (node, hook string, document []byte) {
	t.Helper()
	node, receiver := startOne(t, key)
	c, err := client.New(client.Options{BaseURLs: []string{node}, Key: client.Secret(key)})
	if err != nil {
		t.Fatal(err)
	}
	for channel, event := range map[string]string{"BILLING": "invoice.paid", "SMS": "OPT_OUT"} {
		if _, err := c.Catalogue().PutChannel(t.Context(), client.Channel{Name: channel, Events: []client.EventType{{EventType: model.EventType{Name: event}}}}); err != nil {
			t.Fatal(err)
		}
	}
	if document, err = c.OpenAPI(t.Context()); err != nil {
		t.Fatal(err)
	}
	return node, receiver.URL, document
}

// TestInterop_releasedEnums: a client generated from a released document, which validates
// responses against its enums, works with built-in names beside declared ones.
func TestInterop_releasedEnums(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t)
	file, err := filepath.Abs("../internal/released/testdata/baseline/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	w.run(w.tool("ogen"), "--config", "ogen.yml", "--target", "api", "--package", "api", file)
	const key = "released-test-key-0123"
	node, hook, _ := startDeclared(t, key)
	if got, want := w.run("go", "run", "-trimpath", "./ogen", node, key, hook), "ogen-1 ACCEPTED 1\nogen-1 SMS\n"+hook+"\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestInterop_ownNames: the generators take the document of a node with declared channels, and a
// typed program uses those.
func TestInterop_ownNames(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t)
	const key = "own-names-test-key-0123"
	node, hook, document := startDeclared(t, key)
	file := filepath.Join(w.dir, "served.yaml")
	if err := os.WriteFile(file, document, 0o600); err != nil {
		t.Fatal(err)
	}
	w.run(w.tool("ogen"), "--config", "ogen.yml", "--target", "api", "--package", "api", file)
	w.run(w.tool("oapi-codegen"), "--config", "oapi-codegen.yml", file)
	w.run("go", "build", "-trimpath", "./api", "./oapi")
	bin := w.javaScript() + "/.bin/"
	w.run(bin+"openapi-typescript", file, "--output", "js/api.d.ts")
	w.run(bin+"tsc", "--project", "js/tsconfig.own.json")
	if got, want := w.run("node", "js/own.js", node, key, hook), "invoice.paid invoice.voided\nBILLING invoice.*\n1\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
