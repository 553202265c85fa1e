package archive

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

func TestArchive_when(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		n := w.add("n1", 0).start()
		w.pass(time.Second)
		n.deliver("a")
		n.record("pending", 1, event.StatusRetrying)
		n.unmatched.Keep(sample("u"))
		w.must(n.unmatched.Flush())
		w.pass(lookInterval)
		w.expect("a", "u")

		n.deliver("b")
		w.pass(20 * time.Second)
		n.deliver("c")
		w.expect("a", "u")
		w.pass(40 * time.Second)
		w.expect("a", "b", "c", "u")
		if files, lines := len(w.files()), n.metric("records_total"); files != 3 || lines != 4 {
			t.Errorf("%d files, %v lines counted", files, lines)
		}

		n.attempts.Record(sample("d"), n.entry("d", 1, event.StatusDead)) // still in the buffer
		n.stop()
		w.expect("a", "b", "c", "d", "u")
		n.start()
		w.pass(time.Hour)
		w.expect("a", "b", "c", "d", "u")
	})
}

func TestArchive_days(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		n := w.add("n1", 0)
		w.pass(24*time.Hour - time.Millisecond)
		n.deliver("a")
		w.pass(time.Millisecond)
		n.deliver("b")
		n.start()
		files := w.files()
		names := slices.Sorted(maps.Keys(files))
		if len(names) != 2 || !strings.HasPrefix(names[0], "deliveries/date=2000-01-01/235959-n1-") || !strings.HasPrefix(names[1], "deliveries/date=2000-01-02/000000-n1-") {
			t.Fatalf("got %v", names)
		}
		w.expect("a", "b")
	})
}

// INV archive-mark-after-file.
func TestArchive_sinkFails(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(context.Context) error{
		"down": down, "hanging": hanging, "forbidden": func(context.Context) error { return os.ErrPermission },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				n := w.add("n1", 0)
				n.deliver("a")
				w.bucket.set(fault)
				n.start()
				w.pass(5 * time.Minute)
				if lag, failures := n.metric("lag_seconds"), n.metric("failures_total"); lag != 300 || failures < 3 || failures > 21 {
					t.Errorf("lag %v, %v failures", lag, failures)
				}
				if err := n.archive.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "cannot write, and records have been waiting for 5m0s") {
					t.Errorf("health: %v", err)
				}
				begin := time.Now()
				n.stop()
				if time.Since(begin) > finishTimeout {
					t.Errorf("the stop took %s", time.Since(begin))
				}
				if warnings := strings.Count(n.log.String(), "will retry"); warnings != 1 {
					t.Errorf("%d warnings:\n%s", warnings, &n.log)
				}

				n.start().deliver("b")
				if lag := n.metric("lag_seconds"); lag < 300 {
					t.Errorf("a restart has reset the lag to %v", lag)
				}
				w.bucket.set(nil)
				w.pass(putTimeout + retryInterval + lookInterval)
				w.expect("a", "b")
				if err, lag := n.archive.Check(t.Context()), n.metric("lag_seconds"); err != nil || lag != 0 {
					t.Errorf("health: %v, lag %v", err, lag)
				}
			})
		})
	}
}

// A file that has arrived unnoticed is written again, under another name if it cannot be replaced.
func TestArchive_sinkKeepsFiles(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		keeps bool
		then  func(*node)
		want  []string
	}{
		"replaced":      {false, func(*node) {}, []string{"a", "b"}},
		"kept":          {true, func(*node) {}, []string{"a", "a", "b"}},
		"kept, a stop":  {true, func(n *node) { n.stop(); n.start() }, []string{"a", "a", "b"}},
		"kept, a crash": {true, func(n *node) { n.kill(); n.start() }, []string{"a", "a", "b"}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.bucket.keeps, w.bucket.lost = tt.keeps, 1
				n := w.add("n1", 0)
				n.deliver("a")
				n.start()
				w.expect("a")
				tt.then(n)
				w.pass(retryInterval + lookInterval)
				if err, lag := n.archive.Check(w.t.Context()), n.metric("lag_seconds"); err != nil || lag != 0 {
					w.t.Errorf("health: %v, lag %v", err, lag)
				}
				n.deliver("b")
				w.pass(writeInterval + lookInterval)
				w.expect(tt.want...)
			})
		})
	}
}

