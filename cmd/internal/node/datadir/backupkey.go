package datadir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/belfry/config"
	"example.com/belfry/fsm/seal"
)

// CheckBackupKey refuses scheduled backups while the master key file is in the data directory: the disk whose loss
// calls for a backup would take the key to its secrets along. The error is a [config.ValidationErrors].
func CheckBackupKey(c config.Config) error {
	keys := absolute(cmp.Or(c.MasterKeyFile, filepath.Join(c.DataDir, seal.RingFile)))
	rel, err := filepath.Rel(withoutLinks(absolute(c.DataDir)), withoutLinks(keys))
	if inside := err == nil && filepath.IsLocal(rel); c.BackupTo == "" || !inside {
		return nil
	}
	remedy := shellCommand("cp", "-p", keys, "FILE")
	if _, err := os.Stat(keys); errors.Is(err, fs.ErrNotExist) {
		// A new key would not decrypt the secrets of a cluster that exists.
		remedy = "copy the cluster's master key file to FILE or, for a new cluster, " + shellCommand("belfry", "cluster", "master-keys", "create", "--out", "FILE")
	}
	return config.ValidationErrors{"--backup-to needs a master key file outside the data directory, because no backup can be restored once that key is lost with the disk: " +
		remedy + ` and start the node with "--master-key-file FILE". FILE is a path such as /etc/belfry/master.keys; keep a copy of it on another machine`}
}

// withoutLinks resolves the symbolic links in an absolute path, as far as it exists.
func withoutLinks(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	if dir := filepath.Dir(path); dir != path {
		return filepath.Join(withoutLinks(dir), filepath.Base(path))
	}
	return path
}
