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

	"example.com/belfry/fsm/model"
)

// Who loses a dead letter below level 6 when there are too
// many for all accounts, also after a restart and a snapshot in between. They
// die one after another; "b:900" is one of account b with a payload of 900
// bytes, "b" one of 100.
func TestOldData_retainShares(t *testing.T) {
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
		{"at the count", model.LevelFive, 4, 0, "quiet hog hog hog", "0 1 2 3"},
		{"one above the count", model.LevelFive, 4, 0, "quiet hog hog hog hog", "0 2 3 4"},
		{"one that came late", model.LevelFive, 4, 0, "hog hog hog hog quiet quiet", "2 3 4 5"},
		{"nobody comes above another one", model.LevelFive, 4, 0, "hog hog hog hog quiet quiet quiet", "2 3 5 6"},
		{"of equals the one with the oldest", model.LevelFive, 3, 0, "a b c d", "1 2 3"},
		{"at the bytes", model.LevelFive, 0, 4 * size, "quiet hog hog hog", "0 1 2 3"},
		{"one above the bytes", model.LevelFive, 0, 4 * size, "quiet hog hog hog hog", "0 2 3 4"},
		{"few large ones", model.LevelFive, 0, 8 * size, "quiet quiet quiet hog:1800 hog:1800", "0 1 2 4"},
		{"one that is larger than a share", model.LevelFive, 0, 4 * size, "a b c big:1800", "0 1 2"},
		{"one that is larger than a share, while there is room", model.LevelFive, 0, 8 * size, "a b c big:1800", "0 1 2 3"},
		{"one that is larger than all may be", model.LevelFive, 0, size, "big:1800", ""},
		{"each bound has its own shares", model.LevelFive, 4, 10 * size, "many many many big:2900 many", "1 2 3 4"},
		{"each bound has its own shares, by bytes", model.LevelFive, 4, 8 * size, "many many many big:2900", "0 1 2"},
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
func TestOldData_retainSharesFromTheLevelOn(t *testing.T) {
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
	d.apply(&Raise{Level: model.LevelSix})
	die("hog", 9, 11)
	check("from level 6 on", []string{"quiet1"}, []string{"hog10", "hog9", "hog8", "hog7", "hog6"})
}
