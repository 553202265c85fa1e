package config

import (
	"errors"
	"path/filepath"
)

func (v *validator) archive() {
	if v.c.HistoryArchive == "" && v.c.HistoryArchivePayloads {
		v.add("--history-archive-payloads", "needs --history-archive")
	}
	v.place("--history-archive", v.c.HistoryArchive, "the archive has no size limit and must outlive the node")
}

// place checks a directory or bucket, if one is given. why says why it cannot be in the data directory.
func (v *validator) place(name, place, why string) {
	switch {
	case place == "":
	case schemePattern.MatchString(place):
		if _, err := ParseBucketURL(place); err != nil {
			v.add(name, "%v", err)
		}
	case v.c.DataDir != "" && inside(place, v.c.DataDir):
		v.add(name, "must be outside --data-dir, because %s", why)
	}
}

// inside reports whether path is dir or below it, by their names.
func inside(path, dir string) bool {
	path, pathErr := filepath.Abs(path)
	dir, dirErr := filepath.Abs(dir)
	rel, err := filepath.Rel(dir, path)
	return errors.Join(pathErr, dirErr, err) == nil && filepath.IsLocal(rel)
}