func TestArchive_crash(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		n := w.add("n1", 0)
		n.deliver("a")
		n.start().deliver("b")
		n.kill()
		w.expect("a")
		n.start()
		w.expect("a", "b")

		// The marks are damaged: lines are repeated under their keys.
		n.kill()
		w.must(os.WriteFile(filepath.Join(n.dir, "archive.json"), []byte(`{"deliv`), 0o600))
		n.start()
		w.expect("a", "a", "b", "b")
		keys := map[string]string{}
		for _, r := range w.rows() {
			keys[r.RecordID] += r.EventID
		}
		if got := slices.Sorted(maps.Values(keys)); !slices.Equal(got, []string{"aa", "bb"}) {
			t.Errorf("by key: %v", keys)
		}
	})
}

// trio has n3 archive "a" and leave "b", with copies on both others.
func trio(w *world) (n1, n2, n3 *node) {
	n1, n2, n3 = w.add("n1", 0).start(), w.add("n2", 0).start(), w.add("n3", 0).start()
	w.pass(time.Second)
	n3.deliver("a")
	n3.copyTo(n1, n2)
	w.pass(2 * lookInterval)
	n3.deliver("b")
	n3.copyTo(n1, n2)
	w.pass(2 * lookInterval)
	w.expect("a")
	return n1, n2, n3
}

// INV archive-somebody-takes-over, and as a rule only one does.
func TestArchive_takeOver(t *testing.T) {
	t.Parallel()
	for name, story := range map[string]func(w *world, n1, n2, n3 *node){
		"nothing happens": func(*world, *node, *node, *node) {},
		"stopped and removed": func(w *world, _, _, n3 *node) {
			n3.deliver("a2")
			n3.copyTo(w.members["n1"])
			n3.stop()
			w.remove(n3)
		},
		"killed and removed": func(w *world, _, _, n3 *node) {
			n3.kill()
			w.remove(n3)
			w.pass(lookInterval)
			w.expect("a", "b")
		},
		"replaced under its id": func(w *world, _, _, n3 *node) {
			n3.kill()
			w.add("n3", 0).start()
			w.pass(lookInterval)
			w.expect("a", "b")
		},
		"restarted": func(w *world, _, _, n3 *node) {
			n3.kill()
			w.pass(takeOver - lookInterval)
			w.expect("a")
			n3.start()
		},
		"away for long": func(w *world, _, _, n3 *node) {
			n3.kill()
			w.pass(takeOver + lookInterval)
			w.expect("a", "b")
			n3.start()
		},
		"all replaced in turn": func(w *world, n1, n2, n3 *node) {
			from := n1
			for i, old := range []*node{n3, n1, n2} {
				old.kill()
				w.remove(old)
				next := w.add(fmt.Sprint("m", i), 0).start()
				from.copyTo(next)
				from = next
				w.pass(3 * lookInterval)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				n1, n2, n3 := trio(w)
				story(w, n1, n2, n3)
				w.pass(2 * takeOver)
				if name == "stopped and removed" {
					w.expect("a", "a2", "b")
				} else {
					w.expect("a", "b")
				}
			})
		})
	}
}

// When a whole cluster stops, the others may be gone before this node writes its last file.
func TestArchive_takenOverStays(t *testing.T) {
	inWorld(t, func(w *world) {
		n1, n2, n3 := trio(w)
		n1.deliver("c") // after this file, the next one is not due for a while
		w.pass(lookInterval)
		n3.kill()
		w.add("n3", 0).start()
		w.pass(lookInterval)
		n2.stop()
		w.pass(lookInterval)
		w.expect("a", "c")
		n1.stop()
		w.expect("a", "b", "c")
	})
}

