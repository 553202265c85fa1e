package datadir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestForgetRemoved(t *testing.T) {
	t.Parallel()
	const when, all = "2026-01-01T00:00:00Z\n", "attempts.db.holders config.db incarnation master.keys outbox-1.db outbox.db.ids raft"
	for name, tt := range map[string]struct{ mark, left string }{
		"member":   {"", all},
		"removed":  {when, "master.keys"},
		"replaced": {when + "its cluster was replaced\n", all + " removed"},
	} {
		dir := t.TempDir()
		files := map[string]string{"attempts.db.holders": "x", "config.db": "x", "incarnation": "x", "master.keys": "x", "outbox-1.db": "x", "outbox.db.ids/1": "x", "raft/config/log": "x", "removed": tt.mark}
		for file, text := range files {
			if text == "" {
				continue
			}
			path := filepath.Join(dir, file)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		did, err := forgetRemoved(dir)
		entries, _ := os.ReadDir(dir)
		var left []string
		for _, e := range entries {
			left = append(left, e.Name())
		}
		if err != nil || did != (name == "removed") || strings.Join(left, " ") != tt.left {
			t.Errorf("%s: %t, %v, left %v", name, did, err, left)
		}
	}
}
