package copies

import (
	"crypto/rand"
	"encoding/json"
	"math"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

// limit gives the logs of some nodes so much of their disks.
func (s *realSite) limit(bytes int64, ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		if err := s.logs[id].Limit(bytes); err != nil {
			s.t.Fatal(err)
		}
	}
}

// disks returns how many nodes have an event.
func (s *realSite) disks(account, id string) (n int) {
	for _, log := range s.logs {
		if _, ok, err := log.Lookup(account, id); ok && err == nil {
			n++
		}
	}
	return n
}

// rests fails unless all nodes are in a state, and nothing is sent but the regular reports
// and the offers to a node without room.
func (s *realSite) rests(want State) {
	s.t.Helper()
	pass(30 * time.Second)
	most := len(s.logs) * (len(s.logs) - 1)
	if want == Copying {
		most += int(quietReport / refusedFor)
	}
	if calls, _ := s.traffic(quietReport); calls > most {
		s.t.Errorf("%d calls in an idle minute", calls)
	}
	for id := range s.logs {
		s.state(id, want)
	}
}

// copied fails unless copying ends with some events on two nodes.
func (s *realSite) copied(account string, ids ...string) {
	s.t.Helper()
	s.rests(Copied)
	for _, id := range ids {
		if n := s.disks(account, id); n < holders {
			s.t.Fatalf("event %s of %s is on %d nodes", id, account, n)
		}
	}
}

func (s *realSite) withoutThird() {
	s.logs["n3"].stop()
	s.remove("n3")
	delete(s.logs, "n3")
}

func (s *realSite) reopen(id string, maxBytes int64) {
	s.logs[id].stop()
	s.logs[id] = s.open(id, s.logs[id].dir, maxBytes)
}

// put has n1 record an event of about so many KiB on disk.
func (s *realSite) put(account, id string, kib int) {
	noise := make([]byte, kib<<10)
	rand.Read(noise)
	payload, _ := json.Marshal(noise)
	s.logs["n1"].Record(&event.Event{Account: account, ID: id, Payload: payload}, history.Entry{AcceptedAt: time.Now(), DeliveryID: id, Status: event.StatusDelivered})
}

// INV copies-green-is-true.
func TestStore_fullDiskOfOneInThree(t *testing.T) {
	simulateStores(t, 1<<20, func(s *realSite) {
		s.record(15)
		pass(time.Second)
		s.limit(0, "n1")
		s.state("n1", Copying)
		s.copied("acme", s.ids...)
	})
}

// INV copies-green-is-true, INV copies-no-ping-pong.
func TestStore_copiedAgainWhenThereIsRoom(t *testing.T) { //nolint:tparallel // simulate does
	t.Parallel()
	for name, c := range map[string]struct{ short, free func(*realSite) }{
		"full disk":  {func(s *realSite) { s.limit(0, "n1") }, func(s *realSite) { s.limit(math.MaxInt64, "n1") }},
		"small disk": {func(s *realSite) { s.limit(100<<10, "n1") }, func(s *realSite) { s.limit(2<<20, "n1") }},
		"restart":    {func(s *realSite) { s.limit(0, "n1") }, func(s *realSite) { s.reopen("n1", 0); s.reopen("n2", 0) }},
		"size limit": {func(s *realSite) { s.reopen("n1", 100<<10) }, func(s *realSite) { s.reopen("n1", 0) }},
	} {
		t.Run(name, func(t *testing.T) {
			simulateStores(t, 0, func(s *realSite) {
				s.withoutThird()
				s.record(3)
				s.put("acme", "several chunks", 3*chunkBytes>>10)
				pass(time.Second)
				c.short(s)
				s.rests(Copying)
				c.free(s)
				s.copied("acme", append(s.ids, "several chunks")...)
			})
		})
	}
}

// A thinned segment is no copy of the accounts that it has lost.
func TestStore_thinnedIsCopiedAgain(t *testing.T) {
	simulateStores(t, 0, func(s *realSite) {
		s.withoutThird()
		s.put("busy", "e", 300)
		s.put("quiet", "e", 1)
		s.logs["n1"].Accounts() // seals the segment
		pass(time.Second)
		s.limit(100<<10, "n1")
		s.rests(Copying)
		if busy, quiet := s.disks("busy", "e"), s.disks("quiet", "e"); busy != 1 || quiet != 2 {
			s.t.Fatalf("the accounts are on %d and %d nodes, want 1 and 2", busy, quiet)
		}
		s.limit(math.MaxInt64, "n1")
		s.copied("busy", "e")
	})
}

