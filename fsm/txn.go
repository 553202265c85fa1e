package fsm

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Limits that are not settings.
const (
	MaxRevokedTokens = 100_000 // of the cluster
	MaxAuditRecords  = 100_000 // of an account: the oldest make room

	// maxNamedReferrers is how many referrers an error text names.
	maxNamedReferrers = 100
	// maxForgottenTokens is how many outdated tokens one command forgets.
	maxForgottenTokens = 1_000
)

// txn is the transaction of a batch as one command sees it. Rules read from
// it, then writes go to it; a command that breaks a rule writes nothing.
type txn struct {
	tx      *bbolt.Tx
	index   uint64
	head    Header
	limits  limits
	changes []model.Change
	writes  int
	rows    []touched           // by the command, as they were
	rowsCut bool                // it wrote more
	notes   []model.AuditChange // what it brings about beyond its rows
	sum     uint64              // of all rows, see filesum.go
	step    uint16              // of the command, if it has several
	all     *together           // what the steps of a command have in common; nil: it has none
	dry     *dryRun             // nil: the transaction is to be committed

	// actorName is the display name of the command's actor, from before the command could delete them.
	actorName string

	records    []model.AuditRecord // added by the batch
	redeclared redeclared          // by the batch
	stale      staleRows           // by the batch
}

// limits are the bounds as variables, so that tests reach them.
type limits struct {
	released      model.Quotas // below feature level two
	quotas        model.Quotas // from there on, where nothing is set
	tokens, audit int
	portalLinks   int
	renewed       int
	boundLooks    int
	catalogue     catalogueLimits
	erasures      erasureLimits
}

func defaultLimits() limits {
	return limits{
		released: firstQuotas(),
		quotas:   model.DefaultQuotas(), tokens: MaxRevokedTokens, audit: MaxAuditRecords, portalLinks: MaxPortalLinks, renewed: MaxRenewed, boundLooks: maxBoundLooks,
		catalogue: catalogueLimits{model.MaxOwnChannels, model.MaxChannelEvents, model.MaxCatalogueEvents, model.MaxChannelSize, model.MaxCatalogueSize},
		erasures:  erasureLimits{model.MaxRunningErasures, model.MaxClusterErasures, model.MaxKeptErasures, model.AssuredErasures, model.MaxRunningTerms},
	}
}

func (t *txn) at() time.Time { return t.head.At }

// must stops the node: a bucket that cannot be written is a damaged file or a
// full disk, and going on would lose a committed change.
func must(err error) {
	if err != nil {
		panic("fsm: write state: " + err.Error())
	}
}

func (t *txn) put(bucket, k, v []byte) {
	t.writes++
	t.all.remember(t.tx, bucket, k)
	t.touch(bucket, k)
	t.stale.add(bucket, k)
	t.replaced(bucket, k, v, false)
	must(t.tx.Bucket(bucket).Put(k, v))
}

func (t *txn) del(bucket, k []byte) {
	t.writes++
	t.all.remember(t.tx, bucket, k)
	t.touch(bucket, k)
	t.stale.add(bucket, k)
	t.replaced(bucket, k, nil, true)
	must(t.tx.Bucket(bucket).Delete(k))
}

func (t *txn) bump(name string, scope []byte, by int) {
	k := countKey(name, scope)
	n := int(readUint(t.tx.Bucket(bCount).Get(k))) + by //nolint:gosec // far below the largest int
	if n == 0 {
		t.del(bCount, k)
		return
	}
	t.put(bCount, k, be64(uint64(n))) //nolint:gosec // never negative: rows are counted as they come and go
}

// report notes for the observers that a row was written or deleted.
func report[T any](t *txn, tb table[T], v *T, deleted bool) {
	if tb.id != nil {
		account, channel, id := tb.id(v)
		t.changes = append(t.changes, model.Change{Entity: model.Entity(tb.name), Account: account, Channel: channel, ID: id, Deleted: deleted})
	}
}

// insert stamps and stores a new row. At most one row of a table is created by one step
// of a command, so index and step make it unique in the table's sequence.
func insert[T any](t *txn, tb table[T], v *T) {
	m := tb.meta(v)
	*m = model.Meta{CreatedAt: t.at(), UpdatedAt: t.at(), CreatedIndex: t.index, UpdatedIndex: t.index, CreatedStep: t.step}
	k := tb.key(v)
	t.put(tb.rows, k, encodeRow(v))
	t.put(tb.seq, seqKey(tb.scope(v), createdAt(m)), k)
	t.bump(tb.name, tb.scope(v), 1)
	if tb.total != nil {
		t.bump(tb.name, tb.total(v), 1)
	}
	report(t, tb, v, false)
}

// update stores a changed row, keeping what says when it was created.
func update[T any](t *txn, tb table[T], v *T, created model.Meta) { revise(t, tb, v, created, 0) }