func TestArchive_attempts(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		n1, n2 := w.add("n1", 0), w.add("n2", 0).start()
		step := func(n *node, id string, number int, status event.Status) {
			n.record(id, number, status)
			w.pass(time.Millisecond)
		}
		for i := range maxAsked + 1 { // the destination has moved
			step(n2, fmt.Sprint("moved", i), 1, event.StatusRetrying)
			step(n1, fmt.Sprint("moved", i), 2, event.StatusDelivered)
		}
		step(n1, "replayed", 1, event.StatusRetrying)
		step(n1, "replayed", 2, event.StatusDead)
		step(n1, "replayed", 3, event.StatusDelivered)
		step(n2, "dropped", 1, event.StatusRetrying)
		step(n1, "dropped", 2, event.StatusRetrying)
		step(n1, "dropped", 0, event.StatusDropped)
		for i := 1; i <= maxAttempts; i++ {
			step(n1, "long", i, event.StatusRetrying)
		}
		step(n1, "long", maxAttempts+1, event.StatusDead)
		n1.start()
		got := map[string]int{}
		for _, r := range w.rows() {
			got[fmt.Sprint(strings.TrimRight(r.EventID, "0123456789"), " ", r.Status, " from ", r.Attempts[0].Attempt, ": ", len(r.Attempts))]++
		}
		want := map[string]int{
			"moved DELIVERED from 1: 2": maxAsked + 1, "replayed DEAD from 1: 2": 1, "replayed DELIVERED from 1: 3": 1, "dropped DROPPED from 1: 2": 1, "long DEAD from 2: 100": 1,
		}
		if !maps.Equal(got, want) {
			t.Errorf("got %v", got)
		}

		n2.kill() // which holds nothing up
		step(n1, "alone", 2, event.StatusDelivered)
		w.pass(time.Minute)
		if rows := w.rows(); rows[len(rows)-1].EventID != "alone" {
			t.Errorf("the last line is %v", rows[len(rows)-1])
		}
	})
}

// fill records deliveries whose payloads do not compress well.
func fill(n *node, count, size int) {
	for range count {
		e := sample(rand.Text())
		var text strings.Builder
		for text.Len() < size {
			text.WriteString(rand.Text())
		}
		e.Payload = []byte(`"` + text.String() + `"`)
		n.attempts.Record(e, n.entry(e.ID, 1, event.StatusDelivered))
		n.w.must(n.attempts.Flush())
	}
}

// INV archive-loss-reported.
//
//test:long
func TestArchive_losses(t *testing.T) {
	t.Parallel()
	const each, rounds = 20, 20
	for name, tt := range map[string]struct {
		fault func(context.Context) error
		pause time.Duration
	}{"sink works": {nil, lookInterval}, "sink is down": {down, lookInterval}, "sink hangs": {hanging, lookInterval}, "between two looks": {nil, time.Millisecond}} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				n := w.add("n1", 1<<20).start()
				w.bucket.set(tt.fault)
				w.pass(time.Second)
				for range rounds {
					fill(n, each, 10<<10)
					w.pass(tt.pause)
				}
				w.bucket.set(nil)
				w.pass(3 * time.Minute)
				lost, counted, health := each*rounds-len(w.rows()), int(n.metric("missed_records_total")), n.archive.Check(t.Context())
				n.stop()
				logged := strings.Contains(n.log.String(), "removed from the history before they were archived")
				if want := name != "sink works"; (lost > 0) != want || (counted > 0) != want || logged != want || (health != nil) != want {
					t.Errorf("%d lost, %d counted, health %v, log:\n%s", lost, counted, health, &n.log)
				}
				if tt.fault != nil && counted != lost {
					t.Errorf("%d lost, %d counted", lost, counted)
				}
			})
		})
	}
}

func TestArchive_lossWhileStopped(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		n := w.add("n1", 0)
		n.deliver("a", "b")
		w.bucket.set(down)
		n.start().stop()
		w.pass(time.Second)
		w.must(n.attempts.Limit(0))
		w.pass(time.Second)
		if missed := n.start().metric("missed_records_total"); missed != 2 {
			t.Errorf("%v counted", missed)
		}
	})
}

func TestArchive_fileSizes(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		const size = 512 << 10
		n := w.add("n1", 0)
		n.payloads = true
		for i := range maxFile/size + 2 {
			e := sample(fmt.Sprint(i))
			e.Payload = []byte(`"` + strings.Repeat("a", size) + `"`)
			n.attempts.Record(e, n.entry(e.ID, 1, event.StatusDelivered))
			w.must(n.attempts.Flush())
			w.pass(time.Second)
		}
		w.bucket.set(down)
		n.start()
		w.bucket.set(nil)
		w.pass(time.Minute)
		var lines []int
		files := w.files()
		for _, name := range slices.Sorted(maps.Keys(files)) {
			lines = append(lines, len(files[name]))
		}
		if want := []int{1, maxFile / size, 1}; !slices.Equal(lines, want) { // the first is the probe
			t.Errorf("the files have %v lines, want %v", lines, want)
		}
	})
}

