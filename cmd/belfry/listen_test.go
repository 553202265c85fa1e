package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/signature"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model/scheme"
)

// TestListen: an application gets signed webhooks in order, again after it hung up or
// refused, and Ctrl-C leaves nothing behind.
//
//test:long
func TestListen(t *testing.T) {
	t.Parallel()
	const key = "listen-test-key-0123456"
	dir, base := t.TempDir(), freeBase(t, 1)
	addr := fmt.Sprint("127.0.0.1:", base)
	node := start(t, dir, []string{"BELFRY_ADMIN_KEY=" + key}, "serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", addr, "--peer-addr", fmt.Sprint("127.0.0.1:", base+100), "--bootstrap", "--dev")
	node.waitFor(t, "node n1 is serving")
	listen := func(args ...string) running {
		return start(t, dir, []string{"BELFRY_API_KEY=" + key}, append([]string{"listen", "--url", "http://" + addr}, args...)...)
	}
	for _, args := range [][]string{{"--forward", "localhost:3000"}, {"--channel", "sms"}, {"--event", "OPEN", "--channel", "SMS"}, {"--profile", "p", "--channel", "SMS"}} {
		if p := listen(args...); p.exit(t) != 2 || !strings.Contains(p.out.String(), args[0]) {
			t.Errorf("%v: %s", args, p.out)
		}
	}

	app := dispatchtest.New(t, dispatchtest.Options{})
	app.Script(dispatchtest.Answer{}, dispatchtest.Answer{Raw: "no HTTP\r\n\r\n"}, dispatchtest.Answer{Status: 500}, dispatchtest.Answer{Status: 500})
	p := listen("--forward", app.URL+"/hook", "--attempts", "2")
	p.waitFor(t, "Listening")
	secret := client.Secret(regexp.MustCompile(`whsec_\S+`).FindString(p.out.String()))
	c, err := client.New(client.Options{BaseURLs: []string{"http://" + addr}, Key: client.Secret(key), Retry: client.Retry{Attempts: 10}})
	if err == nil {
		_, err = c.Publish(t.Context(),
			client.Event{EventID: "a", Channel: "SMS", Event: "DELIVERY", Payload: json.RawMessage(`{"n":1}`)},
			client.Event{EventID: "b", Channel: "EMAIL", Event: "OPEN", Payload: json.RawMessage(`{"n":2}`)},
			client.Event{EventID: "c", Channel: "EMAIL", Event: "OPEN", Payload: json.RawMessage(`{"n":3}`)})
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"SMS DELIVERY a verified status=200", "so events stay pending", "retrying", "skipped", "EMAIL OPEN c verified status=200"} {
		p.waitFor(t, line)
	}
	for _, want := range []string{`{"results":[{"n":1}]}`, `{"n":2}`, `{"n":2}`, `{"n":2}`, `{"n":3}`} {
		got := app.Next(t)
		if err := signature.Standard(got.Header, secret, got.Body, time.Now()); err != nil || string(got.Body) != want {
			t.Errorf("got %s, %v; want %s", got.Body, err, want)
		}
	}
	if export := start(t, dir, []string{"BELFRY_API_KEY=" + key}, "export", "--url", "http://"+addr); export.exit(t) != 0 || strings.Contains(export.out.String(), "listen-") {
		t.Errorf("exported: %s", export.out)
	}
	p.Signal(syscall.SIGINT)
	if p.exit(t) != 0 {
		t.Error(p.out)
	}
	if _, left := get(t, "http://"+addr+"/subscriptions/1/profiles", key); !strings.Contains(left, `"results":[]`) {
		t.Errorf("left behind: %s", left)
	}
	if _, history := get(t, "http://"+addr+"/events/1/events/c", key); !strings.Contains(history, "DELIVERED") {
		t.Errorf("the history is %s", history)
	}

	// An application keeps its scheme and its secret, also one that signs the URL.
	if err := os.WriteFile(filepath.Join(dir, "secret"), []byte("the token\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"github", "twilio"} {
		p := listen("--forward", app.URL+"/hook", "--signing-scheme", name, "--secret-file", "secret")
		p.waitFor(t, "Listening")
		if _, err := c.Publish(t.Context(), client.Event{EventID: name, Channel: "EMAIL", Event: "OPEN", Payload: json.RawMessage(`{}`)}); err != nil {
			t.Fatal(err)
		}
		got := app.Next(t)
		row, _ := scheme.Find(name, "")
		if err := signature.Scheme(row, got.Header, client.Secret("the token"), scheme.Message{URL: app.URL + got.Path, Body: got.Body}, time.Now()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		p.Signal(syscall.SIGINT)
		if p.exit(t) != 0 || strings.Contains(p.out.String(), "the token") {
			t.Error(p.out)
		}
	}
}
