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
	// Where is its path or URL.
	Where string
	// Stored is the time in its name, or else that of its file. It is zero if neither is known.
	Stored time.Time
}

// Read calls use with a local file of the backup. In a folder that is the newest one. A key is a
// folder too, as --backup-to needs no slash: check, which changes nothing, tells whether it is both.
func (p *Place) Read(ctx context.Context, check, use func(path string) error) (Found, error) {
	name, doubt := p.choose(ctx, check)
	if doubt != nil && !errors.Is(doubt, errUnlisted) { // reading a key needs no permission to list
		return Found{}, fmt.Errorf("%s: %w", p.path, doubt)
	}
	stored, err := p.read(ctx, name, use)
	if err != nil && doubt != nil {
		err = fmt.Errorf("%w; %w", err, doubt)
	}
	d, _ := parseName(filepath.Base(p.at(name)))
	return Found{p.at(name), cmp.Or(d.at, stored)}, err
}

// choose returns the name to read. The empty one is the place itself.
//
// INV backup-no-guess: it chooses neither between a key and a prefix, nor between clusters. After
// a disaster, the newest backup is that of the empty cluster that has started in place of the lost one.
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
	} else if p.keyed {
		last = p.readSignpost(ctx)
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
		if p.keyed && p.folder {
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

// describe names a backup with its cluster.
func (p *Place) describe(name string) string {
	d, _ := parseName(name)
	return fmt.Sprintf("%s (%s)", p.at(name), d.describe())
}

// list returns the backups of each cluster, those of the oldest cluster first.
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

// read calls use with a local file of a name, and returns when that was last written.
func (p *Place) read(ctx context.Context, name string, use func(path string) error) (modified time.Time, err error) {
	where := p.at(name)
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
