package rest_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// jsonWriters are the routes that take JSON of their own decoding; events have
// a decoder of their own with tests of its own.
func jsonWriters(h *apitest.Harness) []rest.Route {
	var out []rest.Route
	for _, r := range h.Router.Routes() {
		if rest.HasBody(r.Method) && slices.Equal(r.Media, rest.JSONMedia) {
			out = append(out, r)
		}
	}
	return out
}

func sendBody(t *testing.T, h *apitest.Harness, r *rest.Route, url, media string, body io.Reader, length int64) *httptest.ResponseRecorder {
	t.Helper()
	req := httptest.NewRequestWithContext(t.Context(), r.Method, url, body)
	req.ContentLength = length
	req.Header.Set("Content-Type", media)
	req.Header.Set("Authorization", "App "+apitest.KeyEverything)
	res := httptest.NewRecorder()
	h.ServeHTTP(res, req)
	return res
}

// refusedBody checks a 4xx in the model of the route's surface and returns
// the fields that it names.
func refusedBody(t *testing.T, r *rest.Route, what string, res *httptest.ResponseRecorder, code model.Code) []string {
	t.Helper()
	if got := model.Code(res.Header().Get(apitest.HeaderErrorCode)); got != code {
		t.Errorf("%s: code %s, want %s\n%s", what, got, code, res.Body)
	}
	if bytes.Contains(res.Body.Bytes(), []byte(apitest.Canary)) {
		t.Errorf("%s: the answer repeats what was sent\n%s", what, res.Body)
	}
	m := rest.Meanings[code]
	if r.Surface == rest.SurfaceContract {
		if res.Code != m.Contract {
			t.Errorf("%s: %d, want %d", what, res.Code, m.Contract)
		}
		return slices.Sorted(maps.Keys(apitest.ReadContractError(t, res.Body.String()).Errors))
	}
	var p rest.Problem
	if err := json.Unmarshal(res.Body.Bytes(), &p); err != nil || res.Code != m.Own || p.Status != res.Code || res.Header().Get("Content-Type") != apitest.TypeProblem {
		t.Errorf("%s: %d is not a problem: %v\n%s", what, res.Code, err, res.Body)
	}
	var fields []string
	for _, e := range p.Errors {
		fields = append(fields, e.Pointer)
	}
	return fields
}

// Bodies that no operation takes: each is answered with what is wrong, changes
// nothing, and is neither repeated nor logged.
func TestBadInput_everyWritingOperation(t *testing.T) {
	t.Parallel()
	deep := func(n int) string { return strings.Repeat(`{"a":`, n) + "1" + strings.Repeat("}", n) }
	bodies := map[string]string{
		"empty": "", "spaces": " \n", "cut": `{"a":"` + apitest.Canary, "cut after a name": `{"a"`, "cut list": `[`, "word": apitest.Canary, "two values": `{} {"a":"` + apitest.Canary + `"}`, "comma": `{"a":1,}`,
		"single quotes": `{'a':'` + apitest.Canary + `'}`, "comment": `{/* ` + apitest.Canary + ` */}`, "NaN": `{"a":NaN}`, "leading zero": `{"a":01}`, "broken UTF-8": "{\"a\":\"" + apitest.Canary + "\xff\"}",
		"byte order mark behind": "{}\ufeff", "raw control": "{\"a\":\"" + apitest.Canary + "\n\"}", "closing": `}`, "name of a number": `{1:2}`,
		"list": `["` + apitest.Canary + `"]`, "string": `"` + apitest.Canary + `"`, "number": `7`, "null": `null`, "true": `true`, "33 levels": deep(33),
		"given twice": `{"a":"` + apitest.Canary + `","a":1}`, "given twice below": `{"x":{"` + strings.Repeat("n", 100) + `":1,"` + strings.Repeat("n", 100) + `":2}}`,
		"too many values": `{"a":` + apitest.Repeat("0", strictjson.MaxValues) + `}`,
	}
	for _, r := range jsonWriters(apitest.New(t)) {
		t.Run(r.Method+" "+r.Path, func(t *testing.T) {
			t.Parallel()
			h := apitest.SampleHarness(t)
			h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
			url := apitest.Samples()[r.Method+" "+r.Path].URL
			before := h.Config.Changes()
			for name, body := range bodies {
				if apitest.Samples()[r.Method+" "+r.Path].Body == "{}" && name == "empty" {
					continue // nothing is asked for, so that the body may be absent
				}
				refusedBody(t, &r, name, sendBody(t, h, &r, url, apitest.TypeJSON, strings.NewReader(body), int64(len(body))), model.CodeInvalid)
			}
			for _, media := range []string{"text/plain", "application/xml", "application/json-seq", "json", ""} {
				refusedBody(t, &r, media, sendBody(t, h, &r, url, media, strings.NewReader("{}"), 2), rest.CodeMediaType)
			}
			big := int64(10 << 20)
			unread := &countingReader{r: zeros{}}
			refusedBody(t, &r, "10 MB", sendBody(t, h, &r, url, apitest.TypeJSON, unread, big), model.CodeTooLarge)
			if unread.n > 0 {
				t.Errorf("%d bytes were read of a body that said it was too large", unread.n)
			}
			// INV api-body-bounded: nothing beyond the limit is read of one that does not say.
			refusedBody(t, &r, "10 MB in chunks", sendBody(t, h, &r, url, apitest.TypeJSON, unread, -1), model.CodeTooLarge)
			if limit := r.MaxBody; unread.n > limit+4096 {
				t.Errorf("%d bytes were read, the limit is %d", unread.n, limit)
			}
			for name, err := range map[string]error{"stalled": os.ErrDeadlineExceeded, "broken off": io.ErrUnexpectedEOF} {
				body := io.MultiReader(strings.NewReader(`{"a":"`+apitest.Canary), failingReader{err})
				refusedBody(t, &r, name, sendBody(t, h, &r, url, apitest.TypeJSON, body, -1), model.CodeInvalid)
			}
			if h.Config.Changes() != before || h.Cluster.Calls() > 0 {
				t.Error("something was changed")
			}
			if strings.Contains(h.Log.String(), apitest.Canary) {
				t.Error("what was sent is in the log")
			}
		})
	}
}

