package rest_test

import (
	"bytes"
	"compress/gzip"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

func zipped(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestContentEncoding(t *testing.T) {
	t.Parallel()
	body := func(pad int) string {
		return `{"profileId":"p",` + apitest.Hook + `,"ignored":"` + strings.Repeat("x", pad) + `"}`
	}
	fits := apitest.ConfigBodyLimit - len(body(0))
	whole := zipped(t, body(0))
	for _, c := range []struct {
		name, encoding, body string
		status               int
		code                 model.Code
		text                 string
	}{
		{"gzip", "gzip", whole, 201, "", ""},
		{"upper case", "GZIP", whole, 201, "", ""},
		{"identity", "identity", body(0), 201, "", ""},
		{"byte order mark", "gzip", zipped(t, "\ufeff"+body(0)), 201, "", ""},
		{"at the limit", "gzip", zipped(t, body(fits)), 201, "", ""},
		{"above the limit", "gzip", zipped(t, body(fits+1)), 400, model.CodeTooLarge, "262144 bytes"},
		{"not gzip", "gzip", body(0), 400, model.CodeInvalid, "not valid gzip"},
		{"cut", "gzip", whole[:len(whole)-9], 400, model.CodeInvalid, "truncated"},
		{"damaged", "gzip", whole[:20] + "\xff\xff\xff\xff" + whole[24:], 400, model.CodeInvalid, "truncated or not valid gzip"},
		{"Brotli", "br", "x", 400, rest.CodeMediaType, "Content-Encoding must be gzip"},
		{"twice", "gzip, gzip", whole, 400, rest.CodeMediaType, "Content-Encoding must be gzip"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t)
			req := httptest.NewRequestWithContext(t.Context(), "POST", apitest.Profiles, strings.NewReader(c.body))
			req.Header.Set("Content-Type", apitest.TypeJSON)
			req.Header.Set("Content-Encoding", c.encoding)
			req.Header.Set("Authorization", "App "+apitest.KeyManage)
			res := httptest.NewRecorder()
			h.ServeHTTP(res, req)
			if res.Code != c.status || model.Code(res.Header().Get(apitest.HeaderErrorCode)) != c.code || !strings.Contains(res.Body.String(), c.text) {
				t.Errorf("%d %s %s", res.Code, res.Header().Get(apitest.HeaderErrorCode), res.Body)
			}
		})
	}
}

func TestContentEncoding_events(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	req := httptest.NewRequestWithContext(t.Context(), "POST", apitest.EventsPath, strings.NewReader("x"))
	req.Header.Set("Content-Encoding", "zstd")
	res := httptest.NewRecorder()
	h.ServeHTTP(res, req)
	if res.Code != 415 || res.Header().Get("Accept-Encoding") != "gzip" {
		t.Errorf("%d %v", res.Code, res.Header())
	}
}
