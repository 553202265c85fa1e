package backup

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A folder that hangs fails in time, holds one thread, and is used again when it responds.
func TestPlace_hangingFolder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, err := OpenFolder("--backup-to", t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		const size, limit = 10 * minFolderRate, folderTimeout + 10*time.Second
		write := func(takes time.Duration) error {
			return p.withTimeout(t.Context(), size, func() error { time.Sleep(takes); return nil })
		}
		if err := write(limit + time.Second); err == nil || !strings.Contains(err.Error(), "more than 1m10s") {
			t.Errorf("above the limit: %v", err)
		}
		if err := write(0); err == nil || !strings.Contains(err.Error(), "since an earlier backup") {
			t.Errorf("while it hangs: %v", err)
		}
		time.Sleep(time.Minute)
		if err := write(limit - time.Second); err != nil {
			t.Errorf("below the limit: %v", err)
		}
	})
}
