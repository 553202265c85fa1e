package fsm

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// MaxErasureStep is how many erasures one command advances, or starts for deleted accounts.
const MaxErasureStep = 1_000

// The rows of erasures are in bCluster, from feature level three on.
var (
	kErasureOrder   = []byte("erasure.order")   // of the newest job, in ms
	kErasedOrder    = []byte("erasure.erased")  // up to which all members have erased
	kErasedAhead    = []byte("erasure.ahead")   // the same by Erasure.Of, where it is later; from feature level four on
	kErasureMembers = []byte("erasure.members") // while a job is unfinished
	unfinishedJobs  = prefix("erasure.open")    // and order(ms) -> key of the row
	erasedAccounts  = prefix("erasure.account") // and EventName, while its job is kept

	erasures = table[model.Erasure]{
		name: "erasure", noun: "erasure", rows: bCluster, seq: bCluster,
		key:   func(x *model.Erasure) []byte { return key("erasure", x.Account, x.ID) },
		scope: func(x *model.Erasure) []byte { return erasuresOf(x.Account) },
		meta:  func(x *model.Erasure) *model.Meta { return &x.Meta },
	}
)

// The names of counters in bCount.
const (
	countUnfinished = "erasure.open"  // by account, and of the cluster
	countTerms      = "erasure.terms" // of the lists of unfinished jobs, by account
	countRetaining  = "retaining"     // accounts with a payload retention
)

func erasuresOf(account string) []byte { return prefix("erasure.seq", account) }

func orderKey(order time.Time) []byte {
	return binary.BigEndian.AppendUint64(slices.Clip(unfinishedJobs), uint64(order.UnixMilli()))
}

// The commands of erasures. They need feature level three.
type (
	// StartErasure creates a job.
	StartErasure struct {
		Header
		Erasure model.Erasure `json:"erasure"`
	}
	// AdvanceErasures records how far all members are, and takes jobs to their next stage.
	//
	// INV fsm-erasure-waits-for-all: a job loses its term when every member has erased its events, and
	// is finished when every member has then removed the term from its files.
	AdvanceErasures struct {
		Header
		Members []model.ErasureProgress `json:"members"`
		// Outcomes are by the Order of their job, in ms. A count never falls.
		Outcomes map[int64]model.ErasureOutcome `json:"outcomes,omitempty"`
	}
)

func (StartErasure) tag() tag    { return tagStartErasure }
func (AdvanceErasures) tag() tag { return tagAdvanceErasures }

func (c StartErasure) record() (account, action, object string) {
	return c.Erasure.Account, "erasure.start", c.Erasure.ID
}

func (AdvanceErasures) record() (account, action, object string) { return "", "", "" }

func (c StartErasure) apply(t *txn) (any, error) {
	x := c.Erasure
	a, err := accounts.need(t.tx, x.Account)
	if err != nil {
		return nil, err
	}
	busy := func(format string, most int) error {
		return &model.Error{Code: model.CodeLimit, Message: fmt.Sprintf(format+": try again when one is done", most), RetryAfter: 10}
	}
	limits, running := t.limits.erasures, counter(t.tx, countUnfinished, prefix(a.ID))
	assured := t.level() >= model.LevelFour && running < limits.assured
	switch {
	case x.Terms != 0 && t.level() < model.LevelFour:
		return nil, errListsNeedUpgrade()
	case a.EventName() != x.Of: // the term is sealed for its predecessor
		return nil, notFound("account", x.Account)
	case erasures.has(t.tx, erasures.key(&x)):
		return nil, model.Errorf(model.CodeExists, "an erasure with this id already exists")
	case running >= limits.running:
		return nil, busy("the account has %d running erasures", limits.running)
	case counter(t.tx, countTerms, prefix(a.ID))+x.Terms > limits.terms:
		return nil, busy("the account's running erasures would have more than %d terms", limits.terms)
	case !assured && counter(t.tx, countUnfinished, nil) >= limits.cluster:
		return nil, busy("the cluster has %d running erasures", limits.cluster)
	}
	members := map[string]string{"kind": string(x.Kind), "eventId": x.EventID, "before": x.Before.Format(time.RFC3339Nano)}
	if x.Terms != 0 {
		members["terms"] = strconv.Itoa(x.Terms)
	}
	t.notes = erasureNotes(x, members)
	return t.startErasure(x), nil
}

