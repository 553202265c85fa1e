//go:build interop

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/dispatchtest"
)

const s3User, s3Secret = "archive-test", "archive-canary-0123"

// TestInterop_archive has three nodes archive to MinIO, which is down at first. The node that made
// the deliveries is lost meanwhile. DuckDB then runs the SQL of docs/operations/archive.md.
func TestInterop_archive(t *testing.T) {
	t.Parallel()
	out, err := exec.Command("../../.ci/interop", "archive").Output()
	if err != nil {
		t.Skipf("MinIO and DuckDB cannot be had: %v", err)
	}
	s := &s3Server{t: t, programs: strings.TrimSpace(string(out)), dir: t.TempDir(), address: fmt.Sprintf("127.0.0.1:%d", freeBase(t, 1))}
	// The credentials are static and the endpoint is on loopback: nothing is asked of AWS.
	trio, err := process.Open(t.Context(), process.Options{
		Binary: binary, Dir: t.TempDir(), Nodes: 3, AdminKey: alertsKey, Direct: true, Flags: []string{"--history-archive=s3://history/eu/prod", "--history-archive-payloads"},
		Env: []string{
			"AWS_ENDPOINT_URL_S3=http://" + s.address, "AWS_ACCESS_KEY_ID=" + s3User, "AWS_SECRET_ACCESS_KEY=" + s3Secret, "AWS_SESSION_TOKEN=", "AWS_EC2_METADATA_DISABLED=true",
			"AWS_PROFILE=", "AWS_REGION=", "AWS_DEFAULT_REGION=", "AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull,
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, n := range trio.Nodes() {
			if t.Failed() {
				t.Logf("%s:\n%s", n.ID(), n.LogFrom(0))
			}
		}
		_ = trio.Close()
	})
	sum := func(n *process.Node, name string) float64 {
		m, _ := n.Metrics(t.Context()) // without an answer it is 0, and asked again
		return m.Sum(name)
	}
	post := func(n *process.Node, path, body string) {
		t.Helper()
		eventually(t, "an answer to "+body, func(context.Context) bool { return postJSON(t, n.URL()+path, body) != http.StatusServiceUnavailable })
	}
	hook := dispatchtest.New(t, dispatchtest.Options{})
	hook.Script(dispatchtest.Answer{Status: http.StatusInternalServerError})
	first := trio.Nodes()[0]
	post(first, "/subscriptions/1/subscription/SMS", fmt.Sprintf(
		`{"subscriptionId":"shop","events":["CLICK"],"profile":{"profileId":"shop","webhook":{"notifyUrl":"%s/in"},"retry":{"policy":"custom","schedule":[1]}}}`, hook.URL))
	send := func(n *process.Node, id string) {
		t.Helper()
		post(n, "/events/1/events", fmt.Sprintf(`{"eventId":%q,"channel":"SMS","event":"CLICK","payload":{"to":"41793026727"}}`, id))
		hook.Next(t)
	}
	send(first, "order-1042")
	hook.Next(t)
	for i := range 20 {
		send(first, fmt.Sprint("before-", i))
	}

	var owner *process.Node
	eventually(t, "a node that fails to archive", func(context.Context) bool {
		i := slices.IndexFunc(trio.Nodes(), func(n *process.Node) bool {
			return sum(n, "belfry_archive_failures_total") > 0 && sum(n, "belfry_archive_lag_seconds") > 6 // by then all is copied
		})
		if i >= 0 {
			owner = trio.Nodes()[i]
		}
		return i >= 0
	})
	if code, text := get(t, owner.URL()+"/readyz?verbose", ""); code != http.StatusOK || !strings.Contains(text, "history archive warning: cannot write") {
		t.Errorf("/readyz: %d %s", code, text)
	}
	owner.Kill()
	s.start()
	eventually(t, "the removal of the node", func(context.Context) bool { return trio.RemoveMember(t.Context(), owner.ID()) == nil })
	rest := slices.DeleteFunc(slices.Clone(trio.Nodes()), func(n *process.Node) bool { return n == owner })
	eventually(t, "the files of the holder of the copy", func(context.Context) bool {
		return sum(rest[0], "belfry_archive_records_total")+sum(rest[1], "belfry_archive_records_total") >= 21
	})

	// These are archived at the stop.
	hook.On("/gone", dispatchtest.Answer{Status: http.StatusGone})
	send(rest[0], "after")
	post(rest[0], "/events/1/events", fmt.Sprintf(`{"eventId":"dead","channel":"SMS","event":"CLICK","payload":{},"webhook":{"url":"%s/gone"}}`, hook.URL))
	hook.Next(t)
	post(rest[1], "/events/1/events", `{"eventId":"nobody","channel":"SMS","event":"DELIVERY","payload":{"text":"\ud83d"}}`)
	for id, status := range map[string]string{"after": "DELIVERED", "dead": "DEAD"} { // the first stop ends the quorum
		eventually(t, "the end of the event "+id, func(context.Context) bool {
			_, text := get(t, rest[0].URL()+"/events/1/events/"+id, alertsKey)
			return strings.Contains(text, `"status":"`+status+`"`)
		})
	}
	for _, n := range rest {
		if err := n.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range trio.Nodes() {
		if strings.Contains(n.LogFrom(0), s3Secret) {
			t.Errorf("the log of %s has the secret key", n.ID())
		}
	}
	for _, file := range s.download() { // as if everything had been written twice
		if err := os.Link(file, strings.TrimSuffix(file, ".jsonl.gz")+"-again.jsonl.gz"); err != nil {
			t.Fatal(err)
		}
	}

	page, err := os.ReadFile("../../docs/operations/archive.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 4 {
		t.Fatalf("the manual has %d blocks of SQL, want the views and three queries", len(blocks))
	}
	attempt := `shop,` + strings.TrimPrefix(hook.URL, "http://") + `,%d,[-\d]+ [:.\d]+,%d,\w+\n`
	for query, want := range map[string]string{
		blocks[1][1]: `default,\d{4}-\d\d,22,1,\d+\n`,
		blocks[2][1]: fmt.Sprintf(attempt+attempt, 1, 500, 2, 200),
		blocks[3][1]: `default,SMS,DELIVERY,1\n`,
		`SELECT count(*) FROM deliveries WHERE (payload ->> 'to') = '41793026727' AND status = 'DELIVERED';`: `22\n`,
	} {
		cmd := exec.Command(filepath.Join(s.programs, "duckdb"), "-init", os.DevNull, "-csv", "-noheader", "-c", "SET autoinstall_known_extensions = false;\n"+blocks[0][1]+query)
		var stderr strings.Builder
		cmd.Dir, cmd.Stderr = s.dir, &stderr
		if got, err := cmd.Output(); err != nil || !regexp.MustCompile(`^`+want+`$`).Match(got) {
			t.Errorf("%s\ngot %s%s %v\nwant %s", query, got, &stderr, err, want)
		}
	}
}

// postJSON returns the status, which is a success or 503.
func postJSON(t *testing.T, url, body string) int {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "App "+alertsKey)
	req.Header.Set("Content-Type", "application/json")
	resp, err := (&http.Client{}).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, _ := io.ReadAll(resp.Body)
	if resp.StatusCode >= 300 && resp.StatusCode != http.StatusServiceUnavailable {
		t.Fatalf("%s: %d %s", body, resp.StatusCode, text)
	}
	return resp.StatusCode
}

// s3Server is a MinIO with the bucket "history".
type s3Server struct {
	t                      *testing.T
	programs, dir, address string
	client                 *s3.Client
}

func (s *s3Server) start() {
	s.t.Helper()
	cmd := exec.Command(filepath.Join(s.programs, "minio"), "server", "--address", s.address, "minio")
	cmd.Dir = s.dir
	cmd.Env = []string{"HOME=" + s.dir, "MINIO_ROOT_USER=" + s3User, "MINIO_ROOT_PASSWORD=" + s3Secret, "MINIO_SITE_REGION=eu-west-1", "MINIO_UPDATE=off", "MINIO_BROWSER=off"}
	begin(s.t, cmd)
	s.client = s3.New(s3.Options{
		BaseEndpoint: new("http://" + s.address), UsePathStyle: true, Region: "eu-west-1", Retryer: aws.NopRetryer{},
		Credentials: credentials.NewStaticCredentialsProvider(s3User, s3Secret, ""),
	})
	eventually(s.t, "MinIO", func(context.Context) bool {
		_, err := s.client.CreateBucket(s.t.Context(), &s3.CreateBucketInput{Bucket: new("history")})
		return err == nil
	})
}

// download copies the prefix to the folder "archive" and returns the files. DuckDB would
// fetch an extension from the internet to read the bucket itself.
func (s *s3Server) download() (files []string) {
	s.t.Helper()
	list, err := s.client.ListObjectsV2(s.t.Context(), &s3.ListObjectsV2Input{Bucket: new("history"), Prefix: new("eu/prod/")})
	if err != nil {
		s.t.Fatal(err)
	}
	for _, o := range list.Contents {
		object, err := s.client.GetObject(s.t.Context(), &s3.GetObjectInput{Bucket: new("history"), Key: o.Key})
		if err != nil {
			s.t.Fatal(err)
		}
		file := filepath.Join(s.dir, "archive", strings.TrimPrefix(*o.Key, "eu/prod/"))
		body, err := io.ReadAll(object.Body)
		if err := errors.Join(err, object.Body.Close(), os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, body, 0o600)); err != nil {
			s.t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}