// revise is update for a change that nobody has made; edited is the version that stays.
func revise[T any](t *txn, tb table[T], v *T, created model.Meta, edited uint64) {
	m := tb.meta(v)
	*m = model.Meta{CreatedAt: created.CreatedAt, UpdatedAt: t.at(), CreatedIndex: created.CreatedIndex, UpdatedIndex: t.index, CreatedStep: created.CreatedStep, EditedIndex: edited}
	t.put(tb.rows, tb.key(v), encodeRow(v))
	report(t, tb, v, false)
}

func remove[T any](t *txn, tb table[T], v *T) {
	t.del(tb.rows, tb.key(v))
	t.del(tb.seq, seqKey(tb.scope(v), createdAt(tb.meta(v))))
	t.bump(tb.name, tb.scope(v), -1)
	if tb.total != nil {
		t.bump(tb.name, tb.total(v), -1)
	}
	report(t, tb, v, true)
}

// relink moves a reference from one object to another. An empty id is no object.
func (t *txn) relink(kind, account, referrer, from, to string) {
	if from == to {
		return
	}
	if from != "" {
		t.del(bRef, key(kind, account, from, referrer))
	}
	if to != "" {
		t.put(bRef, key(kind, account, to, referrer), nil)
	}
}

// unused refuses to delete an object that others refer to. It names the first
// maxNamedReferrers referrers and counts the rest.
func (t *txn) unused(kind, account, id, by string) error {
	pre := prefix(kind, account, id)
	var names []string
	n := 0
	for k := range scan(t.tx, bRef, pre) {
		if n++; n <= maxNamedReferrers {
			names = append(names, strings.ReplaceAll(string(bytes.TrimPrefix(k, pre)), "\x00", "/"))
		}
	}
	//mutant:delete-in-two-steps/apply
	if n == 0 {
		return nil
	}
	more := ""
	if n > maxNamedReferrers {
		more = fmt.Sprintf(" and %d more", n-maxNamedReferrers)
	}
	if n > 1 {
		by += "s"
	}
	what := kind
	if kind == refSecurity {
		what = "authentication setting"
	}
	return model.Errorf(model.CodeInUse, "the %s %s is used by the %s %s%s", what, id, by, strings.Join(names, ", "), more)
}

func (t *txn) account(id string) error {
	if !accounts.has(t.tx, key(id)) {
		return notFound("account", id)
	}
	return nil
}

func notFound(what, id string) error {
	return model.Errorf(model.CodeNotFound, "there is no %s %s", what, id)
}

// recordNumber counts the records of an account: the index of the command would
// tell it how much others change. Release 0.1 gives that, so an account
// that has such records counts on from the index of its first command afterwards.
func (t *txn) recordNumber(log []byte) uint64 {
	if t.level() < model.LevelTwo {
		return t.index
	}
	k := countKey("record", log)
	n := readUint(t.tx.Bucket(bCount).Get(k)) + 1
	if n == 1 && t.tx.Bucket(bCount).Get(countKey("audit", log)) != nil {
		n = t.index
	}
	t.put(bCount, k, be64(n))
	return n
}

// audit appends the record of a command that was carried out.
func (t *txn) audit(account, action, object string) {
	pre := prefix(account)
	changes, cut := t.differences()
	r := model.AuditRecord{
		Index: t.recordNumber(pre), At: t.at(), Account: account, Actor: t.head.By.Name, ActorName: t.actorName, ActorFrom: t.head.By.From,
		RequestID: t.head.By.RequestID, Action: action, Object: object, Changes: changes, ChangesCut: cut,
	}
	t.put(bAudit, seqKey(pre, placeAt(t.index, t.step)), encodeRow(r))
	if t.level() < model.LevelTwo { // stored as release 0.1 does, and masked for every reader
		maskChanges(r.Changes)
	}
	t.records = append(t.records, r)
	if openRecords(t.tx, account) < t.limits.audit {
		t.bump("audit", pre, 1)
		return
	}
	c := t.tx.Bucket(bAudit).Cursor()
	oldest, _ := c.Seek(seqKey(pre, closedEnd(t.tx, account)))
	t.del(bAudit, bytes.Clone(oldest))
}

// target reads the row that a command is about, which must be in the version that its sender saw.
func target[T interface{ Version() uint64 }](t *txn, tb table[T], keyParts ...string) (T, error) {
	v, err := tb.need(t.tx, keyParts...)
	if err != nil {
		return v, err
	}
	return v, t.seen(tb.noun, keyParts[len(keyParts)-1], v.Version())
}

// seen refuses a change that was made for another version of an object. Lists, forms
// and files may be old when they are sent.
func (t *txn) seen(what, id string, version uint64) error {
	if t.head.Seen == 0 || t.head.Seen == version {
		return nil
	}
	return model.Errorf(model.CodeChanged, "the %s %s was changed since you read it: fetch it again, review the changes and retry", what, id)
}