func errListsNeedUpgrade() error {
	return model.Errorf(model.CodeConflict, "erasing by value, or by several terms at once, %s. Until then, send one search at a time", model.NeedsUpgrade)
}

// erasureLimits holds model.MaxRunningErasures, MaxClusterErasures, MaxKeptErasures, AssuredErasures
// and MaxRunningTerms.
type erasureLimits struct{ running, cluster, kept, assured, terms int }

func erasureNotes(x model.Erasure, members map[string]string) (notes []model.AuditChange) {
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if members[name] != "" {
			notes = append(notes, model.AuditChange{Object: "erasure " + x.ID, Member: name, After: members[name]})
		}
	}
	return notes
}

func orderAt(tx *bbolt.Tx, k []byte) time.Time {
	ms := readUint(tx.Bucket(bCluster).Get(k))
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(ms)).UTC() //nolint:gosec // a time
}

func (t *txn) startErasure(x model.Erasure) model.Erasure {
	ms := max(t.at().UnixMilli(), orderAt(t.tx, kErasureOrder).UnixMilli()+1, 1)
	x.CreatedBy, x.Order = t.head.By.Name, time.UnixMilli(ms).UTC()
	insert(t, erasures, &x)
	t.put(bCluster, kErasureOrder, be64(uint64(ms)))
	t.put(bCluster, orderKey(x.Order), erasures.key(&x))
	t.countErasure(x, 1)
	t.trimErasures(x.Account)
	return x
}

// trimErasures removes an account's oldest jobs beyond the limit, if they are finished.
func (t *txn) trimErasures(account string) {
	for erasures.count(t.tx, erasuresOf(account)) > t.limits.erasures.kept {
		_, k := t.tx.Bucket(bCluster).Cursor().Seek(erasuresOf(account))
		oldest, _ := erasures.get(t.tx, k)
		if oldest.FinishedAt.IsZero() {
			return
		}
		t.removeErasure(oldest)
	}
}

func (t *txn) removeErasure(x model.Erasure) {
	if x.FinishedAt.IsZero() {
		t.closeErasure(x)
	}
	if x.Kind == model.ErasureOfAccount {
		t.del(bCluster, erasedKey(x.Of))
	}
	remove(t, erasures, &x)
}

func (t *txn) closeErasure(x model.Erasure) {
	t.del(bCluster, orderKey(x.Order))
	t.countErasure(x, -1)
}

// countErasure adds a job to the counters of unfinished jobs and terms, or with sign -1 subtracts it.
func (t *txn) countErasure(x model.Erasure, sign int) {
	t.bump(countUnfinished, prefix(x.Account), sign)
	t.bump(countUnfinished, nil, sign)
	if x.Terms != 0 {
		t.bump(countTerms, prefix(x.Account), sign*x.Terms)
	}
}

func erasedKey(eventName string) []byte { return append(slices.Clip(erasedAccounts), eventName...) }

// eraseAccount starts the job of a deleted account.
func (t *txn) eraseAccount(eventName string, before time.Time) {
	id := fmt.Sprintf("account-%d-%d", t.index, t.step)
	t.startErasure(model.Erasure{Account: model.DefaultAccount, ID: id, Kind: model.ErasureOfAccount, Of: eventName, Before: before})
	t.put(bCluster, erasedKey(eventName), []byte(id))
}

// eraseWith replaces the jobs of an account that is being deleted by one for all its events.
func (t *txn) eraseWith(a model.Account) {
	if t.level() < model.LevelThree {
		return
	}
	for _, k := range t.listed(bCluster, erasuresOf(a.ID)) {
		x, _ := erasures.get(t.tx, k)
		t.removeErasure(x)
	}
	t.retains(a.PayloadRetention, nil)
	t.eraseAccount(a.EventName(), time.Time{})
}

