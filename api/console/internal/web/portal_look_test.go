package web_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/console"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// Every page of an embedded session has its look, with or without a session, whatever the browser has stored.
func TestPortal_embedded(t *testing.T) {
	t.Parallel()
	const hint, stored = "&embedded=true&theme=dark", "blf_theme=light; "
	customer := func() *fakeapi.API {
		api := fakeapi.New().AsCustomer().Set(openRoute, map[string]string{"token": fakeapi.Token})
		api.Caller.Portal.Embedded, api.Caller.Portal.Theme = true, model.ThemeDark
		return api
	}
	var look, session *http.Cookie
	for _, c := range consoletest.PortalRequest(t, consoletest.New(t, customer()), "POST", testDoor, "Cookie", web.CookieDoor+"="+web.InFrame).Result().Cookies() {
		switch c.Name {
		case "blf_look":
			look = c
		case web.CookieSession:
			session = c
		}
	}
	if look == nil || session == nil || look.MaxAge <= session.MaxAge || !look.Partitioned {
		t.Fatalf("the look does not outlive the session: %v, %v", look, session)
	}
	kept := look.Name + "=" + look.Value
	for name, tt := range map[string]struct {
		method, path, cookie, has string
		down                      bool
	}{
		"door":        {"GET", testDoor + hint, "", `/open?embedded=true&amp;theme=dark"`, false},
		"no cookies":  {"POST", testDoor + hint, "", "/open?embedded=true&amp;theme=dark&amp;token=blfp_link1_secret", false},
		"page":        {"GET", "/event-catalogue?theme=light", consoletest.SessionCookie, `aria-current="page">Event catalogue</a>`, false},
		"settings":    {"GET", "/settings", consoletest.SessionCookie, "Time format", false},
		"not found":   {"GET", "/nowhere", consoletest.SessionCookie, ">Endpoints</a>", false},
		"failing API": {"GET", "/endpoints", consoletest.SessionCookie + "; " + kept, "Service unavailable", true},
		"signed out":  {"POST", "/sign-out", consoletest.SessionCookie + "; " + kept, "has ended", false},
		"expired":     {"GET", "/open", kept, "has ended", false},
	} {
		api := customer()
		if tt.down {
			api.Down = model.Errorf(model.CodeUnavailable, "no leader")
		}
		res := consoletest.PortalRequest(t, consoletest.New(t, api), tt.method, tt.path, "Cookie", stored+tt.cookie)
		body := res.Body.String()
		for _, want := range []string{`data-theme="dark"`, `name="color-scheme" content="dark"`, "data-embedded", tt.has} {
			if !strings.Contains(body, want) {
				t.Errorf("%s lacks %s", name, want)
			}
		}
		for _, not := range []string{"<header", `class="side"`, "<footer", "sign-brand", "<blf-theme", `name="theme"`} {
			if strings.Contains(body, not) {
				t.Errorf("%s has %s", name, not)
			}
		}
		if leaks := consoletest.PortalLeaks(t, res); leaks != nil {
			t.Errorf("%s: a customer sees %q", name, leaks)
		}
	}
}

// An embedded page says whose it is.
func TestPortal_embeddedNamesAccount(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().AsCustomer()
	api.Caller.Portal.Embedded = true
	for name, want := range map[string]string{"Acme <Ltd>": "Acme &lt;Ltd&gt;", "": api.Caller.AccountID} {
		api.Caller.Portal.AccountName = name
		res := consoletest.PortalRequest(t, consoletest.New(t, api), "GET", "/event-catalogue", "Cookie", consoletest.SessionCookie)
		if !strings.Contains(res.Body.String(), "Account <strong><bdi>"+want+"</bdi>") {
			t.Errorf("the page does not name %s:\n%s", want, res.Body)
		}
	}
}

// A link's theme wins over the stored one. A session's look does not depend on the address.
func TestPortal_theme(t *testing.T) {
	t.Parallel()
	for theme, want := range map[model.Theme]string{"": "dark", model.ThemeLight: "light", model.ThemeSystem: "light dark"} {
		api := fakeapi.New().AsCustomer()
		api.Caller.Portal.Theme = theme
		body := consoletest.PortalRequest(t, consoletest.New(t, api), "GET", "/settings?embedded=true", "Cookie", "blf_theme=dark; "+consoletest.SessionCookie).Body.String()
		if !strings.Contains(body, `name="color-scheme" content="`+want+`"`) || !strings.Contains(body, "<header") || strings.Contains(body, "<blf-theme") != (theme == "") {
			t.Errorf("with the theme %q, want %s, a header, and a switch only without a theme:\n%s", theme, want, body)
		}
	}
}

// INV console-link-needs-click: a frame's headers use no link. The script that opens the door is only
// where a frame is allowed, and never where it would send the form again and again.
func TestPortal_doorInFrame(t *testing.T) {
	t.Parallel()
	allowed := []string{"https://app.example"}
	for name, tt := range map[string]struct {
		origins        []string
		method, cookie string
		uses           int
		opens          bool
	}{
		"allowed":    {allowed, "GET", web.CookieDoor + "=" + web.InFrame, 0, true},
		"no origins": {nil, "GET", "", 0, false},
		"no cookies": {allowed, "POST", "", 0, false},
		"busy":       {allowed, "POST", web.CookieDoor + "=" + web.InFrame, 1, false},
	} {
		api := fakeapi.New().AsCustomer().Set(openRoute, model.Errorf(model.CodeUnavailable, "no leader"))
		c, err := console.New(console.Options{API: api, Portal: console.Portal{FrameOrigins: tt.origins}})
		if err != nil {
			t.Fatal(err)
		}
		body := consoletest.PortalRequest(t, c, tt.method, testDoor, "Cookie", tt.cookie, "Sec-Fetch-Dest", "iframe", "Referer", allowed[0]+"/").Body.String()
		if uses := len(api.Seen(openRoute)); uses != tt.uses || strings.Contains(body, "js/door.js") != tt.opens {
			t.Errorf("%s: %d uses, want %d, and the script: %t\n%s", name, uses, tt.uses, tt.opens, body)
		}
	}
}
