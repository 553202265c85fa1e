package index

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// Index is the table of the newest config state that this node has applied.
// It is an observer of the config store: Committed and Restored are called on
// the apply goroutine, everything else from anywhere.
type Index struct {
	current atomic.Pointer[Table]
	mu      sync.Mutex // one writer at a time
	packer  packer
	keys    []posting
}

// New returns an empty index, at config index 0.
func New() *Index {
	x := &Index{}
	x.current.Store(&Table{hash: hasher{maphash.MakeSeed()}})
	return x
}

// Snapshot returns the current table. Use one snapshot for everything that must
// agree, such as the targets of an event and the config index they came from.
func (x *Index) Snapshot() *Table { return x.current.Load() }

// ConfigIndex is Snapshot().ConfigIndex().
func (x *Index) ConfigIndex() uint64 { return x.Snapshot().ConfigIndex() }

// AliveAt is Snapshot().AliveAt(account, channel, subscriptionIDs, matchedAt).
func (x *Index) AliveAt(account, channel string, subscriptionIDs []string, matchedAt uint64) bool {
	return x.Snapshot().AliveAt(account, channel, subscriptionIDs, matchedAt)
}

// Wants is Snapshot().Wants(profileID, e, f).
func (x *Index) Wants(profileID string, e *event.Event, f *Filters) bool {
	return x.Snapshot().Wants(profileID, e, f)
}

// Committed applies the changes of one batch. It reads the objects from v, so
// only the state at the end of the batch counts.
func (x *Index) Committed(v model.View, ch model.ChangeSet) {
	x.mu.Lock()
	defer x.mu.Unlock()
	u := x.update(v)
	for _, c := range ch.Changes {
		switch c.Entity { //nolint:exhaustive // nothing else affects matching
		case model.EntitySubscription:
			s, ok := v.Subscription(c.Account, c.Channel, c.ID)
			for _, name := range shardsOf(c.Channel) {
				if ok && name == shardFor(&s) {
					u.put(&s)
				} else {
					u.remove(c.Account, name, c.ID)
				}
			}
		case model.EntityProfile:
			p, _ := v.Profile(c.Account, c.ID)
			u.switched(c.Account, c.ID, &p)
		case model.EntityAccount:
			u.reroute(c.ID)
		}
		if c.Entity == model.EntityAccount || c.Entity == model.EntityProfile && c.Deleted {
			u.t.switches++
		}
	}
	u.t.index = ch.Index
	x.current.Store(&u.t)
}

// Restored rebuilds the table from v.
func (x *Index) Restored(v model.View) {
	x.mu.Lock()
	defer x.mu.Unlock()
	u := x.update(v)
	u.t = Table{hash: u.t.hash, index: v.Index()}
	for s := range v.Subscriptions("") {
		u.put(&s)
	}
	for p := range v.Profiles("") {
		u.switched(p.Account, p.ID, &p)
	}
	x.current.Store(&u.t)
}

// update starts an edit of a copy of the current table.
func (x *Index) update(v model.View) *update {
	return &update{t: *x.current.Load(), edit: &edit{}, x: x, view: v}
}

// update is one edit. Readers do not see its table before it is stored.
type update struct {
	t    Table
	edit *edit
	x    *Index
	view model.View // nil: no account has a routing
}

// put adds a subscription or replaces the one of its id.
func (u *update) put(s *model.Subscription) {
	rec, channel := u.x.packer.pack(s), shardFor(s)
	sh, ref := u.t.shard(s.Account, channel)
	if sh != nil {
		old, oldRef, ok := sh.record(u.t.hash, s.ID)
		if ok && old == rec && sh.records.at(oldRef).filter.Source() == s.Filter {
			return
		}
		if ok {
			sh = u.own(sh, ref)
			u.take(sh, old, oldRef)
			u.x.packer.unpack(rec)
		}
	} else {
		sh = &shard{edit: u.edit, name: shardName(s.Account, channel), best: u.best(s.Account, s.Channel)}
		ref = u.t.shards.put(u.edit, sh)
		u.t.directory.insert(u.edit, entry{u.t.shardKey(s.Account, channel), ref})
		if channel == platformShard {
			u.t.listPlatform(s.Account, true)
		}
	}
	u.add(u.own(sh, ref), filtered{rec, expr.NewFilter(s.Filter)})
}

