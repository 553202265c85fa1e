package fsm

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"iter"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

// Every bucket of the state file. The order of this list is that of the
// snapshot stream and of the digest: append only.
var buckets = [][]byte{
	bAccount, bAccountSeq, bKey, bKeySeq, bAdminKey, bUser, bUserSeq,
	bSecurity, bSecuritySeq, bCertificate, bCertificateSeq, bProfile, bProfileSeq,
	bSubscription, bSubscriptionSeq, bRef, bCount, bToken, bTokenUntil, bAudit, bCluster,
}

var (
	bMeta            = []byte("meta") // not part of the stream: format and applied index
	bAccount         = []byte("account")
	bAccountSeq      = []byte("account.seq")
	bKey             = []byte("key")
	bKeySeq          = []byte("key.seq")
	bAdminKey        = []byte("key.admin") // ids of keys that hold admin:accounts
	bUser            = []byte("user")
	bUserSeq         = []byte("user.seq")
	bSecurity        = []byte("security")
	bSecuritySeq     = []byte("security.seq")
	bCertificate     = []byte("certificate")
	bCertificateSeq  = []byte("certificate.seq")
	bProfile         = []byte("profile")
	bProfileSeq      = []byte("profile.seq")
	bSubscription    = []byte("subscription")
	bSubscriptionSeq = []byte("subscription.seq")
	bRef             = []byte("ref")   // kind 0 account 0 target 0 referrer
	bCount           = []byte("count") // table 0 scope -> rows
	bToken           = []byte("token")
	bTokenUntil      = []byte("token.until") // until(ms) id
	bAudit           = []byte("audit")       // account 0 index
	bCluster         = []byte("cluster")

	kFormat      = []byte("format")
	kApplied     = []byte("applied")
	kPartitions  = []byte("partitions")
	kFeature     = []byte("feature")
	kTokenKeys   = []byte("tokenkeys")   // from feature level two on
	kQuotas      = []byte("quotas")      // and quotas 0 account; from feature level two on
	kAuthority   = []byte("authority")   // from feature level two on
	kJoinToken   = []byte("jointoken")   // jointoken 0 id; from feature level two on
	kEventGroups = []byte("eventgroups") // from feature level two on
	kDeleted     = []byte("deleted")     // log index at which an account was deleted last; from feature level two on

	// No command writes these, and older builds carry them along unread; see backup.go.
	kRestored = []byte("restored") // time(ms) id
	kDrill    = []byte("drill")
	kTaken    = []byte("~taken") // time(ms) applied index; the last key of the bucket

	kPortalLink   = []byte("portal")        // portal 0 id; from feature level two on
	kPortalExpiry = []byte("portal.expiry") // portal.expiry 0 account 0 expiry(ms) id -> id
)

// storeFormat is the version of the layout above. A file with another one is
// refused.
const storeFormat = 1

// drillFormat is the format number of a drill's state file and snapshot stream. Only the number
// differs from the ordinary formats.
//
// INV fsm-drill-for-good: nothing removes the mark of a drill, and a build that would ignore it refuses the state.
const drillFormat = 5

// The kinds of references in bRef.
const (
	refProfile     = "profile"     // by subscriptions: channel 0 id
	refSecurity    = "security"    // by profiles
	refCertificate = "certificate" // by profiles
)

// key joins the parts with 0, which no id can contain.
func key(parts ...string) []byte { return []byte(strings.Join(parts, "\x00")) }

// prefix is the common beginning of all keys below the parts.
func prefix(parts ...string) []byte {
	if len(parts) == 0 {
		return nil
	}
	return append(key(parts...), 0)
}

