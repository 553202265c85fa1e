package copies

import (
	"os"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/model"
)

// fill gives each of three nodes old segments and an open one, and waits for the copies.
func (s *site) fill() (ids []uint64) {
	s.t.Helper()
	for _, id := range []string{"n1", "n2", "n3"} {
		log := s.node(id).log
		ids = append(append(ids, log.old(10, 3, 100)...), log.record(time.Now(), 10))
	}
	pass(3 * time.Second)
	s.twice(ids...)
	return ids
}

func (s *site) nothingLost() {
	s.t.Helper()
	pass(2 * settleAfter)
	for id, n := range s.nodes {
		if got := n.log.Losses(); len(got) > 0 {
			s.t.Errorf("%s has the losses %v", id, got)
		}
	}
}

func TestCopies_streamsEachByteOnce(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		log, total := s.node("n1").log, 0
		var id uint64
		for range 20 {
			id = log.record(time.Now(), 50_000)
			_, sent := s.traffic(streamEvery)
			total += sent
			s.twice(id)
			s.state("n1", Copied)
		}
		if total > 20*51_000 {
			t.Errorf("%d bytes were sent for 1,000,000", total)
		}
		log.seal(false)
		pass(streamEvery)
		if got := s.node(s.partner(id)).log.Segments(); len(got) != 1 || !got[0].Sealed {
			t.Errorf("the partner has %+v", got)
		}
	})
}

func TestCopies_idleIsQuiet(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		s.fill()
		pass(2 * time.Second)
		if calls, sent := s.traffic(10 * quietReport); calls > 6*10 || sent > calls*500 {
			t.Errorf("%d calls with %d bytes in ten minutes", calls, sent)
		}
	})
}

func TestCopies_partnerFails(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(s *site, id string) time.Duration{
		"dead": func(s *site, id string) time.Duration { s.kill(id); return streamEvery },
		"hung": func(s *site, id string) time.Duration {
			n := s.node(id)
			s.with(func() { n.hung = true })
			return streamEvery + callTimeout
		},
		"full": func(s *site, id string) time.Duration {
			l := s.node(id).log
			l.with(func() { l.refuse = history.ErrNoRoom })
			return streamEvery
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(s *site) {
				t := s.t
				log := s.node("n1").log
				id := log.record(time.Now(), 10)
				pass(time.Second)
				partner := s.partner(id)
				within := fail(s, partner)
				log.record(time.Now(), 10)
				pass(within)
				if got := s.partner(id); got == partner || within >= Promise {
					t.Errorf("after %s the record is on %s", within, got)
				}
			})
		})
	}
}

func TestCopies_stopSendsTheRest(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		n := s.node("n1")
		ids := append(n.log.old(3, 3, 100), n.log.record(time.Now(), 10))
		n.stop()
		pass(time.Second)
		for _, id := range ids {
			if got := s.holders(id); len(got) != 1 {
				t.Errorf("a segment is on %v", got)
			}
		}
		s.whole("n2", true, "n1")
		s.whole("n3", true, "n1")
	})
}

func TestCopies_replacement(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(s *site, id string){
		"same id": func(s *site, id string) { s.kill(id); s.add(id) },
		"new id":  func(s *site, id string) { s.remove(id); s.add("new-" + id) },
		"lost folder": func(s *site, id string) {
			n := s.node(id)
			n.stop()
			s.start(id, newFakeLog(), n.statePath)
		},
		"folder lost while running": func(s *site, id string) {
			l := s.node(id).log
			l.with(func() { l.id, l.files = l.id+"-2", nil })
		},
		"damaged": func(s *site, id string) {
			l := s.node(id).log
			l.seal(false)
			l.with(func() {
				for _, f := range l.files {
					f.Damaged = f.Sealed
				}
			})
		},
		"restart": func(s *site, id string) { s.restart(id) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(s *site) {
				ids := s.fill()
				for _, id := range []string{"n1", "n2", "n3"} {
					replace(s, id)
					pass(4 * time.Second)
					s.twice(ids...)
					for member := range s.nodes {
						s.state(member, Copied)
					}
				}
				s.nothingLost()
			})
		})
	}
}

