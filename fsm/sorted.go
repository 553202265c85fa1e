package fsm

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"go.etcd.io/bbolt"
	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"example.com/belfry/fsm/model"
)

// SortedSubscriptions is ListSubscriptions in another order.
func (s *Store) SortedSubscriptions(account, channel string, f model.SubscriptionFilter, o model.Order) (model.Page[model.Subscription], error) {
	scope := prefix(account)
	if channel != "" {
		scope = prefix(account, channel)
	}
	return sortedPage(s, subscriptions, o, func(tx *bbolt.Tx, so *sorter) error {
		if o.By == model.SortURL || o.Rank != nil {
			rows := tx.Bucket(profiles.rows)
			so.through = func(row []byte) []byte { return rows.Get(key(account, string(textMember(row, "profileId")))) }
		}
		return so.add(subscriptions.below(tx, scope), fitsSubscription(tx, s.Catalogue(), account, f, channel))
	})
}

// SortedProfiles is ListProfiles in another order.
func (s *Store) SortedProfiles(account string, f model.ProfileFilter, o model.Order) (model.Page[model.Profile], error) {
	return sortedPage(s, profiles, o, func(tx *bbolt.Tx, so *sorter) error {
		return so.add(profiles.below(tx, prefix(account)), fitsProfile(f))
	})
}

// SortedSecurity is ListSecurity in another order.
func (s *Store) SortedSecurity(account string, f model.SecurityFilter, o model.Order) (model.Page[model.Security], error) {
	return sortedPage(s, securities, o, func(tx *bbolt.Tx, so *sorter) error {
		return so.add(securities.below(tx, prefix(account)), fitsSecurity(tx, account, f))
	})
}

// SortedAccounts is ListAccounts in another order.
func (s *Store) SortedAccounts(o model.Order) (model.Page[model.Account], error) {
	return sortedScope(s, accounts, nil, o)
}

// SortedKeys is ListKeys in another order.
func (s *Store) SortedKeys(account string, o model.Order) (model.Page[model.Key], error) {
	return sortedScope(s, keys, prefix(account), o)
}

// SortedUsers is ListUsers in another order.
func (s *Store) SortedUsers(account string, o model.Order) (model.Page[model.User], error) {
	return sortedScope(s, users, prefix(account), o)
}

// sortedScope sorts a list that has no filter.
func sortedScope[T any](s *Store, tb table[T], scope []byte, o model.Order) (model.Page[T], error) {
	return sortedPage(s, tb, o, func(tx *bbolt.Tx, so *sorter) error {
		rows := tx.Bucket(tb.rows)
		for created, k := range tb.before(tx, [][]byte{scope}, 0) {
			if err := so.addRow(found{created, rows.Get(k)}); err != nil {
				return err
			}
		}
		return nil
	})
}

// sortedPage sorts the rows that collect adds, and decodes those of one page.
func sortedPage[T any](s *Store, tb table[T], o model.Order, collect func(*bbolt.Tx, *sorter) error) (out model.Page[T], err error) {
	if err := checkPage(o.Page, o.Size); err != nil {
		return out, err
	}
	err = s.view(func(tx *bbolt.Tx) error {
		so := sorter{order: o, collator: collate.New(language.Und, collate.Loose, collate.Numeric)}
		if err := collect(tx, &so); err != nil {
			return err
		}
		slices.SortFunc(so.rows, so.compare)
		p := newPager[T](o.Page, o.Size, len(so.rows))
		for _, x := range so.rows[p.skip:min(p.skip+o.Size, len(so.rows))] {
			p.page.Items = append(p.page.Items, decodeRow[T](tb.rows, x.row))
		}
		out = p.page
		return nil
	})
	return out, err
}

// collatedBytes is how much of a text is compared as in a dictionary. It bounds the
// memory of a row; the rest is compared byte by byte.
const collatedBytes = 256

// sorter collects rows with what they are compared by.
type sorter struct {
	order model.Order
	// through finds the row that has the sort key; nil: the row itself.
	through  func(row []byte) []byte
	collator *collate.Collator
	buf      collate.Buffer
	rows     []sortedRow
}

type sortedRow struct {
	found
	rank           int64
	collated, text []byte
}

func (so *sorter) add(rows iter.Seq[[]byte], fits func([]byte) (place, bool)) error {
	for row := range rows {
		if created, ok := fits(row); ok {
			if err := so.addRow(found{created, row}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (so *sorter) addRow(f found) error {
	if len(so.rows) == model.MaxSorted {
		return model.Invalid("sortBy", "cannot sort more than %d objects: filter the list, or leave it unsorted", model.MaxSorted)
	}
	x, row := sortedRow{found: f}, f.row
	if so.through != nil {
		row = so.through(row)
	}
	switch so.order.By {
	case model.SortName:
		x.text = textMember(row, "name", "displayName", "id", "username")
	case model.SortChannel:
		x.text = textMember(row, "channel")
	case model.SortType:
		x.text = textMember(row, "type")
	case model.SortURL:
		x.text = textMember(row, "url")
	case model.SortCreated:
		x.rank = int64(f.created) //nolint:gosec // a log index and a step stay far below
	case model.SortHealth, model.SortLastDelivery:
		x.rank = so.order.Rank(string(textMember(row, "id")), string(rawMember(row, "disabled")) == "true")
	}
	if x.text != nil {
		so.buf.Reset()
		x.collated = bytes.Clone(so.collator.Key(&so.buf, bytes.ToValidUTF8(x.text[:min(len(x.text), collatedBytes)], nil)))
	}
	so.rows = append(so.rows, x)
	return nil
}

func (so *sorter) compare(a, b sortedRow) int {
	newer := cmp.Compare(b.created, a.created)
	if so.order.Descending {
		a, b = b, a
	}
	return cmp.Or(cmp.Compare(a.rank, b.rank), bytes.Compare(a.collated, b.collated), bytes.Compare(a.text, b.text), newer)
}

// textMember is the first of the members that the row has and that is not empty.
func textMember(row []byte, names ...string) []byte {
	for _, name := range names {
		if value := rawMember(row, name); len(value) > len(`""`) {
			return text(value)
		}
	}
	return nil
}

// rawMember is a member as it is written, or nil.
func rawMember(row []byte, want string) []byte {
	for name, value := range members(row) {
		if string(name) == want {
			return value
		}
	}
	return nil
}
