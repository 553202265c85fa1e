package outbox

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox/internal/usage"
	"example.com/belfry/fsm/model"
)

// Transitions are what one command has done to events and deliveries. All records and counts of
// acceptances and ends derive from them: a proposal or its answer may be lost, refused or repeated.
type Transitions struct {
	Accepted []Acceptance
	Ends     []Ended // in the order of the command
	// Billed: they are in Set.Usage.
	Billed bool
}

// Acceptance is a number of new events of an account.
type Acceptance struct {
	Account string
	Events  int
	System  int // how many of them are of event.ChannelOperator
}

// Count adds an event to a list, in which neighbours of one account share an entry.
func Count(list []Acceptance, e *event.Event) []Acceptance {
	if len(list) == 0 || list[len(list)-1].Account != e.Account {
		list = append(list, Acceptance{Account: e.Account})
	}
	a := &list[len(list)-1]
	if a.Events++; e.Channel == event.ChannelOperator {
		a.System++
	}
	return list
}

// Witness is told of the ends that nobody in this process follows, so that it can make up for records that
// died with their node. It changes nothing in the store, and is told nothing below feature level 3.
type Witness interface {
	// Ended is for those of one command, which owner has proposed; "" for an Erase. It must not block.
	Ended(s *Store, owner string, ends []Ended)
	// Claimed says that a partition of owner was taken over, perhaps by its next process. It must not block.
	Claimed(s *Store, owner string)
	// Flushing comes before ends are written, after which a restart does not apply them again.
	Flushing()
}

// Ended is a delivery that was delivered, dropped or became a dead letter.
type Ended struct {
	ID, Account string
	// At is in log time; a dead letter's DeadAt. It is the same on every node, and orders the ends of a resent delivery.
	At        time.Time
	Status    event.Status
	Delivered bool // Status is event.StatusDelivered
	// Earlier: it is a dead letter that ended At, and was erased now.
	Earlier bool

	erased        bool
	attempt       uint16
	seq, eventSeq uint64
	failure       *event.Failure
	row           *rowHot // nil: on disk
	event         *eventHot
}

// Size is roughly how much memory Shed releases.
func (e *Ended) Size() int {
	if e.event == nil {
		return 0
	}
	return rowHotOverhead + eventHotOverhead + len(e.event.e.Payload)
}

// Shed lets go of the event and the target.
func (e *Ended) Shed() { e.row, e.event = nil, nil }

// Delivery returns it with its final status, and At as NextAt. If its parts were not in memory and s has
// removed them from the file, ok is false, and it has only its id and account besides.
func (e *Ended) Delivery(s *Store) (d Delivery, ok bool) {
	ds, _ := s.fill([]rowCopy{{seq: e.seq, eventSeq: e.eventSeq, row: e.row, event: e.event, traceKnown: true}}) // unreadable is as good as removed
	if ok = len(ds) == 1 && ds[0].ID == e.ID; ok {
		d = ds[0]
	}
	if d.ID, d.Event.Account, d.Status, d.Attempt = e.ID, e.Account, e.Status, int(e.attempt); e.failure != nil {
		d.Failure = readable(*e.failure)
	}
	if d.NextAt = e.At; e.erased {
		d.Event.Erase()
		d.Target.URL = ""
	}
	return d, ok
}

// journal collects the transitions of the command that is being applied.
type journal struct {
	Transitions
	owner string // of the partition of the last end
}

// usagePlaces are by the number of a final status.
var usagePlaces = [...]int{deliveredNo: usage.Delivered, deadNo: usage.Dead, droppedNo: usage.Dropped}

// stampOf is the time of the command by its proposer's clock. Log time would stay in the future after
// a clock was ahead.
func stampOf(st *state) int64 { return cmp.Or(st.parts.stamp, st.lastAt) }

// noteEnd is called for every row that gets a final status, while it has its heavy parts.
//
// INV outbox-ends-in-order: from feature level 4, each end of a delivery has a later time than the one before.
func noteEnd(st *state, r *row, id string) {
	var n usage.Counts
	n[usagePlaces[r.status]] = 1
	//mutant:dead-not-billed
	bill(st, r.lane.key.Account, stampOf(st), n)
	at := st.lastAt
	if st.level >= model.LevelFour && r.status != deadNo { // also while log time stands still
		at = max(at, st.dead.last+1)
		st.lastAt = at + 1
	}
	journalEnd(st, r, id, at)
}

func journalEnd(st *state, r *row, id string, at int64) {
	j := &st.journal
	e := Ended{
		ID: id, Account: r.lane.key.Account, At: fromNano(at), Status: statuses[r.status], Delivered: r.status == deliveredNo,
		attempt: r.attempt, seq: r.seq, eventSeq: r.ev.seq, event: r.ev.hot,
	}
	if r.hot != nil {
		if e.failure = r.hot.failure; r.hot.full {
			e.row = r.hot
		}
	}
	j.Ends, j.owner = append(j.Ends, e), st.claims[r.lane.key.Partition].Owner
}