// A full log gets back all that its disk has dropped, beyond the share that it keeps spare.
//
//test:long
func TestStore_fullDiskUnderFullLog(t *testing.T) {
	simulateStores(t, 256<<10, func(s *realSite) {
		s.withoutThird()
		s.record(100)
		s.rests(Copied)
		var kept []string
		for _, id := range s.ids {
			if s.disks("acme", id) == holders {
				kept = append(kept, id)
			}
		}
		s.limit(0, "n1")
		s.rests(Copying)
		s.limit(math.MaxInt64, "n1")
		s.copied("acme", kept...)
	})
}

// INV history-erased-for-good.
func TestStore_erasedIsNotCopiedBack(t *testing.T) {
	simulateStores(t, 0, func(s *realSite) {
		s.withoutThird()
		s.put("acme", "e", 1)
		pass(time.Second)
		s.limit(0, "n1")
		x, err := event.NewErasure("acme", time.Now(), "", "")
		if err != nil {
			s.t.Fatal(err)
		}
		upto := time.Now()
		for _, id := range []string{"n1", "n2"} {
			if err := s.logs[id].Erase(s.t.Context(), upto, []*event.Erasure{x}, nil); err != nil {
				s.t.Fatal(err)
			}
			s.logs[id].Hide(upto, nil) // reads show what the files have
			s.limit(math.MaxInt64, id)
			pass(5 * time.Second)
			if r, found, _ := s.logs["n1"].Lookup("acme", "e"); found != (id == "n2") || found && !r.Erased {
				s.t.Errorf("after the erasure on %s, n1 has it: %t, erased: %t", id, found, r.Erased)
			}
		}
	})
}

// beginning adds a sealed segment of three records to an empty log. It returns the segment's id, and a
// copy of only its first record.
func (l *fakeLog) beginning(size int) (uint64, history.Chunk) {
	id := l.old(1, 3, size)[0]
	first, _ := l.Export(id, l.Segments()[0].Version, 0, 1)
	first.Version++ // no copy continues it
	return id, first
}

// What a node has trimmed is not lost with its other holder, even if the node has a shorter copy.
func TestCopies_shorterCopyOfATrimmedSegment(t *testing.T) {
	t.Parallel()
	for name, arrivesFirst := range map[string]bool{"arrives later": false, "stays behind": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(s *site) {
				id, short := s.node("n1").log.beginning(100)
				pass(3 * time.Second)
				log := s.node(s.partner(id)).log
				arrive := func() { _ = log.Import(short) }
				trim := func() {
					log.with(func() { log.files = slices.DeleteFunc(log.files, func(f *fakeFile) bool { return f.Sealed }) })
				}
				before, after := trim, arrive
				if arrivesFirst {
					before, after = arrive, trim
				}
				before()
				pass(time.Second)
				s.remove("n1")
				after()
				s.nothingLost()
			})
		})
	}
}

// INV copies-no-ping-pong.
func TestCopies_trimmedOnArrivalAfterAShorterCopy(t *testing.T) {
	simulate(t, 2, func(s *site) {
		_, short := s.node("n1").log.beginning(3000)
		short.End = true
		log := s.node("n2").log
		_ = log.Import(short)
		log.with(func() { log.refuse = history.ErrNoRoom })
		pass(time.Second)
		log.with(func() { log.files, log.refuse, log.trims = nil, nil, true })
		if _, sent := s.traffic(time.Minute); sent > 15_000 {
			s.t.Errorf("%d bytes were sent for 9,000", sent)
		}
		s.state("n1", Copied)
	})
}

func TestOwed(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	now := time.Now()
	room := func(size, used int64) history.Room {
		return history.Room{MaxAge: day, MaxBytes: size, Limit: size, Used: used}
	}
	for name, c := range map[string]struct {
		room         history.Room
		age          time.Duration
		merged, want bool
	}{
		"just fits":       {room: room(1600, 1400), want: true},
		"a byte too many": {room: room(1600, 1401)},
		"smaller log":     {room: room(1599, 1599), want: true},
		"just in time":    {room: room(1600, 0), age: day - spareAge, want: true},
		"about to expire": {room: room(1600, 0), age: day - spareAge + 1},
		"merged":          {room: room(1600, 0), merged: true},
		"not reported":    {},
	} {
		s := segment{ID: 1, Size: 100, To: now.Add(-c.age).UnixNano(), Sealed: true}
		gone := s.trimmed()
		gone.Merged = c.merged
		x := &copier{
			o: &Options{Now: func() time.Time { return now }}, self: holdings{Room: room(1600, 1600)},
			peers: map[string]*peer{"n2": {holdings: holdings{Room: c.room, Segments: segments{gone}}}},
		}
		if got := x.needsCopy(&x.self, s); got != c.want {
			t.Errorf("%s: a copy is owed: %t", name, got)
		}
	}
}
