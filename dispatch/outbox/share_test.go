package outbox

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

// A replica keeps the proposer's payload only if that is exactly what the log has.
func TestFollowing_Share(t *testing.T) {
	t.Parallel()
	const text = `{"a":1}`
	for _, name := range []string{"shared", "spare capacity", "changed", "taken back"} {
		d, e := drive(t, openTest(t, Options{})), given("e")
		if e.Payload = append(make([]byte, 0, 64), text...); name != "spare capacity" {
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