func witnessed(s *Store) bool { return s.opts.Witness != nil && s.st.level >= model.LevelThree }

// applyWatched applies a command, and passes its transitions to the one who follows it, or else
// to the Witness. sum is that of its bytes. The caller holds mu.
//
// INV outbox-transitions-told-once: a process hears of a transition that it applies at most once.
func applyWatched(s *Store, c Command, sum uint64) any {
	st, w := s.st, s.opts.Witness
	if c, ok := c.(*Claim); ok && witnessed(s) {
		w.Claimed(s, st.claims[c.Partition].Owner)
	}
	st.journal = journal{Transitions: Transitions{Billed: st.level >= model.LevelFour}}
	switch c := c.(type) {
	case *Accept:
		st.journal.Accepted = make([]Acceptance, 0, min(len(c.Events), maxAhead))
	case *Settle:
		st.journal.Ends = make([]Ended, 0, len(c.Settlements))
	default:
	}
	answer := st.apply(c)
	j := st.journal
	st.journal = journal{}
	switch c := c.(type) {
	case *Accept:
		j.owner = c.NodeID
	case *Erase:
		j.owner = ""
		for i := range j.Ends {
			j.Ends[i].erased, j.Ends[i].Earlier = true, j.Ends[i].Status == event.StatusDead
		}
	case *Tally:
		if s.opts.OnTally != nil {
			s.opts.OnTally(c)
		}
	default:
	}
	if !s.followed.tell(sum, j.Transitions) && len(j.Ends) > 0 && witnessed(s) {
		w.Ended(s, j.owner, j.Ends)
	}
	return answer
}

// maxFollowed is how many encodings of a command are told from other commands: the last ones.
const maxFollowed = 64

// followed are the commands that this process is proposing, known by a hash of their bytes.
type followed struct {
	seed maphash.Seed

	mu   sync.Mutex
	list []*Following
}

// tell reports whether somebody follows a command.
func (all *followed) tell(sum uint64, t Transitions) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, f := range all.list {
		if slices.Contains(f.sums, sum) && !f.told {
			f.made, f.told = t, true
			close(f.applied)
			return true
		}
	}
	return false
}

// shared returns the payloads that the proposer of a command shares.
func (all *followed) shared(sum uint64) [][]byte {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, f := range all.list {
		if slices.Contains(f.sums, sum) {
			return f.payloads
		}
	}
	return nil
}

// book books the commands that were applied, and whose proposers have not come to that yet.
func (all *followed) book() {
	all.mu.Lock()
	told := slices.DeleteFunc(slices.Clone(all.list), func(f *Following) bool { return !f.told })
	all.mu.Unlock()
	for _, f := range told {
		f.book()
	}
}

// Following learns the transitions of a command when this replica applies it, whatever becomes of the
// answer. A command that is proposed several times is followed until it is first applied.
type Following struct {
	all      *followed
	applied  chan struct{}
	book     func()
	payloads [][]byte

	// all.mu guards these, until told or Stop.
	sums []uint64
	made Transitions
	told bool
}

// Follow returns a Following for one command. book is called once: by Stop, or before a flush makes the
// transitions durable, after which a restart would not apply them again. It must not flush.
func (set *Set) Follow(book func(Transitions)) *Following {
	f := &Following{all: &set.followed, applied: make(chan struct{})}
	f.book = sync.OnceFunc(func() { book(f.made) })
	return f
}

// Share lets this replica keep the payloads of c instead of copies, so their bytes must never change.
// Call it before Encode; nil takes the offer back, so that they can be collected.
func (f *Following) Share(c *Accept) {
	var payloads [][]byte
	if c != nil {
		payloads = make([][]byte, len(c.Events))
		for i := range c.Events {
			payloads[i] = c.Events[i].Event.Payload
		}
	}
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	f.payloads = payloads
}

// Encode encodes the command for one proposal.
func (f *Following) Encode(c Command) []byte {
	cmd := Encode(c)
	sum := maphash.Bytes(f.all.seed, cmd)
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	if f.sums == nil {
		f.all.list = append(f.all.list, f)
	}
	f.sums = append(f.sums[max(0, len(f.sums)+1-maxFollowed):], sum)
	return cmd
}

// Applied is closed when the command is applied, before a proposal returns its answer. That does not
// happen if the replica receives the command's effect in a snapshot.
func (f *Following) Applied() <-chan struct{} { return f.applied }

// Stop books the command. If it has not been applied, it has no transitions, and is left to the Witness.
func (f *Following) Stop() {
	f.all.mu.Lock()
	f.sums = nil // it stays in the list, so that a flush waits for book
	f.all.mu.Unlock()
	f.book()
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	f.all.list = slices.DeleteFunc(f.all.list, func(x *Following) bool { return x == f })
}
