package fsm

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

// inParts reads a whole list part by part.
func inParts[T any](t *testing.T, part func(before uint64, size int) (model.Part[T], error), size int) (all []T, total int) {
	t.Helper()
	for before := uint64(0); ; {
		p, err := part(before, size)
		if err != nil || p.Items == nil || len(p.Items) > size || p.Next != 0 && len(p.Items) < size {
			t.Fatalf("before %d: %d rows, next %d: %v", before, len(p.Items), p.Next, err)
		}
		all = append(all, p.Items...)
		if before == 0 {
			total = p.Total
		}
		if before = p.Next; before == 0 {
			return all, total
		}
	}
}

// Whatever is made, changed or deleted between two parts, what exists from the
// first to the last comes once.
func TestOlder_whileItChanges(t *testing.T) {
	t.Parallel()
	s, n := newStore(t), 30
	crowdOf(t, s, n, func(i int) model.Subscription {
		x := testSub("a", fmt.Sprintf("s%05d", i), "p00000")
		x.Channel = []string{"SMS", "RCS"}[i%2]
		return x
	})
	for i := range n {
		k := testKey("a", fmt.Sprintf("k%05d", i))
		u := testUser("a", fmt.Sprintf("u%05d", i))
		mustDo(t, s, CreateKey{head(epoch), k}, CreateUser{head(epoch), u}, CreateAccount{head(epoch), testAccount(fmt.Sprintf("b%05d", i))})
	}
	made := 0
	// change makes one object of each kind, changes one and deletes one that the walk has
	// shown (a low number from the end) and one that it has not.
	change := func(gone int) {
		id := fmt.Sprintf("%05d", gone)
		channel := []string{"SMS", "RCS"}[gone%2]
		made++
		replaced := testSub("a", "s00001", "p00000")
		replaced.Channel, replaced.Name = "RCS", fmt.Sprint("changed ", made)
		mustDo(t, s,
			DeleteSubscription{head(epoch), "a", channel, "s" + id}, DeleteKey{head(epoch), "a", "k" + id}, DeleteUser{head(epoch), "a", "u" + id}, DeleteAccount{head(epoch), "b" + id},
			CreateKey{head(epoch), testKey("a", fmt.Sprint("new", made))}, CreateUser{head(epoch), testUser("a", fmt.Sprint("new", made))},
			CreateAccount{head(epoch), testAccount(fmt.Sprint("new", made))}, CreateSubscription{Header: head(epoch), Subscription: testSub("a", fmt.Sprint("new", made), "p00000")},
			ReplaceSubscription{head(epoch), replaced},
		)
	}
	var subs, keys, users, accounts []string
	var audit []uint64
	next := [5]uint64{}
	done := [5]bool{}
	records, err := s.ListAudit("a", 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	gone := []int{28, 2, 20, 4, 12, 6}
	for round := 0; done != [5]bool{true, true, true, true, true}; round++ {
		subs = take(t, subs, &next[0], &done[0], func(b uint64) (model.Part[model.Subscription], error) {
			return s.SubscriptionsBefore("a", "", model.SubscriptionFilter{}, b, 5)
		}, func(x model.Subscription) string { return x.ID })
		keys = take(t, keys, &next[1], &done[1], func(b uint64) (model.Part[model.Key], error) { return s.KeysBefore("a", b, 5) }, func(x model.Key) string { return x.ID })
		users = take(t, users, &next[2], &done[2], func(b uint64) (model.Part[model.User], error) { return s.UsersBefore("a", b, 5) }, func(x model.User) string { return x.Username })
		accounts = take(t, accounts, &next[3], &done[3], func(b uint64) (model.Part[model.Account], error) { return s.AccountsBefore(b, 5) }, func(x model.Account) string { return x.ID })
		audit = take(t, audit, &next[4], &done[4], func(b uint64) (model.Part[model.AuditRecord], error) { return s.AuditBefore("a", b, 50) }, func(x model.AuditRecord) uint64 { return x.Index })
		if round < len(gone) {
			change(gone[round])
		}
	}
	for kind, ids := range map[string][]string{"s": subs, "k": keys, "u": users, "b": accounts} {
		for i := range n {
			id := fmt.Sprintf("%s%05d", kind, i)
			seen := 0
			for _, have := range ids {
				if have == id {
					seen++
				}
			}
			if seen > 1 || seen == 0 && !slices.Contains(gone, i) {
				t.Errorf("%s was shown %d times", id, seen)
			}
		}
	}
	if len(audit) != records.Total || !slices.IsSortedFunc(audit, func(a, b uint64) int { return int(b) - int(a) }) {
		t.Errorf("%d audit records, want the %d of the beginning", len(audit), records.Total)
	}
	for _, size := range []int{0, model.MaxPageSize + 1} {
		for _, before := range []uint64{0, 9} {
			if _, err := s.AuditBefore("a", before, size); model.CodeOf(err) != model.CodeInvalid {
				t.Errorf("a part of %d records: %v", size, err)
			}
			if _, err := s.KeysBefore("a", before, size); model.CodeOf(err) != model.CodeInvalid {
				t.Errorf("a part of %d keys: %v", size, err)
			}
		}
	}
}

func take[T, ID any](t *testing.T, ids []ID, next *uint64, done *bool, part func(before uint64) (model.Part[T], error), id func(T) ID) []ID {
	t.Helper()
	if *done {
		return ids
	}
	p, err := part(*next)
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range p.Items {
		ids = append(ids, id(x))
	}
	*next, *done = p.Next, p.Next == 0
	return ids
}

// A list of what refers to one object is read in its order when it is long.
func TestOlder_manyReferrers(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	crowdOf(t, s, fewReferrers, func(i int) model.Subscription {
		return testSub("a", fmt.Sprintf("s%05d", fewReferrers-i), "p00000")
	})
	for _, n := range []int{fewReferrers, fewReferrers + 1} {
		if n > fewReferrers {
			mustDo(t, s, CreateSubscription{Header: head(epoch), Subscription: testSub("a", "one-more", "p00000")})
		}
		got, total := inParts(t, func(before uint64, size int) (model.Part[model.Subscription], error) {
			return s.SubscriptionsBefore("a", "", model.SubscriptionFilter{ProfileID: "p00000"}, before, size)
		}, 100)
		if total != n || len(got) != n || !slices.IsSortedFunc(got, func(a, b model.Subscription) int { return int(b.CreatedIndex) - int(a.CreatedIndex) }) {
			t.Errorf("%d of %d subscriptions, or in another order", len(got), total)
		}
	}
}

func TestOlder_certificates(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	mustDo(t, s, CreateAccount{head(epoch), testAccount("a")})
	for i := range 9 {
		c := testCertificate("a", fmt.Sprintf("%c-%d", "zw"[i%2], i))
		if i%3 == 0 {
			c.ValidUntil = c.ValidUntil.AddDate(5, 0, 0)
		}
		mustDo(t, s, CreateCertificate{head(epoch), c})
	}
	soon := testCertificate("a", "x").ValidUntil.AddDate(1, 0, 0)
	for _, f := range []model.CertificateFilter{{}, {Search: "Z-"}, {ExpiresBefore: soon}, {Search: "w", ExpiresBefore: soon}} {
		want, err := s.ListCertificates("a", f, 0, 100)
		if err != nil {
			t.Fatal(err)
		}
		got, total := inParts(t, func(before uint64, size int) (model.Part[model.Certificate], error) {
			return s.CertificatesBefore("a", f, before, size)
		}, 2)
		if total != want.Total || !slices.Equal(encoded(got), encoded(want.Items)) {
			t.Errorf("%+v: %d of %d certificates in parts, want %d", f, len(got), total, want.Total)
		}
	}
}

// BenchmarkOlder compares the first part of a list of 100,000 objects with the last one.
func BenchmarkOlder(b *testing.B) {
	s := openStore(b, filepath.Join(b.TempDir(), "state.db"))
	const n = 100_000
	crowdOf(b, s, n, func(i int) model.Subscription {
		x := testSub("a", fmt.Sprintf("orders-%06d", i), fmt.Sprintf("p%05d", i/50*50))
		x.Channel = []string{"SMS", "EMAIL", "RCS", "WHATSAPP"}[i%4]
		return x
	})
	oldest, err := s.ListProfiles("a", model.ProfileFilter{}, n/100-2, 100)
	if err != nil {
		b.Fatal(err)
	}
	for name, before := range map[string]uint64{"first": s.AppliedIndex(), "last": oldest.Items[99].CreatedIndex} {
		b.Run("profiles/"+name, func(b *testing.B) {
			for b.Loop() {
				if p, err := s.ProfilesBefore("a", model.ProfileFilter{}, before, 100); err != nil || len(p.Items) != 100 {
					b.Fatal(len(p.Items), err)
				}
			}
		})
		b.Run("profiles_search/"+name, func(b *testing.B) {
			for b.Loop() {
				if p, err := s.ProfilesBefore("a", model.ProfileFilter{Search: "hooks"}, before, 100); err != nil || len(p.Items) != 100 {
					b.Fatal(len(p.Items), err)
				}
			}
		})
		b.Run("subscriptions/"+name, func(b *testing.B) {
			for b.Loop() {
				if p, err := s.SubscriptionsBefore("a", "", model.SubscriptionFilter{}, before, 100); err != nil || len(p.Items) < 99 {
					b.Fatal(len(p.Items), err)
				}
			}
		})
	}
}