func TestCopies_growthIsPacedNewestFirstAndEven(t *testing.T) {
	simulate(t, 1, func(s *site) {
		t := s.t
		ids := s.node("n1").log.old(48, 8, 128<<10) // 3 s at the pace
		pass(time.Second)
		s.state("n1", NoCopies)
		n2, n3 := s.add("n2"), s.add("n3")
		if _, sent := s.traffic(2 * time.Second); sent > 2*RepairBytesPerSecond+2*chunkBytes {
			t.Errorf("%d bytes in two seconds", sent)
		}
		s.twice(ids[len(ids)-1])
		if got := s.holders(ids[0]); len(got) != 1 {
			t.Errorf("the oldest segment is on %v already", got)
		}
		s.state("n1", Copying)
		s.state("n3", Copying)
		s.whole("n2", false, "n1")
		s.whole("n2", true, "n3")
		pass(4 * time.Second)
		s.twice(ids...)
		s.state("n3", Copied)
		if a, b := len(n2.log.Segments()), len(n3.log.Segments()); a < 23 || b < 23 {
			t.Errorf("n2 has %d copies and n3 %d", a, b)
		}
	})
}

func TestCopies_crashLosesTheEndOfTheOriginal(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		log := s.node("n1").log
		id := log.record(time.Now(), 10)
		var synced fakeFile
		log.with(func() { synced = *log.files[0] })
		pass(time.Second)
		log.record(time.Now(), 10)
		last := time.Now()
		pass(time.Second)
		s.kill("n1")
		log.files[0] = &synced
		s.restart("n1")
		pass(3 * time.Second)
		got := s.node(s.partner(id)).log.Segments()
		if !slices.ContainsFunc(got, func(x history.Segment) bool { return x.To.Equal(last) }) {
			t.Errorf("the last record is gone: %+v", got)
		}
	})
}

// INV copies-no-ping-pong.
func TestCopies_trimmedStaysTrimmed(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		ids := s.node("n1").log.old(2, 3, 100)
		pass(3 * time.Second)
		partner := s.partner(ids[0])
		_ = s.node(partner).log.Drop(ids[0])
		_ = s.node("n1").log.Drop(ids[1])
		pass(time.Second)
		s.restart("n1")
		s.restart(partner)
		pass(time.Minute)
		for _, id := range ids {
			if got := s.holders(id); len(got) != 1 {
				t.Errorf("a trimmed segment is on %v", got)
			}
		}
		s.state("n1", Copied)
		_ = s.node("n1").log.Drop(ids[0])
		_ = s.node(s.holders(ids[1])[0]).log.Drop(ids[1])
		s.nothingLost()
		for id, n := range s.nodes {
			if got := slices.Concat(n.copiers[0].versions(ids[0]), n.copiers[0].versions(ids[1])); len(got) > 0 {
				t.Errorf("%s still lists %+v", id, got)
			}
		}
	})
}

// INV copies-no-ping-pong.
func TestCopies_trimmedOnArrival(t *testing.T) {
	simulate(t, 2, func(s *site) {
		t := s.t
		l := s.node("n2").log
		l.with(func() { l.trims = true })
		s.node("n1").log.old(1, 1, 10_000)
		if _, sent := s.traffic(time.Minute); sent > 15_000 {
			t.Errorf("%d bytes were sent for 10,000", sent)
		}
		s.state("n1", Copied)
	})
}

