package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// Every object that can be read alone has an ETag, and a change or a deletion with it
// is made only while nobody else has changed the object.
func TestETag_everyObject(t *testing.T) {
	t.Parallel()
	const own = accountsPath + "/" + accAcme
	for name, tt := range map[string]struct{ url, create, body, change string }{
		"subscription": {url: subsSMS + "/s", create: subsSMS, body: `{"subscriptionId":"s","profile":{"profileId":"p","webhook":{"notifyUrl":"https://x.example/"}},"events":[]}`, change: `{"profile":{"profileId":"p"},"events":["DELIVERY"]}`},
		"profile":      {url: profiles + "/p", create: profiles, body: `{"profileId":"p","webhook":{"notifyUrl":"https://x.example/"}}`, change: `{"windowSize":50}`},
		"security":     {url: security + "/s", create: security, body: `{"authId":"s","type":"BASIC","credentials":{"username":"u","password":"p"}}`, change: `{"credentials":{"username":"v"}}`},
		"user":         {url: own + "/users/ana", create: own + "/users", body: `{"username":"ana","password":"long-enough-password","scopes":[]}`, change: `{"disabled":true}`},
		"account":      {url: accountsPath + "/new", create: accountsPath, body: `{"accountId":"new"}`, change: `{"name":"New"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t)
			key := keyFull
			if name == "account" {
				key = keyAdmin
			}
			h.must(t, http.MethodPost, tt.create, key, tt.body, http.StatusCreated)
			tag := func() string {
				t.Helper()
				got := h.do(t, scenario{method: http.MethodGet, url: tt.url, key: key}).Header().Get(headerETag)
				if len(got) < 10 || !strings.HasPrefix(got, `"`) {
					t.Fatalf("ETag: %q", got)
				}
				return got
			}
			with := func(method, tag, body string, status int) {
				t.Helper()
				scenario{method: method, url: tt.url, key: key, body: body, header: map[string]string{headerIfMatch: tag}, status: status}.on(t, h)
			}
			first := tag()
			if again := tag(); again != first {
				t.Errorf("the same object has %s and %s", first, again)
			}
			with(http.MethodPut, first, tt.change, http.StatusOK)
			second := tag()
			if second == first {
				t.Error("a change leaves the ETag")
			}
			h.cluster.linearized = 0
			with(http.MethodPut, first, tt.change, http.StatusPreconditionFailed)
			if h.cluster.linearized == 0 {
				t.Error("a node that may be behind has refused a tag without asking")
			}
			with(http.MethodDelete, first, "", http.StatusPreconditionFailed)
			if tag() != second {
				t.Error("a refused change has changed something")
			}
			with(http.MethodPut, first+`, "x", `+second, tt.change, http.StatusOK)
			for _, form := range []string{`W/"%s"`, `"%s-gzip"`, `W/"%s-br"`, `"%s-zstd"`, `"%s--gzip"`, `"%s"-gzip`, `W/"x", W/"%s-gzip"`} {
				with(http.MethodPut, fmt.Sprintf(form, strings.Trim(first, `"`)), tt.change, http.StatusPreconditionFailed)
				with(http.MethodPut, fmt.Sprintf(form, strings.Trim(tag(), `"`)), tt.change, http.StatusOK)
			}
			for _, form := range []string{`"%sx"`, `"%s-other"`, `"x%s-gzip"`, `%s`} {
				with(http.MethodPut, fmt.Sprintf(form, strings.Trim(tag(), `"`)), tt.change, http.StatusPreconditionFailed)
			}
			with(http.MethodPut, strings.Repeat(`"x",`, maxIfMatch)+"*", tt.change, http.StatusBadRequest)
			with(http.MethodPut, strings.Repeat(`"x",`, maxIfMatch-1)+"*", tt.change, http.StatusOK)
			deleted := http.StatusOK
			if strings.HasPrefix(tt.url, accountsPath) {
				deleted = http.StatusNoContent
			}
			with(http.MethodDelete, tag(), "", deleted)
			with(http.MethodDelete, "*", "", http.StatusNotFound)
		})
	}
}

// overtaken is a writer before whose changes somebody else was faster.
type overtaken struct {
	ConfigWriter
	seen uint64
}

func (o *overtaken) UpdateProfile(ctx context.Context, _ model.Actor, _, _ string, _ model.ProfilePatch) (model.Refs, error) {
	o.seen = model.SeenVersion(ctx)
	return model.Refs{}, model.Errorf(model.CodeChanged, "the profile p was changed since you read it")
}

// The version that was matched goes along to the state machine, which decides.
func TestETag_version(t *testing.T) {
	t.Parallel()
	var w overtaken
	h := newHarness(t, func(o *Options) { w.ConfigWriter, o.Writer = o.Writer, &w })
	h.must(t, http.MethodPost, profiles, keyManage, `{"profileId":"p","webhook":{"notifyUrl":"https://x.example/"}}`, http.StatusCreated)
	p, err := h.config.Profile(accAcme, "p")
	if err != nil {
		t.Fatal(err)
	}
	scenario{
		method: http.MethodPut, url: profiles + "/p", key: keyManage, body: `{"windowSize":50}`, header: map[string]string{headerIfMatch: etagOf(h.router.tokens.Keys()[0], p.UpdatedIndex)},
		status: http.StatusPreconditionFailed, has: []string{"was changed since you read it", "PRECONDITION_FAILED"}, headers: map[string]string{headerErrorCode: "changed"},
	}.on(t, h)
	if w.seen != p.UpdatedIndex {
		t.Errorf("the writer got version %d, want %d", w.seen, p.UpdatedIndex)
	}
}
