package copies

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

// stored is a node with the real store.
type stored struct {
	*history.Log
	dir  string
	stop func()
}

func (s *site) open(id, dir string, maxBytes int64) *stored {
	s.t.Helper()
	log, err := history.Open(history.Options{Path: filepath.Join(dir, "attempts.db"), NodeID: id, MaxBytes: maxBytes})
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(s.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { _ = log.Run(ctx) })
	n := s.start(id, log, filepath.Join(dir, "holders"))
	x := &stored{Log: log, dir: dir, stop: func() {
		n.stop()
		cancel()
		wg.Wait()
		if err := log.Close(); err != nil {
			s.t.Error(err)
		}
	}}
	s.t.Cleanup(x.stop)
	return x
}

// realSite is three nodes with the real store, and the events that they have recorded.
type realSite struct {
	*site
	logs map[string]*stored
	ids  []string
}

func simulateStores(t *testing.T, maxBytes int64, test func(s *realSite)) {
	t.Helper()
	simulate(t, 0, func(s *site) {
		t := s.t
		r := &realSite{site: s, logs: map[string]*stored{}}
		for _, id := range []string{"n1", "n2", "n3"} {
			r.logs[id] = s.open(id, t.TempDir(), maxBytes)
		}
		pass(2 * time.Second)
		test(r)
	})
}

// record has every node record 20 events, ten times a second.
func (s *realSite) record(times int) {
	for range times {
		for _, log := range s.logs {
			for range 20 {
				id := "e" + strconv.Itoa(len(s.ids))
				s.ids = append(s.ids, id)
				e := &event.Event{Account: "acme", ID: id, Channel: "SMS", Name: "DELIVERY", Payload: json.RawMessage(`{"text":"` + rand.Text() + rand.Text() + `"}`)}
				log.Record(e, history.Entry{AcceptedAt: time.Now(), DeliveryID: id, ProfileID: "shop", Status: event.StatusDelivered})
			}
		}
		pass(100 * time.Millisecond)
	}
}

// check fails unless each event is on two nodes at least, and no node has a gap.
func (s *realSite) check() {
	s.t.Helper()
	for _, id := range s.ids {
		if found := s.disks("acme", id); found < holders {
			s.t.Fatalf("event %s of %d is on %d nodes", id, len(s.ids), found)
		}
	}
	for id, log := range s.logs {
		s.state(id, Copied)
		if gaps := log.Gaps("acme"); len(gaps) > 0 {
			s.t.Errorf("%s has the gaps %v", id, gaps)
		}
	}
}

//test:long
func TestStore_replacedInTurn(t *testing.T) {
	const maxBytes = 2 << 20
	simulateStores(t, maxBytes, func(s *realSite) {
		t := s.t
		s.record(20)
		pass(2*streamEvery + 2*reportEvery) // if a segment was sealed, both of its holders have yet to report
		s.check()
		for _, id := range []string{"n1", "n2", "n3"} {
			s.record(3)
			s.logs[id].stop()
			s.logs[id] = s.open(id, t.TempDir(), maxBytes)
			pass(4 * time.Second)
			s.check()
		}
		pass(2 * time.Hour) // the copies whose origin is gone are sealed
		s.check()
	})
}

// Damage to sealed segments that a read finds after a restart is repaired from the copies.
//
//test:long
func TestStore_damageIsMended(t *testing.T) {
	simulateStores(t, 0, func(s *realSite) {
		t := s.t
		s.record(10)
		pass(2 * time.Hour)
		n1 := s.logs["n1"]
		n1.stop()
		files, _ := filepath.Glob(filepath.Join(n1.dir, "attempts.db"+history.FolderSuffix, "*-*"))
		for _, name := range files {
			b, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			b[len(b)/4] ^= 0xff
			if err := os.WriteFile(name, b, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		s.logs["n1"] = s.open("n1", n1.dir, 0)
		for _, id := range s.ids {
			_, _, _ = s.logs["n1"].Lookup("acme", id) // finds the damage
		}
		if len(s.logs["n1"].Gaps("acme")) == 0 {
			t.Fatalf("no damage was found in %v", files)
		}
		pass(time.Minute)
		s.check()
	})
}

// No read has to find out that files of a running node are spoiled.
func TestStore_spoiledFiles(t *testing.T) { //nolint:tparallel // simulate does
	t.Parallel()
	for name, spoil := range map[string]func(path string) error{
		"deleted":   os.Remove,
		"cut short": func(path string) error { return os.Truncate(path, 100) },
		"overwritten": func(path string) error {
			b, err := os.ReadFile(path)
			if err != nil || filepath.Ext(path) != ".seg" {
				return err
			}
			b[len(b)/4] ^= 0xff
			return errors.Join(os.WriteFile(path, b, 0o600), os.Chtimes(path, time.Time{}, time.Now()))
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulateStores(t, 0, func(s *realSite) {
				s.put("acme", "several chunks", 3*chunkBytes>>10)
				s.logs["n1"].Accounts() // seals the segment
				s.record(2)
				pass(time.Second)
				files, _ := filepath.Glob(filepath.Join(s.logs["n1"].dir, "attempts.db"+history.FolderSuffix, "*-*"))
				for _, path := range files {
					if err := spoil(path); err != nil {
						s.t.Fatal(err)
					}
				}
				s.state("n1", Copying)
				s.copied("acme", append(s.ids, "several chunks")...)
			})
		})
	}
}

//test:long
func TestStore_fullLogsComeToRest(t *testing.T) {
	simulateStores(t, 256<<10, func(s *realSite) {
		t := s.t
		s.record(150)
		pass(5 * time.Second)
		if len(s.logs["n1"].Gaps("acme")) == 0 {
			t.Fatal("the log is not full")
		}
		s.logs["n2"].stop()
		s.logs["n2"] = s.open("n2", t.TempDir(), 256<<10)
		pass(30 * time.Second)
		if calls, _ := s.traffic(10 * quietReport); calls > 6*10 {
			t.Errorf("%d calls in ten idle minutes", calls)
		}
		for id, log := range s.logs {
			s.state(id, Copied)
			for _, g := range log.Gaps("acme") {
				if g.Reason != event.GapNoRoom {
					t.Errorf("%s has the gap %v", id, g)
				}
			}
		}
	})
}

// An erasure rewrites each holder's segments on its own, at different times. Meanwhile a node
// is replaced: it must get no payload back, and every record must end on two nodes.
func TestStore_erasureMeetsReplacement(t *testing.T) {
	simulateStores(t, 0, func(s *realSite) {
		t := s.t
		s.record(5)
		upto, erased := time.Now(), len(s.ids)
		x, err := event.NewErasure("acme", upto, "", "")
		if err != nil {
			t.Fatal(err)
		}
		erase := func(id string) {
			if err := s.logs[id].Erase(t.Context(), upto, []*event.Erasure{x}, func(int, event.Ref) {}); err != nil {
				t.Fatal(err)
			}
		}
		erase("n1")
		s.record(5)
		s.logs["n2"].stop()
		s.logs["n2"] = s.open("n2", t.TempDir(), 0)
		erase("n2")
		s.record(20)
		erase("n3")
		s.record(5)
		pass(2 * settleAfter)
		s.check()
		for id, log := range s.logs {
			for _, segment := range log.Segments() {
				_ = log.Read(segment.ID, time.Time{}, func(r *history.Stored) bool {
					if n, _ := strconv.Atoi(r.Event.ID[1:]); r.Event.Erased != (n < erased) {
						t.Fatalf("%s has event %d as %+v; those before %d are erased", id, n, r.Event, erased)
					}
					return true
				})
			}
		}
	})
}
