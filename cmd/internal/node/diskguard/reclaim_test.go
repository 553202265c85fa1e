package diskguard

import (
	"errors"
	"slices"
	"testing"
	"time"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/history"
)

const mib = 1 << 20

// fakeDisk is a file system with an outbox, a history and a raft log on it.
type fakeDisk struct {
	fakeVolume

	outbox   boltfile.Usage
	attempts history.Usage
	limit    int64
	cuts     []uint64
	sweeps   int
	sweepErr error
}

func (f *fakeDisk) giveBack(u *boltfile.Usage) (bool, error) {
	f.sweeps++
	if f.sweepErr != nil {
		return false, f.sweepErr
	}
	f.volume.free += u.Spare
	u.Allocated -= u.Spare
	u.Spare = 0
	return true, nil
}

type fakeOutbox struct{ *fakeDisk }

func (f fakeOutbox) FileUsage() (boltfile.Usage, error) { return f.outbox, nil }
func (f fakeOutbox) Flush() error                       { return nil }
func (f fakeOutbox) GiveBack() (bool, error)            { return f.giveBack(&f.outbox) }

type fakeHistory struct{ *fakeDisk }

func (f fakeHistory) Usage() (history.Usage, error) { return f.attempts, nil }

// Limit deletes what is over it.
func (f fakeHistory) Limit(n int64) error {
	f.limit = n
	if over := f.attempts.Records - n; over > 0 {
		f.attempts.Records, f.volume.free = n, f.volume.free+over
	}
	return nil
}

func (f *fakeDisk) KeepEntries(n uint64) error {
	f.cuts = append(f.cuts, n)
	return nil
}

// reclaimerOf has a reserve of 512 MiB, as is the default.
func reclaimerOf(f *fakeDisk) *Reclaimer {
	return &Reclaimer{
		Dir: f.dir(512 * mib), Outbox: fakeOutbox{f}, Attempts: fakeHistory{f}, MaxAttempts: 1024 * mib, KeepEntries: f.KeepEntries,
		Unmatched: fakeHistory{&fakeDisk{}},
	}
}

func TestReclaimer(t *testing.T) {
	t.Parallel()
	at := time.Unix(1000, 0)
	file := func(allocated, spare int64) boltfile.Usage {
		return boltfile.Usage{Allocated: allocated * mib, Spare: spare * mib}
	}
	for name, tt := range map[string]struct {
		free                 int64 // MiB, before
		outbox, attempts     boltfile.Usage
		after, records, most int64 // MiB: free, history and its bound
		cuts                 []uint64
	}{
		"room, and little to give back":     {free: 2000, outbox: file(100, 63), attempts: file(100, 0), after: 2000, records: 100, most: 1024},
		"room, and a file half in use":      {free: 2000, outbox: file(1000, 400), attempts: file(100, 0), after: 2000, records: 100, most: 1024},
		"room, and a backlog that is over":  {free: 2000, outbox: file(1000, 900), attempts: file(100, 0), after: 2900, records: 100, most: 1024},
		"room for some history":             {free: 700, attempts: file(900, 0), after: 700, records: 900, most: 960},
		"history gives way before events":   {free: 600, attempts: file(900, 0), after: 640, records: 860, most: 860},
		"free pages are given back first":   {free: 600, outbox: file(100, 40), attempts: file(870, 0), after: 640, records: 870, most: 870},
		"some history stays while it can":   {free: 300, attempts: file(100, 0), after: 368, records: 32, most: 32},
		"nothing stays when room is scarce": {free: 200, attempts: file(10, 0), after: 210, records: 0, most: 0, cuts: []uint64{scarceEntries}},
	} {
		f := &fakeDisk{fakeVolume: fakeVolume{volume: volume{free: tt.free * mib}}, outbox: tt.outbox}
		f.attempts = history.Usage{Usage: tt.attempts, Records: tt.attempts.Allocated - tt.attempts.Spare}
		reclaimerOf(f).reclaim(at)
		if f.volume.free != tt.after*mib || f.attempts.Records != tt.records*mib || f.limit != tt.most*mib || !slices.Equal(f.cuts, tt.cuts) {
			t.Errorf("%s: %d MiB are free, history has %d of %d MiB, the logs were cut to %v", name, f.volume.free/mib, f.attempts.Records/mib, f.limit/mib, f.cuts)
		}
	}
}

// Raft logs are cut again while room is scarce, and are as long as always after it.
func TestReclaimer_scarce(t *testing.T) {
	t.Parallel()
	at, f := time.Unix(1000, 0), &fakeDisk{}
	k := reclaimerOf(f)
	for _, step := range []struct {
		after time.Duration
		free  int64
		want  []uint64
	}{
		{0, 512, nil},
		{0, 511, nil},
		{refusedLong - 1, 256, nil},
		{1, 511, []uint64{scarceEntries}},
		{0, 512, []uint64{0}},
		{0, 256, nil},
		{0, 255, []uint64{scarceEntries}},
		{scarceInterval - 1, 255, nil},
		{1, 255, []uint64{scarceEntries}},
		{scarceInterval - 1, 511, nil},
		{0, 512, []uint64{0}},
		{time.Hour, 512, nil},
	} {
		at = at.Add(step.after)
		f.volume.free, f.cuts = step.free*mib, nil
		k.reclaim(at)
		if !slices.Equal(f.cuts, step.want) {
			t.Errorf("with %d MiB free the logs were cut to %v, want %v", step.free, f.cuts, step.want)
		}
	}
}

// Where files have no holes nothing is tried twice; who is busy is asked again.
func TestReclaimer_giveBackFails(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		err    error
		sweeps int
	}{
		"not possible": {errors.ErrUnsupported, 1},
		"busy":         {boltfile.ErrBusy, 3},
	} {
		f := &fakeDisk{fakeVolume: fakeVolume{volume: volume{free: 2000 * mib}}, outbox: boltfile.Usage{Allocated: 1000 * mib, Spare: 900 * mib}, sweepErr: tt.err}
		k := reclaimerOf(f)
		for i := range 3 {
			k.reclaim(time.Unix(1000+int64(i), 0))
		}
		if f.sweeps != tt.sweeps {
			t.Errorf("%s: %d sweeps in three seconds, want %d", name, f.sweeps, tt.sweeps)
		}
	}
}

func TestSegmentBytes(t *testing.T) {
	t.Parallel()
	for reserve, want := range map[config.Bytes]int{0: 64 * mib, 1: mib, 16 * mib: 2 * mib, 512 * mib: 64 * mib, 1 << 40: 64 * mib} {
		if got := (Dir{Reserve: reserve}).SegmentBytes(0); got != want {
			t.Errorf("with a reserve of %d bytes segments have %d, want %d", reserve, got, want)
		}
	}
}
