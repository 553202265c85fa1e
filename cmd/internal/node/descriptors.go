package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"
)

const (
	// ownDescriptors are for files, peers and the API, beside one for each request
	// to a webhook.
	ownDescriptors = 512
	// fewDescriptors is the number left at which the node warns.
	fewDescriptors = 32
	// descriptorInterval is between two counts.
	descriptorInterval = 2 * time.Second
)

// descriptors tracks whether there are file descriptors left. The zero value is
// ready for use. The Go runtime has raised the soft limit to the hard one.
type descriptors struct {
	log hclog.Logger
	// count says how many are open and how many may be; nil: countDescriptors.
	count func() (used, limit int, err error)

	mu  sync.Mutex
	err error
}

// state returns nil or what is wrong.
func (d *descriptors) state() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.err
}

// look counts them, and logs when too few are left and when that is over.
func (d *descriptors) look() {
	count := countDescriptors
	if d.count != nil {
		count = d.count
	}
	used, limit, err := count()
	var now error
	switch {
	case errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || err == nil && used+fewDescriptors >= limit:
		now = fmt.Errorf("no file descriptors are left for new connections (the limit is %d): raise it with ulimit -n or LimitNOFILE= of systemd", limit)
	case err != nil:
		return // the system does not say
	}
	d.mu.Lock()
	before := d.err
	d.err = now
	d.mu.Unlock()
	switch {
	case before == nil && now != nil:
		d.log.Error("this node cannot open connections or files; deliveries wait, and no attempts are counted", "error", now)
	case before != nil && now == nil:
		d.log.Info("file descriptors are available again", "open", used, "limit", limit)
	}
}

func (d *descriptors) run(ctx context.Context) error {
	t := time.NewTicker(descriptorInterval)
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-t.C:
			d.look()
		}
	}
}

// watchDescriptors warns when the limit is too low for the settings, and keeps
// counting.
func (n *Node) watchDescriptors() {
	n.descriptors.log = n.log
	if _, limit, err := countDescriptors(); err == nil && limit < n.cfg.DeliverySlots+ownDescriptors {
		n.log.Warn("the limit of open files is low for --delivery-slots: raise it with ulimit -n or LimitNOFILE= of systemd",
			"limit", limit, "want", n.cfg.DeliverySlots+ownDescriptors)
	}
	n.run("file descriptors", n.descriptors.run)
}

// descriptorsDir is the directory that lists the open files of this process.
func descriptorsDir() string {
	if runtime.GOOS == "linux" {
		return "/proc/self/fd" // a container need not have the link in /dev
	}
	return "/dev/fd"
}

// countDescriptors fails with EMFILE when none is left to count them with.
func countDescriptors() (used, limit int, err error) {
	var l unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &l); err != nil {
		return 0, 0, err
	}
	limit = int(min(l.Cur, 1<<30))
	dir, err := os.Open(descriptorsDir())
	if err != nil {
		return 0, limit, err
	}
	names, err := dir.Readdirnames(-1)
	return len(names), limit, errors.Join(err, dir.Close())
}