func (c AdvanceErasures) apply(t *txn) (any, error) {
	switch {
	case c.overtakes() && t.level() < model.LevelFour:
		return nil, errUpgradeFirst("")
	case len(c.Members) == 0:
		return nil, model.Errorf(model.CodeInternal, "the progress of erasures needs the members")
	case len(c.Outcomes) > MaxErasureStep:
		return nil, model.Errorf(model.CodeLimit, "one command has the outcomes of at most %d erasures", MaxErasureStep)
	}
	for _, ms := range slices.Sorted(maps.Keys(c.Outcomes)) {
		if k := t.tx.Bucket(bCluster).Get(orderKey(time.UnixMilli(ms))); k != nil {
			x, _ := erasures.get(t.tx, k)
			o := c.Outcomes[ms]
			x.ErasureOutcome = model.ErasureOutcome{Events: max(x.Events, o.Events), Estimated: x.Estimated || o.Estimated, Unreadable: x.Unreadable || o.Unreadable}
			update(t, erasures, &x, x.Meta)
		}
	}
	c.advance(t)
	t.step = 0
	if counter(t.tx, countUnfinished, nil) > 0 {
		t.put(bCluster, kErasureMembers, encodeRow(c.Members))
	} else {
		t.del(bCluster, kErasureMembers)
	}
	return nil, nil
}

// overtakes reports whether a member is further with some accounts' jobs than with the others.
func (c AdvanceErasures) overtakes() bool {
	return slices.ContainsFunc(c.Members, func(p model.ErasureProgress) bool { return p.Ahead != nil })
}

// advance moves the jobs that wait for no member to their next stage, and records the Order up to
// which all members have erased.
func (c AdvanceErasures) advance(t *txn) {
	all := slices.MinFunc(c.Members, func(a, b model.ErasureProgress) int { return a.Erased.Compare(b.Erased) }).Erased
	ahead, left := erasedAhead(t.tx), MaxErasureStep
	before := maps.Clone(ahead)
	for _, k := range t.listed(bCluster, unfinishedJobs) {
		x, _ := erasures.get(t.tx, k)
		waits := slices.ContainsFunc(c.Members, x.WaitsFor)
		if left == 0 {
			all = earlier(all, x.Order.Add(-time.Millisecond))
		}
		if left == 0 || waits && !x.Erased && !c.overtakes() { // so do all later ones
			break
		}
		if waits {
			continue
		}
		left--
		if !x.Erased {
			ahead[x.Of] = x.Order
			if !x.Order.After(all) {
				t.raiseErasedOrder(x.Order)
			}
		}
		t.advanceErasure(x)
	}
	for _, of := range slices.Sorted(maps.Keys(ahead)) {
		if !ahead[of].After(all) {
			t.raiseErasedOrder(ahead[of])
			delete(ahead, of)
		}
	}
	switch {
	case maps.EqualFunc(ahead, before, time.Time.Equal):
	case len(ahead) == 0:
		t.del(bCluster, kErasedAhead)
	default:
		t.put(bCluster, kErasedAhead, encodeRow(ahead))
	}
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// raiseErasedOrder raises the stored ErasureState.Erased to order. It never lowers it.
func (t *txn) raiseErasedOrder(order time.Time) {
	if order.After(orderAt(t.tx, kErasedOrder)) {
		t.put(bCluster, kErasedOrder, be64(uint64(order.UnixMilli())))
	}
}

// erasedAhead returns the stored ErasureWork.Ahead, which is never nil.
func erasedAhead(tx *bbolt.Tx) map[string]time.Time {
	if ahead, ok := rowAt[map[string]time.Time](tx, bCluster, kErasedAhead); ok {
		return ahead
	}
	return map[string]time.Time{}
}

// advanceErasure takes a job to its next stage.
func (t *txn) advanceErasure(x model.Erasure) {
	if !x.Erased {
		x.Erased, x.Search = true, nil
		update(t, erasures, &x, x.Meta)
		return
	}
	x.FinishedAt = t.at()
	update(t, erasures, &x, x.Meta)
	t.closeErasure(x)
	members, action := map[string]string{"events": strconv.Itoa(x.Events), "startedBy": x.CreatedBy}, "erasure.finish"
	if x.Estimated {
		members["events"] = "about " + members["events"]
	}
	if x.Kind == model.ErasureOfAccount {
		members["deletedAccount"] = model.AccountOf(x.Of)
	}
	if x.Unreadable {
		action = "erasure.fail"
	}
	t.notes = erasureNotes(x, members)
	t.audit(x.Account, action, x.ID)
	t.step++
	t.trimErasures(x.Account)
}
