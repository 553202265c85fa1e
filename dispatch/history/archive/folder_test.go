package archive

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestFolder(t *testing.T) {
	t.Parallel()
	root := filepath.Join(t.TempDir(), "archive")
	f := NewFolder(root, "n1")
	for _, text := range []string{"longer lines", "lines"} {
		if err := f.Put(t.Context(), "a/b/c.gz", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(filepath.Join(root, "a", "b", "c.gz")); string(got) != "lines" {
		t.Errorf("got %q, %v", got, err)
	}
	if err := f.Put(t.Context(), "a/b", nil); err == nil {
		t.Error("a file replaced a directory")
	}
	if names, _ := os.ReadDir(root); len(names) != 1 {
		t.Errorf("the temporary file is left: %v", names)
	}

	f.turn <- struct{}{} // as a write that hangs
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := f.Put(ctx, "d", nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
