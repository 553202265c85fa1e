package drill

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	// loadPause is between two events of a load: 20 a second.
	loadPause = 50 * time.Millisecond
	// insistFor is how long a load repeats an event that no node takes.
	insistFor = 2 * time.Minute
	retryWait = 100 * time.Millisecond
	// maxReasons is how many reasons of repetitions are kept.
	maxReasons = 10
)

// Load is a service that posts events and does what docs/reference/guarantees.md asks of
// clients: an event has an id of its own, and is posted again under that id, to
// the next node, until its receipt is there.
type Load struct {
	s    *Site
	name string
	end  context.CancelFunc
	next int // number of the next event
	wg   sync.WaitGroup

	mu       sync.Mutex
	clients  []*client.Client
	accepted []string
	refused  map[string]string // what must not be repeated, and why
	again    int               // repetitions
	limited  int               // those of events that were answered 429
	why      map[string]int    // the reasons of repetitions
}

// Load posts delivery reports of the application name, 20 a second, until
// Pause, Settled or the end of the drill.
func (s *Site) Load(name string, ns ...*Node) *Load {
	s.tb.Helper()
	return s.LoadBy(name, s.clients(ns)...)
}

// LoadBy is Load by clients with credentials of their own.
func (s *Site) LoadBy(name string, cs ...*client.Client) *Load {
	s.tb.Helper()
	l := &Load{s: s, name: name, clients: cs, refused: map[string]string{}, why: map[string]int{}}
	s.tb.Cleanup(l.Pause)
	l.Resume()
	return l
}

// Resume goes on posting after a Pause.
func (l *Load) Resume() {
	ctx, end := context.WithCancel(l.s.tb.Context())
	l.end = end
	l.wg.Go(func() {
		tick := time.NewTicker(loadPause)
		defer tick.Stop()
		for ; ; l.next++ {
			i := l.next
			select {
			case <-tick.C:
				l.wg.Go(func() { l.insist(context.WithoutCancel(ctx), i) })
			case <-ctx.Done():
				return
			}
		}
	})
}

// Use has the load post to these nodes from now on, as a load balancer would
// that is told of them.
func (l *Load) Use(ns ...*Node) {
	cs := l.s.clients(ns)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clients = cs
}

// clients are those of the administrator, one for each node.
func (s *Site) clients(ns []*Node) (cs []*client.Client) {
	for _, n := range ns {
		cs = append(cs, s.Client(n))
	}
	return cs
}

// insist posts event i until it has its receipt.
func (l *Load) insist(ctx context.Context, i int) {
	ctx, cancel := context.WithTimeout(ctx, insistFor)
	defer cancel()
	id := fmt.Sprintf("%s-%d", l.name, i)
	for try := i; ; try++ {
		l.mu.Lock()
		c := l.clients[try%len(l.clients)]
		l.mu.Unlock()
		_, err := c.Publish(ctx, client.Event{
			EventID: id, Channel: "SMS", Event: "DELIVERY", ApplicationID: l.name, Payload: json.RawMessage(fmt.Sprintf(`{"messageId":%q}`, id)),
		})
		switch model.CodeOf(err) { //nolint:exhaustive // the rest must not be repeated
		case "":
			l.note(func() { l.accepted = append(l.accepted, id) })
			return
		case model.CodeUnavailable, model.CodeUnknownOutcome, model.CodeLimit:
		default:
			l.note(func() { l.refused[id] = err.Error() })
			return
		}
		l.note(func() {
			l.again++
			if model.CodeOf(err) == model.CodeLimit {
				l.limited++
			}
			if why := err.Error(); len(l.why) < maxReasons || l.why[why] > 0 {
				l.why[why]++
			}
		})
		select {
		case <-time.After(retryWait):
		case <-ctx.Done():
			l.note(func() { l.refused[id] = fmt.Sprintf("no node took it within %s: %v", insistFor, err) })
			return
		}
	}
}

func (l *Load) note(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// Accepted is how many events have their receipt.
func (l *Load) Accepted() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.accepted)
}

// Pause ends the posting and waits for what is under way.
func (l *Load) Pause() {
	l.end()
	l.wg.Wait()
}

// Settled ends the load and the drill's question: every event was taken, each
// arrived at hook, and none at the others, which are wrong receivers. Copies are
// allowed, as the guarantee says at least once, and logged.
func (l *Load) Settled(hook *Webhook, others ...*Webhook) {
	l.s.tb.Helper()
	l.Pause()
	for _, id := range slices.Sorted(maps.Keys(l.refused)) {
		l.s.tb.Errorf("event %s: %s", id, l.refused[id])
	}
	if len(l.accepted) == 0 {
		l.s.tb.Error("no event was accepted, so the drill proves nothing")
	}
	missing := func() (ids []string) {
		taken := hook.Taken()
		for _, id := range l.accepted {
			if taken[id] == 0 {
				ids = append(ids, id)
			}
		}
		return ids
	}
	within(l.s.tb.Context(), patience, func() bool { return len(missing()) == 0 })
	if ids := missing(); len(ids) > 0 {
		l.s.tb.Errorf("%d of %d accepted events never arrived: %.300s", len(ids), len(l.accepted), strings.Join(ids, " "))
	}
	for _, o := range others {
		for id := range o.Taken() {
			if strings.HasPrefix(id, l.name+"-") {
				l.s.tb.Errorf("event %s arrived at a wrong receiver", id)
			}
		}
	}
	copies := 0
	for id, n := range hook.Taken() {
		if strings.HasPrefix(id, l.name+"-") {
			copies += n - 1
		}
	}
	l.s.tb.Logf("%s: %d events accepted after %d repetitions, 0 lost unless said above, %d copies", l.name, len(l.accepted), l.again, copies)
	for _, why := range slices.Sorted(maps.Keys(l.why)) {
		l.s.tb.Logf("%s: repeated %d times: %s", l.name, l.why[why], why)
	}
}

// quickRetries retries every second for a minute, and then for twenty minutes at half of patience.
// A node that keeps restarting forgets its open circuit breakers, so it goes on using attempts.
func quickRetries() *client.RetryPolicy {
	p := &client.RetryPolicy{Policy: "custom"}
	for range 60 {
		p.Schedule = append(p.Schedule, 1)
	}
	for len(p.Schedule) < model.MaxRetrySchedule {
		p.Schedule = append(p.Schedule, int64(patience/2/time.Second))
	}
	return p
}
