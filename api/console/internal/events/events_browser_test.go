//go:build browser

package events_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// tailAPI is a fake API whose tail sends what comes through lines.
type tailAPI struct {
	*fakeapi.API
	lines chan string
}

func (a tailAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != events.TailPath {
		a.API.ServeHTTP(w, r)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.WriteHeader(http.StatusOK)
	for {
		select {
		case <-r.Context().Done():
			return
		case s := <-a.lines:
			if _, err := w.Write([]byte(s)); err != nil {
				return
			}
		}
	}
}

func tailLine(i int) string {
	return fmt.Sprintf("event: accepted\ndata: {\"kind\":\"accepted\",\"at\":\"2026-11-26T12:00:00Z\",\"nodeId\":\"n1\",\"eventId\":\"e-%d\",\"channel\":\"SMS\",\"event\":\"DELIVERY\",\"deliveries\":1}\n\n", i)
}

// The tail shows what comes, waits while it is paused, finds, keeps a thousand
// rows, and says what it lost; all by the keyboard.
func TestBrowser_tail(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	api := tailAPI{fakeapi.New(), make(chan string)}
	b.Show(consoletest.New(t, api))
	if err := b.Open(b.Ctx, browsertest.Wide, "/tail"); err != nil {
		t.Fatal(err)
	}
	u := b.ByKeyboard(t)
	send := func(s string) {
		t.Helper()
		select {
		case api.lines <- s:
		case <-time.After(consoletest.PageTimeout):
			t.Fatal("nobody reads the stream")
		}
	}
	const rows, bar = `document.querySelectorAll("blf-tail tbody tr").length`, `document.querySelector(".ev-tail-bar").innerText`
	send(tailLine(1))
	u.Until(rows + ` === 1 && document.querySelector("blf-tail tbody a").getAttribute("href") === "/console/events/e-1"`)
	u.Press(".ev-tail-bar button")
	u.Until(bar + `.includes("Resume")`)
	send(tailLine(2))
	u.Until(bar + `.includes("1 new") && ` + rows + ` === 1`)
	u.Press(".ev-tail-bar button")
	u.Until(rows + ` === 2 && document.querySelector("blf-tail tbody a").innerText === "e-2"`)
	for i := range 1100 {
		send(tailLine(i + 3))
	}
	send("event: dropped\ndata: {\"dropped\":17}\n\n")
	u.Until(bar + `.includes("1,102 received") && ` + bar + `.includes("last 1,000 kept") && ` + bar + `.includes("17 dropped") && ` + rows + ` === 1000`)
	u.Fill(`.ev-tail-bar input`, "e-1102")
	u.Until(rows + ` === 1`)
	send("event: nodes\ndata: {\"unreachableNodes\":[\"n3\"]}\n\n")
	u.Until(`document.querySelector("blf-tail .banner").innerText.includes("n3")`)
	b.Quiet(t)
}

// The checker of signatures agrees with RFC 2202, RFC 4231 and the vector of
// Standard Webhooks, and says what is wrong with what does not fit.
func TestBrowser_signature(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	c := consoletest.New(t, fakeapi.New())
	b.Show(c)
	ctx, cancel := context.WithTimeout(b.Ctx, consoletest.PageTimeout)
	defer cancel()
	if err := b.Open(ctx, browsertest.Wide, "/signature"); err != nil {
		t.Fatal(err)
	}
	module := consoletest.AssetPath(t, "js/signature.js")
	const text = "what do ya want for nothing?"
	for _, tt := range []struct{ header, secret, body, id, timestamp, want string }{
		{"MD5=750c783e6ab0b503eaa86e310a5db738", "Jefe", text, "", "", "The MD5 signature is valid."},
		{"X-Sig: SHA1=effcdf6ae5eb2fa2d27416d5f184df9c259a7c79", "Jefe", text, "", "", "The SHA1 signature is valid."},
		{"SHA224=a30e01098bc6dbbf45690f3a7e9e6d0f8bbea2a39e6148008fd05e44", "Jefe", text, "", "", "The SHA224 signature is valid."},
		{"SHA256=5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843", "Jefe", text, "", "", "The SHA256 signature is valid."},
		{"SHA256=W9zBRr9gdU5qBCQmCJV1x1oAPwidJzmDnexYuWTsOEM=", "Jefe", text, "", "", "The SHA256 signature is valid."},
		{"SHA384=af45d2e376484031617f78d2b58a6b1b9c7ef464f5a01b47e42ec3736322445e8e2240ca5e69e2c78b3239ecfab21649", "Jefe", text, "", "", "The SHA384 signature is valid."},
		{"SHA512=164b7a7bfcf819e2e395fbe73b56e0a387bd64222e831fd610270cd7ea2505549758bf75c05a994a6d034f65f8f0e6fdcaeab1a34d4a6b4b636e070a38bce737", "Jefe", text, "", "", "The SHA512 signature is valid."},
		{"SHA256=5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843", "Jefe", text + "\n", "", "", "The SHA256 signature is valid for the body without its trailing line break."},
		{"SHA256=5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843", "jefe", text, "", "", "The SHA256 signature does not match: the secret is wrong, or the body is not the one that was signed."},
		{"SHA256=5bdc", "Jefe", text, "", "", "The value after SHA256= is not 32 bytes in hex or base64."},
		{"v0,x v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", `{"test": 2432232314}`, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", "The v1 signature is valid."},
		{"v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", `{"test": 2432232314}`, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265331", "The v1 signature does not match: the secret is wrong, or the body is not the one that was signed."},
		{"v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", "s", "x", "", "", "A v1 signature also needs the webhook-id and the webhook-timestamp."},
	} {
		js := fmt.Sprintf(`import(%q).then(m => m.verify({header: %q, secret: %q, body: %q, id: %q, timestamp: %q}).text)`, module, tt.header, tt.secret, tt.body, tt.id, tt.timestamp)
		got, err := chromedp.Run(ctx, chromedp.Evaluate[string](js, chromedp.EvalAwaitPromise))
		if err != nil || got != tt.want {
			t.Errorf("%s: %q (%v), want %q", tt.header, got, err, tt.want)
		}
	}
	const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
	for _, s := range scheme.All() {
		for contentType, body := range map[string]string{"application/json": `{"a":"ü"}`, model.ContentTypeForm: "b=2&b=1&a=x+%C3%BC"} {
			m, h := scheme.Message{ID: "id", Timestamp: "17", URL: "https://a.example/in?x=1", ContentType: contentType, Body: []byte(body)}, http.Header{}
			key, _ := s.Key.Of(secret)
			m.URL = s.Address(m)
			s.Sign(h, m, key, []byte("the previous one"))
			row, _ := json.Marshal(s)
			for sent, want := range map[string]bool{body: true, body + "0": false} {
				js := fmt.Sprintf(`import(%q).then(m => m.verify({scheme: %s, header: %q, secret: %q, body: %q, id: "id", timestamp: "17", url: %q}).ok)`, module, row, h.Get(s.Header()), secret, sent, m.URL)
				if got, err := chromedp.Run(ctx, chromedp.Evaluate[bool](js, chromedp.EvalAwaitPromise)); err != nil || got != want {
					t.Errorf("%s, %s: %t (%v)", s.Name, sent, got, err)
				}
			}
		}
	}
	before := len(b.Requests())
	err := chromedp.Do(ctx, chromedp.SendKeys("#v-body", text), chromedp.SendKeys("#v-header", "SHA1=effcdf6ae5eb2fa2d27416d5f184df9c259a7c79"),
		chromedp.SendKeys("#v-secret", "Jefe\r"), chromedp.WaitVisible("[data-verdict] .banner.ok"))
	if err != nil {
		t.Fatal(err)
	}
	for _, url := range b.Requests()[before:] {
		if !strings.HasSuffix(url, web.Prefix+"/state") && !strings.HasSuffix(url, web.Prefix+"/alive") { // which every page asks for, and without a query
			t.Errorf("the form asked for %s: the secret must stay in the browser", url)
		}
	}
	b.Quiet(t)
}
