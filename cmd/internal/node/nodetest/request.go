package nodetest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// Response is the answer to a request. If none came, Status is 0 and Body is the error.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

// String returns the status and the body.
func (a Response) String() string { return fmt.Sprintf("%d %s", a.Status, a.Body) }

// Decode parses the JSON body of a response.
func Decode[T any](tb testing.TB, a Response) T {
	tb.Helper()
	var v T
	if err := json.Unmarshal(a.Body, &v); err != nil {
		tb.Fatalf("%s: %v", a, err)
	}
	return v
}

// HTTPClient is the client with which tests call nodes.
var HTTPClient = &http.Client{Timeout: 20 * time.Second}

// Do makes one request as the admin, and checks it and its response against the API document.
// A body that is not a string is sent as JSON. The headers are pairs of name and value.
func (c *Cluster) Do(tn *Node, method, path string, body any, headers ...string) Response {
	c.TB.Helper()
	var r io.Reader
	var text string
	switch b := body.(type) {
	case nil:
	case string:
		text = b
	default:
		j, err := json.Marshal(b)
		if err != nil {
			c.TB.Fatal(err)
		}
		text = string(j)
	}
	if body != nil {
		r = strings.NewReader(text)
	}
	req, err := http.NewRequestWithContext(context.Background(), method, "http://"+tn.APIAddr()+path, r)
	if err != nil {
		c.TB.Fatal(err)
	}
	req.Header.Set("Authorization", "App "+AdminKey)
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := cmp.Or(c.Client, HTTPClient).Do(req)
	if err != nil {
		return Response{Body: []byte(err.Error())}
	}
	defer func() { _ = resp.Body.Close() }()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		return Response{Body: []byte(err.Error())}
	}
	a := Response{resp.StatusCode, resp.Header, b}
	checkAgainstDocument(c.TB, req, text, a)
	return a
}

// Served is Do for clusters of several nodes. As a client should, it repeats a request that is
// answered 503: on a busy machine a cluster changes its leader without being asked. If again is
// true, the request was repeated, and an earlier one may have taken effect.
func (c *Cluster) Served(tn *Node, method, path string, body any, headers ...string) (a Response, again bool) {
	c.TB.Helper()
	c.Eventually(method+" "+path+" is served", func() bool {
		again = a.Status == http.StatusServiceUnavailable
		a = c.Do(tn, method, path, body, headers...)
		return a.Status != http.StatusServiceUnavailable
	})
	return a, again
}

// Must is Served for requests that have to succeed. It accepts "exists" for a repeated POST and 404
// for a repeated DELETE, because both show that the first request took effect.
func (c *Cluster) Must(tn *Node, method, path string, body any) Response {
	c.TB.Helper()
	a, again := c.Served(tn, method, path, body)
	done := again && (method == http.MethodPost && strings.Contains(string(a.Body), "exists") || method == http.MethodDelete && a.Status == http.StatusNotFound)
	if !done && (a.Status < 200 || a.Status > 299) {
		c.TB.Fatalf("%s %s: %s", method, path, a)
	}
	return a
}

// InAcme makes a request of the admin in the account acme, which has to succeed, and returns the body.
func (c *Cluster) InAcme(method, path string, body any) string {
	c.TB.Helper()
	a := c.Do(c.Nodes[0], method, path, body, "Belfry-Account", "acme")
	if a.Status >= http.StatusMultipleChoices {
		c.TB.Fatalf("%s %s: %d %s", method, path, a.Status, a.Body)
	}
	return string(a.Body)
}
