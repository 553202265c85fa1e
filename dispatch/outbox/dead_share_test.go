package outbox

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV outbox-dead-letters-bounded: who loses a dead letter when there are too
// many for all accounts, also after a restart and a snapshot in between. They
// die one after another; "b:900" is one of account b with a payload of 900
// bytes, "b" one of 100.
func TestRetain_shares(t *testing.T) {
	t.Parallel()
	const size = 100 + DeadOverhead
	for _, tc := range []struct {
		name  string
		level uint64
		count int   // 0: no bound
		bytes int64 // 0: no bound
		die   string
		want  string // what is left, by its place in die
	}{
		{"at the count", model.FeatureLevel, 4, 0, "quiet hog hog hog", "0 1 2 3"},
		{"one above the count", model.FeatureLevel, 4, 0, "quiet hog hog hog hog", "0 2 3 4"},
		{"one that came late", model.FeatureLevel, 4, 0, "hog hog hog hog quiet quiet", "2 3 4 5"},
		{"nobody comes above another one", model.FeatureLevel, 4, 0, "hog hog hog hog quiet quiet quiet", "2 3 5 6"},
		{"of equals the one with the oldest", model.FeatureLevel, 3, 0, "a b c d", "1 2 3"},
		{"at the bytes", model.FeatureLevel, 0, 4 * size, "quiet hog hog hog", "0 1 2 3"},
		{"one above the bytes", model.FeatureLevel, 0, 4 * size, "quiet hog hog hog hog", "0 2 3 4"},
		{"few large ones", model.FeatureLevel, 0, 8 * size, "quiet quiet quiet hog:1800 hog:1800", "0 1 2 4"},
		{"one that is larger than a share", model.FeatureLevel, 0, 4 * size, "a b c big:1800", "0 1 2"},
		{"one that is larger than a share, while there is room", model.FeatureLevel, 0, 8 * size, "a b c big:1800", "0 1 2 3"},
		{"one that is larger than all may be", model.FeatureLevel, 0, size, "big:1800", ""},
		{"each bound has its own shares", model.FeatureLevel, 4, 10 * size, "many many many big:2900 many", "1 2 3 4"},
		{"each bound has its own shares, by bytes", model.FeatureLevel, 4, 8 * size, "many many many big:2900", "0 1 2"},
		{"below feature level 2 the oldest goes", 0, 4, 0, "quiet hog hog hog hog", "1 2 3 4"},
		{"below feature level 2 the oldest goes, by bytes", 1, 0, 4 * size, "quiet hog hog hog hog", "1 2 3 4"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			keep := Retention{Age: time.Hour, Bytes: max(tc.bytes, 1), Count: max(tc.count, 1)}
			if tc.bytes == 0 {
				keep.Bytes = 1 << 20
			}
			if tc.count == 0 {
				keep.Count = 100
			}
			path := filepath.Join(t.TempDir(), "outbox.db")
			a, b := driveAt(t, tc.level, openTest(t, Options{Path: path})), driveAt(t, tc.level, openTest(t, Options{}))
			stores := []*driver{a, b}
			for _, d := range stores {
				d.apply(&Retain{At: testEpoch, Retention: keep})
			}
			for i, who := range strings.Fields(tc.die) {
				account, payload, _ := strings.Cut(who, ":")
				n, err := strconv.Atoi(payload)
				if err != nil {
					n = 100
				}
				for _, d := range stores {
					d.die(testEpoch.Add(time.Duration(i)*time.Second), account, strconv.Itoa(i), n, 1)
				}
				switch i % 3 {
				case 1:
					if err := a.s.Close(); err != nil {
						t.Fatal(err)
					}
					a.s = openTest(t, Options{Path: path})
				case 2:
					if err := a.s.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, b.s)))); err != nil {
						t.Fatal(err)
					}
				}
			}
			for _, d := range stores {
				left := []string{}
				for _, r := range content(t, d.s) {
					left = append(left, r.ID)
				}
				if diff := cmp.Diff(strings.Fields(tc.want), left, cmp.Transformer("sorted", sortedIDs)); diff != "" {
					t.Errorf("what is left (-want +got):\n%s", diff)
				}
			}
			sameDigest(t, a.s, b.s)
		})
	}
}

func sortedIDs(ids []string) string { return strings.Join(slices.Sorted(slices.Values(ids)), " ") }

// The level may be raised while there are as many dead letters as may be.
func TestRetain_sharesFromTheLevelOn(t *testing.T) {
	t.Parallel()
	d := driveAt(t, 0, openTest(t, Options{Limits: Limits{DeadLetters: 4}}))
	die := func(account string, from, to int) {
		for i := from; i < to; i++ {
			d.die(testEpoch.Add(time.Duration(i)*time.Second), account, fmt.Sprint(account, i), 1, 1)
		}
	}
	check := func(when string, quiet, hog []string) {
		t.Helper()
		if diff := cmp.Diff([][]string{quiet, hog}, [][]string{d.deadIDs("quiet"), d.deadIDs("hog")}); diff != "" {
			t.Errorf("%s (-want +got):\n%s", when, diff)
		}
	}
	die("quiet", 0, 2)
	die("hog", 2, 5)
	check("below level 2", []string{"quiet1"}, []string{"hog4", "hog3", "hog2"})
	d.apply(&Raise{Level: model.LevelTwo})
	check("raised", []string{"quiet1"}, []string{"hog4", "hog3", "hog2"})
	die("hog", 5, 9)
	check("from level 2 on", []string{"quiet1"}, []string{"hog8", "hog7", "hog6"})
}

// BenchmarkRetain_accounts has one account lose a dead letter for each new one,
// beside 10 and beside 100,000 accounts that have some. The ratio should be far
// below that of the accounts.
func BenchmarkRetain_accounts(b *testing.B) {
	few, many := hogged(10), hogged(100_000)
	var took [2]time.Duration
	for n := 0; b.Loop(); n++ {
		for i, st := range []*state{few, many} {
			began := time.Now()
			st.perish("hog", fmt.Sprint("more", n))
			took[i] += time.Since(began)
			if n%1000 == 0 {
				st.capture()
			}
		}
	}
	b.ReportMetric(float64(took[0].Nanoseconds())/float64(b.N), "ns/of-10")
	b.ReportMetric(float64(took[1].Nanoseconds())/float64(b.N), "ns/of-100000")
	b.ReportMetric(float64(took[1])/float64(took[0]), "ratio")
}

// hogged is a state that has as many dead letters as may be: one of each of so
// many accounts, and 100,000 of another one.
func hogged(accounts int) *state {
	const own = 100_000
	st := newState(Limits{EventIDs: 1, DeadLetters: accounts + own})
	st.apply(&Raise{Level: model.FeatureLevel})
	for i := range accounts {
		st.perish(fmt.Sprint("a", i), fmt.Sprint("of", i))
	}
	for i := range own {
		st.perish("hog", fmt.Sprint("d", i))
	}
	st.capture()
	return st
}

// perish makes a dead letter.
func (st *state) perish(account, id string) {
	st.apply(&Accept{At: testEpoch, Events: []AcceptedEvent{{
		Event: event.Event{Account: account, ID: id, Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)}, Targets: []Target{{DeliveryID: id, ProfileID: "p"}},
	}}})
	st.apply(&Settle{At: testEpoch, Settlements: []Settlement{{DeliveryID: id, Status: event.StatusDead, Attempt: 1}}})
	st.applied++
}