// INV copies-best-two-stay.
func TestCopies_surplusIsDropped(t *testing.T) {
	simulate(t, 5, func(s *site) {
		t := s.t
		log := s.node("n1").log
		var ids []uint64
		for range 4 { // each time the partner is away when the segment ends
			id := log.record(time.Now(), 10)
			pass(time.Second)
			partner := s.partner(id)
			s.kill(partner)
			log.seal(true)
			log.record(time.Now(), 10)
			pass(time.Second)
			s.restart(partner)
			log.seal(false)
			ids = append(ids, id)
		}
		for _, id := range []string{"n2", "n3", "n4", "n5"} { // and every node gets a copy of all
			for _, x := range log.Segments() {
				chunk, _ := log.Export(x.ID, x.Version, 0, chunkBytes)
				_ = s.node(id).log.Import(chunk)
			}
		}
		pass(10 * time.Second)
		s.twice(ids...)
		total := 0
		for _, n := range s.nodes {
			total += len(n.log.Segments())
		}
		if own := len(log.Segments()); total != 2*own || own < len(ids) {
			t.Errorf("%d files for %d segments", total, own)
		}
		s.kill("n1") // what was dropped does not count as trimmed
		s.add("n1")
		pass(4 * time.Second)
		s.twice(ids...)
	})
}

func TestCopies_whole(t *testing.T) {
	simulate(t, 3, func(s *site) {
		s.fill()
		s.kill("n3")
		pass(activePrecision + repairedAfter) // longer than anything that the copies wait for
		s.whole("n1", true)
		s.whole("n1", true, "n3")
		s.whole("n1", false, "n2", "n3")
		s.whole("n1", false, "stranger")
		s.state("n1", Waiting)
		s.restart("n1")
		s.whole("n1", true, "n3")
		if _, sent := s.traffic(time.Minute); sent > 20_000 {
			s.t.Errorf("%d bytes were sent for a member that is only away", sent)
		}
		s.kill("n2")
		s.add("n2")
		pass(time.Minute)
		s.whole("n1", false, "n3")
		s.whole("n2", false, "n3")
		s.restart("n3")
		s.nothingLost()
		s.whole("n1", true, "n3")
	})
}

func TestCopies_twoReplacedAtOnce(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		id := s.node("n1").log.old(1, 3, 10)[0]
		lost := s.node("n1").log.Segments()[0]
		pass(3 * time.Second)
		partner := s.partner(id)
		left := third("n1", partner)
		s.node(left).log.old(2, 1, 10)
		pass(3 * time.Second)
		s.kill("n1")
		s.kill(partner)
		s.restart(left) // as in a recovery
		s.add("n1")
		s.add(partner)
		pass(time.Second)
		s.whole(left, false)
		pass(settleAfter + 3*time.Second)
		for id, n := range s.nodes {
			// The restart has also forgotten the last moments of the two.
			got := n.log.Losses()
			slices.SortFunc(got, func(a, b history.Loss) int { return a.From.Compare(b.From) })
			if len(got) != 2 || got[0].Reason != event.GapLost || !got[0].From.Equal(lost.Accepted) || !got[0].To.Equal(lost.To) || time.Since(got[1].From) > 2*activePrecision {
				t.Errorf("%s has the losses %+v", id, got)
			}
		}
		s.whole(left, true)
	})
}

// INV copies-unrepaired-is-lost: n1 comes back empty, and may have made records just before it was killed.
//
//test:long
func TestCopies_lastMoments(t *testing.T) {
	t.Parallel()
	restartOthers := func(s *site) { s.node("n3").stop(); s.restart("n2"); s.restart("n3") }
	inTurn := func(pause time.Duration) func(*site) {
		return func(s *site) { s.restart("n2"); pass(pause); s.restart("n3") }
	}
	for name, tc := range map[string]struct {
		before, after func(*site) // n1 is killed
		lost          bool
	}{
		"the others remember":        {func(*site) {}, func(*site) {}, false},
		"one remembers":              {func(*site) {}, func(s *site) { s.restart("n2") }, false},
		"they restart":               {func(*site) {}, restartOthers, true},
		"they restart in turn":       {func(*site) {}, inTurn(2 * time.Second), true},
		"one has made up for it":     {func(*site) {}, inTurn(quietReport + repairedAfter + saveEvery), false},
		"they restart twice":         {func(*site) {}, func(s *site) { restartOthers(s); pass(2 * repairedAfter); restartOthers(s) }, true},
		"they have made up for it":   {func(*site) {}, func(s *site) { pass(quietReport + repairedAfter + saveEvery); restartOthers(s) }, false},
		"they had stopped before it": {func(s *site) { s.node("n2").stop(); s.node("n3").stop() }, restartOthers, false},
		"it was back with its log":   {func(s *site) { s.kill("n1"); restartOthers(s); s.restart("n1"); pass(3 * time.Second) }, func(*site) {}, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(s *site) {
				pass(time.Hour)
				tc.before(s)
				killed := time.Now()
				s.kill("n1")
				tc.after(s)
				pass(2 * time.Second)
				s.whole("n2", !tc.lost, "n1")
				s.add("n1")
				pass(settleAfter + 5*time.Second)
				got := s.node("n2").log.Losses()
				covers := func(l history.Loss) bool {
					return l.Reason == event.GapLost && l.From.Before(killed) && killed.Sub(l.From) < 2*activePrecision && !l.To.Before(killed)
				}
				if tc.lost && !slices.ContainsFunc(got, covers) || !tc.lost && len(got) > 0 {
					s.t.Errorf("killed at %v, with the losses %+v", killed, got)
				}
			})
		})
	}
}

