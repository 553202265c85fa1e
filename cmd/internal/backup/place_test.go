package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func source(text string, verdict error) Source {
	return Source{
		Write: func(w io.Writer) error { _, err := io.WriteString(w, text); return err },
		Check: func(string) (time.Time, error) { return time.UnixMilli(0xa), verdict },
	}
}

func open(t *testing.T, location string) *Place {
	t.Helper()
	p, err := Open("--out", location)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func expectFiles(t *testing.T, dir string, want ...string) {
	t.Helper()
	if got, err := fs.Glob(os.DirFS(dir), "*"); err != nil || !slices.Equal(got, want) {
		t.Errorf("the folder has %q, %v; want %q", got, err, want)
	}
}

// INV backup-verified-or-absent.
func TestPlace_verifiedOrAbsent(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "one")
	for verdict, want := range map[error]string{io.ErrUnexpectedEOF: "is incomplete", syscall.ENOENT: "cannot be verified", fmt.Errorf("map: %w", syscall.ENOMEM): "cannot be verified"} {
		if _, err := open(t, path).Save(t.Context(), source("x", verdict)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v", verdict, err)
		}
	}
	expectFiles(t, dir)
	overtaken := source("second", nil)
	overtaken.Check = func(string) (time.Time, error) { return time.Time{}, os.WriteFile(path, []byte("first"), 0o600) }
	_, err := open(t, path).Save(t.Context(), overtaken)
	if b, _ := os.ReadFile(path); !errors.Is(err, fs.ErrExist) || string(b) != "first" {
		t.Errorf("%v, and the file has %q", err, b)
	}
	expectFiles(t, dir, "one")
}

func TestPlace_folder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "new")
		p := open(t, dir+"/")
		if _, err := p.Save(t.Context(), source("by hand", nil)); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"belfry-19990101T000000.000Z-a-scheduled.backup.1.part", "belfry-1-scheduled.backup", "belfry-z.backup"} {
			if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for i := range 3 {
			time.Sleep(time.Hour)
			from := source(fmt.Sprint(i), nil)
			from.Scheduled, from.Scratch = true, t.TempDir()
			where, err := p.Save(t.Context(), from)
			if err := errors.Join(err, p.Prune(t.Context(), where, 2)); err != nil {
				t.Fatal(err)
			}
			expectFiles(t, from.Scratch)
		}
		const newest = "belfry-20000101T030000.000Z-a-scheduled.backup"
		expectFiles(t, dir, "belfry-1-scheduled.backup", "belfry-20000101T000000.000Z-a.backup", "belfry-20000101T020000.000Z-a-scheduled.backup", newest, "belfry-z.backup")
		var got []byte
		found, err := open(t, dir).Read(t.Context(), nil, func(path string) (err error) { got, err = os.ReadFile(path); return err })
		if err != nil || found.Where != filepath.Join(dir, newest) || !found.Stored.Equal(time.Now()) || string(got) != "2" {
			t.Errorf("read %q from %v: %v", got, found, err)
		}
		if _, err := open(t, t.TempDir()).Read(t.Context(), nil, nil); err == nil || !strings.Contains(err.Error(), "no backup") {
			t.Errorf("an empty folder: %v", err)
		}
	})
}

// A URL that is not understood does not become a local file.
func TestOpen_wrongURL(t *testing.T) {
	t.Parallel()
	for _, location := range []string{"s3:/backups/x", "gs://backups/x", "s3://", "s3://key:canary@backups/x"} {
		if _, err := Open("--out", location); err == nil || !strings.HasPrefix(err.Error(), "--out must") || strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: %v", location, err)
		}
	}
	if p := open(t, "at12:00.backup"); p.bucket != nil || p.folder {
		t.Errorf("%+v", p)
	}
}

// All disks are lost, and empty clusters start with the same folder.
//
// INV backup-no-guess, INV backup-prunes-own.
func TestPlace_otherCluster(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		p := open(t, dir)
		save := func(clusterCreated time.Time) string {
			time.Sleep(time.Hour)
			from := source("", nil)
			from.Scheduled, from.Check = true, func(string) (time.Time, error) { return clusterCreated, nil }
			where, err := p.Save(t.Context(), from)
			if err := errors.Join(err, p.Prune(t.Context(), where, 1)); err != nil {
				t.Fatal(err)
			}
			return where
		}
		lost := save(time.Now())
		clusterCreated := time.Now()
		save(clusterCreated)
		empty := save(clusterCreated)
		expectFiles(t, dir, filepath.Base(lost), filepath.Base(empty))
		want := fmt.Sprintf(": %s (cluster created 2000-01-01T00:00:00Z), %s (cluster created 2000-01-01T01:00:00Z)", lost, empty)
		if _, err := p.Read(t.Context(), nil, nil); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("two clusters: %v", err)
		}
		for range maxListed - 1 {
			save(time.Now())
		}
		if _, err := p.Read(t.Context(), nil, nil); err == nil || strings.Count(err.Error(), dir+"/") != maxListed || !strings.Contains(err.Error(), lost) {
			t.Errorf("one cluster more than is listed: %v", err)
		}
	})
}

func TestCreateTemp_noTemporaryDirectory(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "absent"))
	if _, err := createTemp("", "s3://b/x"); err == nil || !strings.Contains(err.Error(), "set TMPDIR") {
		t.Error(err)
	}
}
