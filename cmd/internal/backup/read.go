package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// maxListed is how many clusters an error lists.
const maxListed = 20

var (
	errNoBackup = errors.New("there is no backup of that name, and none with a dated name below it")
	errUnlisted = errors.New("it was read as one file, because it cannot be listed as a prefix")
)

// Found is the backup that Read has chosen.
type Found struct {
	// Where is the backup's path or URL.
	Where string
	// Stored is the time in the backup's name, or else its modification time. It is zero if neither is
	// known.
	Stored time.Time
}

// Read calls use with the path of a local file that holds the backup. In a folder it chooses the
// newest backup. A URL without a last slash may be a key or a prefix, because --backup-to needs no
// slash. Read then calls check, which must change nothing, to learn whether the key is a backup.
func (p *Place) Read(ctx context.Context, check, use func(path string) error) (Found, error) {
	name, chooseErr := p.choose(ctx, check)
	if chooseErr != nil && !errors.Is(chooseErr, errUnlisted) { // reading a key needs no permission to list
		return Found{}, fmt.Errorf("%s: %w", p.path, chooseErr)
	}
	stored, err := p.read(ctx, name, use)
	if err != nil && chooseErr != nil {
		err = fmt.Errorf("%w; %w", err, chooseErr)
	}
	d, _ := parseName(filepath.Base(p.pathOf(name)))
	return Found{p.pathOf(name), cmp.Or(d.at, stored)}, err
}

// choose returns the name of the backup to read. The empty name is the place itself.
//
// INV backup-no-guess: it chooses neither between a key and a prefix, nor between clusters. After a
// disaster, the newest backup is that of the empty cluster that has started in place of the lost one.
func (p *Place) choose(ctx context.Context, check func(path string) error) (string, error) {
	if !p.folder && (p.bucket == nil || datedName.MatchString(filepath.Base(p.path))) {
		return "", nil
	}
	clusters, err := p.list(ctx)
	var names []string
	for _, backups := range clusters {
		name, _ := p.newest(backups) // only for refusals
		names = append(names, name)
	}
	var last string
	if len(names) > 0 {
		last = slices.Max(names)
	} else if p.hasKey {
		last = p.readPointer(ctx)
	}
	if !p.folder {
		if last == "" && err == nil {
			return "", nil
		}
		if last == "" && errors.Is(err, fs.ErrPermission) {
			return "", fmt.Errorf("%w: %w", errUnlisted, err)
		}
		switch _, unreadable := p.read(ctx, "", check); {
		case unreadable == nil && last != "":
			return "", fmt.Errorf("it is both a backup and a prefix with backups, so name the one that you want: %s is the last below the prefix; to use %s itself, copy it to another key or to a local file", p.describe(last), p.path)
		case unreadable == nil:
			return "", fmt.Errorf("cannot check whether it is also a prefix with newer backups: %w; try again, or copy it to a local file", err)
		case last == "" && !errors.Is(unreadable, errNoBackup):
			return "", fmt.Errorf("it can be read neither as a backup (%w) nor as a prefix (%w)", unreadable, err)
		}
	}
	switch {
	case err != nil:
		return "", err
	case last == "":
		if p.hasKey && p.folder {
			if hidden, _ := p.bucket.Has(ctx, ""); hidden {
				return "", errors.New("the server lists no backups below it, but a file has the prefix's name and may hide them: move that file to another key and try again")
			}
		}
		return "", errNoBackup
	case len(names) == 0:
		return "", fmt.Errorf("the server lists no backups below it, probably because a file has the prefix's name; name the one that you want, such as the last that was stored: %s", p.describe(last))
	case len(names) == 1:
		return p.newest(clusters[0])
	}
	var list []string
	for _, name := range names[:min(len(names), maxListed)] {
		list = append(list, p.describe(name))
	}
	return "", fmt.Errorf("it has backups of %d clusters, so name the one that you want; a cluster that was created after the loss is probably empty. The newest of each: %s", len(names), strings.Join(list, ", "))
}

// describe returns a backup's path or URL and its cluster, for error messages.
func (p *Place) describe(name string) string {
	d, _ := parseName(name)
	return fmt.Sprintf("%s (%s)", p.pathOf(name), d.describe())
}

// list returns the complete backups, grouped by cluster, with the oldest cluster first.
func (p *Place) list(ctx context.Context) (clusters [][]entry, _ error) {
	all, err := p.entries(ctx)
	of := map[string][]entry{}
	for _, e := range all {
		if !e.part {
			of[e.cluster] = append(of[e.cluster], e)
		}
	}
	for _, cluster := range slices.Sorted(maps.Keys(of)) {
		clusters = append(clusters, of[cluster])
	}
	return clusters, err
}

// read calls use with a local path of the file name, which it downloads if it is in a bucket. It
// returns the file's modification time.
func (p *Place) read(ctx context.Context, name string, use func(path string) error) (modified time.Time, err error) {
	where := p.pathOf(name)
	if p.bucket == nil {
		if info, err := os.Stat(where); err == nil { // else use says what is wrong
			modified = info.ModTime()
		}
		return modified, use(where)
	}
	body, err := p.bucket.Get(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		err = errNoBackup
	}
	if err != nil {
		return modified, fmt.Errorf("%s: %w", where, err)
	}
	defer func() { _ = body.Close() }()
	f, err := createTemp("", where)
	if err == nil {
		defer func() { err = errors.Join(err, discard(f)) }()
		_, err = io.Copy(f, body)
	}
	if err != nil {
		return modified, fmt.Errorf("download %s to the temporary directory: %w", where, err)
	}
	if err := use(f.Name()); err != nil {
		return modified, errors.New(strings.ReplaceAll(err.Error(), f.Name(), where))
	}
	return body.Modified, nil
}
