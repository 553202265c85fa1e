package nodetls

import (
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/config"
	"example.com/belfry/fsm/seal"
)

// No master key is ever overwritten.
func TestSaveMasterKeys(t *testing.T) {
	t.Parallel()
	o := autoFiles{cfg: config.Config{DataDir: t.TempDir()}}
	ring, err := seal.NewRing()
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second time it is there
		if err := o.saveMasterKeys(ring.Bytes()); err != nil {
			t.Fatal(err)
		}
	}
	more, err := ring.Rotated()
	if err != nil {
		t.Fatal(err)
	}
	if err := o.saveMasterKeys(more.Bytes()); err == nil || !strings.Contains(err.Error(), "does not match the cluster") {
		t.Errorf("got %v", err)
	}
	if r, err := seal.LoadRing(filepath.Join(o.cfg.DataDir, seal.RingFile)); err != nil || len(r.Keys()) != 1 {
		t.Errorf("the file was changed: %v", err)
	}
}
