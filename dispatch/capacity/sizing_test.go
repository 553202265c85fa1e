package capacity

import (
	"math"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/hashicorp/go-hclog"
)

const mib, gib = 1 << 20, 1 << 30

func TestSizes(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name               string
		memory, outbox     int64
		descriptors, slots int
		want               Sizes
	}{
		{"less than a node needs", 64 * mib, 32 * mib, 1 << 20, 0, Sizes{512, 768, 2048, ByMemory, ByMemory, 8 * mib, 2 * mib, ""}},
		{"256 MiB", 256 * mib, 32 * mib, 1 << 20, 0, Sizes{512, 768, 2048, ByMemory, ByMemory, 8 * mib, 2 * mib, ""}},
		{"512 MiB", 512 * mib, 32 * mib, 1 << 20, 0, Sizes{938, 1802, 2816, ByMemory, ByMemory, 11 * mib, 11 * mib / 2, ""}},
		{"the chart", gib, 32 * mib, 1 << 20, 0, Sizes{2304, 4423, 6912, ByMemory, ByMemory, 27 * mib, 27 * mib / 2, ""}},
		{"the outbox has it", gib, gib, 1 << 20, 0, Sizes{512, 768, 2048, ByMemory, ByMemory, 8 * mib, 2 * mib, ""}},
		{"the unit on 64 GiB", 64 * gib, 32 * mib, 65536, 0, Sizes{12288, 24576, 1 << 17, ByMaximum, ByMaximum, gib, 96 * mib, ""}},
		{"20,000 descriptors", 64 * gib, 32 * mib, 20_000, 0, Sizes{12288, 15_000, 1 << 17, ByMaximum, ByDescriptors, gib, 96 * mib, ""}},
		{"1,024 descriptors", 64 * gib, 32 * mib, 1024, 0, Sizes{512, 512, 1 << 17, ByDescriptors, ByDescriptors, gib, 96 * mib, ""}},
		{"256 descriptors", 64 * gib, 32 * mib, 256, 0, Sizes{128, 128, 1 << 17, ByDescriptors, ByDescriptors, gib, 96 * mib, ""}},
		{"few slots by flag", gib, 32 * mib, 65536, 9, Sizes{9, 4423, 6912, ByFlag, ByMemory, 27 * mib, 27 * mib / 2, ""}},
		{"many slots by flag", gib, 32 * mib, 65536, 8000, Sizes{8000, 12_000, 6912, ByFlag, ByFlag, 27 * mib, 27 * mib / 2, ""}},
		{"a flag above the descriptors", gib, 32 * mib, 1024, 8000, Sizes{8000, 512, 6912, ByFlag, ByDescriptors, 27 * mib, 27 * mib / 2, ""}},
	} {
		if got := (machine{memory: tt.memory, descriptors: tt.descriptors}).sizes(tt.slots, tt.outbox); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", tt.name, got, tt.want)
		}
	}
}

// With everything in use, delivery leaves a part of the memory to the rest.
func TestSizes_fit(t *testing.T) {
	t.Parallel()
	for memory := int64(256 * mib); memory <= 64*gib; memory += memory / 4 {
		s := machine{memory: memory, descriptors: 1 << 20}.sizes(0, 32*mib)
		used := int64(s.Slots*requestBytes + s.Connections*connectionBytes + s.Sessions*sessionBytes + 2*s.BodyBytes + s.IdleBytes)
		if left := memory - nodeBytes - 32*mib; used > left || memory >= 512*mib && used > left*52/100 {
			t.Errorf("with %d MiB, delivery takes %d of the %d that are left", memory/mib, used/mib, left/mib)
		}
	}
}

//nolint:paralleltest // it sets the memory limit of the process
func TestMeasure(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	none := func() (uint64, error) { return 0, memlimit.ErrNoLimit }
	for _, tt := range []struct {
		system, cgroup, high memlimit.Provider
		limit, want          int64
		of                   MemoryLimit
	}{
		{memlimit.Limit(8 * gib), none, none, math.MaxInt64, 8 * gib, "machine"},
		{memlimit.Limit(8 * gib), memlimit.Limit(16 * gib), none, math.MaxInt64, 8 * gib, "machine"},
		{memlimit.Limit(8 * gib), memlimit.Limit(2 * gib), none, 4 * gib, 2 * gib, "cgroup"},
		{memlimit.Limit(8 * gib), memlimit.Limit(4 * gib), none, 2 * gib, 2 * gib, "GOMEMLIMIT"},
		{memlimit.Limit(8 * gib), none, memlimit.Limit(gib), math.MaxInt64, gib, "memory.high"},
		{memlimit.Limit(8 * gib), memlimit.Limit(4 * gib), memlimit.Limit(gib), 2 * gib, gib, "memory.high"},
		{memlimit.Limit(8 * gib), memlimit.Limit(2 * gib), memlimit.Limit(4 * gib), math.MaxInt64, 2 * gib, "cgroup"},
		{memlimit.Limit(8 * gib), none, memlimit.Limit(4 * gib), 2 * gib, 2 * gib, "GOMEMLIMIT"},
		{none, none, none, math.MaxInt64, unknownMemory, "unknown"},
	} {
		debug.SetMemoryLimit(tt.limit)
		if m := measure(tt.system, tt.cgroup, tt.high); m.memory != tt.want || m.memoryOf != tt.of || m.descriptors < 1 {
			t.Errorf("got %+v, want %d bytes of %s", m, tt.want, tt.of)
		}
	}
}

func TestChoose(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	s := Choose(77, 32*mib, hclog.New(&hclog.LoggerOptions{Output: &log}))
	if got := log.String(); s.Slots != 77 || !strings.Contains(got, "slots=77 slots_by=flag") || strings.Contains(got, "unknown") || s.MemoryOf == "" {
		t.Errorf("got %+v, logged %q", s, got)
	}
}
