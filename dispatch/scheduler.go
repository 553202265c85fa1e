package dispatch

import (
	"container/heap"
	"context"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/bufpool"
	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
)

// MaxShelf is how many bytes of payload may be queued in all lanes together
// while they are blocked. Beyond it, a lane that becomes blocked returns its
// queue to the outbox.
const MaxShelf = 16 << 20

// maxQueued is MaxShelf for all lanes, also those that only wait for their turn.
const maxQueued = 2 * MaxShelf

const (
	// riskyShare and largeShare are the fractions 1/n of all slots for retries
	// and failing destinations, and for large requests.
	riskyShare = 5
	largeShare = 8
	// LargeRequest is the body size in bytes above which a request counts as
	// large.
	LargeRequest = 64 << 10
	// SmallRequest is the body size in bytes that a slot covers. Such a request
	// never waits for MaxInFlightBytes.
	SmallRequest = 8 << 10
)

// maxTurns is how many turns lanes get before the scheduler looks at what has happened meanwhile.
const maxTurns = 256

// slotPool is a pool of slots that lanes wait for.
type slotPool = flow.Pool[*lane]

// account is one account with lanes. Only the scheduler's goroutine touches it.
type account struct {
	name   string
	lanes  int // lanes with this account
	slots  flow.Account[*lane]
	trials trials
}

// scheduler decides which lane starts the next request. Fairness is decided
// here and nowhere else: accounts take turns, the lanes of an account take
// turns, and each turn is one request, within the pools of slots.
type scheduler struct {
	d        *Dispatcher
	owned    map[int]*ownedPartition
	groups   int // event groups in which those are being claimed
	lanes    map[outbox.LaneKey]*lane
	idle     *idleLanes
	accounts map[string]*account
	all      slotPool // queues the lanes that may have something to start
	risky    slotPool
	large    slotPool
	held     slotPool // in deliveries
	bytes    slotPool
	wakes    wakeHeap
	turn     turn // the current one; it would escape to the heap
	health   health
	sifter   sifter
	queued   int // bytes of payload in the queues of all lanes
	open     int // open breakers
	// lookAt is when paused lanes may next check the config; lookLater: a check
	// is scheduled.
	lookAt    time.Time
	lookLater bool
	// have maps the deliveries that this node holds (queued, in flight or
	// unsettled) to their lanes.
	//
	// INV dispatch-taken-once: a delivery held by this node is not taken again,
	// even if its partition leaves and returns meanwhile.
	have map[string]*lane
	// unsettled counts deliveries in flight and those whose outcome is not
	// committed. It limits what may start.
	unsettled int
	// settling counts deliveries whose outcome is known but not committed.
	settling int

	// bundling are the requests that wait for their bundle to be committed.
	bundling map[*attempt]struct{}

	// toRelease are the lanes whose release waits for its turn, with what it spares.
	toRelease map[outbox.LaneKey]time.Duration
	releasing int

	settle   *settlers
	claims   sync.WaitGroup
	sends    *flow.Workers[attempt]
	attempts bufpool.Pool[attempt]
}

// ownedPartition is a partition that the table assigns to this node.
type ownedPartition struct {
	epoch   uint64
	claimed outbox.GroupMask
	halted  bool                 // claims that succeed from now on do not count
	cancel  []context.CancelFunc // of the claims, by event group
	// tenure is a random number that changes each time this node takes the partition. takenAt is the reading of
	// health.stopwatch at that time.
	tenure  uint64
	takenAt time.Duration
}

