package capacity

import (
	"io/fs"
	"math"
	"path"
	"strconv"
	"strings"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// mountEscapes undoes the escapes of paths in mountinfo.
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// memoryHigh reads the lowest memory.high of this process's cgroup and its parents, which is
// systemd's MemoryHigh=. Above it the kernel stalls the process instead of killing it, and memlimit
// reads only memory.max. The soft limit of cgroup v1 is left out: it holds a process back only
// while the whole machine is short of memory.
func memoryHigh(root fs.FS) memlimit.Provider {
	return func() (uint64, error) {
		lowest := uint64(math.MaxUint64)
		for _, dir := range cgroupDirs(root) {
			// A group without the memory controller has no file, and one without a limit has "max".
			if n, err := strconv.ParseUint(strings.TrimSpace(contents(root, path.Join(dir, "memory.high"))), 10, 64); err == nil {
				lowest = min(lowest, n)
			}
		}
		if lowest == math.MaxUint64 {
			return 0, memlimit.ErrNoLimit
		}
		return lowest, nil
	}
}

// cgroupDirs returns the directories of this process's group in cgroup v2, and of those parents
// that are mounted.
func cgroupDirs(root fs.FS) (dirs []string) {
	var group string
	for line := range strings.Lines(contents(root, "/proc/self/cgroup")) {
		if rest, ok := strings.CutPrefix(line, "0::"); ok {
			group = strings.TrimSuffix(rest, "\n")
		}
	}
	if group == "" || strings.HasPrefix(group+"/", "/../") { // outside of its namespace
		return nil
	}
	for line := range strings.Lines(contents(root, "/proc/self/mountinfo")) {
		mount, _, isCgroup := strings.Cut(line, " - cgroup2 ")
		fields := strings.Split(mount, " ")
		if !isCgroup || len(fields) < 5 {
			continue
		}
		top, at := mountEscapes.Replace(fields[3]), mountEscapes.Replace(fields[4])
		below, within := strings.CutPrefix(group+"/", strings.TrimSuffix(top, "/")+"/")
		if !within {
			continue
		}
		for below = path.Clean("/" + below); below != "/"; below = path.Dir(below) {
			dirs = append(dirs, path.Join(at, below))
		}
		dirs = append(dirs, at)
	}
	return dirs
}

// contents returns the text of a file, or "" if it cannot be read.
func contents(root fs.FS, absolute string) string {
	b, _ := fs.ReadFile(root, strings.TrimPrefix(absolute, "/"))
	return string(b)
}
