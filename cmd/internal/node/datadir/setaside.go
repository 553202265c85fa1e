package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/datafile"
)

// RemoveSetAside deletes what recoveries and damage have left in the directory of a running
// node. Those files have payloads that an erasure cannot take out one by one.
func RemoveSetAside(dir string, log hclog.Logger) (err error) {
	for _, pattern := range []string{KeptPrefix + "*", recoveryDir, "*.corrupt-*"} {
		names, globErr := fs.Glob(os.DirFS(dir), pattern)
		err = errors.Join(err, globErr)
		for _, name := range names {
			log.Warn("an erasure deletes old files that may contain erased data", "path", filepath.Join(dir, name))
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)), datafile.SyncDir(dir))
		}
	}
	return err
}
