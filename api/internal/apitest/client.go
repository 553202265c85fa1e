package apitest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// InProcess brings the requests of a client to a server without a network, and
// checks each exchange against the document.
type InProcess struct {
	T *testing.T
	H *Harness
}

// RoundTrip serves a request without a network, and checks it against the document.
func (p InProcess) RoundTrip(req *http.Request) (*http.Response, error) {
	var body []byte
	if req.Body != nil {
		body, _ = io.ReadAll(req.Body)
	}
	in := httptest.NewRequestWithContext(req.Context(), req.Method, req.URL.RequestURI(), bytes.NewReader(body))
	in.Header = req.Header.Clone()
	res := httptest.NewRecorder()
	p.H.ServeHTTP(res, in)
	p.H.checkAgainstDocument(p.T, in, body, res, false)
	return res.Result(), nil
}

// ClientOf makes a client of a harness.
func ClientOf(t *testing.T, h *Harness, key string) *client.Client {
	t.Helper()
	c, err := client.New(client.Options{
		BaseURLs: []string{"http://node"}, Key: model.NewSecret(key), HTTPClient: &http.Client{Transport: InProcess{t, h}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}