// Each member of each body with a value of another type: refused by its name.
func TestBadInput_wrongTypes(t *testing.T) {
	t.Parallel()
	for _, r := range jsonWriters(apitest.New(t)) {
		t.Run(r.Method+" "+r.Path, func(t *testing.T) {
			t.Parallel()
			h := apitest.SampleHarness(t)
			h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
			s := apitest.Samples()[r.Method+" "+r.Path]
			var members map[string]json.RawMessage
			if err := json.Unmarshal([]byte(s.Body), &members); err != nil {
				t.Fatal(err)
			}
			before := h.Config.Changes()
			for name, good := range members {
				wrong := []string{`7`, `{"` + apitest.Canary + `":1}`, `["` + apitest.Canary + `"]`, `"` + apitest.Canary + `"`, `true`}
				wrong = slices.DeleteFunc(wrong, func(w string) bool { return w[0] == good[0] || w == "true" && string(good) == "true" })
				if good[0] == '[' {
					wrong = append(wrong, `[["`+apitest.Canary+`"]]`, `[null]`)
				}
				for _, w := range wrong {
					if good[0] >= '0' && good[0] <= '9' && w == `7` {
						continue
					}
					bad := maps.Clone(members)
					bad[name] = json.RawMessage(w)
					body := string(apitest.Must(json.Marshal(bad)))
					fields := refusedBody(t, &r, name+" as "+w, sendBody(t, h, &r, s.URL, apitest.TypeJSON, strings.NewReader(body), int64(len(body))), model.CodeInvalid)
					if len(fields) != 1 || !strings.HasPrefix(strings.TrimPrefix(fields[0], "/"), name) {
						t.Errorf("%s as %s names %v", name, w, fields)
					}
				}
			}
			if h.Config.Changes() != before {
				t.Error("something was changed")
			}
			if strings.Contains(h.Log.String(), apitest.Canary) {
				t.Error("what was sent is in the log")
			}
		})
	}
}

// The limits of decoding, at them and one above.
func TestDecode_limits(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	body := func(pad string) string { return `{"profileId":"p",` + apitest.Hook + `,"ignored":` + pad + `}` }
	list := strings.Repeat("[", strictjson.MaxDepth-1) + strings.Repeat("]", strictjson.MaxDepth-1)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, body(list), 201)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, strings.Replace(body("["+list+"]"), `"p"`, `"q"`, 1), 400)
	fits := apitest.ConfigBodyLimit - len(body(`""`))
	h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, body(`"`+strings.Repeat("x", fits)+`"`), 200)
	e := apitest.ReadContractError(t, h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, body(`"`+strings.Repeat("x", fits+1)+`"`), 400))
	if !strings.Contains(e.Text, "262144 bytes") {
		t.Errorf("the text does not name the limit: %s", e.Text)
	}
	// An answer names at most 32 of the violations.
	many := apitest.ReadContractError(t, h.Must(t, "POST", apitest.SubsSMS, apitest.KeyManage, `{"subscriptionId":"s","profile":{"profileId":"p"},"events":`+apitest.Repeat("7", 200)+`}`, 400))
	if len(many.Errors) != model.MaxViolations {
		t.Errorf("%d violations are named, want %d", len(many.Errors), model.MaxViolations)
	}
}

// Unknown members are ignored on the contract and refused elsewhere; names
// count with their case.
func TestDecode_unknownMembers(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`,"x":{"y":[1]},"WEBHOOK":7}`, 201)
	e := apitest.ReadContractError(t, h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileid":"p",`+apitest.Hook+`}`, 400))
	if d := cmp.Diff(map[string][]string{"profileId": {"must not be empty"}}, e.Errors); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	apitest.Scenario{Method: "POST", URL: apitest.AccountsPath, Key: apitest.KeyAdmin, Body: `{"accountId":"a","Name":"x"}`, Status: 400, Has: []string{`"/Name"`}}.On(t, h)
}

// A client that sends its body too slowly is cut off with an answer.
func TestSlowBody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := apitest.New(t, func(o *api.Options) { o.Now = nil })
		server, client := net.Pipe()
		srv := h.HTTPServer()
		done := make(chan error, 1)
		go func() { done <- srv.Serve(&apitest.OneConn{C: server, Closed: make(chan struct{})}) }()
		head := "POST " + apitest.Profiles + " HTTP/1.1\r\nHost: x\r\nAuthorization: App " + apitest.KeyManage + "\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{"
		if _, err := client.Write([]byte(head)); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		answer, err := io.ReadAll(client)
		if err != nil || !strings.HasPrefix(string(answer), "HTTP/1.1 400 ") || !strings.Contains(string(answer), "timed out reading") {
			t.Errorf("answer %q, %v", answer, err)
		}
		if took := time.Since(start); took < 30*time.Second || took > time.Minute {
			t.Errorf("it took %v, the limit is 30 s", took)
		}
		if err := srv.Close(); err != nil {
			t.Error(err)
		}
		if err := <-done; !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	})
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

type countingReader struct {
	r io.Reader
	n int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}

type failingReader struct{ err error }

func (f failingReader) Read([]byte) (int, error) { return 0, f.err }
