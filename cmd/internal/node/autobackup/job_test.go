package autobackup

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/backup"
)

// A backup leaves the reserve of the disk alone, and nothing in the data directory.
func TestJob_space(t *testing.T) {
	t.Parallel()
	const size = 2*spaceStep + 2
	for spare, want := range map[int64]int{checkFactor * size: 1, checkFactor*size - 1: 0} {
		folder, data := t.TempDir(), t.TempDir()
		place, err := backup.Open("--backup-to", folder)
		if err != nil {
			t.Fatal(err)
		}
		_, err = Job{
			Place: place, Keep: 1, Scratch: filepath.Join(data, "backup.tmp"), Spare: func() int64 { return spare }, Logger: hclog.NewNullLogger(),
			Check: func(context.Context, string, string) (time.Time, error) { return time.Time{}, nil },
			Write: func(_ context.Context, w io.Writer) error {
				_, _ = w.Write(make([]byte, size/2))
				_, err := w.Write(make([]byte, size/2))
				return err
			},
		}.Take(t.Context())
		stored, _ := os.ReadDir(folder)
		left, _ := os.ReadDir(data)
		if len(stored) != want || len(left) > 0 || (err == nil) != (want == 1) || err != nil && !strings.Contains(err.Error(), "--min-free-disk") {
			t.Errorf("%d bytes to spare: stored %v, left %v: %v", spare, stored, left, err)
		}
	}
}

func TestCheckMemory(t *testing.T) {
	t.Parallel()
	if err := CheckMemory(checkMemory); err == nil || !strings.Contains(err.Error(), "it has 64 MiB") {
		t.Errorf("with little memory: %v", err)
	}
	if err := CheckMemory(1 << 40); err != nil {
		t.Error(err)
	}
}
