package outbox

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"example.com/belfry/dispatch/internal/flow"
)

// Load is an amount of dead letters, or a limit on it.
type Load struct {
	Count int64
	Bytes int64 // of their payloads, and DeadOverhead for each
}

// Plus returns the sum of two amounts.
func (l Load) Plus(o Load) Load { return Load{l.Count + o.Count, l.Bytes + o.Bytes} }

// Over returns the n-th part of a limit, rounded up.
func (l Load) Over(n int64) Load { return Load{(l.Count + n - 1) / n, (l.Bytes + n - 1) / n} }

// Reaches reports whether the count or the bytes are at a limit or beyond.
func (l Load) Reaches(limit Load) bool { return l.Count >= limit.Count || l.Bytes >= limit.Bytes }

// Part returns how much of a limit is used, by count or by bytes, whichever is more; 1: all.
func (l Load) Part(limit Load) float64 {
	return max(float64(l.Count)/float64(limit.Count), float64(l.Bytes)/float64(limit.Bytes))
}

// countDead adds n to the totals of dead letters.
func (st *state) countDead(a *accountState, l *deadLane, n Load) {
	was, d := a.load, &st.dead
	a.load, d.load, l.bytes = was.Plus(n), d.load.Plus(n), l.bytes+n.Bytes
	d.counts.Move(int(was.Count), int(a.load.Count))
	d.sizes.Move(int(was.Bytes), int(a.load.Bytes))
}

// DeadLoad returns the dead letters of all accounts. It takes no lock.
func (set *Set) DeadLoad() (all Load) {
	for _, s := range set.list() {
		all = all.Plus(Load{s.deadCount.Load(), s.deadBytes.Load()})
	}
	return all
}

// DeadRoom is an account's room for dead letters.
type DeadRoom struct {
	Own, All Load
	// Share is how much of the limit the account may have: at least an equal part, and more where others need less.
	Share Load
}

// DeadRoom returns the room of an account under a limit on the dead letters of all.
func (set *Set) DeadRoom(account string, limit Load) (r DeadRoom) {
	var counts, sizes flow.Spread
	for _, s := range set.list() {
		s.mu.Lock()
		counts.Add(&s.st.dead.counts)
		sizes.Add(&s.st.dead.sizes)
		r.All = r.All.Plus(s.st.dead.load)
		if a := s.st.accounts[account]; a != nil {
			r.Own = r.Own.Plus(a.load)
			counts.Move(int(a.load.Count), 0)
			sizes.Move(int(a.load.Bytes), 0)
		}
		s.mu.Unlock()
	}
	counts.Move(0, math.MaxInt) // as if the account needed everything
	sizes.Move(0, math.MaxInt)
	r.Share = Load{int64(max(1, counts.Share(int(limit.Count)))), int64(max(1, sizes.Share(int(limit.Bytes))))}
	return r
}

// DeadByDestination returns an account's dead letters for each destination. It reads nothing from disk.
func (set *Set) DeadByDestination(account string) map[string]Load {
	held := map[string]Load{}
	for _, s := range set.Of(account) {
		s.mu.Lock()
		if a := s.st.accounts[account]; a != nil {
			for to, l := range a.deadLanes {
				held[to] = held[to].Plus(Load{int64(l.all.Len()), l.bytes})
			}
		}
		s.mu.Unlock()
	}
	return held
}

// DeadByAccount returns the dead letters of every account that has any.
func (set *Set) DeadByAccount() map[string]Load {
	held := map[string]Load{}
	for _, s := range set.Stores() {
		s.mu.Lock()
		for name, a := range s.st.accounts {
			if a.dead.Len() > 0 {
				held[name] = held[name].Plus(a.load)
			}
		}
		s.mu.Unlock()
	}
	return held
}

// Largest returns the names in held, those that use the most of a limit first.
func Largest(held map[string]Load, limit Load) []string {
	return slices.SortedFunc(maps.Keys(held), func(x, y string) int {
		return cmp.Or(cmp.Compare(held[y].Part(limit), held[x].Part(limit)), cmp.Compare(x, y))
	})
}

// MaxFillers is how many accounts DeadFillers names.
const MaxFillers = 100

// Filler is the destination that has the most of an account's dead letters.
type Filler struct {
	Account, Destination string
	Load                 // of the destination
}

// DeadFillers returns nil while the dead letters are below half of a limit. From there on it returns the accounts that
// have at least an equal part of that half, largest first. There always is one.
func (set *Set) DeadFillers(limit Load) (fillers []Filler) {
	if !set.DeadLoad().Reaches(limit.Over(2)) {
		return nil
	}
	held := set.DeadByAccount()
	equal := limit.Over(2 * int64(max(1, len(held))))
	maps.DeleteFunc(held, func(_ string, l Load) bool { return !l.Reaches(equal) })
	for _, account := range Largest(held, limit)[:min(len(held), MaxFillers)] {
		each := set.DeadByDestination(account)
		if names := Largest(each, limit); len(names) > 0 {
			fillers = append(fillers, Filler{account, names[0], each[names[0]]})
		}
	}
	return fillers
}
