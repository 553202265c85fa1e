// Package backup stores backups in a file, a folder or an S3 bucket, and finds them again.
// The command line and the nodes' schedule share it. It does not know what a backup holds.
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

// urlPattern also finds other schemes and a missing slash, which must not become local files.
var urlPattern = regexp.MustCompile(`^(s3:|[A-Za-z][A-Za-z0-9+]+://)`)

// Place is a file, a folder, or a key or a prefix in a bucket.
type Place struct {
	setting string         // names the place in errors
	path    string         // without the options of a URL
	bucket  *bucket.Bucket // nil: path is local
	folder  bool           // path holds backups with dated names
	busy    atomic.Bool    // see abandonable
	keyed   bool           // path may also be a key, as it is not a whole bucket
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
	return &Place{setting: setting, path: u.String(), bucket: b, keyed: u.Prefix != "", folder: u.Prefix == "" || strings.HasSuffix(path, "/")}, nil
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

// at returns the path or URL of a name. The empty name is the place itself.
func (p *Place) at(name string) string {
	if name == "" {
		return p.path
	}
	return strings.TrimSuffix(p.path, "/") + "/" + name
}

// Source is where a backup comes from.
type Source struct {
	// Write writes the backup. Check verifies the file that it was written to, and returns
	// when its cluster was created.
	Write func(io.Writer) error
	Check func(path string) (founded time.Time, err error)
	// Scratch is the directory of that file. Empty: beside a local backup, or the system's.
	Scratch string
	// Scheduled makes the place a folder, and the backup one that Prune may delete.
	Scheduled bool
	// At is the time in a dated name. Zero: that of this machine.
	At time.Time
}

// Save stores a backup and returns its path or URL. If that is taken, the error is fs.ErrExist.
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
			return "", p.failed(p.at(name), err)
		}
		scratch = filepath.Dir(p.at(name))
	}
	f, err := createTemp(scratch, p.at(name))
	if err != nil {
		return "", p.failed(p.at(name), err)
	}
	defer func() { err = errors.Join(err, discard(f)) }()
	founded, err := from.fill(ctx, f)
	if err != nil {
		return "", err
	}
	if name != "" {
		name = makeName(began, founded, from.Scheduled)
	}
	where = p.at(name)
	info, err := f.Stat()
	switch {
	case err != nil:
	case p.bucket != nil:
		if err = p.bucket.Create(ctx, name, f, info.Size()); err == nil && name != "" && p.keyed {
			p.writeSignpost(ctx, name)
		}
	case from.Scratch == "":
		err = publish(f, where)
	default:
		err = p.abandonable(ctx, info.Size(), func() error { return p.copyIn(io.NewSectionReader(f, 0, info.Size()), name) })
	}
	if err == nil && p.bucket == nil && name != "" {
		p.backdate(ctx, name, began.Add(time.Since(start)))
	}
	return where, p.failed(where, err)
}

// fill writes the backup to f and checks it.
func (s Source) fill(ctx context.Context, f *os.File) (founded time.Time, err error) {
	if err := s.Write(f); err != nil {
		return founded, err
	}
	switch founded, err = s.Check(f.Name()); {
	case err == nil:
		return founded, nil
	case datafile.Lacking(err) != nil || errors.Is(err, fs.ErrNotExist) || ctx.Err() != nil:
		return founded, fmt.Errorf("the backup cannot be verified: %w", err)
	}
	return founded, fmt.Errorf("the backup is incomplete: %w", err)
}

// takenError says that a name is taken.
type takenError struct{ setting, where string }

// Error implements error.
func (e takenError) Error() string {
	return e.setting + " " + e.where + " already exists: choose another name"
}

// Unwrap returns fs.ErrExist.
func (takenError) Unwrap() error { return fs.ErrExist }

func (p *Place) failed(where string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrExist):
		return takenError{p.setting, where}
	}
	return fmt.Errorf("%s: %w", p.setting, err)
}
