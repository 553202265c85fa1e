package outbox

import (
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/model"
)

func TestTarget_Destination(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"https://example.org":                  "https://example.org",
		"HTTPS://Example.ORG:443/Report?id=1":  "https://example.org",
		"https://example.org?next=http://x/@y": "https://example.org",
		"https://ann:secret@example.org#top":   "https://example.org",
		"https://example.org:80/":              "https://example.org:80",
		"http://example.org:80/":               "http://example.org",
		"http://example.org:8080/":             "http://example.org:8080",
		"http://[2001:DB8::80]/a":              "http://[2001:db8::80]",
	} {
		if to := (Target{URL: address}).Destination(); OriginOf(to) != want || ProfileOf(to) != "" || to != (Target{URL: want}).Destination() {
			t.Errorf("%s: got %q, want the origin %s", address, to, want)
		}
	}
	if to := (Target{ProfileID: "p"}).Destination(); OriginOf(to) != "" || ProfileOf(to) != "p" {
		t.Errorf("a profile: got %q", to)
	}
}

// INV outbox-lane-by-origin: release 0.5 had a lane and a partition for each URL.
func TestOldData_ownURLsAreGathered(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "outbox.db")
	d := driveAt(t, model.LevelFive, openTest(t, Options{Path: path, TableIDs: 1}))
	origin := Target{URL: "https://example.org"}.Destination()
	home := LaneKey{Partition: partition.Of("acme", origin), Account: "acme", Destination: origin}
	old := (home.Partition + 1) % model.Partitions
	var urls []string
	for i := range 8 {
		urls = append(urls, fmt.Sprint("https://example.org/report?id=", i))
		to := Target{DeliveryID: fmt.Sprint("d", i), Partition: old, URL: urls[i]}
		d.apply(&Accept{At: testEpoch, Events: []AcceptedEvent{{Event: given(to.DeliveryID), ForgetAt: testEpoch.Add(time.Hour), Targets: []Target{to}}}})
	}
	d.settle(testEpoch, Settlement{DeliveryID: "d0", Partition: old, Status: event.StatusDead, Attempt: 1})
	for _, id := range []string{"d1", "d2", "d3"} {
		d.settle(testEpoch, Settlement{DeliveryID: id, Partition: old, Status: event.StatusDelivered, Attempt: 1})
	}
	d.s.spill()
	if n := countLanes(d.s); n != 4 {
		t.Fatalf("at level 5: got %d lanes, want 4", n)
	}
	d.s.Watch(home.Partition)

	d.apply(&Raise{Level: model.LevelSix})
	if got := d.s.Fresh(); !slices.Equal(got, []LaneKey{home}) {
		t.Errorf("announced: got %v, want %v", got, home)
	}
	if v := d.settle(testEpoch, Settlement{DeliveryID: "d4", Partition: old, Status: event.StatusDelivered, Attempt: 1}); v != Superseded {
		t.Errorf("an attempt that was in flight: got verdict %d, want Superseded", v)
	}
	check := func(when string) {
		b, err := d.s.Take(home, testEpoch, TakeOptions{Limit: 10, MaxBytes: 1000})
		var got []string
		for i := range b.Deliveries {
			got = append(got, b.Deliveries[i].Target.URL)
		}
		if err != nil || !slices.Equal(got, urls[4:]) || countLanes(d.s) != 1 {
			t.Errorf("%s: got %v, %v in %d lanes; want %v in one", when, got, err, countLanes(d.s), urls[4:])
		}
		if dead := Single(d.s, nil).DeadByDestination("acme"); len(dead) != 1 || dead[origin].Count != 1 {
			t.Errorf("%s: dead letters by destination: %v", when, dead)
		}
		if _, _, known := d.s.Remembered("acme", "d0"); !known {
			t.Errorf("%s: an id in a file is forgotten", when)
		}
	}
	check("raised")
	d = reopened(t, d, path)
	check("reopened")
}

// originsIn has, for each partition of the model, an origin whose lanes are there at every feature level.
var originsIn = sync.OnceValue(func() (origins [3]string) {
	for n := 0; slices.Contains(origins[:], ""); n++ {
		t := Target{URL: fmt.Sprintf("https://host%d.example.org", n)}
		if p := partition.Of("a0", t.Destination()); p < len(origins) && p == partition.Of("a1", t.Destination()) {
			origins[p] = t.URL
		}
	}
	return origins
})

// elsewhere is the verdict on a delivery of another partition.
func (m *reference) elsewhere(d *Delivery) Verdict {
	if m.level >= model.LevelSix && d.Target.URL != "" {
		return Superseded
	}
	return Fenced
}
