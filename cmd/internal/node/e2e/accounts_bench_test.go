package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/api"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/tenant"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/keyring"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// BenchmarkAccounts measures what grows with the number of customers. Compare the
// sizes of one run: what is done for all of them may take ten times as long for ten
// times as many, and what is done for one about the same. A million takes a quarter of
// an hour and 25 GB of disk.
func BenchmarkAccounts(b *testing.B) {
	for _, n := range []int{10_000, 100_000, 1_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) { benchAccounts(b, n) })
	}
}

func benchAccounts(b *testing.B, n int) {
	b.Helper()
	ring, err := seal.NewRing()
	if err != nil {
		b.Fatal(err)
	}
	path := filepath.Join(b.TempDir(), "config.db")
	store, err := fsm.Open(fsm.Options{Path: path, NoSync: true})
	if err != nil {
		b.Fatal(err)
	}
	begin := nodetest.CPUTime()
	newManyAccounts(ring).fill(b, store, n)
	took := nodetest.CPUTime() - begin
	b.Run("create", func(b *testing.B) {
		st, err := os.Stat(path)
		if err != nil {
			b.Fatal(err)
		}
		b.ReportMetric(float64(took.Microseconds())/float64(n), "cpu-µs/account")
		b.ReportMetric(float64(st.Size())/float64(n), "file-B/account")
		b.ReportMetric(0, "ns/op")
	})
	if err := store.Close(); err != nil { // a file that is open is not looked at
		b.Fatal(err)
	}
	forAll(b, n, "pages", func() error { return boltfile.Check(path) })
	open := func(observers ...fsm.Observer) (err error) {
		if err = store.Close(); err == nil {
			store, err = fsm.Open(fsm.Options{Path: path, NoSync: true, Observers: observers})
		}
		return err
	}
	b.Cleanup(func() { _ = store.Close() }) // it is thrown away
	forAll(b, n, "open", func() error { return open() })
	table, accounts := index.New(), keyring.NewChanges()
	before := liveHeap()
	forAll(b, n, "index", func() error {
		return store.View(func(v model.View) error { table.Restored(v); return nil })
	})
	b.Run("memory", func(b *testing.B) {
		b.ReportMetric(float64(liveHeap()-before)/float64(n), "heap-B/account")
		b.ReportMetric(0, "ns/op")
	})
	if err := open(table, accounts); err != nil {
		b.Fatal(err)
	}
	keyPath := filepath.Join(b.TempDir(), "master.keys")
	if err := seal.WriteRing(keyPath, ring); err != nil {
		b.Fatal(err)
	}
	file, err := keyring.LoadFile(keyring.FileOptions{MasterKeyFile: keyPath})
	if err != nil {
		b.Fatal(err)
	}
	keys := keyring.New(keyring.Options{File: file, Store: store, Changes: accounts, Logger: hclog.NewNullLogger()})
	forAll(b, n, "keys", func() error {
		accounts.Restored(nil) // or the check would be skipped
		return keys.Check()
	})
	benchOneAccount(b, store, table, n)
	benchWholeState(b, store, n)
}

// forAll measures what is done for all n accounts at once.
func forAll(b *testing.B, n int, name string, do func() error) {
	b.Helper()
	b.Run(name, func(b *testing.B) {
		begin := nodetest.CPUTime()
		for b.Loop() {
			if err := do(); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64((nodetest.CPUTime()-begin).Microseconds())/float64(b.N*n), "cpu-µs/account")
	})
}

func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// benchOneAccount measures what concerns one account among n.
func benchOneAccount(b *testing.B, store *fsm.Store, table *index.Index, n int) {
	b.Helper()
	srv, err := api.New(readOnlyOptions(store, tenant.Queries{Config: store}, nil))
	if err != nil {
		b.Fatal(err)
	}
	some := func(i int) int { return i * 7919 % n }
	get := func(key func(i int) string, path string) func(int) error {
		return func(i int) error {
			r := httptest.NewRequestWithContext(b.Context(), http.MethodGet, path, http.NoBody)
			r.Header.Set("Authorization", "App "+key(i))
			w := httptest.NewRecorder()
			srv.ServeHTTP(w, r)
			if w.Code != http.StatusOK {
				return fmt.Errorf("%s: %d %s", path, w.Code, w.Body)
			}
			return nil
		}
	}
	operator, own := func(int) string { return nodetest.AdminKey }, func(i int) string { return customerKey(some(i)) }
	head := fsm.Header{At: time.Unix(1_800_000_000, 0).UTC(), By: model.Actor{Name: "system"}}
	apply := func(cs ...fsm.Command) error {
		for _, c := range cs {
			data, err := fsm.Encode(c)
			if err != nil {
				return err
			}
			if err, refused := store.Apply(&raft.Log{Index: store.AppliedIndex() + 1, Type: raft.LogCommand, Data: data}).(error); refused {
				return err
			}
		}
		return nil
	}
	var targets []index.Target
	for _, x := range []struct {
		name string
		do   func(i int) error
	}{
		{"list_first", get(operator, "/accounts/1/accounts?size=50")},
		{"list_middle", get(operator, fmt.Sprintf("/accounts/1/accounts?size=50&page=%d", n/100))},
		{"list_last", get(operator, fmt.Sprintf("/accounts/1/accounts?size=50&page=%d", n/50-1))},
		{"get_profile", get(own, "/subscriptions/1/profiles/orders")},
		{"get_subscriptions", get(own, "/subscriptions/1/subscription/SMS")},
		{"match", func(i int) error {
			targets = table.Snapshot().Match(targets[:0], &event.Event{Account: customer(some(i)), Channel: "SMS", Name: "DELIVERY"})
			if len(targets) != 1 {
				return fmt.Errorf("%d targets", len(targets))
			}
			return nil
		}},
		{"change", func(i int) error {
			account := customer(some(i))
			return apply(fsm.DeleteSubscription{Header: head, Account: account, Channel: "SMS", ID: "orders-0"},
				fsm.CreateSubscription{Header: head, Subscription: model.Subscription{Account: account, Channel: "SMS", ID: "orders-0", Events: []model.EventRef{{Event: "DELIVERY"}}, ProfileID: "orders"}})
		}},
		{"create_and_delete", func(i int) error {
			id := fmt.Sprintf("new-%d", i)
			return apply(fsm.CreateAccount{Header: head, Account: model.Account{ID: id, DataKey: model.Sealed("wrapped")}}, fsm.DeleteAccount{Header: head, ID: id})
		}},
	} {
		b.Run(x.name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				if err := x.do(i); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// benchWholeState measures what reads or writes all accounts.
func benchWholeState(b *testing.B, store *fsm.Store, n int) {
	b.Helper()
	forAll(b, n, "digest", func() error {
		_, _, err := store.DigestAt(b.Context())
		return err
	})
	backup := filepath.Join(b.TempDir(), "backup")
	forAll(b, n, "snapshot", func() error {
		f, err := os.Create(backup)
		if err != nil {
			return err
		}
		_, err = store.Backup(b.Context(), f)
		return errors.Join(err, f.Close())
	})
	forAll(b, n, "restore", func() error {
		f, err := os.Open(backup)
		if err != nil {
			return err
		}
		return store.Restore(f)
	})
}
