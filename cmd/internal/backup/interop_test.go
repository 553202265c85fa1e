//go:build interop

package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// freePorts returns different ports of loopback.
func freePorts(t *testing.T, n int) (ports []any) {
	t.Helper()
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port)
	}
	return ports
}

// startServer runs a command with a free port for each %d, and creates "bucket" at the first.
func startServer(t *testing.T, tool, command string) {
	t.Helper()
	programs, err := exec.Command("../../../.ci/interop", tool).Output()
	if err != nil {
		t.Skipf("the server cannot be had: %v", err)
	}
	ports := freePorts(t, strings.Count(command, "%d"))
	args := strings.Fields(fmt.Sprintf(command, ports...))
	cmd := exec.Command(filepath.Join(strings.TrimSpace(string(programs)), args[0]), args[1:]...)
	cmd.Dir = t.TempDir()
	cmd.Env = []string{
		"HOME=" + cmd.Dir, "AWS_ACCESS_KEY_ID=" + testUser, "AWS_SECRET_ACCESS_KEY=" + testSecret,
		"MINIO_ROOT_USER=" + testUser, "MINIO_ROOT_PASSWORD=" + testSecret, "MINIO_UPDATE=off", "MINIO_BROWSER=off",
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_, _ = cmd.Process.Kill(), cmd.Wait()
		for _, port := range ports {
			sockets, _ := filepath.Glob(fmt.Sprintf("/tmp/seaweedfs-*-%d.sock", port))
			for _, socket := range sockets {
				_ = os.Remove(socket)
			}
		}
	})
	url := fmt.Sprintf("http://127.0.0.1:%d", ports[0])
	useEndpoint(t, url)
	admin := s3.New(s3.Options{
		BaseEndpoint: &url, UsePathStyle: true, Region: "us-east-1", Retryer: aws.NopRetryer{},
		Credentials: credentials.NewStaticCredentialsProvider(testUser, testSecret, ""),
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		if _, err := admin.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: new("bucket")}); err == nil {
			return
		} else if ctx.Err() != nil {
			t.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// TestInterop_keyOrPrefix: MinIO lists nothing below a file, and SeaweedFS shows a prefix as an empty file.
func TestInterop_keyOrPrefix(t *testing.T) {
	for name, tt := range map[string]struct{ tool, command, belowFile string }{
		"MinIO": {"archive", "minio server --address 127.0.0.1:%d data", "was stored: s3://bucket/both/belfry-2"},
		"SeaweedFS": {
			"seaweedfs", "weed -logtostderr server -dir . -ip 127.0.0.1 -ip.bind 127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB 64 -volume.max 32 " +
				"-s3 -s3.port %d -s3.port.grpc %d -s3.port.iceberg 0 -master.port %d -master.port.grpc %d -volume.port %d -volume.port.grpc %d -filer.port %d -filer.port.grpc %d",
			"new backup of",
		},
	} {
		t.Run(name, func(t *testing.T) {
			startServer(t, tt.tool, tt.command)
			save := func(key, text string) error {
				_, err := open(t, "s3://bucket/"+key).Save(t.Context(), source(text, nil))
				return err
			}
			inParts := strings.Repeat(" ", 16<<20) + "large backup"
			if err := errors.Join(
				save("key", inParts), save("prefix/", "old backup"), save("prefix/", "new backup"), save("both", "old backup"), save("both/", "new backup"),
				open(t, "s3://bucket/archive").bucket.Put(t.Context(), "date=1/a.gz", []byte("lines")),
			); err != nil {
				t.Fatal(err)
			}
			if err := save("key", "backup"); !errors.Is(err, fs.ErrExist) {
				t.Errorf("a key that is taken: %v", err)
			}
			if err := save("prefix", "backup"); err == nil || !strings.Contains(err.Error(), "add a slash") {
				t.Errorf("a prefix as a key: %v", err)
			}
			for key, want := range map[string]string{
				"none": "there is no backup", "key": "large backup of 2", "prefix": "new backup of", "prefix/": "new backup of",
				"both": "both a backup and a prefix", "both/": tt.belowFile,
			} {
				expectRead(t, "s3://bucket/"+key, want)
			}
		})
	}
}
