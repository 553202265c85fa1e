//go:build interop

package bucket

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// startMinIO returns the URL of a server in eu-west-1 with the KMS key "archive", and a client that
// has made its bucket "history" with Object Lock.
func startMinIO(t *testing.T) (string, *s3.Client) {
	t.Helper()
	programs, err := exec.Command("../../../.ci/interop", "archive").Output()
	if err != nil {
		t.Skipf("MinIO cannot be had: %v", err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	_ = l.Close()
	cmd := exec.Command(filepath.Join(strings.TrimSpace(string(programs)), "minio"), "server", "--address", address, "data")
	cmd.Dir = t.TempDir()
	cmd.Env = []string{
		"HOME=" + cmd.Dir, "MINIO_ROOT_USER=from-process", "MINIO_ROOT_PASSWORD=" + canary, "MINIO_SITE_REGION=eu-west-1", "MINIO_UPDATE=off", "MINIO_BROWSER=off",
		"MINIO_KMS_SECRET_KEY=archive:" + base64.StdEncoding.EncodeToString(make([]byte, 32)),
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	admin := s3.New(s3.Options{
		BaseEndpoint: new("http://" + address), UsePathStyle: true, Region: "eu-west-1", Retryer: aws.NopRetryer{}, HTTPClient: client{&http.Transport{}},
		Credentials: credentials.NewStaticCredentialsProvider("from-process", canary, ""),
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		if _, err := admin.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: new("history"), ObjectLockEnabledForBucket: new(true)}); err == nil {
			return "http://" + address, admin
		} else if ctx.Err() != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// TestInterop_bucket reaches MinIO through [services], with a role whose source is a program.
func TestInterop_bucket(t *testing.T) {
	url, admin := startMinIO(t)
	ctx, name := t.Context(), new("history")
	if _, err := admin.PutObjectLockConfiguration(ctx, &s3.PutObjectLockConfigurationInput{Bucket: name, ObjectLockConfiguration: &types.ObjectLockConfiguration{
		ObjectLockEnabled: "Enabled", Rule: &types.ObjectLockRule{DefaultRetention: &types.DefaultRetention{Mode: "COMPLIANCE", Days: new(int32(1))}},
	}}); err != nil {
		t.Fatal(err)
	}
	program := write(t, filepath.Join(t.TempDir(), "my keys"), "#!/bin/sh\necho '"+processKeys+"'")
	environment(t, "", noKeys, configFile(t, "[default]\nrole_arn = arn:aws:iam::111122223333:role/archive\nsource_profile = base\nservices = own\n"+
		"[profile base]\ncredential_process = \""+program+"\" \"a b\"\n[services own]\ns3 =\n  endpoint_url = "+url+"\nsts =\n  endpoint_url = "+url+"\n"))

	b, large := mustOpen(t, "s3://history/eu?sse-kms-key-id=archive"), make([]byte, partSize+1)
	_, _ = rand.Read(large)
	for file, body := range map[string][]byte{"small": large[:1], "large": large} {
		expectError(t, b.Create(ctx, file, bytes.NewReader(body), int64(len(body))), "")
		if err := b.Create(ctx, file, bytes.NewReader(make([]byte, len(body))), int64(len(body))); !errors.Is(err, fs.ErrExist) {
			t.Errorf("%s again: got %v", file, err)
		}
		r, err := b.Get(ctx, file)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(r); errors.Join(err, r.Close()) != nil || !bytes.Equal(got, body) {
			t.Errorf("%s: got %d bytes, %v", file, len(got), err)
		}
	}
	if left, err := admin.ListMultipartUploads(ctx, &s3.ListMultipartUploadsInput{Bucket: name, Prefix: new("eu/large")}); err != nil || len(left.Uploads) > 0 {
		t.Errorf("parts remain: %v, %v", left, err)
	}
	expectError(t, b.Put(ctx, "date=1/kms", []byte("lines")), "")
	var names []string
	for file, err := range b.List(ctx, "") {
		expectError(t, err, "")
		names = append(names, file.Name)
	}
	if !slices.Equal(names, []string{"large", "small"}) {
		t.Errorf("listed %q", names)
	}
	expectError(t, mustOpen(t, "s3://history?sse-kms-key-id=gone").Put(ctx, "a", nil), "set sse-kms-key-id")

	for _, region := range []string{"", "us-west-2"} {
		environment(t, url, "AWS_ACCESS_KEY_ID=from-process", "AWS_REGION="+region)
		expectError(t, mustOpen(t, "s3://history/eu?sse=AES256").Put(ctx, "aes", []byte("lines")), "")
	}
	for key, want := range map[string]types.ServerSideEncryption{"large": "aws:kms", "date=1/kms": "aws:kms", "aes": "AES256"} {
		if got, err := admin.HeadObject(ctx, &s3.HeadObjectInput{Bucket: name, Key: new("eu/" + key)}); err != nil || got.ServerSideEncryption != want {
			t.Errorf("%s: got %+v, %v", key, got, err)
		}
	}
}
