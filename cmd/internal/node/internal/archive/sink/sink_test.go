package sink

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const canary = "canary-7f3a9c"

// environment replaces the AWS settings of whoever runs the test. Its credentials are static
// and its endpoint is on loopback, so no request leaves the machine.
func environment(t *testing.T, endpoint string, more ...string) {
	t.Helper()
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for _, v := range append([]string{
		"HOME=" + t.TempDir(), "AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL=" + endpoint, "AWS_REGION=eu-west-1",
		"AWS_ACCESS_KEY_ID=from-variables", "AWS_SECRET_ACCESS_KEY=" + canary,
	}, more...) {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
	}
}

func file(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func put(ctx context.Context, t *testing.T) error {
	t.Helper()
	b, err := OpenBucket("history", "eu/prod")
	if err != nil {
		return err
	}
	defer b.Close()
	return b.Put(ctx, "deliveries/date=2026-01-05/a.jsonl.gz", []byte("lines"))
}

func TestBucket_settings(t *testing.T) {
	requests := make(chan string, 1)
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- fmt.Sprintln(r.Method, r.URL.Path, string(body), r.Header.Get("Authorization"), r.Header.Get("X-Amz-Security-Token"))
	}))
	defer server.Close()
	ca := file(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	config := "AWS_CONFIG_FILE=" + file(t, "[default]\nregion = us-west-2\ns3 =\n  max_queue_size = 1\n[profile prod]\nregion = ap-south-1\nca_bundle = "+ca+"\nendpoint_url = "+server.URL+"\n")
	keys := "AWS_SHARED_CREDENTIALS_FILE=" + file(t, "[prod]\naws_access_key_id = from-file\naws_secret_access_key = s\n")
	for name, tt := range map[string]struct{ env, want []string }{
		"variables":               {[]string{"AWS_CA_BUNDLE=" + ca, "AWS_SESSION_TOKEN=session"}, []string{"=from-variables/", "/eu-west-1/s3/", " session\n"}},
		"variables go first":      {[]string{config, keys, "AWS_PROFILE=prod"}, []string{"=from-variables/", "/eu-west-1/s3/"}},
		"the endpoint for S3":     {[]string{"AWS_CA_BUNDLE=" + ca, "AWS_ENDPOINT_URL=wrong", "AWS_ENDPOINT_URL_S3=" + server.URL + "/"}, nil},
		"a profile in both files": {[]string{config, keys, "AWS_PROFILE=prod", "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_REGION="}, []string{"=from-file/", "/ap-south-1/s3/"}},
	} {
		t.Run(name, func(t *testing.T) {
			environment(t, server.URL, tt.env...)
			if err := put(t.Context(), t); err != nil {
				t.Fatal(err)
			}
			got := <-requests
			for _, want := range append(tt.want, "PUT /history/eu/prod/deliveries/date=2026-01-05/a.jsonl.gz lines ") {
				if !strings.Contains(got, want) {
					t.Errorf("the request lacks %q: %s", want, got)
				}
			}
		})
	}
	t.Run("the endpoint of a profile", func(t *testing.T) {
		environment(t, "", config, "AWS_PROFILE=prod")
		b, err := OpenBucket("history", "")
		if err != nil || b.client.EndpointURL().String() != server.URL {
			t.Errorf("got %v, %v", b, err)
		}
	})
}

// Errors say what to do, and repeat no secret.
func TestBucket_errors(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := r.Header.Get("X-Amz-Security-Token")
		w.WriteHeader(http.StatusBadRequest)
		if code, ok := strings.CutPrefix(token, canary); ok && code != "" {
			token = "<Error><Code>" + code + "</Code><Message>" + token + "</Message></Error>"
		}
		_, _ = io.WriteString(w, token)
	}))
	defer server.Close()
	noKeys := func(more ...string) []string { return append(more, "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=") }
	for want, env := range map[string][]string{
		"returned 400 NoSuchBucket: create the bucket": {"AWS_SESSION_TOKEN=" + canary + "NoSuchBucket"},
		"the server returned 400":                      {"AWS_SESSION_TOKEN=" + canary},
		"without credentials or a path":                {"AWS_ENDPOINT_URL=http://key:" + canary + "@127.0.0.1:1"},
		"must be set together":                         {"AWS_ACCESS_KEY_ID="},
		`no profile "prod"`:                            {"AWS_PROFILE=prod"},
		"contains no PEM certificate":                  {"AWS_CA_BUNDLE=" + file(t, canary)},
		"credentials file has a line":                  {"AWS_SHARED_CREDENTIALS_FILE=" + file(t, "[default]\n"+canary+"\n")},
		"role_arn in an AWS profile":                   noKeys("AWS_CONFIG_FILE=" + file(t, "[default]\nrole_arn = a\n")),
		"cannot get credentials from the AWS profile":  noKeys("AWS_CONFIG_FILE=" + file(t, "[default]\naws_access_key_id = "+canary+"\n")),
	} {
		t.Run(want, func(t *testing.T) {
			environment(t, server.URL, env...)
			if err := put(t.Context(), t); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), canary) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestBucket_hangs(t *testing.T) {
	release := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-release }))
	defer server.Close()
	defer close(release)
	environment(t, server.URL)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := put(ctx, t); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), server.URL+" does not respond") {
		t.Errorf("got %v", err)
	}
}

func TestFolder(t *testing.T) {
	t.Parallel()
	root := filepath.Join(t.TempDir(), "archive")
	f := NewFolder(root, "n1")
	for _, text := range []string{"longer lines", "lines"} {
		if err := f.Put(t.Context(), "a/b/c.gz", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(filepath.Join(root, "a", "b", "c.gz")); string(got) != "lines" {
		t.Errorf("got %q, %v", got, err)
	}
	if err := f.Put(t.Context(), "a/b", nil); err == nil {
		t.Error("a file replaced a directory")
	}
	if names, _ := os.ReadDir(root); len(names) != 1 {
		t.Errorf("the temporary file is left: %v", names)
	}

	f.turn <- struct{}{} // as a write that hangs
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := f.Put(ctx, "d", nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
