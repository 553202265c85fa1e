package datadir

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"example.com/belfry/cluster/raftstore"
)

// What the operating system lacks is said with what helps, once.
func TestWithRemedy(t *testing.T) {
	t.Parallel()
	for cause, want := range map[error]string{
		syscall.ENOSPC: "free some space in the file system of --data-dir /d",
		syscall.EDQUOT: "disk quota",
		syscall.EROFS:  "mount it for writing",
		syscall.EMFILE: "LimitNOFILE=",
		syscall.ENFILE: "fs.file-max",
		syscall.ENOMEM: "ulimit -v",
		syscall.EFBIG:  "ulimit -f",
		syscall.EACCES: "must own --data-dir /d",
	} {
		err := WithRemedy(raftstore.Damaged("open", &os.PathError{Op: "write", Path: "/d/x", Err: cause}), "/d")
		if !errors.Is(err, cause) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "move the data directory aside") {
			t.Errorf("%v: %v", cause, err)
		}
		quoted := fmt.Errorf("unable to store logs within log store, err: %q", "/d/x: "+cause.Error()) // raft.LogCache
		if err := WithRemedy(quoted, "/d"); !strings.Contains(err.Error(), want) {
			t.Errorf("%v as text: %v", cause, err)
		}
	}
	for _, other := range []error{errors.New("other"), fmt.Errorf("listen on :80: %w", syscall.EACCES)} {
		if err := WithRemedy(other, "/d"); !errors.Is(err, other) || err.Error() != other.Error() {
			t.Errorf("another error: %v", err)
		}
	}
	if err := WithRemedy(nil, "/d"); err != nil {
		t.Errorf("no error: %v", err)
	}
}