func TestCopies_wordOfAWitnessThatIsAway(t *testing.T) {
	simulate(t, 3, func(s *site) {
		s.kill("n1")
		s.restart("n2")
		pass(2 * time.Second)
		s.whole("n2", true, "n1")
		s.kill("n3")
		s.whole("n2", false, "n1", "n3")
		s.add("n1")
		pass(settleAfter + 5*time.Second)
		s.whole("n2", false, "n3")
	})
}

func TestCopies_lossesOutliveTheirNode(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		s.node("n1").log.AddLosses(history.Loss{Account: "acme", Gap: event.Gap{Reason: event.GapDropped, To: time.Now()}})
		for _, id := range []string{"n1", "n2", "n3"} {
			pass(2 * time.Second)
			s.kill(id)
			s.add(id)
		}
		pass(2 * time.Second)
		if got := s.node("n3").log.Losses(); len(got) != 1 || got[0].Account != "acme" {
			t.Errorf("the losses are %+v", got)
		}
	})
}

// A segment that an erasure had yet to clean is sent with the next records, which it does not delay.
func TestCopies_afterErasure(t *testing.T) {
	simulate(t, 2, func(s *site) {
		own, other := s.node("n1").log, s.node("n2").log
		other.with(func() { other.refuse = history.ErrUnerased })
		refused := own.record(time.Now(), 10)
		own.seal(false)
		pass(streamEvery)
		other.with(func() { other.refuse = nil })
		next := own.record(time.Now(), 10)
		pass(streamEvery)
		s.twice(refused, next)
	})
}

func TestCopies_removal(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		refuse := func(err error) {
			for _, id := range []string{"n2", "n3"} {
				l := s.node(id).log
				l.with(func() { l.refuse = err })
			}
		}
		check := func(want model.Code) {
			t.Helper()
			for _, id := range []string{"n1", "n2"} {
				if err := s.node(id).CheckRemoval(t.Context(), "n1"); model.CodeOf(err) != want {
					t.Fatalf("%s says %v, want %q", id, err, want)
				}
			}
		}
		refuse(history.ErrUnerased)
		s.node("n1").log.record(time.Now(), 10)
		pass(time.Second)
		check(model.CodeConflict)
		if got := s.node("n1").gauge("belfry_history_uncopied_bytes"); got != float64(s.node("n1").log.Segments()[0].Size) {
			t.Errorf("%v bytes are said to be uncopied", got)
		}
		refuse(nil)
		check("")

		refuse(history.ErrNoRoom)
		s.node("n1").log.record(time.Now(), 10)
		pass(time.Second)
		s.state("n2", Copying)
		s.kill("n1")
		if err := s.node("n2").CheckRemoval(t.Context(), "n1"); err != nil {
			t.Fatal(err)
		}
		s.remove("n1")
		pass(settleAfter + 3*time.Second)
		if got := s.node("n2").log.Losses(); len(got) == 0 || got[0].Reason != event.GapLost {
			t.Errorf("the losses are %+v", got)
		}
	})
}