func newScheduler(sendCtx context.Context, d *Dispatcher, settle *settlers) *scheduler {
	n, owned := d.opts.MaxInFlight, map[int]*ownedPartition{}
	return &scheduler{
		d: d, owned: owned, lanes: map[outbox.LaneKey]*lane{}, idle: newIdleLanes(d.opts.MaxIdleBytes), accounts: map[string]*account{},
		all:   slotPool{Kind: flow.All, Size: n},
		risky: slotPool{Kind: flow.Retries, Size: max(1, n/riskyShare)},
		large: slotPool{Kind: flow.Large, Size: max(1, n/largeShare)},
		held:  slotPool{Kind: flow.Deliveries, Size: d.opts.MaxUnsettled},
		bytes: slotPool{Kind: flow.Bytes, Size: d.opts.MaxInFlightBytes},
		have:  map[string]*lane{}, bundling: map[*attempt]struct{}{}, settle: settle,
		health:    health{d: d, failing: cache.New[outbox.LaneKey, incident](maxFailing, nil), settle: settle, owned: owned},
		toRelease: map[outbox.LaneKey]time.Duration{},
		sends: flow.NewWorkers(func(a *attempt) {
			d.activity.Start(a.lane.key.Partition) // before it reads the table: see Holding
			d.perform(sendCtx, a)
			d.results <- a
		}),
	}
}

func (s *scheduler) lane(k outbox.LaneKey) *lane {
	l := s.lanes[k]
	if l == nil {
		a := s.accounts[k.Account]
		if a == nil {
			a = &account{name: k.Account}
			s.accounts[k.Account] = a
		}
		a.lanes++
		l = s.idle.restore(k, s.d.opts.Now)
		l.epoch, l.account = s.owned[k.Partition].epoch, a
		if l.host == nil && outbox.ProfileOf(k.Destination) == "" {
			l.host = &host{inFlight: map[string]int{}}
		}
		s.lanes[k] = l
		s.d.metrics.lanes.Set(float64(len(s.lanes)))
	}
	return l
}

// forget removes a lane. Its queue must be empty; requests in flight still
// finish.
func (s *scheduler) forget(l *lane) {
	delete(s.lanes, l.key)
	l.account.lanes--
	s.leave(l.account)
	if l.receiver.breaker.Open {
		s.breakers(-1)
	}
	s.d.metrics.lanes.Set(float64(len(s.lanes)))
}

// leave forgets an account without lanes or requests.
func (s *scheduler) leave(a *account) {
	if a.lanes == 0 && a.slots.Idle() && s.accounts[a.name] == a {
		delete(s.accounts, a.name)
	}
}

func (s *scheduler) breakers(n int) {
	s.open += n
	s.d.metrics.breakers.Set(float64(s.open))
}

func (s *scheduler) live(l *lane) bool { return s.lanes[l.key] == l }

func (s *scheduler) makeReady(l *lane) {
	if s.live(l) {
		l.await(&s.all)
	}
}

// wakeLane schedules a check of l at t, unless there is an earlier one.
func (s *scheduler) wakeLane(l *lane, t time.Time) {
	if l.wakeAt.IsZero() || t.Before(l.wakeAt) {
		l.wakeAt = t
		heap.Push(&s.wakes, wake{t, l})
	}
}

// wakeDue makes the lanes ready whose time has come, and returns the wait for
// the next one; negative: there is none.
func (s *scheduler) wakeDue(now time.Time) time.Duration {
	for len(s.wakes) > 0 {
		w := s.wakes[0]
		stale := !w.lane.wakeAt.Equal(w.at) || !s.live(w.lane)
		if !stale && w.at.After(now) {
			return w.at.Sub(now)
		}
		heap.Pop(&s.wakes)
		if !stale {
			w.lane.wakeAt = time.Time{}
			s.makeReady(w.lane)
		}
	}
	return -1
}

// fresh makes the lanes ready that have new work in the outbox.
func (s *scheduler) fresh() {
	for g, store := range s.d.opts.Groups.Stores() {
		for _, k := range store.Fresh() {
			if o := s.owned[k.Partition]; o != nil && o.claimed.Has(g) {
				if l := s.lane(k); !l.unshelved {
					s.makeReady(l)
				}
			}
		}
		for k := range store.Doubted() {
			if o := s.owned[k.Partition]; o != nil && o.claimed.Has(g) {
				s.sift(s.lane(k), false)
			}
		}
		for k, u := range store.Urged() {
			if l := s.lanes[k]; l != nil {
				s.urge(l, u)
			}
		}
	}
}

