package rest_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// Every object that can be read alone has an ETag, and a change or a deletion with it
// is made only while nobody else has changed the object.
func TestETag_everyObject(t *testing.T) {
	t.Parallel()
	const own = apitest.AccountsPath + "/" + apitest.Acme
	for name, tt := range map[string]struct{ url, create, body, change string }{
		"subscription": {url: apitest.SubsSMS + "/s", create: apitest.SubsSMS, body: `{"subscriptionId":"s","profile":{"profileId":"p","webhook":{"notifyUrl":"https://x.example/"}},"events":[]}`, change: `{"profile":{"profileId":"p"},"events":["DELIVERY"]}`},
		"profile":      {url: apitest.Profiles + "/p", create: apitest.Profiles, body: `{"profileId":"p","webhook":{"notifyUrl":"https://x.example/"}}`, change: `{"windowSize":50}`},
		"security":     {url: apitest.Security + "/s", create: apitest.Security, body: `{"authId":"s","type":"BASIC","credentials":{"username":"u","password":"p"}}`, change: `{"credentials":{"username":"v"}}`},
		"user":         {url: own + "/users/ana", create: own + "/users", body: `{"username":"ana","password":"long-enough-password","scopes":[]}`, change: `{"disabled":true}`},
		"account":      {url: apitest.AccountsPath + "/new", create: apitest.AccountsPath, body: `{"accountId":"new"}`, change: `{"name":"New"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t)
			key := apitest.KeyFull
			if name == "account" {
				key = apitest.KeyAdmin
			}
			h.Must(t, http.MethodPost, tt.create, key, tt.body, http.StatusCreated)
			tag := func() string {
				t.Helper()
				got := h.Do(t, apitest.Scenario{Method: http.MethodGet, URL: tt.url, Key: key}).Header().Get(apitest.HeaderETag)
				if len(got) < 10 || !strings.HasPrefix(got, `"`) {
					t.Fatalf("ETag: %q", got)
				}
				return got
			}
			with := func(method, tag, body string, status int) {
				t.Helper()
				apitest.Scenario{Method: method, URL: tt.url, Key: key, Body: body, Header: map[string]string{apitest.HeaderIfMatch: tag}, Status: status}.On(t, h)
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
			h.Cluster.Linearized = 0
			with(http.MethodPut, first, tt.change, http.StatusPreconditionFailed)
			if h.Cluster.Linearized == 0 {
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
			with(http.MethodPut, strings.Repeat(`"x",`, rest.MaxIfMatch)+"*", tt.change, http.StatusBadRequest)
			with(http.MethodPut, strings.Repeat(`"x",`, rest.MaxIfMatch-1)+"*", tt.change, http.StatusOK)
			deleted := http.StatusOK
			if strings.HasPrefix(tt.url, apitest.AccountsPath) {
				deleted = http.StatusNoContent
			}
			with(http.MethodDelete, tag(), "", deleted)
			with(http.MethodDelete, "*", "", http.StatusNotFound)
		})
	}
}

// overtaken is a writer before whose changes somebody else was faster.
type overtaken struct {
	rest.ConfigWriter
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
	h := apitest.New(t, func(o *api.Options) { w.ConfigWriter, o.Writer = o.Writer, &w })
	h.Must(t, http.MethodPost, apitest.Profiles, apitest.KeyManage, `{"profileId":"p","webhook":{"notifyUrl":"https://x.example/"}}`, http.StatusCreated)
	p, err := h.Config.Profile(apitest.Acme, "p")
	if err != nil {
		t.Fatal(err)
	}
	apitest.Scenario{
		Method: http.MethodPut, URL: apitest.Profiles + "/p", Key: apitest.KeyManage, Body: `{"windowSize":50}`, Header: map[string]string{apitest.HeaderIfMatch: rest.ETagOf(h.Router.Tokens.Keys()[0], p.UpdatedIndex)},
		Status: http.StatusPreconditionFailed, Has: []string{"was changed since you read it", "PRECONDITION_FAILED"}, Headers: map[string]string{apitest.HeaderErrorCode: "changed"},
	}.On(t, h)
	if w.seen != p.UpdatedIndex {
		t.Errorf("the writer got version %d, want %d", w.seen, p.UpdatedIndex)
	}
}