func TestCopies_waitsForMigration(t *testing.T) {
	simulate(t, 0, func(s *site) {
		n1 := s.add("n1")
		s.add("n2")
		ids := n1.log.old(2, 1, 10)
		n1.log.with(func() { n1.log.gaps = []event.Gap{{Reason: event.GapMigrating}} })
		pass(3 * time.Second)
		s.twice(ids...)
		s.state("n2", Copying)
		s.whole("n2", false, "n1")
		n1.log.with(func() { n1.log.gaps = nil })
		pass(2 * time.Second)
		s.state("n2", Copied)
		s.whole("n2", true, "n1")
	})
}

func TestCopies_damagedLedger(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		ids := s.fill()
		s.node("n1").stop()
		if err := os.WriteFile(s.node("n1").statePath, []byte("{"), 0o600); err != nil {
			t.Fatal(err)
		}
		s.restart("n1")
		s.nothingLost()
		s.twice(ids...)
	})
}

func TestCopies_formerLogsAreBounded(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		s.kill("n3")
		s.node("n1").log.record(time.Now(), 10)
		for i := range maxFormer + 2 {
			pass(settleAfter + 2*time.Second)
			c := s.node("n1").copiers[0]
			c.mu.Lock()
			if got := len(c.former); got != min(i, maxFormer) {
				t.Errorf("after %d replacements, %d logs wait for n3", i, got)
			}
			c.mu.Unlock()
			s.kill("n2")
			s.add("n2")
		}
	})
}

func TestCopies_lostOpenSegmentHasABeginning(t *testing.T) {
	simulate(t, 3, func(s *site) {
		t := s.t
		began := time.Now()
		id := s.node("n1").log.record(began, 10)
		pass(2 * time.Second)
		partner := s.partner(id)
		s.remove("n1")
		s.remove(partner)
		pass(settleAfter + 3*time.Second)
		got := s.node(third("n1", partner)).log.Losses()
		if len(got) == 0 || slices.ContainsFunc(got, func(l history.Loss) bool { return !l.From.Equal(began) }) {
			t.Errorf("the losses are %+v", got)
		}
	})
}

func TestBounded(t *testing.T) {
	t.Parallel()
	dropped := history.Loss{Account: "acme", Gap: event.Gap{Reason: event.GapDropped, To: time.Unix(0, 0)}}
	cut := func(i int64) history.Loss {
		return history.Loss{Hash: uint64(i), Gap: event.Gap{Reason: event.GapNoRoom, To: time.Unix(i, 0)}}
	}
	losses := []history.Loss{dropped}
	for i := range int64(maxLosses - 1) {
		losses = append(losses, cut(i+1))
	}
	if got := bounded(slices.Clone(losses)); !slices.Equal(got, losses) {
		t.Error("losses within the limit were changed")
	}
	got := bounded(append(losses, cut(maxLosses)))
	if len(got) != maxLosses || got[0] != (history.Loss{Gap: cut(2).Gap}) || got[1] != cut(3) || !slices.Contains(got, dropped) {
		t.Errorf("%d losses, beginning with %+v", len(got), got[:2])
	}
}

// A log that is gone before the time is agreed leaves a gap with the right time.
func TestCopies_lossWaitsForTheTime(t *testing.T) {
	simulate(t, 3, func(s *site) {
		id := s.node("n1").log.record(time.Now(), 10)
		pass(2 * time.Second)
		partner := s.partner(id)
		s.wrongBy.Store(int64(240 * time.Hour))
		s.remove("n1")
		s.remove(partner)
		pass(3 * settleAfter)
		s.wrongBy.Store(0)
		pass(3 * settleAfter)
		losses := s.node(third("n1", partner)).log.Losses()
		if len(losses) == 0 || slices.ContainsFunc(losses, func(l history.Loss) bool { return l.To.After(time.Now()) }) {
			s.t.Errorf("at %v the losses are %v", time.Now(), losses)
		}
	})
}
