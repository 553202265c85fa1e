package clitest

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// NodeServer starts a server that responds as a node does, and leaves all but /livez to h.
func NodeServer(h http.Handler) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Belfry-Node", "n1")
		if r.URL.Path != "/livez" {
			h.ServeHTTP(w, r)
		}
	}))
}

// PlainNode is [NodeServer] for a test that checks every request of a command. It answers the requests for
// hints itself.
func PlainNode(h http.Handler) *httptest.Server {
	mux := http.NewServeMux()
	mux.Handle("/", h)
	mux.Handle("GET /catalogue/1/channels", http.NotFoundHandler())
	mux.HandleFunc("GET /auth/1/session", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"accountId":"default"}`)
	})
	return NodeServer(mux)
}

// Script is a node that has one response for each request, and records the requests that change something.
// A response that begins with "!" is sent with status 409.
type Script struct {
	answers map[string]string // by method and URL
	// Changes has a line for each request that is not a GET, with its If-Match and its body.
	Changes Buffer
}

// ServeHTTP responds to one request.
func (s *Script) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	line := r.Method + " " + r.URL.String()
	answer, ok := s.answers[line]
	if r.Method != http.MethodGet {
		b, _ := io.ReadAll(r.Body)
		_, _ = s.Changes.Write([]byte(strings.TrimSpace(line+" "+r.Header.Get("If-Match")+" "+string(b)) + "\n"))
		ok = true
	}
	w.Header().Set("ETag", `"v1"`)
	switch {
	case !ok:
		w.WriteHeader(http.StatusNotFound)
		answer = `{"title":"no answer to ` + line + `"}`
	case strings.HasPrefix(answer, "!"):
		w.WriteHeader(http.StatusConflict)
		answer = answer[1:]
	case answer == "":
		answer = "{}"
	}
	if strings.Contains(answer, "ignored") {
		w.Header().Set("Belfry-Ignored-Members", "ignored")
	}
	_, _ = io.WriteString(w, answer) //nolint:gosec // a response that the test has scripted
}

// Scripted starts a [Script] with these responses, by method and URL, and returns it with the environment
// that leads to it.
func Scripted(tb testing.TB, answers map[string]string) (*Script, []string) {
	tb.Helper()
	s := &Script{answers: answers}
	srv := NodeServer(s)
	tb.Cleanup(srv.Close)
	return s, []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}
}

// SequenceNode is a node that has a list of responses for each "METHOD path?query". It sends one after the
// other, and repeats the last.
type SequenceNode struct {
	*httptest.Server

	// Mu guards Answers, and Asked, which lists the requests so far.
	Mu      sync.Mutex
	Answers map[string][]string
	Asked   []string
}

// NewSequenceNode starts a [SequenceNode] that stops with the test.
func NewSequenceNode(t *testing.T, answers map[string][]string) *SequenceNode {
	t.Helper()
	n := &SequenceNode{Answers: maps.Clone(answers)}
	n.Server = NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.Mu.Lock()
		defer n.Mu.Unlock()
		what := r.Method + " " + r.URL.RequestURI()
		n.Asked = append(n.Asked, what)
		if r.Header.Get("Authorization") != "App a-key-of-sixteen" {
			t.Errorf("asked with %q", r.Header.Get("Authorization"))
		}
		as, ok := n.Answers[what]
		if !ok {
			w.Header().Set("Belfry-Error-Code", "conflict")
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, `{"detail":"node n1 is the only live node that delivers","code":"conflict"}`)
			return
		}
		if len(as) > 1 {
			n.Answers[what] = as[1:]
		}
		if as[0] == "" {
			w.WriteHeader(http.StatusNoContent)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, as[0])
	}))
	t.Cleanup(n.Close)
	return n
}

// RunCluster runs "belfry cluster" with args against n.
func (n *SequenceNode) RunCluster(t *testing.T, args ...string) Result {
	t.Helper()
	return Run(t, "", []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + n.URL}, append([]string{"cluster"}, args...)...)
}
