package history

import (
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
)

// INV datafile-lack-is-no-damage: a file that cannot be checked stays where it is.
func TestLog_lackIsNoDamage(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "a.db")
	l := open(t, Options{Path: path, Downgradable: yes})
	l.Record(sampleEvent("e"), sampleEntry(1))
	must(t, l.Close())
	for _, lack := range []error{syscall.ENOMEM, syscall.EMFILE, syscall.EACCES} {
		_, err := Open(Options{Path: path, Downgradable: yes, Check: func(string) error { return fmt.Errorf("map: %w", lack) }})
		if aside, _ := filepath.Glob(path + ".corrupt-*"); !errors.Is(err, lack) || errors.Is(err, errDamaged) || len(aside) > 0 {
			t.Errorf("%v: %v, moved aside: %v", lack, err, aside)
		}
	}
}
