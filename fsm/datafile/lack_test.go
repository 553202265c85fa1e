package datafile

import (
	"errors"
	"io"
	"strings"
	"syscall"
	"testing"
)

// INV datafile-lack-is-no-damage.
func TestLacking(t *testing.T) {
	t.Parallel()
	for _, lack := range resourceErrors {
		why := errors.New("file resize error: " + lack.Error())
		if got := Lacking(why); !errors.Is(got, lack) {
			t.Errorf("%v is taken for %v", why, got)
		}
		if text := Suspect(why).Error(); strings.Contains(text, "damaged") || strings.Contains(text, "aside") {
			t.Error(text)
		}
	}
	for _, why := range []error{io.ErrUnexpectedEOF, syscall.EIO} {
		if err := Suspect(why); !errors.Is(err, why) || !strings.Contains(err.Error(), "move the data directory aside") {
			t.Error(err)
		}
	}
}
