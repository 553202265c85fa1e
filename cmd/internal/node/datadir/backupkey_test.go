package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/config"
)

func TestCheckBackupKey(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	if err := errors.Join(
		os.Mkdir(at("data"), 0o700), os.WriteFile(at("data/master.keys"), nil, 0o600), os.WriteFile(at("data.keys"), nil, 0o600),
		os.Symlink(at("data"), at("alias")), os.Symlink(at("data/master.keys"), at("link.keys")), os.Symlink(at("data.keys"), at("data/out.keys")),
	); err != nil {
		t.Fatal(err)
	}
	const create = `for a new cluster, run "belfry cluster master-keys create --out FILE"`
	for name, c := range map[string]struct{ dir, keys, want string }{
		"the default":            {at("data"), "", `run "cp -p ` + at("data/master.keys") + ` FILE" and start the node with "--master-key-file FILE"`},
		"named":                  {at("data"), at("data/../data/master.keys"), "cp -p"},
		"a link into it":         {at("data"), at("link.keys"), "cp -p"},
		"a linked directory":     {at("alias"), at("data/master.keys"), "cp -p"},
		"a first start":          {at("new"), "", create},
		"not yet made, in it":    {at("data"), at("alias/etc/keys"), create},
		"beside it":              {at("data"), at("data.keys"), ""},
		"a link that leads away": {at("data"), at("data/out.keys"), ""},
	} {
		cfg := config.Config{DataDir: c.dir, MasterKeyFile: c.keys}
		if err := CheckBackupKey(cfg); err != nil {
			t.Errorf("%s, without backups: %v", name, err)
		}
		cfg.BackupTo = "s3://backups"
		if err := CheckBackupKey(cfg); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
