package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.com/belfry/config"
)

const canary = "canary-7f3a9c"

// noKeys takes the keys out of the variables.
const noKeys = "AWS_ACCESS_KEY_ID= AWS_SECRET_ACCESS_KEY="

// environment replaces the AWS settings of whoever runs the test: static keys, the given endpoint
// for all services, and no metadata service. Each of more has variables, separated by spaces.
func environment(t *testing.T, endpoint string, more ...string) {
	t.Helper()
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for _, v := range append([]string{
		"HOME=" + t.TempDir(), "AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL=" + endpoint, "AWS_REGION=eu-west-1",
		"AWS_ENDPOINT_URL_STS=" + endpoint, "AWS_ENDPOINT_URL_SSO=" + endpoint, "AWS_ENDPOINT_URL_SSO_OIDC=" + endpoint,
		"AWS_ACCESS_KEY_ID=from-variables", "AWS_SECRET_ACCESS_KEY=" + canary,
	}, strings.Fields(strings.Join(more, " "))...) {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
	}
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
		t.Fatal(err)
	}
	return path
}

func file(t *testing.T, text string) string {
	t.Helper()
	return write(t, filepath.Join(t.TempDir(), "file"), text)
}

func configFile(t *testing.T, text string) string {
	t.Helper()
	return "AWS_CONFIG_FILE=" + file(t, text)
}

func keysFile(t *testing.T, text string) string {
	t.Helper()
	return "AWS_SHARED_CREDENTIALS_FILE=" + file(t, text)
}

// open returns a bucket whose requests cannot leave the machine.
func open(t *testing.T, url string) (*Bucket, error) {
	t.Helper()
	place, err := config.ParseBucketURL(url)
	if err != nil {
		t.Fatal(err)
	}
	b, err := Open(place)
	if err != nil {
		return nil, err
	}
	t.Cleanup(b.Close)
	b.server.transport.Proxy = nil
	b.server.transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if !strings.HasPrefix(address, "127.0.0.1:") {
			return nil, fmt.Errorf("the test does not dial %s", address)
		}
		return dial(ctx, network, address)
	}
	return b, nil
}

func mustOpen(t *testing.T, url string) *Bucket {
	t.Helper()
	b, err := open(t, url)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func put(t *testing.T) error {
	t.Helper()
	b, err := open(t, "s3://history/eu/prod")
	if err != nil {
		return err
	}
	return b.Put(t.Context(), "date=2026-01-05/a.gz", []byte("lines"))
}

// recorder is a server that notes its requests.
type recorder struct {
	*httptest.Server
	mu       sync.Mutex
	requests []string
}

// record returns a server that is not yet started. answer may be nil.
func record(t *testing.T, answer func(w http.ResponseWriter, r *http.Request, body string)) *recorder {
	t.Helper()
	s := &recorder{}
	s.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var text strings.Builder
		fmt.Fprintf(&text, "%s %s %s %.400s\n", r.Method, r.Host, r.RequestURI, body)
		_ = r.Header.Write(&text)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requests = append(s.requests, strings.ReplaceAll(text.String(), "\r", ""))
		if r.Method == http.MethodPut {
			w.Header().Set("ETag", `"stored"`)
		}
		if answer != nil {
			answer(w, r, string(body))
		}
	}))
	t.Cleanup(s.Close)
	return s
}

func serve(t *testing.T, answer func(w http.ResponseWriter, r *http.Request, body string)) *recorder {
	t.Helper()
	s := record(t, answer)
	s.Start()
	return s
}

// expect checks the requests since the last call. Each wanted one has texts that it contains, or
// after "!" lacks, separated by "|".
func (s *recorder) expect(t *testing.T, want ...string) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	got := s.requests
	s.requests = nil
	if !slices.EqualFunc(got, want, func(request, texts string) bool {
		return !slices.ContainsFunc(strings.Split(texts, "|"), func(text string) bool {
			text, lacks := strings.CutPrefix(text, "!")
			return strings.Contains(request, text) == lacks
		})
	}) {
		t.Errorf("want %q, got:\n%s", want, strings.Join(got, "\n"))
	}
}

func refuse(w http.ResponseWriter, status int, code, more string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message>%s</Error>", code, canary, more)
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), canary)) {
		t.Errorf("got %v, want %q", err, want)
	}
}