// best reports whether an account's subscriptions without a group compete on a channel.
func (u *update) best(account, channel string) bool {
	if u.view == nil || !routing.HasDefaultGroup(channel) {
		return false
	}
	a, _ := u.view.Account(account)
	return a.Routing == model.RoutingBest
}

// reroute applies an account's routing setting to its shards.
func (u *update) reroute(account string) {
	for _, c := range model.Channels() {
		if sh, ref := u.t.shard(account, c.Name); sh != nil {
			u.own(sh, ref).best = u.best(account, c.Name)
		}
	}
}

// remove removes a subscription, if it exists.
func (u *update) remove(account, channel, id string) {
	sh, ref := u.t.shard(account, channel)
	if sh == nil {
		return
	}
	rec, recRef, ok := sh.record(u.t.hash, id)
	if !ok {
		return
	}
	sh = u.own(sh, ref)
	u.take(sh, rec, recRef)
	if sh.size == 0 {
		u.t.shards.drop(u.edit, ref)
		u.t.directory.remove(u.edit, entry{u.t.shardKey(account, channel), ref})
		if channel == platformShard {
			u.t.listPlatform(account, false)
		}
	}
}

// own returns the shard at ref as one that this edit may change.
func (u *update) own(sh *shard, ref uint32) *shard {
	if sh.edit == u.edit {
		return sh
	}
	c := *sh
	c.edit = u.edit
	c.patterns, c.cuts = slices.Clone(sh.patterns), slices.Clone(sh.cuts)
	u.t.shards.set(u.edit, ref, &c)
	return &c
}

// add inserts the record that the packer packed or unpacked last.
func (u *update) add(sh *shard, rec filtered) {
	ref := sh.records.put(u.edit, rec)
	sh.entries.insert(u.edit, entry{u.t.hash.idKey(rec.id()), ref})
	u.x.keys = u.x.packer.postings(u.t.hash, u.x.keys[:0])
	for _, k := range u.x.keys {
		sh.entries.insert(u.edit, entry{k.hash, ref})
		sh.patterns = count(sh.patterns, k.pattern, 1)
	}
	sh.count(&u.x.packer, ref, 1)
	sh.size++
}

// take removes a record with everything that points to it.
func (u *update) take(sh *shard, rec record, ref uint32) {
	u.x.packer.unpack(rec)
	u.x.keys = u.x.packer.postings(u.t.hash, u.x.keys[:0])
	for _, k := range u.x.keys {
		sh.entries.remove(u.edit, entry{k.hash, ref})
		sh.patterns = count(sh.patterns, k.pattern, -1)
	}
	sh.count(&u.x.packer, ref, -1)
	sh.entries.remove(u.edit, entry{u.t.hash.idKey(rec.id()), ref})
	sh.records.drop(u.edit, ref)
	sh.size--
}

// count adds (n is 1) or subtracts (n is -1) a subscription's prefixes, keywords and filter in the shard's
// counts. p holds the subscription's unpacked lists.
func (s *shard) count(p *packer, ref uint32, n int32) {
	if s.records.at(ref).filter != nil {
		s.filters += n
	}
	if len(p.keywords) > 0 {
		s.withKeywords += n
	}
	for _, e := range p.events {
		if e.prefix {
			s.cuts = count(s.cuts, cutOf(e.text), n)
		}
	}
}

// counted is a key that is in use, and how often.
type counted[K cmp.Ordered] struct {
	key   K
	count int32
}

// count adds n to a key of a sorted list, which has no key with a count of zero.
func count[K cmp.Ordered](list []counted[K], key K, n int32) []counted[K] {
	i, found := slices.BinarySearchFunc(list, key, func(c counted[K], key K) int { return cmp.Compare(c.key, key) })
	if !found {
		list = slices.Insert(list, i, counted[K]{key: key})
	}
	if list[i].count += n; list[i].count == 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}