func TestArchive_erased(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		n := w.add("n1", 0)
		n.payloads, n.notReady = true, errors.New("catching up")
		n.deliver("erased", "whole")
		n.start()
		w.pass(late)
		w.expect()
		if n.archive.Check(t.Context()) == nil {
			t.Error("health does not tell of the wait")
		}
		x, err := event.NewErasure("acme", time.Now(), "erased", "")
		w.must(err)
		n.attempts.Hide(time.Now(), []*event.Erasure{x})
		n.locked(func() { n.notReady = nil })
		w.pass(lookInterval)
		w.expect("erased", "whole")
		for _, lines := range w.files() {
			for _, line := range lines {
				if erased := strings.Contains(line, `"eventId":"erased"`); erased == strings.Contains(line, "41793026727") || erased != strings.Contains(line, `"erased":true`) {
					t.Errorf("got %s", line)
				}
			}
		}
	})
}

// INV archive-no-contents. The lines are a promise to readers: fields are only ever added.
func TestLineOf(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 3, 14, 10, 15, 2, 0, time.FixedZone("", 3600))
	secret := []event.HeaderField{{Name: "Webhook-Signature", Value: "secret"}}
	attempt := event.Attempt{
		Attempt: 1, At: at, DurationMs: 25, StatusCode: 410, Outcome: "gone", ErrorClass: "status", Error: "410", Response: "no 417", RequestHeaders: secret, ResponseHeaders: secret, NodeID: "n1", WebhookID: "w",
	}
	r := history.Stored{
		Made: at.Add(time.Second),
		Event: event.Event{
			Account: "acme@7", ID: "e", Channel: "SMS", Name: "DELIVERY", User: "ann", Webhook: &event.Webhook{URL: "https://example.com/secret"}, Payload: []byte("{\n\"to\":\"417\\ud800\"}"),
		},
		Entry: history.Entry{DeliveryID: "d", ProfileID: "p", URL: "https://example.com/secret?secret", Status: event.StatusDead, AcceptedAt: at, Attempt: &attempt},
	}
	const (
		head     = `","account":"acme","accountGeneration":7,"eventId":"e","channel":"SMS","event":"DELIVERY","occurredAt":null,"acceptedAt":"2026-03-14T09:15:02.000Z","erased":false`
		contents = `,"applicationId":null,"entityId":null,"callsConfigurationId":null,"resource":null,"user":"ann","orderingKey":null,"payload":"{\n\"to\":\"417\\ud800\"}"`
		delivery = `,"deliveryId":"d","profileId":"p","subscriptionIds":[],"host":"example.com","status":"DEAD","reason":null,"finishedAt":"2026-03-14T09:15:02.025Z","attemptCount":1,` +
			`"attempts":[{"attempt":1,"at":"2026-03-14T09:15:02.000Z","durationMs":25,"statusCode":410,"outcome":"gone","errorClass":"status","nodeId":"n1","webhookId":"w"`
	)
	for _, tt := range []struct {
		kind     string
		payloads bool
		want     string
	}{
		{kindDeliveries, false, "8ed804425a1d9af85aa409fb" + head + delivery + `}]}`},
		{kindDeliveries, true, "8ed804425a1d9af85aa409fb" + head + contents + delivery + `,"error":"410","response":"no 417"}]}`},
		{kindUnmatched, false, "b94759e14e7de79120d89abf" + head + `}`},
		{kindUnmatched, true, "b94759e14e7de79120d89abf" + head + contents + `}`},
	} {
		_, line := lineOf(tt.kind, &r, []event.Attempt{attempt}, tt.payloads)
		if got, err := event.Marshal(line); err != nil || string(got) != `{"recordId":"`+tt.want {
			t.Errorf("%s, payloads %t: %v\n%s\nwant\n%s", tt.kind, tt.payloads, err, got, tt.want)
		}
	}
}

// A damaged segment is archived whole once its copy has mended it, and else without what is lost.
func TestArchive_damage(t *testing.T) {
	t.Parallel()
	for name, mended := range map[string]bool{"mended": true, "no copy": false} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				n, holder := w.add("n1", 0), w.add("n2", 0)
				w.remove(holder)
				n.deliver("a")
				at := n.attempts.Segments()[0].Size
				n.deliver("b", "c")
				n.attempts.Accounts() // which seals the segment
				n.copyTo(holder)
				files, err := filepath.Glob(filepath.Join(n.dir, "attempts.db"+history.FolderSuffix, fmt.Sprintf("%016x*", n.attempts.Segments()[0].ID)))
				w.must(err)
				file, err := os.OpenFile(files[0], os.O_WRONLY, 0)
				w.must(err)
				_, err = file.WriteAt([]byte("damage"), at+60)
				w.must(errors.Join(err, file.Close()))
				ctx, cancel := context.WithCancel(t.Context())
				var wg sync.WaitGroup
				defer wg.Wait()
				defer cancel()
				n.start()
				wg.Go(func() { _ = n.attempts.Run(ctx) })
				w.pass(time.Minute)
				w.expect()
				want := []string{"a", "c"}
				if mended {
					holder.copyTo(n)
					want = []string{"a", "b", "c"}
				}
				w.pass(takeOver)
				w.expect(want...)
				if missed := n.metric("missed_records_total"); !mended && missed != 1 {
					t.Errorf("%v counted", missed)
				}
			})
		})
	}
}

