package diskguard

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
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sys/unix"

	"example.com/belfry/fsm/job"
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

// Descriptors tracks whether there are file descriptors left. The Go runtime has
// raised the soft limit to the hard one.
type Descriptors struct {
	log   hclog.Logger
	count func() (used, limit int, err error)

	mu  sync.Mutex
	err error
}

// NewDescriptors registers the metric, and warns if the limit is too low for that many concurrent deliveries.
func NewDescriptors(deliverySlots int, log hclog.Logger, reg prometheus.Registerer) *Descriptors {
	if _, limit, err := countDescriptors(); err == nil && limit < deliverySlots+ownDescriptors {
		log.Warn("the open file limit is too low for --delivery-slots: raise it with ulimit -n or systemd's LimitNOFILE=",
			"limit", limit, "want", deliverySlots+ownDescriptors)
	}
	d := &Descriptors{log: log, count: countDescriptors}
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "belfry_file_descriptors_exhausted", Help: "1 while this node has no file descriptors left for new connections.",
	}, func() float64 {
		if d.Check() != nil {
			return 1
		}
		return 0
	}))
	return d
}

// Check returns an error while too few are left.
func (d *Descriptors) Check() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.err
}

// refresh counts them, and logs when too few are left and when that is over.
func (d *Descriptors) refresh() {
	used, limit, err := d.count()
	var now error
	switch {
	case errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || err == nil && used+fewDescriptors >= limit:
		now = fmt.Errorf("no file descriptors are left for new connections (the limit is %d): raise it with ulimit -n or systemd's LimitNOFILE=", limit)
	case err != nil:
		return // the count is not available
	}
	d.mu.Lock()
	before := d.err
	d.err = now
	d.mu.Unlock()
	switch {
	case before == nil && now != nil:
		d.log.Error("this node cannot open connections or files; deliveries stay pending, and no attempts are counted", "error", now)
	case before != nil && now == nil:
		d.log.Info("file descriptors are available again", "open", used, "limit", limit)
	}
}

// Run counts them until ctx ends.
func (d *Descriptors) Run(ctx context.Context) error {
	for job.Sleep(ctx, descriptorInterval) {
		d.refresh()
	}
	return nil
}

// countDescriptors fails with EMFILE when none is left to count them with.
func countDescriptors() (used, limit int, err error) {
	var l unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &l); err != nil {
		return 0, 0, err
	}
	limit = int(min(l.Cur, 1<<30))
	path := "/dev/fd"
	if runtime.GOOS == "linux" {
		path = "/proc/self/fd" // a container need not have the link in /dev
	}
	dir, err := os.Open(path)
	if err != nil {
		return 0, limit, err
	}
	// Since Linux 6.2 the size of the directory is the count. Listing 10,000 takes milliseconds.
	if info, err := dir.Stat(); err == nil && runtime.GOOS == "linux" && info.Size() > 0 {
		return int(info.Size()), limit, dir.Close()
	}
	names, err := dir.Readdirnames(-1)
	return len(names), limit, errors.Join(err, dir.Close())
}
