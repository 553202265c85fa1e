package fsm

import (
	"bytes"
	"iter"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// view is the model.View over one transaction.
type view struct {
	tx    *bbolt.Tx
	index uint64
}

var _ model.View = view{}

func below(account string) []byte {
	if account == "" {
		return nil
	}
	return prefix(account)
}

func (v view) Index() uint64                           { return v.index }
func (v view) Account(id string) (model.Account, bool) { return accounts.get(v.tx, key(id)) }
func (v view) Accounts() iter.Seq[model.Account]       { return accounts.all(v.tx, nil) }

// DataKeys reads the rows where they are, see rowscan.go.
func (v view) DataKeys(after string) iter.Seq2[string, model.Sealed] {
	return func(yield func(string, model.Sealed) bool) {
		c := v.tx.Bucket(bAccount).Cursor()
		k, row := c.Seek(key(after))
		if after != "" && string(k) == after {
			k, row = c.Next()
		}
		for ; k != nil; k, row = c.Next() {
			if !yield(string(k), dataKeyOf(row)) {
				return
			}
		}
	}
}

func (v view) Subscription(account, channel, id string) (model.Subscription, bool) {
	return subscriptions.get(v.tx, key(account, channel, id))
}

func (v view) Subscriptions(account string) iter.Seq[model.Subscription] {
	return subscriptions.all(v.tx, below(account))
}

func (v view) Profile(account, id string) (model.Profile, bool) {
	return profiles.get(v.tx, key(account, id))
}

func (v view) Profiles(account string) iter.Seq[model.Profile] {
	return profiles.all(v.tx, below(account))
}

func (v view) Security(account, id string) (model.Security, bool) {
	return securities.get(v.tx, key(account, id))
}

func (v view) Certificate(account, id string) (model.Certificate, bool) {
	return certificates.get(v.tx, key(account, id))
}

func (v view) Certificates(account string) iter.Seq[model.Certificate] {
	return certificates.all(v.tx, below(account))
}

func (v view) Trusting() iter.Seq[model.Profile] {
	return v.profilesWith("caCertificates", func(p model.Profile) bool { return len(p.CACertificates) > 0 })
}

func (v view) Temporary() iter.Seq[model.Profile] {
	return v.profilesWith("temporary", func(p model.Profile) bool { return p.Temporary })
}

// profilesWith decodes the rows that have the member only.
func (v view) profilesWith(member string, has func(model.Profile) bool) iter.Seq[model.Profile] {
	name := []byte(`"` + member + `":`)
	return func(yield func(model.Profile) bool) {
		for _, row := range scan(v.tx, bProfile, nil) {
			if !bytes.Contains(row, name) {
				continue
			}
			// A header or a URL may have that text too.
			if p := decodeRow[model.Profile](bProfile, row); has(p) && !yield(p) {
				return
			}
		}
	}
}

func (v view) Partitions() model.PartitionTable { return readPartitions(v.tx) }

// View calls fn with a consistent sight of the state. The View, and whatever
// iterates over it, is valid only until fn returns.
func (s *Store) View(fn func(model.View) error) error {
	return s.view(func(tx *bbolt.Tx) error {
		return fn(view{tx: tx, index: readUint(tx.Bucket(bMeta).Get(kApplied))})
	})
}
