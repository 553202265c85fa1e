package config

import (
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	bucketPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	prefixPattern = regexp.MustCompile(`^[A-Za-z0-9!_.=/-]{0,512}$`)
	// schemePattern also finds a URL that lacks a slash.
	schemePattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+]+:`)
)

// ArchiveBucket splits HistoryArchive. ok is false if that is empty or a directory.
func (c Config) ArchiveBucket() (bucket, prefix string, ok bool) {
	rest, ok := strings.CutPrefix(c.HistoryArchive, "s3://")
	if !ok {
		return "", "", false
	}
	bucket, prefix, _ = strings.Cut(rest, "/")
	return bucket, strings.Trim(prefix, "/"), true
}

// archiveSecrets rejects a URL that may hold credentials, before anything prints it.
func (c Config) archiveSecrets() error {
	if schemePattern.MatchString(c.HistoryArchive) && strings.ContainsAny(c.HistoryArchive, "@?") {
		return errors.New("must not contain credentials or options: set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_ENDPOINT_URL")
	}
	return nil
}

func (v *validator) archive() {
	const name = "--history-archive"
	c := v.c
	bucket, prefix, s3 := c.ArchiveBucket()
	switch err := c.archiveSecrets(); {
	case err != nil:
		v.add(name, "%v", err)
	case c.HistoryArchive == "":
		if c.HistoryArchivePayloads {
			v.add(name+"-payloads", "needs --history-archive")
		}
	case s3 && !bucketPattern.MatchString(bucket):
		v.add(name, "must have a bucket name of 3 to 63 characters of a-z 0-9 . -, is %q", clip(c.HistoryArchive))
	case s3 && (!prefixPattern.MatchString(prefix) || slices.Contains(strings.Split(prefix, "/"), "..")):
		v.add(name, "must have a prefix of at most 512 characters of A-Z a-z 0-9 ! _ . = / - without /../, is %q", clip(c.HistoryArchive))
	case s3:
	case schemePattern.MatchString(c.HistoryArchive):
		v.add(name, "must be s3://BUCKET/PREFIX or a directory, is %q; the address of an S3 server goes in AWS_ENDPOINT_URL", clip(c.HistoryArchive))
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