// schedule starts what can start, and returns how long to wait before the next
// check; negative: until notified.
func (s *scheduler) schedule() time.Duration {
	timed := s.d.leased() // before its first lease, a node has only its own clock
	now := s.d.opts.Now()
	wait := s.wakeDue(now)
	for turns := 0; s.all.Used() < s.all.Size && s.unsettled < s.d.opts.MaxUnsettled && s.settling < MaxSettling; turns++ {
		if turns == maxTurns {
			return 0
		}
		s.offer(&s.risky)
		s.offer(&s.large)
		s.offer(&s.held)
		s.offer(&s.bytes)
		if !s.all.Waiting() {
			break
		}
		if !timed || !s.d.leased() {
			return leaseRecheck
		}
		l := s.all.Next()
		if l == nil {
			return wait // the end of a request triggers the next check
		}
		if s.live(l) && s.serve(l, now) {
			s.makeReady(l)
			now = s.d.opts.Now() // a start may have waited for a processor
		}
		s.bytes.Served(&l.ticket)
	}
	if !s.all.Waiting() {
		wait = s.wakeDue(now)
		if s.all.Waiting() { // serving lanes scheduled checks
			return 0
		}
	}
	return wait
}

// offer gives a free slot of the pool to the next lane that waits for one.
func (s *scheduler) offer(p *slotPool) {
	if p.Used() >= p.Size {
		return
	}
	l := p.Next()
	for l != nil && !s.live(l) {
		p.Served(&l.ticket)
		l = p.Next()
	}
	if l != nil {
		s.makeReady(l)
	}
}

// answered handles the verdicts on settlements.
func (s *scheduler) answered(g settledGroup) {
	var back []string
	for i := range g.settlements {
		id := g.settlements[i].DeliveryID
		l := s.have[id]
		delete(s.have, id)
		s.d.activity.Outcomes(g.settlements[i].Partition, -1)
		if g.verdicts[i] == outbox.Fenced {
			s.d.metrics.fenced.Inc()
			//mutant:outdone-and-sending
			s.fenced(g.settlements[i].Partition, g.settlements[i].Epoch)
		}
		// A Take may have included this delivery before its settlement was
		// committed, if its retry was already due, and left it aside because of
		// this answer. Release it; that does nothing if it is resolved or was
		// not taken.
		if g.verdicts[i] != outbox.Settled || !g.settlements[i].Status.Final() {
			back = append(back, id)
		}
		if l != nil && l.settings.profile.Pulls() {
			s.pulledAnswered(l)
		}
		if l != nil && g.settlements[i].Status == event.StatusRetrying {
			s.noteRecorded(l, 1)
		}
		if l != nil && (l.waits || g.settlements[i].Status == event.StatusDropped || g.settlements[i].Failure.Outcome == event.OutcomeUnsubscribed) {
			s.makeReady(l)
		}
	}
	if len(back) > 0 {
		s.d.opts.Groups.Store(g.eventGroup).Release(back...)
	}
	s.count(-len(g.settlements))
	s.settling -= len(g.settlements)
	for i, a := range g.bundled {
		s.bundled(a, g.verdicts[len(g.settlements)+i])
	}
}

// propose passes outcomes to the settler of their event group.
func (s *scheduler) propose(eventGroup int, f finding) {
	s.settling += len(f.settlements)
	s.d.outcomes.Add(uint64(len(f.settlements)))
	for i := range f.settlements {
		s.d.activity.Outcomes(f.settlements[i].Partition, 1)
	}
	s.settle.send(eventGroup, f)
}

func (s *scheduler) count(n int) {
	s.unsettled += n
	s.d.metrics.unsettled.Set(float64(s.unsettled))
}