func be64(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// place is where a row is in the sequence of its scope: the log index that created it,
// and the step among those of the same command.
type place uint64

const stepBits = 16

func createdAt(m *model.Meta) place { return placeAt(m.CreatedIndex, m.CreatedStep) }

func placeAt(index uint64, step uint16) place { return place(index<<stepBits | uint64(step)) }

// seqKey puts a row of scope at its place. The first step has no number in the key:
// release 0.1 has no others.
func seqKey(scope []byte, at place) []byte {
	k := binary.BigEndian.AppendUint64(slices.Clip(scope), uint64(at>>stepBits))
	if step := uint16(at); step != 0 { //nolint:gosec // the lowest bits
		k = binary.BigEndian.AppendUint16(k, step)
	}
	return k
}

// placeIn reads what seqKey has put behind the scope.
func placeIn(k []byte) (at place, ok bool) {
	switch len(k) {
	case 8:
		return placeAt(binary.BigEndian.Uint64(k), 0), true
	case 10:
		return placeAt(binary.BigEndian.Uint64(k), binary.BigEndian.Uint16(k[8:])), true
	}
	return 0, false
}

func readUint(b []byte) uint64 {
	if len(b) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

// table is one kind of object: its rows by key, and the keys by the log index
// that created them, so that a page of a list decodes the rows it shows only.
type table[T any] struct {
	name      string
	noun      string // what errors call a row
	rows, seq []byte
	key       func(*T) []byte
	scope     func(*T) []byte // what a list of it runs over
	total     func(*T) []byte // what its quota counts over; nil: as scope
	meta      func(*T) *model.Meta
	// id names a row to observers, whose model.Entity is name; nil: they are not told.
	id func(*T) (account, channel, id string)
}

var (
	accounts = table[model.Account]{
		name: "account", noun: "account", rows: bAccount, seq: bAccountSeq,
		key:   func(a *model.Account) []byte { return key(a.ID) },
		scope: func(*model.Account) []byte { return nil },
		meta:  func(a *model.Account) *model.Meta { return &a.Meta },
		id:    func(a *model.Account) (_, _, _ string) { return a.ID, "", a.ID },
	}
	keys = table[model.Key]{
		name: "key", noun: "key", rows: bKey, seq: bKeySeq,
		key:   func(k *model.Key) []byte { return key(k.ID) },
		scope: func(k *model.Key) []byte { return prefix(k.Account) },
		meta:  func(k *model.Key) *model.Meta { return &k.Meta },
		id:    func(k *model.Key) (_, _, _ string) { return k.Account, "", k.ID },
	}
	users = table[model.User]{
		name: "user", noun: "user", rows: bUser, seq: bUserSeq,
		key:   func(u *model.User) []byte { return key(u.Username) },
		scope: func(u *model.User) []byte { return prefix(u.Account) },
		meta:  func(u *model.User) *model.Meta { return &u.Meta },
		id:    func(u *model.User) (_, _, _ string) { return u.Account, "", u.Username },
	}
	securities = table[model.Security]{
		name: "security", noun: "authentication setting", rows: bSecurity, seq: bSecuritySeq,
		key:   func(s *model.Security) []byte { return key(s.Account, s.ID) },
		scope: func(s *model.Security) []byte { return prefix(s.Account) },
		meta:  func(s *model.Security) *model.Meta { return &s.Meta },
		id:    func(s *model.Security) (_, _, _ string) { return s.Account, "", s.ID },
	}
	certificates = table[model.Certificate]{
		name: "certificate", noun: "certificate", rows: bCertificate, seq: bCertificateSeq,
		key:   func(c *model.Certificate) []byte { return key(c.Account, c.ID) },
		scope: func(c *model.Certificate) []byte { return prefix(c.Account) },
		meta:  func(c *model.Certificate) *model.Meta { return &c.Meta },
		id:    func(c *model.Certificate) (_, _, _ string) { return c.Account, "", c.ID },
	}
	profiles = table[model.Profile]{
		name: "profile", noun: "profile", rows: bProfile, seq: bProfileSeq,
		key:   func(p *model.Profile) []byte { return key(p.Account, p.ID) },
		scope: func(p *model.Profile) []byte { return prefix(p.Account) },
		meta:  func(p *model.Profile) *model.Meta { return &p.Meta },
		id:    func(p *model.Profile) (_, _, _ string) { return p.Account, "", p.ID },
	}
	subscriptions = table[model.Subscription]{
		name: "subscription", noun: "subscription", rows: bSubscription, seq: bSubscriptionSeq,
		key:   func(s *model.Subscription) []byte { return key(s.Account, s.Channel, s.ID) },
		scope: func(s *model.Subscription) []byte { return prefix(s.Account, s.Channel) },
		total: func(s *model.Subscription) []byte { return prefix(s.Account) },
		meta:  func(s *model.Subscription) *model.Meta { return &s.Meta },
		id:    func(s *model.Subscription) (_, _, _ string) { return s.Account, s.Channel, s.ID },
	}
)

// decodeRow panics on a row that is not what this package wrote: the file is
// damaged, and going on would spread it.
func decodeRow[T any](bucket, v []byte) T {
	var row T
	if err := json.Unmarshal(v, &row); err != nil {
		panic("fsm: damaged row in bucket " + string(bucket) + ": " + datafile.AdviceDamaged)
	}
	return row
}

func encodeRow(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("fsm: encode row: " + err.Error())
	}
	return b
}

// rowAt decodes a row of any bucket; it is zero if there is none.
func rowAt[T any](tx *bbolt.Tx, bucket, k []byte) (row T, ok bool) {
	if v := tx.Bucket(bucket).Get(k); v != nil {
		return decodeRow[T](bucket, v), true
	}
	return row, false
}

func (t table[T]) has(tx *bbolt.Tx, k []byte) bool { return tx.Bucket(t.rows).Get(k) != nil }

func (t table[T]) get(tx *bbolt.Tx, k []byte) (T, bool) { return rowAt[T](tx, t.rows, k) }

// need is get with CodeNotFound for a row that is not there. The last part of the key is its id.
func (t table[T]) need(tx *bbolt.Tx, keyParts ...string) (T, error) {
	v, ok := t.get(tx, key(keyParts...))
	if !ok {
		return v, notFound(t.noun, keyParts[len(keyParts)-1])
	}
	return v, nil
}

// all runs over the rows below pre in key order.
func (t table[T]) all(tx *bbolt.Tx, pre []byte) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, v := range scan(tx, t.rows, pre) {
			if !yield(decodeRow[T](t.rows, v)) {
				return
			}
		}
	}
}

