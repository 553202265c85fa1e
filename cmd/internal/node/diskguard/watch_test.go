package diskguard

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/fsm/model"
)

// fakeVolume is a file system whose state the test sets.
type fakeVolume struct {
	volume volume
	err    error
}

func (f *fakeVolume) dir(reserve config.Bytes) Dir {
	return Dir{Reserve: reserve, Logger: hclog.NewNullLogger(), fakeStat: func() (volume, error) { return f.volume, f.err }}
}

func watchOf(dir Dir, spare int64) *Watch {
	return NewWatch(dir, func() (boltfile.Usage, error) { return boltfile.Usage{Spare: spare}, nil }, prometheus.NewRegistry())
}

func TestWatch_limit(t *testing.T) {
	t.Parallel()
	now, disk := time.Unix(1000, 0), &fakeVolume{volume: volume{free: 100 << 20}}
	d := watchOf(disk.dir(100<<20), 0)
	d.now = func() time.Time { return now }
	if err := d.Admit(); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	disk.volume.free--
	if err := d.Admit(); err != nil {
		t.Errorf("within a second the answer changed: %v", err)
	}
	now = now.Add(diskInterval)
	err := d.Admit()
	if e, ok := errors.AsType[*model.Error](err); !ok || e.Code != model.CodeUnavailable || e.RetryAfter == 0 || !strings.Contains(e.Message, "99MiB free") {
		t.Errorf("one byte below the limit: got %v", err)
	}
	if err := d.Check(); err == nil || testutil.ToFloat64(d.refused) != 1 {
		t.Errorf("who only wants to know is told %v, and %v requests count as refused", err, testutil.ToFloat64(d.refused))
	}
	for free, refuses := range map[int64]bool{100<<20 + 100<<20/resumeShare - 1: true, 100<<20 + 100<<20/resumeShare: false} {
		now = now.Add(diskInterval)
		disk.volume.free = 0
		_ = d.Check()
		now = now.Add(diskInterval)
		disk.volume.free = free
		if (d.Check() != nil) != refuses {
			t.Errorf("with %d bytes after it refused events: %v", free, d.Check())
		}
	}
	now = now.Add(diskInterval)
	disk.err = errors.New("no such file system")
	if err := d.Admit(); err != nil {
		t.Errorf("a file system that cannot be asked: %v", err)
	}
}

// What else a file system may lack, and what the outbox has spare.
func TestWatch_lacks(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		volume volume
		spare  int64
		want   string // "": nothing
	}{
		"room":                    {volume: volume{free: 100, inodes: 1000, freeInodes: minInodes}},
		"no inodes":               {volume: volume{free: 100, inodes: 1000, freeInodes: minInodes - 1}, want: "99 more files"},
		"inodes that nobody says": {volume: volume{free: 100}},
		"read-only":               {volume: volume{free: 100, readOnly: true}, want: "read-only"},
		"pages in the outbox":     {volume: volume{free: 50}, spare: 50},
		"pages in the outbox, and too little for the log": {volume: volume{free: 49}, spare: 1000, want: "nearly full"},
	} {
		d := watchOf((&fakeVolume{volume: tt.volume}).dir(100), tt.spare)
		err := d.Check()
		if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("%s: got %v, want %q", name, err, tt.want)
		}
	}
}

func TestDir_stat(t *testing.T) {
	t.Parallel()
	v, err := Dir{Path: t.TempDir()}.stat()
	if err != nil || v.free <= 0 || v.total < v.free || v.readOnly {
		t.Errorf("got %+v, %v; want what is here", v, err)
	}
}
