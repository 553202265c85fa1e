package publish

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
)

// BENCH: go test -run '^$' -bench Publish -benchtime 2s ./dispatch/publish
// delay is what the event group takes; clients publish one event at a time.
func BenchmarkPublish(b *testing.B) {
	for _, delay := range []time.Duration{0, time.Millisecond, 10 * time.Millisecond} {
		for _, clients := range []int{1, 64, 512} {
			b.Run(fmt.Sprintf("delay=%v/clients=%d", delay, clients), func(b *testing.B) {
				d := newDesk(b)
				d.proposeThrough(d.group)
				if delay > 0 {
					d.proposeThrough(dispatchtest.Slow{Proposer: d.group, Delay: delay})
				}
				d.subscribe("s1", "p1")
				d.start()
				defer d.stop()
				payload := string(make([]byte, 1024))
				b.ReportAllocs()
				b.SetParallelism((clients + 1) / 2)
				b.RunParallel(func(pb *testing.PB) {
					for pb.Next() {
						if _, err := d.p.Publish(b.Context(), []*event.Event{sms("DELIVERY", "", payload)}); err != nil {
							b.Error(err)
						}
					}
				})
				b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "events/s")
			})
		}
	}
}

// BENCH: go test -run '^$' -bench Unmatched -benchtime 2s ./dispatch/publish
// ratio is the CPU time of an unmatched event divided by that of a delivered one, each from its post to the history's
// file. The delivered one is settled without a request, so a node's ratio is lower.
func BenchmarkUnmatched(b *testing.B) {
	const batch = 100
	unmatched, err := history.OpenUnmatched(history.Options{Path: filepath.Join(b.TempDir(), "unmatched")})
	attempts, errAttempts := history.Open(history.Options{Path: filepath.Join(b.TempDir(), "attempts")})
	check := func(errs ...error) {
		if err := errors.Join(errs...); err != nil {
			b.Fatal(err)
		}
	}
	check(err, errAttempts)
	defer func() { check(unmatched.Close(), attempts.Close()) }()
	d := newDesk(b)
	d.opts.Unmatched, d.opts.Admission.AccountRate = unmatched.Keep, 1<<30
	d.proposeThrough(d.group)
	d.subscribe("s1", "p1")
	d.start()
	defer d.stop()
	propose := func(c outbox.Command) {
		_, _, err := d.group.Propose(b.Context(), outbox.Encode(c))
		check(err)
	}
	part := partition.Of("acme", outbox.Target{ProfileID: "p1"}.Destination())
	propose(&outbox.Claim{Partition: part, Owner: "n1", Epoch: 1})
	payload, next := `{"text":"`+strings.Repeat("x", 1000)+`"}`, 0
	post := func(name string) []*event.Event {
		es := make([]*event.Event, batch)
		for i := range es {
			next++
			es[i] = sms(name, strconv.Itoa(next), payload)
		}
		_, err := d.publish(es...)
		check(err)
		return es
	}
	deliver := func() {
		settle := &outbox.Settle{At: time.Now()}
		for _, e := range post("DELIVERY") {
			ds, err := d.store.Event(e.Account, e.ID)
			check(err)
			o := &ds[0]
			settle.Settlements = append(settle.Settlements, outbox.Settlement{DeliveryID: o.ID, Partition: part, Epoch: 1, Status: event.StatusDelivered, Attempt: 1})
			attempts.Record(&o.Event, history.Entry{DeliveryID: o.ID, Status: event.StatusDelivered, AcceptedAt: o.AcceptedAt, Attempt: &event.Attempt{Attempt: 1, WebhookID: o.ID}})
		}
		propose(settle)
	}
	cpu := func(log *history.Log, request func()) time.Duration {
		var before, after syscall.Rusage
		check(syscall.Getrusage(syscall.RUSAGE_SELF, &before))
		for range 20 {
			request()
		}
		check(log.Flush(), d.store.Flush(), syscall.Getrusage(syscall.RUSAGE_SELF, &after))
		return time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
	}
	var without, with time.Duration
	for b.Loop() {
		without += cpu(unmatched.Log, func() { post("CLICK") })
		with += cpu(attempts, deliver)
	}
	if n := d.store.Pending(); n > 0 {
		b.Fatalf("%d deliveries are pending", n)
	}
	b.ReportMetric(float64(without)/float64(with), "ratio")
	b.ReportMetric(float64(without)/float64(next/2), "cpu-ns/unmatched")
}
