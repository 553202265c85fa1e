package fleet

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/job"
)

const (
	// methodSettings asks a node for its shared settings.
	methodSettings = "node.settings"
	// driftInterval is the time between two comparisons.
	driftInterval = 2 * time.Second
)

// DriftOptions configures a Drift.
type DriftOptions struct {
	NodeID   string
	Settings []config.SharedSetting
	Caller   peercall.Caller
	// Peers returns the ids of the other members.
	Peers      func() []string
	Registerer prometheus.Registerer
	Logger     hclog.Logger
}

// report is a node's answer to methodSettings.
type report struct {
	NodeID string            `json:"nodeId"`
	Values map[string]string `json:"values"` // by flag
}

// difference is a setting for which a peer has another value.
type difference struct{ flag, here, there string }

// Drift compares a node's shared settings with those of the other nodes while it runs, and reports
// differences in the log, as a health warning and as a metric.
type Drift struct {
	o        DriftOptions
	checksum func(path string) (sum []byte, ok bool)
	differs  *prometheus.GaugeVec
	logged   map[string][]difference // by peer; only Run uses it

	own atomic.Pointer[report]

	mu      sync.Mutex
	warning error
}

// NewDrift returns the Drift of a node and registers its metric.
func NewDrift(o DriftOptions) *Drift {
	w := &Drift{o: o, checksum: checksum, logged: map[string][]difference{}}
	w.differs = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "belfry_setting_differs", Help: "1 while another node has a different value of this shared setting.",
	}, []string{"setting"})
	o.Registerer.MustRegister(w.differs)
	w.read()
	w.publish(nil)
	return w
}

// Handlers serve the calls of other nodes, by method.
func (w *Drift) Handlers() map[string]peercall.Handler {
	return map[string]peercall.Handler{methodSettings: peercall.Answer(func(context.Context, struct{}) (report, error) {
		return *w.own.Load(), nil
	})}
}

// Check returns an error that names the nodes and settings that differ. The error omits the values, because anyone
// may read it at /readyz.
func (w *Drift) Check(context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.warning
}

// Run compares the settings until ctx ends.
func (w *Drift) Run(ctx context.Context) error {
	// Nothing waits for this loop, because a file may hang.
	go func() { _ = job.Every(ctx, driftInterval, func() error { w.read(); return nil }) }()
	return job.Every(ctx, driftInterval, func() error {
		peers := w.o.Peers()
		found := w.compare(ctx, *w.own.Load(), peers)
		w.log(found, peers)
		w.publish(found)
		return nil
	})
}

// read stores this node's values of the shared settings. Files are read each time, because a node reloads them.
func (w *Drift) read() {
	own := report{NodeID: w.o.NodeID, Values: map[string]string{}}
	for _, s := range w.o.Settings {
		if !s.File || s.Value == "" {
			own.Values[s.Flag] = s.Value
		} else if sum, ok := w.checksum(s.Value); ok {
			own.Values[s.Flag] = fmt.Sprintf("a file with the SHA-256 %x", sum)
		}
	}
	w.own.Store(&own)
}

// checksum returns the checksum of a file. ok is false for a file that cannot be read, whose last content the node
// still uses, and for a pipe, which can be read only once.
func checksum(path string) (sum []byte, ok bool) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, false
	}
	f, err := os.Open(path) //nolint:gosec // the operator's own setting
	if err != nil {
		return nil, false
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, f)
	return h.Sum(nil), err == nil
}

// compare returns the differences for each peer that answers. It skips settings that only one side reports, which
// happens between different releases.
func (w *Drift) compare(ctx context.Context, own report, peers []string) map[string][]difference {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	found := map[string][]difference{}
	peercall.Gather(ctx, w.o.Caller, peers, methodSettings, struct{}{}, func(peer report) {
		var differences []difference
		for _, flag := range slices.Sorted(maps.Keys(own.Values)) {
			if there, ok := peer.Values[flag]; ok && there != own.Values[flag] {
				differences = append(differences, difference{flag: flag, here: own.Values[flag], there: there})
			}
		}
		found[peer.NodeID] = differences
	})
	return found
}

// log logs each difference once, and logs when a peer has no differences left.
func (w *Drift) log(found map[string][]difference, peers []string) {
	maps.DeleteFunc(w.logged, func(peer string, _ []difference) bool { return !slices.Contains(peers, peer) })
	for peer, differences := range found {
		for _, d := range differences {
			if !slices.Contains(w.logged[peer], d) {
				w.o.Logger.Warn("a setting differs from that of another node: give every node the same value",
					"setting", "--"+d.flag, "value", d.here, "peer", peer, "peer_value", d.there)
			}
		}
		if len(differences) == 0 && len(w.logged[peer]) > 0 {
			w.o.Logger.Info("the settings agree again with those of another node", "peer", peer)
		}
		w.logged[peer] = differences
	}
}

// publish stores the differences for Check and the metric.
func (w *Drift) publish(found map[string][]difference) {
	var peers []string
	differs := map[string]float64{}
	for _, peer := range slices.Sorted(maps.Keys(found)) {
		var flags []string
		for _, d := range found[peer] {
			flags = append(flags, "--"+d.flag)
			differs[d.flag] = 1
		}
		if len(flags) > 0 {
			peers = append(peers, peer+" ("+strings.Join(flags, ", ")+")")
		}
	}
	for _, s := range w.o.Settings {
		w.differs.WithLabelValues(s.Flag).Set(differs[s.Flag])
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.warning = nil
	if len(peers) > 0 {
		w.warning = fmt.Errorf("settings differ from those of %s: give every node the same values, which the log shows", strings.Join(peers, " and "))
	}
}
