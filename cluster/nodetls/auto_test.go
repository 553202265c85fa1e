package nodetls

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

// founder returns the files of a first node whose cluster has stored the CA.
func founder(t *testing.T) autoFiles {
	t.Helper()
	dir := t.TempDir()
	f := autoFiles{Settings{
		NodeID: "n1", DataDir: dir, AutoTLS: true, Bootstrap: true,
		OwnCertificate: filepath.Join(dir, "tls", "node.pem"), MasterKeyFile: filepath.Join(dir, "master.keys"),
	}}
	if _, _, err := Prepare(t.Context(), f.Settings, nil, hclog.NewNullLogger()); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(f.path(caKeyFile)); err != nil {
		t.Fatal(err)
	}
	return f
}

// A node that cannot replace its damaged certificate names a remedy, and no flag that it does not have.
func TestOwnCertificate_notReplaced(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"node.pem", caFile} {
		f := founder(t)
		dir := pems{t, f.DataDir}
		blamed := "--auto-tls: " + dir.file("tls/"+file, "")
		if warnings, err := Check(f.Settings); err != nil || len(warnings) != 1 || !strings.HasPrefix(warnings[0], blamed) {
			t.Errorf("%s: Check gives %q, %v", file, warnings, err)
		}
		for _, remedy := range []string{"master.keys: put it back", "if it is damaged, move the data directory aside"} {
			if err := (&Certificates{settings: f.Settings}).read(); err == nil || !strings.HasPrefix(err.Error(), blamed) || !strings.Contains(err.Error(), remedy) {
				t.Errorf("%s: got %v, want %q", file, err, remedy)
			}
			dir.file("master.keys", "")
		}
	}
}
