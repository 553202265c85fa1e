package outbox

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/dispatch/event"
)

// BenchmarkSet_Covered looks through a backlog of 1 KiB events on disk, with the pauses.
func BenchmarkSet_Covered(b *testing.B) {
	const commands, each = 100, 1000
	s, err := Open(Options{Path: b.TempDir() + "/outbox.db", NoSync: true})
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	payload := []byte(`{"results":[` + strings.Repeat(`{"to":"385917654321","sentAt":"2026-01-31T12:00:00.123+0000","status":"DELIVERED"},`, 12) + `{}]}`)
	for i := range commands {
		c := &Accept{At: testEpoch}
		for j := range each {
			id := strconv.Itoa(i*each + j)
			c.Events = append(c.Events, AcceptedEvent{Event: event.Event{Account: "acme", ID: id, Payload: payload}, Targets: []Target{{DeliveryID: id, ProfileID: "p"}}})
		}
		s.Apply(&raft.Log{Index: uint64(i + 1), Data: Encode(c)})
	}
	x, err := event.NewErasure("acme", testEpoch.Add(time.Hour), "", erasedNumber)
	if err = errors.Join(err, s.Flush()); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if err := Single(s, nil).Covered(b.Context(), 0, []*event.Erasure{x}, nil); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N*commands*each)/b.Elapsed().Seconds(), "events/s")
}
