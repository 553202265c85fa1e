package node

import (
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sys/unix"

	"example.com/belfry/config"
	"example.com/belfry/fsm/model"
)

const (
	// diskInterval is how long an answer about the disk holds, and nearInterval while
	// less than nearShare times the reserve is free: producers write fast.
	diskInterval = time.Second
	nearInterval = 50 * time.Millisecond
	nearShare    = 4
	// minInodes are kept free for new files: segments of a log, snapshots.
	minInodes = 100
	// resumeShare of the reserve must be free beyond it before a node that
	// refused events takes them again, so that it does not do both in turn.
	resumeShare = 32
	// diskRetryAfter is what a client is told to wait, in seconds.
	diskRetryAfter = 30
)

// volume is what a file system says of itself.
type volume struct {
	total, free int64 // bytes, free for the node's user
	// inodes is how many files there may be, 0: the file system does not say.
	inodes, freeInodes uint64
	readOnly           bool
}

// diskWatch says whether there is room for more events.
type diskWatch struct {
	dir string
	min config.Bytes
	// look asks the file system; nil: volumeOf.
	look func(dir string) (volume, error)
	// spare is how much of what the outbox has allocated is free for events; nil:
	// nothing.
	spare func() int64
	now   func() time.Time // nil: time.Now
	log   hclog.Logger     // nil: none

	refused prometheus.Counter // nil: none

	mu   sync.Mutex
	at   time.Time
	last volume
	err  error
}

// room returns nil while at least min bytes are free, else CodeUnavailable. It is
// asked before events are taken, and counts what that leads to.
func (d *diskWatch) room() error {
	err := d.state()
	if err != nil && d.refused != nil {
		d.refused.Inc()
	}
	return err
}

// state is room for those who only want to know.
func (d *diskWatch) state() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now
	if d.now != nil {
		now = d.now
	}
	if t := now(); d.at.IsZero() || t.Sub(d.at) >= d.interval(d.last.free) {
		d.at = t
		d.refresh()
	}
	return d.err
}

// interval is how long to wait between two checks when free bytes are left.
func (d *diskWatch) interval(free int64) time.Duration {
	if free < nearShare*int64(d.min) {
		return nearInterval
	}
	return diskInterval
}

// refresh checks the file system. One that cannot be asked counts as having
// room: a write will tell. It logs when events are refused and when they are accepted again.
func (d *diskWatch) refresh() {
	look := volumeOf
	if d.look != nil {
		look = d.look
	}
	before := d.err
	d.err = nil
	v, err := look(d.dir)
	if err == nil {
		d.last = v
		if why := d.lacks(v, before != nil); why != "" {
			e := model.Errorf(model.CodeUnavailable, "%s, so it accepts no events", why)
			e.RetryAfter = diskRetryAfter
			d.err = e
		}
	}
	switch {
	case d.log == nil:
	case before == nil && d.err != nil:
		d.log.Warn("this node accepts no events until its disk has room again; pending events are still delivered", "reason", d.err, "dataDir", d.dir)
	case before != nil && d.err == nil:
		d.log.Info("the disk has room again: this node accepts events", "free", config.Bytes(v.free), "dataDir", d.dir)
	}
}

// lacks returns what a volume has too little of, or "".
func (d *diskWatch) lacks(v volume, refusing bool) string {
	free, need := v.free, int64(d.min)
	if d.spare != nil {
		// The log of the events and the history need new room, whatever the outbox
		// has. So no more than half of the reserve may be of this kind.
		free += min(d.spare(), v.free)
	}
	if refusing {
		need += need / resumeShare
	}
	switch {
	case v.readOnly:
		return "the file system of this node's --data-dir is read-only"
	case v.inodes > 0 && v.freeInodes < minInodes:
		return fmt.Sprintf("the file system of this node's --data-dir has room for only %d more files (inodes)", v.freeInodes)
	case free < need:
		return fmt.Sprintf("the disk of this node is nearly full (%s free, --min-free-disk is %s)", config.Bytes(free/(1<<20)*(1<<20)), d.min)
	}
	return ""
}

// volume returns the last answer of the file system.
func (d *diskWatch) volume() volume {
	_ = d.state()
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.last
}

// register makes the metrics.
func (d *diskWatch) register(reg prometheus.Registerer) {
	d.refused = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "belfry_disk_refused_total", Help: "Requests with events rejected because this node's disk was nearly full.",
	})
	reg.MustRegister(
		d.refused,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_disk_free_bytes", Help: "Free space in the file system of the data directory.",
		}, func() float64 { return float64(d.volume().free) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_disk_reserve_bytes", Help: "Free space below which this node accepts no events (--min-free-disk).",
		}, func() float64 { return float64(d.min) }),
	)
}

// mountedReadOnly is ST_RDONLY of Linux and MNT_RDONLY of darwin.
const mountedReadOnly = 0x1

func volumeOf(dir string) (volume, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return volume{}, err
	}
	return volume{
		total: int64(s.Blocks) * int64(s.Bsize), free: int64(s.Bavail) * int64(s.Bsize), //nolint:gosec,unconvert // far below 2^63
		inodes: s.Files, freeInodes: s.Ffree, readOnly: s.Flags&mountedReadOnly != 0,
	}, nil
}
