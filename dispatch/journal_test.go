package dispatch

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// lockedBuffer is a log that several goroutines write.
type lockedBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

// messages gives the lines since the last call as "message: names of the fields".
func (b *lockedBuffer) messages(t *testing.T, fields ...string) (out []string) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	for line := range strings.Lines(b.buf.String()) {
		m := map[string]any{}
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		text := fmt.Sprint(m["@message"])
		for _, f := range fields {
			if v, ok := m[f]; ok {
				text += fmt.Sprintf(" %s=%v", f, v)
			}
		}
		out = append(out, text)
	}
	b.buf.Reset()
	return out
}

// INV dispatch-log-bounded: a webhook that is down, comes back and has dead
// letters gets a line for each change, however many events there are, and what
// it answered is in none of them.
func TestDispatcher_log(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		const canary = "CANARY"
		log := &lockedBuffer{}
		w.opts.Logger = hclog.New(&hclog.LoggerOptions{Output: log, JSONFormat: true})
		answer := func(class webhook.Class, status int) {
			w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
				return webhook.Result{Class: class, StatusCode: status, Error: "the server returned", Body: []byte(canary)}
			})
		}
		check := func(want ...string) {
			t.Helper()
			got := log.messages(t, "profile", "webhook_url_at", "status", "deliveries", "failed_attempts", "left_out_before")
			if strings.Join(got, "\n") != strings.Join(want, "\n") || strings.Contains(strings.Join(got, ""), canary) {
				t.Errorf("log:\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
		w.profile("p", func(p *model.Profile) { p.WindowSize, p.Retry = 1, &model.Retry{MaxAttempts: 1} })
		w.start()
		answer(webhook.ClassTemporary, 400)
		for range 30 {
			w.accept("p", flatEvent(`1`))
			pass(time.Second)
		}
		check("a webhook is failing profile=p status=400", "deliveries became dead letters profile=p deliveries=1")
		pass(time.Minute)
		w.accept("p", flatEvent(`1`))
		pass(time.Second)
		check("deliveries became dead letters profile=p deliveries=1 left_out_before=29")
		w.sender.script(nil)
		w.accept("p", many(30, flatEvent(`1`))...)
		pass(time.Second)
		check("a webhook has recovered profile=p failed_attempts=31")

		answer(webhook.ClassTemporary, 0) // no answer
		w.accept("https://else.example.org/?key="+canary, many(30, flatEvent(`1`))...)
		pass(time.Minute)
		check("a webhook is failing webhook_url_at=else.example.org status=0",
			webhookDown+" webhook_url_at=else.example.org status=0")
	})
}