// listed is a log of which only the list of segments is used.
type listed struct {
	Log
	segments []history.Segment
}

func (l *listed) Segments() []history.Segment { return l.segments }

func (*listed) Gaps(string) []event.Gap { return nil }

func TestProgress_merges(t *testing.T) {
	t.Parallel()
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	part := func(id uint64, from, to, records int64) history.Segment {
		return history.Segment{ID: id, Own: true, Sealed: true, From: at(from), To: at(to), Records: records}
	}
	for name, tt := range map[string]struct {
		second, want mark
		merged       history.Segment
		lost         bool
	}{
		"all archived":    {second: mark{at(40), 5}, merged: part(3, 10, 40, 10), want: mark{at(40), 10}},
		"one is pending":  {second: mark{at(35), 2}, merged: part(3, 10, 40, 10), want: mark{at(35), 7}},
		"another segment": {second: mark{at(35), 2}, merged: part(3, 9, 40, 10), lost: true},
		"a part is new":   {second: mark{at(40), 5}, merged: part(3, 10, 40, 11)},
	} {
		log := &listed{segments: []history.Segment{part(1, 10, 20, 5), part(2, 30, 40, 5)}}
		l := openProgress(&Options{Path: filepath.Join(t.TempDir(), "archive.json"), Logger: hclog.NewNullLogger()}, map[string]Log{kindDeliveries: log})
		l.observe()
		l.advance("deliveries/0000000000000001", mark{at(20), 5})
		l.advance("deliveries/0000000000000002", tt.second)
		log.segments = []history.Segment{tt.merged}
		l.observe()
		if got := l.segments["deliveries/0000000000000003"].mark; got != tt.want || l.missedAt.IsZero() == tt.lost {
			t.Errorf("%s: got %v, a loss at %v", name, got, l.missedAt)
		}
	}
}

// A sink that hangs leaves the rest of a short drain timeout to the other parts.
func TestArchive_stopWithin(t *testing.T) {
	t.Parallel()
	for within, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Minute: finishTimeout} {
		t.Run(within.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.add("n1", 0)
				n.deliver("a")
				w.bucket.set(hanging)
				n.start().archive.o.StopWithin = within
				begin := time.Now()
				n.stop()
				if time.Since(begin) != want {
					w.t.Errorf("within %s: the stop took %s", within, time.Since(begin))
				}
			})
		})
	}
}

// The lag goes by the cluster's time, like the records.
func TestProgress_clusterTime(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	log := &listed{segments: []history.Segment{{ID: 1, From: now, To: now, Own: true, Records: 1}}}
	l := openProgress(&Options{Path: filepath.Join(t.TempDir(), "archive.json"), Now: func() time.Time { return now }, Logger: hclog.NewNullLogger()}, map[string]Log{kindDeliveries: log})
	l.observe()
	now = now.Add(time.Minute)
	if lag, _ := l.state(); lag != time.Minute {
		t.Errorf("the lag is %s", lag)
	}
}

// Discarded events are a gap of their account, and no loss to the archive of a node that keeps none.
func TestArchive_discardedUnmatched(t *testing.T) {
	inWorld(t, func(w *world) {
		n, e := w.add("n1", 0), sample("u")
		n.discards = true
		n.start()
		w.pass(lookInterval + time.Millisecond)
		e.ReceivedAt = time.Now()
		n.unmatched.Discard(e)
		w.pass(time.Minute)
		if gaps := n.unmatched.Gaps(e.Account); len(gaps) != 1 || !gaps[0].Horizon() || !gaps[0].To.Equal(e.ReceivedAt) || len(n.unmatched.Gaps("other")) != 0 {
			w.t.Errorf("gaps: %v, and of another account %v", gaps, n.unmatched.Gaps("other"))
		}
		if missed := n.metric("missed_records_total"); missed != 0 {
			w.t.Errorf("%v counted", missed)
		}
	})
}
