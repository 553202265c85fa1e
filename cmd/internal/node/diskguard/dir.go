// Package diskguard keeps a node working when disk space or file descriptors run out. [Watch]
// rejects new events in time, [Reclaimer] frees space for pending deliveries, and
// [Descriptors], [Usage] and [Retention] report usage and shortened retention. See DESIGN.md.
package diskguard

import (
	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"example.com/belfry/config"
)

// Dir is the data directory of a node, and the space that is to stay free in it.
type Dir struct {
	Path string
	// Reserve is --min-free-disk: with less free space, events are rejected.
	Reserve config.Bytes
	Logger  hclog.Logger
	// Free replaces the free bytes of the file system in a simulation. It may be nil.
	Free func() int64

	fakeStat func() (volume, error) // for tests
}

// lowMark is the free space below which the node begins to reclaim some.
func (d Dir) lowMark() int64 { return int64(d.Reserve + d.Reserve/lowShare) }

// SegmentBytes returns the size of the log segments of an event group. The reserve holds
// eight of them, so that a new one does not fill the disk.
func (d Dir) SegmentBytes(group int) int {
	const least, most = 1 << 20, 64 << 20
	reserve := int64(d.Reserve)
	if group > 0 {
		reserve /= addedSegmentShare
	}
	if reserve == 0 {
		return most
	}
	return int(min(most, max(least, reserve/8)))
}

// volume is the state of a file system.
type volume struct {
	total, free int64 // bytes, free for the node's user
	// inodes is how many files there may be; 0: unknown.
	inodes, freeInodes uint64
	readOnly           bool
}

// mountedReadOnly is ST_RDONLY of Linux and MNT_RDONLY of darwin.
const mountedReadOnly = 0x1

func (d Dir) stat() (volume, error) {
	if d.fakeStat != nil {
		return d.fakeStat()
	}
	if d.Free != nil {
		return volume{free: d.Free()}, nil
	}
	var s unix.Statfs_t
	if err := unix.Statfs(d.Path, &s); err != nil {
		return volume{}, err
	}
	return volume{
		total: int64(s.Blocks) * int64(s.Bsize), free: int64(s.Bavail) * int64(s.Bsize), //nolint:gosec,unconvert // far below 2^63
		inodes: s.Files, freeInodes: s.Ffree, readOnly: s.Flags&mountedReadOnly != 0,
	}, nil
}
