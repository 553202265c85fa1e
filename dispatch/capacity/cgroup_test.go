package capacity

import (
	"errors"
	"testing"
	"testing/fstest"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func TestMemoryHigh(t *testing.T) {
	t.Parallel()
	const (
		service = "0::/system.slice/belfry.service\n"
		mounted = "24 1 8:1 / / rw - ext4 /dev/sda1 rw\n35 24 0:30 / /sys/fs/cgroup ro,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n"
		top     = "sys/fs/cgroup"
		slice   = top + "/system.slice"
		unit    = slice + "/belfry.service"
	)
	type limits = map[string]string
	for _, tt := range []struct {
		name, cgroup, mounts string
		high                 limits
		want                 uint64
	}{
		{"the unit", service, mounted, limits{unit: "512", slice: "max"}, 512},
		{"its slice", service, mounted, limits{unit: "max", slice: "256"}, 256},
		{"the lower", service, mounted, limits{unit: "512", slice: "256"}, 256},
		{"a unit without the controller", service, mounted, limits{slice: "256"}, 256},
		{"another unit", service, mounted, limits{unit: "max", slice + "/other.service": "1"}, 0},
		{"a container with a namespace", "0::/\n", mounted, limits{top: "512", "sys/fs": "1"}, 512},
		{"one without", "0::/pods/a:b\n", "35 24 0:30 /pods/a:b /sys/fs/cgroup ro - cgroup2 cgroup rw\n", limits{top: "512"}, 512},
		{"another group's mount", "0::/pods/ab\n", "35 24 0:30 /pods/a /sys/fs/cgroup ro - cgroup2 cgroup rw\n", limits{top: "512"}, 0},
		{"outside of the namespace", "0::/../other\n", mounted, limits{top: "512"}, 0},
		{"escapes", `0::/a\x2db.slice/c` + "\n", `35 24 0:30 /a\134x2db.slice /my\040groups ro - cgroup2 none rw`, limits{"my groups/c": "512"}, 512},
		{"version 1", "4:memory:/system.slice\n", "40 36 0:36 / /sys/fs/cgroup rw - cgroup cgroup rw,memory\n", limits{slice: "1"}, 0},
		{"no cgroups", "", "", nil, 0},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(tt.cgroup)}, "proc/self/mountinfo": {Data: []byte(tt.mounts)}}
		for dir, limit := range tt.high {
			root[dir+"/memory.high"] = &fstest.MapFile{Data: []byte(limit + "\n")}
		}
		if got, err := memoryHigh(root)(); got != tt.want || errors.Is(err, memlimit.ErrNoLimit) != (tt.want == 0) {
			t.Errorf("%s: got %d, %v, want %d", tt.name, got, err, tt.want)
		}
	}
}
