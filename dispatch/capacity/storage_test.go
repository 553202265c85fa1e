package capacity

import (
	"testing"

	"example.com/belfry/dispatch/outbox"
)

func TestStorageFor(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name         string
		memory, disk int64
		want         Storage
	}{
		{"less than a node needs", 64 * mib, gib, Storage{gib, 256 * mib, gib, 100_000, 100_000}},
		{"the chart", gib, 20*gib - 500*mib, Storage{19 * gib / 4, 19 * gib / 16, 19 * gib / 8, 600_000, 1_100_000}},
		{"a disk of unknown size", gib, 0, Storage{gib, 256 * mib, gib, 600_000, 1_100_000}},
		{"a small disk", 4 * gib, 8 * gib, Storage{2 * gib, 512 * mib, gib, 2_800_000, 1_000_000}},
		{"4 GiB", 4 * gib, 100 * gib, Storage{25 * gib, 25 * gib / 4, 25 * gib / 2, 2_800_000, 5_200_000}},
		{"the largest disk", 4 * gib, maxDisk, Storage{64 * gib, 16 * gib, 32 * gib, 2_800_000, 5_200_000}},
		{"the largest machine", 1024 * gib, maxDisk + gib, Storage{64 * gib, 16 * gib, 32 * gib, maxDeadLetters, 33_500_000}},
	} {
		if got := StorageFor(tt.memory, 32*mib, tt.disk); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", tt.name, got, tt.want)
		}
	}
}

// The kernel keeps a part of a machine's 16 GiB for itself.
func TestStorageFor_tenMillionDeadLetters(t *testing.T) {
	t.Parallel()
	const letters = 10_000_000
	if s := StorageFor(15*gib, 32*mib, 128*gib); s.DeadLetters < letters || s.DeadLetterBytes < letters*(outbox.DeadOverhead+1<<10) {
		t.Errorf("%+v", s)
	}
}

// A full backlog with its reserve, all dead letters and their garbage leave a quarter of the memory for delivery.
func TestStorageFor_fit(t *testing.T) {
	t.Parallel()
	for memory := int64(512 * mib); memory <= 256*gib; memory += memory / 4 {
		s := StorageFor(memory, 32*mib, maxDisk)
		live := int64(s.Backlog)*3/2*pendingBytes + int64(s.DeadLetters)*deadLetterBytes
		if left := spareMemory(memory, 32*mib); live+live/5 > left*3/4 {
			t.Errorf("with %d MiB, they take %d of the %d that are left", memory/mib, live/mib, left/mib)
		}
	}
}
