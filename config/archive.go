package config

import (
	"errors"
	"path/filepath"
)

func (c Config) archiveSecrets() error { return bucketSecrets(c.HistoryArchive) }

func (v *validator) archive() {
	const name = "--history-archive"
	switch c := v.c; {
	case c.HistoryArchive == "":
		if c.HistoryArchivePayloads {
			v.add(name+"-payloads", "needs --history-archive")
		}
	case schemePattern.MatchString(c.HistoryArchive):
		if _, err := ParseBucketURL(c.HistoryArchive); err != nil {
			v.add(name, "%v", err)
		}
	case c.DataDir != "" && inside(c.HistoryArchive, c.DataDir):
		v.add(name, "must be outside --data-dir, because the archive has no size limit and must outlive the node")
	}
}

// inside reports whether path is dir or below it, by their names.
func inside(path, dir string) bool {
	path, pathErr := filepath.Abs(path)
	dir, dirErr := filepath.Abs(dir)
	rel, err := filepath.Rel(dir, path)
	return errors.Join(pathErr, dirErr, err) == nil && filepath.IsLocal(rel)
}
