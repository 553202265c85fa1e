package outbox

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// A replica keeps the proposer's payload only if that is exactly what the log has.
func TestFollowing_Share(t *testing.T) {
	t.Parallel()
	const text = `{"a":1}`
	for _, name := range []string{"shared", "spare capacity", "changed", "taken back"} {
		d, e := drive(t, openTest(t, Options{})), given("e")
		e.Payload = append(make([]byte, 0, 64), text...)
		if name != "spare capacity" {
			e.Payload = slices.Clip(e.Payload)
		}
		c := &Accept{At: testEpoch, Events: []AcceptedEvent{{Event: e, Targets: []Target{{DeliveryID: "d", ProfileID: "p"}}}}}
		f := Single(d.s, nil).Follow(func(Transitions) {})
		f.Share(c)
		cmd := f.Encode(c)
		switch name {
		case "changed":
			e.Payload[2] = 'b'
		case "taken back":
			f.Share(nil)
		}
		d.s.Apply(&raft.Log{Index: d.s.AppliedIndex() + 1, Data: cmd})
		clear(cmd)
		got, _, err := d.s.Delivery("d")
		if err != nil || string(got.Event.Payload) != text || (&got.Event.Payload[0] == &e.Payload[0]) != (name == "shared") {
			t.Errorf("%s: %s, %v", name, got.Event.Payload, err)
		}
	}
}

// INV outbox-transitions-told-once.
func TestFollow(t *testing.T) {
	t.Parallel()
	for proposals, want := range map[int]int{maxFollowed: 1, maxFollowed + 1: 0} {
		d := keeping(t, Options{})
		d.accept(testEpoch, given("e"), 0, time.Hour, "d")
		ends := 0
		f := Single(d.s, nil).Follow(func(t Transitions) { ends += len(t.Ends) })
		at := func(i int) Command { return &Erase{At: testEpoch.Add(time.Duration(i)), IDs: []string{"d"}} }
		for i := range proposals {
			f.Encode(at(i))
		}
		d.apply(at(0))
		d.apply(at(1))
		if err := d.s.Flush(); err != nil || ends != want {
			t.Errorf("of %d proposals, %d ends are booked before a flush: %v", proposals, ends, err)
		}
		f.Stop()
		if ends != want || len(d.s.followed.list) > 0 {
			t.Errorf("of %d proposals, %d ends are booked in the end", proposals, ends)
		}
	}
}
