// Package backup stores backups in a file, a folder or an S3 bucket, and finds them again.
// The command line and the nodes' schedule share it, and the types in which they speak of a restore.
// It does not read what a backup holds.
package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"example.com/belfry/cmd/internal/bucket"
	"example.com/belfry/config"
	"example.com/belfry/fsm/datafile"
)

// urlPattern matches locations that are meant as URLs. It includes other schemes and s3: with a
// missing slash, so that these are rejected and do not become local files.
var urlPattern = regexp.MustCompile(`^(s3:|[A-Za-z][A-Za-z0-9+]+://)`)

// Place is where backups are stored: a local file or folder, or a key or prefix in a bucket.
type Place struct {
	setting string         // the flag or argument that gave the location, for errors
	path    string         // a local path, or a URL without its options
	bucket  *bucket.Bucket // nil: path is local
	folder  bool           // path holds backups with dated names
	busy    atomic.Bool    // a call of withTimeout is running, or hangs
	hasKey  bool           // the URL has a path below the bucket, so an object may have that name
}

// Open returns the place at location, a path or an s3:// URL. It is a folder if it ends in a
// slash, is a whole bucket or is an existing directory. Errors begin with setting.
func Open(setting, location string) (*Place, error) {
	if !urlPattern.MatchString(location) {
		info, err := os.Stat(location)
		return &Place{setting: setting, path: location, folder: strings.HasSuffix(location, "/") || err == nil && info.IsDir()}, nil
	}
	u, err := config.ParseBucketURL(location)
	if err != nil {
		return nil, fmt.Errorf("%s %w", setting, err)
	}
	b, err := bucket.Open(u)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	path, _, _ := strings.Cut(location, "?")
	return &Place{setting: setting, path: u.String(), bucket: b, hasKey: u.Prefix != "", folder: u.Prefix == "" || strings.HasSuffix(path, "/")}, nil
}

// Close closes idle connections.
func (p *Place) Close() {
	if p.bucket != nil {
		p.bucket.Close()
	}
}

// String returns the path or the URL, without a slash at its end and without options.
func (p *Place) String() string {
	if p.bucket == nil {
		return filepath.Clean(p.path)
	}
	return p.path
}

// pathOf returns the path or URL of the file name in the place. The empty name is the place itself.
func (p *Place) pathOf(name string) string {
	if name == "" {
		return p.path
	}
	return strings.TrimSuffix(p.path, "/") + "/" + name
}

// Source tells [Place.Save] how to write, verify and name a backup.
type Source struct {
	// Write writes the backup.
	Write func(io.Writer) error
	// Check verifies the file that Write has filled, and returns when the backup's cluster was
	// created.
	Check func(path string) (clusterCreated time.Time, err error)
	// Scratch is the directory of that temporary file. If it is empty, the file is beside a local
	// backup, or in the system's temporary directory for a bucket.
	Scratch string
	// Scheduled treats the place as a folder, and marks the backup as one that Prune may delete.
	Scheduled bool
	// At is the time to put in a dated name. If it is zero, this machine's clock is used.
	At time.Time
}

// Save stores a backup and returns its path or URL. If a file has that name already, the error is
// fs.ErrExist.
//
// INV backup-verified-or-absent: a backup gets its name only after its check, and replaces nothing.
func (p *Place) Save(ctx context.Context, from Source) (where string, err error) {
	start := time.Now()
	began, name, scratch := cmp.Or(from.At, start), "", from.Scratch
	if p.folder || from.Scheduled {
		name = makeName(began, time.Time{}, from.Scheduled) // until the check tells the cluster
	}
	if p.bucket != nil && name == "" {
		if below, _ := p.list(ctx); len(below) > 0 { // saving needs no permission to list
			return "", fmt.Errorf("%s %s is a prefix with backups: add a slash at its end, or choose another name", p.setting, p.path)
		}
	}
	if p.bucket == nil && scratch == "" {
		if err := p.prepare(name); err != nil {
			return "", p.wrapError(p.pathOf(name), err)
		}
		scratch = filepath.Dir(p.pathOf(name))
	}
	f, err := createTemp(scratch, p.pathOf(name))
	if err != nil {
		return "", p.wrapError(p.pathOf(name), err)
	}
	defer func() { err = errors.Join(err, discard(f)) }()
	clusterCreated, err := from.writeAndCheck(ctx, f)
	if err != nil {
		return "", err
	}
	if name != "" {
		name = makeName(began, clusterCreated, from.Scheduled)
	}
	where = p.pathOf(name)
	info, err := f.Stat()
	switch {
	case err != nil:
	case p.bucket != nil:
		if err = p.bucket.Create(ctx, name, f, info.Size()); err == nil && name != "" && p.hasKey {
			p.writePointer(ctx, name)
		}
	case from.Scratch == "":
		err = publish(f, where)
	default:
		err = p.withTimeout(ctx, info.Size(), func() error { return p.copyIn(io.NewSectionReader(f, 0, info.Size()), name) })
	}
	if err == nil && p.bucket == nil && name != "" {
		p.backdate(ctx, name, began.Add(time.Since(start)))
	}
	return where, p.wrapError(where, err)
}

// writeAndCheck writes the backup to f and verifies it.
func (s Source) writeAndCheck(ctx context.Context, f *os.File) (clusterCreated time.Time, err error) {
	if err := s.Write(f); err != nil {
		return clusterCreated, err
	}
	switch clusterCreated, err = s.Check(f.Name()); {
	case err == nil:
		return clusterCreated, nil
	case datafile.Lacking(err) != nil || errors.Is(err, fs.ErrNotExist) || ctx.Err() != nil:
		return clusterCreated, fmt.Errorf("the backup cannot be verified: %w", err)
	}
	return clusterCreated, fmt.Errorf("the backup is incomplete: %w", err)
}

// takenError reports that a file with the backup's name exists already.
type takenError struct{ setting, where string }

// Error implements error.
func (e takenError) Error() string {
	return e.setting + " " + e.where + " already exists: choose another name"
}

// Unwrap returns fs.ErrExist.
func (takenError) Unwrap() error { return fs.ErrExist }

// wrapError adds the name of the setting to an error from saving at where. It returns nil for nil.
func (p *Place) wrapError(where string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrExist):
		return takenError{p.setting, where}
	}
	return fmt.Errorf("%s: %w", p.setting, err)
}
