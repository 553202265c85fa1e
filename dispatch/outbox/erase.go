package outbox

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/dispatch/outbox/internal/erasecount"
	"example.com/belfry/fsm/model"
)

// MaxErase is how many deliveries one Erase names. It is part of the replicated rules.
const MaxErase = 1000

// Erase is the command that drops pending deliveries and removes dead letters, whoever owns them. Their
// event ids stay known. Without IDs it begins an erasure, see Resend.Erasures. It needs feature
// level 3. Its answer is one verdict per id: Settled, or Superseded for one that is not there.
type Erase struct {
	At  time.Time // the proposer's clock; Apply forces it monotonic
	IDs []string  // of deliveries
	// Accounts names the accounts whose erasures begin, at most MaxErase; empty: all accounts. It needs feature
	// level 4.
	Accounts []string
}

func (*Erase) command() {}

func appendErase(b []byte, c *Erase) []byte {
	b = appendNames(codec.AppendTime(b, c.At), c.IDs)
	if len(c.Accounts) > 0 {
		b = appendNames(b, c.Accounts)
	}
	return b
}

func readErase(r *codec.Reader) *Erase {
	c := &Erase{At: r.Time(), IDs: readNames(r, MaxErase)}
	if r.More() {
		if c.Accounts = readNames(r, MaxErase); len(c.Accounts) == 0 {
			r.Fail()
		}
	}
	return c
}

func (st *state) erase(c *Erase) ([]Verdict, *model.Error) {
	if st.level < model.LevelThree || len(c.Accounts) > 0 && st.level < model.LevelFour {
		return nil, model.Errorf(model.CodeConflict, "events can be erased once all servers run this version")
	}
	now := st.clock(c.At)
	if len(c.IDs) == 0 {
		st.erasures.Begin(c.Accounts)
		st.dirtyErasures = true
	}
	vs := make([]Verdict, len(c.IDs))
	for i, name := range c.IDs {
		id := deliveryKey(name)
		if place, parked := st.depot.Place(id); parked {
			st.unpark(place)
		}
		place, dead := st.graves.Place(id)
		switch r := st.row(id); {
		case dead:
			st.journalEnd(st.exhume(place), name, st.graves.At(place).at)
			st.discard(place) // one that was kept is no longer owed
		case r == nil:
			vs[i] = Superseded
		default:
			st.resolve(r, name, droppedNo, now)
		}
	}
	return vs, nil
}

// errErasedMeanwhile is the answer to a Resend whose events were read before an erasure began.
func errErasedMeanwhile() *model.Error {
	return &model.Error{Code: model.CodeUnavailable, Message: "an erasure began while the events were being read: try again", RetryAfter: 1}
}

// Erasures are how many erasures each event group has seen begin, see Resend.Erasures.
type Erasures [model.MaxEventGroups]uint64

// Erasures returns them as this node has applied them.
func (set *Set) Erasures() (n Erasures) {
	for g, s := range set.list() {
		n[g] = s.erasures.Load()
	}
	return n
}

// ErasuresOf is like Erasures, but its result does not change when another account begins an erasure.
func (set *Set) ErasuresOf(account string) (n Erasures) {
	for g, s := range set.list() {
		s.mu.Lock()
		n[g] = s.st.erasures.Last(account)
		s.mu.Unlock()
	}
	return n
}

// erasureState is the state that a Set keeps for running erasures.
type erasureState struct {
	running atomic.Pointer[Running]
	turns   *model.Turns // lets accounts take turns, one step of Covered at a time
}

// Held returns the event of a pending delivery or a dead letter. A delivery that cannot be read counts as
// gone. The method is an event.Held.
func (set *Set) Held(account, deliveryID string) (event.Event, bool) {
	d, ok, err := set.Delivery(account, deliveryID)
	return d.Event, ok && err == nil
}

// LogTime returns the latest log time of all groups. Every event was accepted before it.
func (set *Set) LogTime() time.Time {
	var at int64
	for _, s := range set.list() {
		s.mu.Lock()
		at = max(at, s.st.lastAt)
		s.mu.Unlock()
	}
	return fromNano(at)
}

// Begin proposes the empty Erase command that marks the start of an account's erasure in an event group.
func (set *Set) Begin(ctx context.Context, group int, account string, at time.Time) error {
	_, _, err := set.Proposer(group).Propose(ctx, Encode(&Erase{At: at, Accounts: []string{account}}))
	return err
}

// Reach advances the log time of all event groups to before, the cutoff of an erasure. So no event that is
// accepted later gets a time that the erasure covers, whatever the clock of its node says.
func (set *Set) Reach(ctx context.Context, account string, before time.Time) error {
	for g := 0; g < len(set.list()); g++ { // includes a group that was added meanwhile, and has inherited an earlier time
		s := set.Store(g)
		s.mu.Lock()
		behind := s.st.lastAt < unixNano(before)
		s.mu.Unlock()
		if !behind {
			continue
		}
		// Not an Erase: a leader would refuse the stamp of a time that the clocks have gone back from.
		if _, _, err := set.Proposer(g).Propose(ctx, Encode(&Inherit{LogTime: before})); err != nil {
			return err
		}
	}
	return nil
}

// Wipe returns when the file of a group holds nothing of the deliveries that had ended before the call.
func (set *Set) Wipe(ctx context.Context, group int) error {
	s := set.Store(group)
	if err := s.Flush(); err != nil {
		return err
	}
	return boltfile.Wipe(ctx, s.opts.Path, func(step func() error) error {
		s.flushMu.Lock() // see GiveBack
		defer s.flushMu.Unlock()
		s.dbMu.Lock()
		defer s.dbMu.Unlock()
		switch {
		case s.closed:
			return errors.New("outbox: it is closed")
		case len(s.unwritten) > 0:
			return errors.New("outbox: the last flush has failed") // and may or may not be on disk
		case s.db.Stats().OpenTxN > 0:
			return nil // a snapshot is being written
		}
		return step()
	})
}

func loadErasures(b *bolt.Bucket) (e erasecount.Counter, _ error) {
	if b.Get(metaErasures) == nil {
		return e, nil
	}
	count, err := readMeta(b, metaErasures)
	e = erasecount.OfAll(count)
	if err != nil || b.Get(metaErased) == nil {
		return e, err
	}
	v, err := boltrow.Get(b, metaErased)
	if err == nil {
		err = e.Read(v)
	}
	return e, err
}
