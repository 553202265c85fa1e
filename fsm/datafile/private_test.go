package datafile

import (
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"
)

// ownedFile is a file of any group, which only root could make.
type ownedFile struct {
	fs.FileInfo
	mode fs.FileMode
	gid  int
}

func (f ownedFile) Mode() fs.FileMode { return f.mode }
func (f ownedFile) Sys() any          { return &syscall.Stat_t{Gid: uint32(f.gid)} }

func TestCheckPrivate(t *testing.T) {
	t.Parallel()
	const foreign = 1<<30 + 4711
	groups, err := os.Getgroups()
	if err != nil {
		t.Fatal(err)
	}
	for mode := range fs.ModePerm + 1 {
		rest := mode & 0o077
		for _, gid := range append(groups, os.Getegid(), foreign) {
			f := ownedFile{mode: mode, gid: gid}
			err := CheckPrivate("/k", f)
			if want := rest == 0 || rest == 0o040 && gid != foreign; (err == nil) != want {
				t.Errorf("mode %04o, group %d: %v", mode, gid, err)
			}
			if err != nil && !strings.Contains(err.Error(), `"chmod 600 /k"`) {
				t.Errorf("mode %04o, group %d: no remedy in %q", mode, gid, err)
			}
			if err := CheckPrivateMode("/k", f); (err == nil) != (rest == 0 || rest == 0o040) {
				t.Errorf("mode %04o for any group: %v", mode, err)
			}
		}
	}
}
