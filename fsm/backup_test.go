package fsm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// A backup is the state at its index, is checked to its last byte, and restores
// to the same digest.
func TestStore_backup(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	mustDo(t, s, bootstrap(), CreateAccount{head(epoch), testAccount("a")}, CreateSecurity{head(epoch), testSecurity("a", "s")})
	var b bytes.Buffer
	index, err := s.Backup(t.Context(), &b)
	if err != nil || index != s.AppliedIndex() {
		t.Fatalf("the backup is of index %d, %v", index, err)
	}
	dir := t.TempDir()
	if got, err := ReadBackup(bytes.NewReader(b.Bytes()), dir, nil); err != nil || got != index {
		t.Errorf("checked: %d, %v", got, err)
	}
	seen := errors.New("seen")
	if _, err := ReadBackup(bytes.NewReader(b.Bytes()), dir, func(v BackupView) error {
		if _, ok := v.Account("a"); !ok || v.Index() != index {
			t.Errorf("the account is there: %t, at index %d", ok, v.Index())
		}
		return seen
	}); !errors.Is(err, seen) {
		t.Errorf("the error of who looks at it is %v", err)
	}
	for name, bad := range map[string][]byte{
		"nothing":    {},
		"cut short":  b.Bytes()[:b.Len()-1],
		"half":       b.Bytes()[:b.Len()/2],
		"a tail":     append(bytes.Clone(b.Bytes()), 0),
		"other file": []byte("hello, this is no backup at all"),
		"one bit":    flip(b.Bytes(), b.Len()/2),
		"of its sum": flip(b.Bytes(), b.Len()-1),
	} {
		if got, err := ReadBackup(bytes.NewReader(bad), dir, nil); err == nil {
			t.Errorf("%s: taken as of index %d", name, got)
		}
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%d files are left, %v", len(left), err)
	}
	other := newStore(t)
	if err := other.Restore(io.NopCloser(bytes.NewReader(b.Bytes()))); err != nil {
		t.Fatal(err)
	}
	if got, want := digest(t, other), digest(t, s); got != want || other.AppliedIndex() != index {
		t.Errorf("restored: %x at %d, want %x", got, other.AppliedIndex(), want)
	}
	cause := errors.New("it takes too long")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cause)
	if _, err := s.Backup(ctx, io.Discard); !errors.Is(err, cause) {
		t.Errorf("without time the error is %v", err)
	}
	if _, err := s.Backup(t.Context(), brokenWriter{}); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("a reader that has gone: %v", err)
	}
}

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

func flip(b []byte, at int) []byte {
	b = bytes.Clone(b)
	b[at] ^= 1
	return b
}

// From level 3 on a backup begins with the level that it needs, in a format that releases
// 0.1 and 0.2 refuse.
func TestStore_backupLevel(t *testing.T) {
	t.Parallel()
	s := newStoreAt(t, 0)
	mustDo(t, s, bootstrap())
	var b bytes.Buffer
	for _, tt := range []struct {
		level uint64
		head  string
	}{
		{model.LevelTwo, "BELFRYS1\x01"},
		{model.LevelThree, "BELFRYS1\x04\x00\x00\x00\x00\x00\x00\x00\x03"},
		{model.LevelFour, "BELFRYS1\x04\x00\x00\x00\x00\x00\x00\x00\x04"},
		{model.FeatureLevel, "BELFRYS1\x04" + string(be64(model.FeatureLevel))},
	} {
		mustDo(t, s, SetFeatureLevel{head(epoch), tt.level})
		b.Reset()
		if _, err := s.Backup(t.Context(), &b); err != nil || !strings.HasPrefix(b.String(), tt.head) {
			t.Fatalf("at level %d it begins with %.17q, %v", tt.level, b.String(), err)
		}
		if got, err := ReadBackup(bytes.NewReader(b.Bytes()), t.TempDir(), nil); err != nil || got != s.AppliedIndex() {
			t.Errorf("at level %d: index %d, %v", tt.level, got, err)
		}
	}
	b.Bytes()[16] = model.FeatureLevel + 1
	want := fmt.Sprintf("needs feature level %d, and this version of belfry supports only %d", model.FeatureLevel+1, model.FeatureLevel)
	if _, err := ReadBackup(&b, t.TempDir(), nil); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("a backup of a later level: %v", err)
	}
}

// The time needs no new format. An older build keeps its row, which does not date later backups.
func TestDatedBackup(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	mustDo(t, s, bootstrap())
	s, format, taken := restoredFrom(t, s, epoch)
	if format != levelFormat || !taken.Equal(epoch) {
		t.Errorf("format %d, taken at %s", format, taken)
	}
	mustDo(t, s, CreateAccount{head(epoch), testAccount("a")})
	for _, at := range []time.Time{{}, epoch.Add(time.Hour)} {
		if _, _, taken := restoredFrom(t, s, at); !taken.Equal(at) {
			t.Errorf("taken at %s, want %s", taken, at)
		}
	}
}