func (t table[T]) count(tx *bbolt.Tx, scope []byte) int { return counter(tx, t.name, scope) }

func counter(tx *bbolt.Tx, name string, scope []byte) int {
	return int(readUint(tx.Bucket(bCount).Get(countKey(name, scope)))) //nolint:gosec // far below the largest int
}

func countKey(name string, scope []byte) []byte { return append(prefix(name), scope...) }

// scan runs over the keys of a bucket that begin with pre, ascending.
func scan(tx *bbolt.Tx, bucket, pre []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func([]byte, []byte) bool) {
		c := tx.Bucket(bucket).Cursor()
		for k, v := c.Seek(pre); k != nil && bytes.HasPrefix(k, pre); k, v = c.Next() {
			if !yield(k, v) {
				return
			}
		}
	}
}

// scanBackFrom is scanBack from the key that has n before it among those that
// begin with pre.
func scanBackFrom(tx *bbolt.Tx, bucket, pre []byte, n int) iter.Seq2[[]byte, []byte] {
	return func(yield func([]byte, []byte) bool) {
		c := tx.Bucket(bucket).Cursor()
		k, v := c.Seek(pre)
		for ; n > 0 && k != nil; n-- {
			k, v = c.Next()
		}
		for ; k != nil && bytes.HasPrefix(k, pre); k, v = c.Prev() {
			if !yield(k, v) {
				return
			}
		}
	}
}

func scanBack(tx *bbolt.Tx, bucket, pre []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func([]byte, []byte) bool) {
		c := tx.Bucket(bucket).Cursor()
		var k, v []byte
		if len(pre) == 0 {
			k, v = c.Last()
		} else {
			// All prefixes end with 0: the next one up is the same with a 1.
			end := bytes.Clone(pre)
			end[len(end)-1]++
			k, v = lastBefore(c, end)
		}
		for ; k != nil && bytes.HasPrefix(k, pre); k, v = c.Prev() {
			if !yield(k, v) {
				return
			}
		}
	}
}
