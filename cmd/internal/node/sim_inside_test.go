package node

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/chaos/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/webhook"
)

// maxFindings is how many violations of a kind a simulation tells before it is
// silent.
const maxFindings = 10

// insider judges the start of every request by what no client or webhook can
// know: who has a lease and who owns the partition (INV dispatch-lease-required, INV cluster-lease-on-current-state),
// and, as each change of the owner may lose one outcome, how often an event may be
// repeated. A history can only say that there was a fault.
type insider struct {
	report func(text string)
	lease  time.Duration

	mu         sync.Mutex
	findings   int
	deliveries map[string]*simDelivery // by event and destination
	starts     int                     // of nodes that had lost the partition just before
	repeated   int
}

// sighting is what was true of the cluster when a request started.
type sighting struct {
	node   string
	leased bool // the node had a lease
	// The newest partition table: whether it has taken the partition from the node,
	// whether it has no next owner yet, since when that is so, and the epoch.
	strange bool
	revoked bool
	since   time.Duration
	epoch   uint64
	crashes int // of all nodes, so far
}

// simDelivery is an event at a destination.
type simDelivery struct {
	first    sighting
	repeated int  // how often it came after it was answered
	answered bool // a living node was told last that it was taken, or that no more is wanted
}

func newInsider(lease time.Duration, report func(text string)) *insider {
	return &insider{report: report, lease: lease, deliveries: map[string]*simDelivery{}}
}

// String sums up what was seen.
func (w *insider) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return fmt.Sprintf("%d deliveries, %d repetitions, %d starts just after a partition was revoked", len(w.deliveries), w.repeated, w.starts)
}

// violated tells a violation. w.mu is held.
func (w *insider) violated(format string, args ...any) {
	if w.findings++; w.findings <= maxFindings {
		w.report(time.Now().Format("15:04:05.000 ") + fmt.Sprintf(format, args...))
	}
}

// started judges a request. told takes what the node was answered.
func (w *insider) started(in *history.Arrived, s sighting) (told func(webhook.Class)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !s.leased {
		w.violated("INV dispatch-lease-required: %s starts %s of %s without a lease", s.node, in.WebhookID, in.Dest)
	}
	if s.strange {
		// A node may start requests until it hears of the revocation, no longer than
		// its lease lasts, and never beside the next owner (INV partition-one-sender).
		w.starts++
		if !s.revoked || s.since > w.lease {
			w.violated("INV cluster-lease-on-current-state: %s starts %s of %s, which it lost %v ago", s.node, in.WebhookID, in.Dest, s.since)
		}
	}
	var ds []*simDelivery
	for _, r := range in.Runs {
		for n := r.From; n < r.From+int64(r.N); n++ {
			name := fmt.Sprintf("%s.%d at %s", r.Producer, n, in.Dest)
			d := w.deliveries[name]
			if d == nil {
				d = &simDelivery{first: s}
				w.deliveries[name] = d
			}
			ds = append(ds, d)
			if !d.answered {
				continue
			}
			d.answered = false // a repetition that is refused is tried again as if nothing had been
			d.repeated++
			w.repeated++
			if lost := d.handovers(&s, w.lease); d.repeated > lost {
				w.violated("I8: event %s came %d times after it was answered, though its outcome was lost at most %d times (first %+v, now %+v)", name, d.repeated, lost, d.first, s)
			}
		}
	}
	return func(class webhook.Class) {
		w.mu.Lock()
		defer w.mu.Unlock()
		for _, d := range ds {
			d.answered = class == webhook.ClassOK || class == webhook.ClassGone
		}
	}
}

// handovers is how often the outcome of an attempt of d may have been lost
// since its first start: with every change of the owner, and with every crash.
func (d *simDelivery) handovers(s *sighting, lease time.Duration) int {
	n := int(s.epoch) - int(d.first.epoch) + s.crashes - d.first.crashes
	if d.first.since <= lease { // its partition was just moving
		n++
	}
	return n
}

// sight is what is true of the cluster as the node starts a request.
func (n *simNode) sight(d *webhook.Destination) sighting {
	p := partition.Of(d.Account, outbox.Target{ProfileID: d.ProfileID, URL: d.URL}.Destination())
	leased, _ := n.cluster.Lease()
	n.s.mu.Lock()
	defer n.s.mu.Unlock()
	slot := n.s.newest.Slots[p]
	return sighting{node: n.id, leased: leased, strange: slot.Owner != n.id, revoked: slot.Owner == "", since: time.Since(n.s.moved[p]), epoch: slot.Epoch, crashes: n.s.crashes}
}

// TestSim_inside: the insider finds what it is there to find, and nothing in
// what is as it should be.
func TestSim_inside(t *testing.T) {
	t.Parallel()
	in := &history.Arrived{WebhookID: "w1", Dest: "ok-1", Runs: []history.Run{{Producer: "c0", N: 1}}}
	for name, test := range map[string]struct {
		want string // "": no finding
		then func(s *sighting)
		more int // starts after that
	}{
		"twice without a handover":     {"1 times after it was answered, though its outcome was lost at most 0 times", func(*sighting) {}, 1},
		"twice after a handover":       {"", func(s *sighting) { s.epoch++ }, 1},
		"three times after a handover": {"2 times after it was answered, though its outcome was lost at most 1 times", func(s *sighting) { s.crashes++ }, 2},
		"without a lease":              {"INV dispatch-lease-required", func(s *sighting) { s.leased, s.epoch = false, 2 }, 1},
		"beside the next owner":        {"which it lost 0s ago", func(s *sighting) { s.strange, s.since, s.epoch = true, 0, 2 }, 1},
		"long after a revocation":      {"which it lost 1h", func(s *sighting) { s.strange, s.revoked = true, true }, 1},
		"by an owner of the past":      {"INV cluster-lease-on-current-state", func(s *sighting) { s.strange, s.epoch = true, 2 }, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var found string
			w := newInsider(time.Second, func(text string) { found += text })
			now := sighting{node: "n1", leased: true, since: time.Hour, epoch: 1}
			w.started(in, now)(webhook.ClassOK)
			test.then(&now)
			for range test.more {
				w.started(in, now)(webhook.ClassOK)
			}
			if test.want == "" && found != "" || !strings.Contains(found, test.want) {
				t.Errorf("%s: found %q, want %q", name, found, test.want)
			}
		})
	}
}
