package outbox

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func sampleCommands() map[string]Command {
	no := false
	return map[string]Command{
		"accept": &Accept{
			At: testEpoch, ConfigIndex: 7, NodeID: "n1",
			Events: []AcceptedEvent{{
				Event: event.Event{
					Account: "acme", ID: "e1", GivenID: true, Channel: "SMS", Name: "DELIVERY", Format: "JSON",
					ApplicationID: "shop", EntityID: "eu", CallsConfigurationID: "c", Resource: "r", User: "u",
					OccurredAt: testEpoch.Add(-time.Hour), ReceivedAt: testEpoch.Add(5), OrderingKey: "k",
					Webhook: &event.Webhook{URL: "https://example.org/", ContentType: "application/json", Notify: &no},
					Payload: []byte(`{"a":1}`),
				},
				Request: 3, Digest: [32]byte{1, 31: 2}, ForgetAt: testEpoch.Add(24 * time.Hour),
				Targets: []Target{
					{DeliveryID: "d1", Partition: 63, ProfileID: "p", SubscriptionIDs: []string{"s1", "s2"}},
					{DeliveryID: "d2", URL: "https://example.org/", ContentType: "application/xml"},
				},
			}, {Event: event.Event{Account: "acme", ID: "e2"}}},
		},
		"overflow": &Accept{
			At: testEpoch, ConfigIndex: 7, NodeID: "n1", OverflowError: "too much waits",
			Events: []AcceptedEvent{
				{Event: event.Event{Account: "acme", ID: "e1"}, Targets: []Target{{DeliveryID: "d1", ProfileID: "p"}}},
				{Event: event.Event{Account: "acme", ID: "e2"}, Targets: []Target{{DeliveryID: "d2", ProfileID: "p"}, {DeliveryID: "d3", ProfileID: "q"}}, Overflow: []int{1}},
			},
		},
		"kept": &Accept{At: testEpoch, Events: []AcceptedEvent{
			{Event: event.Event{Account: "acme", ID: "e1"}, Targets: []Target{{DeliveryID: "d1", ProfileID: "p"}}, Kept: []int{0}},
		}},
		"undecided": &Accept{At: testEpoch, OverflowError: "too much waits", Events: []AcceptedEvent{{
			Event: event.Event{Account: "acme", ID: "e1"}, Targets: []Target{{DeliveryID: "d1"}, {DeliveryID: "d2"}, {DeliveryID: "d3"}},
			Kept: []int{0}, Undecided: []Undecided{{Target: 1, Error: "why"}}, Overflow: []int{2},
		}}},
		"startFiltered":  &StartReplay{At: testEpoch, Job: event.ReplayJob{ID: "r1", Account: "acme", Rate: 100, Skipped: event.Skipped{Deleted: 4, Filtered: 5}}},
		"resendFiltered": &Resend{At: testEpoch, Account: "acme", Step: Step{JobID: "r1", Skipped: event.Skipped{Filtered: 5}}},
		"keptAndOverflow": &Accept{At: testEpoch, OverflowError: "too much waits", Events: []AcceptedEvent{
			{Event: event.Event{Account: "acme", ID: "e1"}, Targets: []Target{{DeliveryID: "d1", ProfileID: "p"}, {DeliveryID: "d2", ProfileID: "q"}}, Kept: []int{0}, Overflow: []int{1}},
		}},
		"makeUp": &Accept{At: testEpoch, MakeUp: true, Events: []AcceptedEvent{
			{Event: event.Event{Account: "acme", ID: "e1", GivenID: true}, Targets: []Target{{DeliveryID: "d3", ProfileID: "p"}}},
		}},
		"settle": &Settle{At: testEpoch, Settlements: []Settlement{
			{DeliveryID: "d1", Partition: 63, Epoch: 9, Status: event.StatusRetrying, Attempt: 2, NextAt: testEpoch.Add(time.Minute), WebhookID: "bat_1"},
			{DeliveryID: "d2", Status: event.StatusDelivered, Attempt: 1},
			{
				DeliveryID: "d3", Status: event.StatusDead, Attempt: 21, WebhookID: "d3",
				Failure: event.Failure{Outcome: "client-error", StatusCode: 404, Error: "no"},
			},
		}},
		"bundle": &Settle{
			At:          testEpoch,
			Settlements: []Settlement{{DeliveryID: "d2", Status: event.StatusDropped, Attempt: 1}},
			Bundles: []Bundle{{
				Partition: 63, Epoch: 9, WebhookID: "bat_2", Members: []Member{{DeliveryID: "d1"}, {DeliveryID: "d4", Mark: 300}},
			}, {WebhookID: "d5", Members: []Member{{DeliveryID: "d5", Mark: 7}}}},
		},
		"claim":  &Claim{Partition: 5, Owner: "n2", Epoch: 300},
		"retain": &Retain{At: testEpoch, Retention: Retention{Age: time.Hour, Bytes: 1 << 33, Count: 7}},
		"revive": &Revive{At: testEpoch, Account: "acme", IDs: []string{"d1", "d2"}, JobID: "r1", Upto: testEpoch.Add(1), Done: true},
		"startReplay": &StartReplay{At: testEpoch, Job: event.ReplayJob{
			ID: "r1", Account: "acme", Rate: 100, CreatedBy: "ops", Total: 9,
			Filter: event.DeadFilter{ProfileID: "p", Channel: "SMS", Name: "DELIVERY", EventID: "e1", From: testEpoch, To: testEpoch.Add(1)},
		}},
		"hasten": &Hasten{At: testEpoch, Lane: LaneKey{5, "acme", "p:p"}, Select: SelectNext, Urge: UrgeProbe, IDs: []string{"d1"}, Order: OrderKey, From: 9, Spare: time.Second},
		"resend": &Resend{
			At: testEpoch, Account: "acme", Step: Step{JobID: "r1", To: event.Ref{AcceptedAt: testEpoch, EventID: "e1"}, Replayed: 1, Left: 2, Incomplete: true},
			Events: []ResentEvent{{Event: given("e1"), AcceptedAt: testEpoch, ConfigIndex: 7, Copies: []Copy{{Target: Target{DeliveryID: "d1", ProfileID: "p"}, Attempts: 3, Alone: true}}}},
		},
		"startWalk": &StartReplay{At: testEpoch, Job: event.ReplayJob{ID: "r1", Account: "acme", Rate: 100, Filter: event.DeadFilter{Status: event.StatusAny}}},
		"startCatchUp": &StartReplay{At: testEpoch, Job: event.ReplayJob{
			Incomplete: true, Gaps: &[]event.Gap{{Reason: event.GapExpired, To: testEpoch}},
			ID: "r1", Account: "acme", Rate: 100, ConfigIndex: 7, Filter: event.DeadFilter{Channel: "SMS", SubscriptionID: "s", ProfileID: "p", From: testEpoch},
		}},
		"catchUp": &Resend{
			At: testEpoch, Account: "acme", CatchUp: time.Hour, Step: Step{JobID: "r1", Stop: "why", Gaps: []event.Gap{{Reason: event.GapLost, To: testEpoch}}},
			Events: []ResentEvent{{Event: given("e1"), AcceptedAt: testEpoch, ConfigIndex: 7, Copies: []Copy{{Target: Target{DeliveryID: "d1", ProfileID: "p"}}}}},
		},
		"startTally": &StartReplay{At: testEpoch, Job: event.ReplayJob{
			ID: "r1", Account: "acme", Rate: 100, Skipped: event.Skipped{Retention: 1, Erased: 2, NotKept: 3}, MayRepeat: true, WaitReason: "why", Tally: event.TallyLater,
		}},
		"resendSkipped": &Resend{At: testEpoch, Account: "acme", Step: Step{JobID: "r1", Skipped: event.Skipped{Retention: 1, Erased: 2, NotKept: 3}, MayRepeat: true, Wait: "why"}},
		"startDeleted":  &StartReplay{At: testEpoch, Job: event.ReplayJob{ID: "r1", Account: "acme", Rate: 100, Skipped: event.Skipped{Deleted: 4}}},
		"resendDeleted": &Resend{At: testEpoch, Account: "acme", Step: Step{JobID: "r1", Skipped: event.Skipped{Deleted: 4}}},
		"startRecovery": &StartReplay{At: testEpoch, Job: event.ReplayJob{
			ID: "r1", Account: "acme", Rate: 100, ConfigIndex: 7, Filter: event.DeadFilter{Recover: true, ProfileID: "p", From: testEpoch}, Recovered: event.Recovery{Failed: 1, Waiting: 2, NeverSent: 3},
		}},
		"recover": &Resend{At: testEpoch, Account: "acme", Step: Step{JobID: "r1", Recovery: Recovering{Dead: []string{"d1"}, Failed: []string{"d2"}, Elsewhere: event.Recovery{Waiting: 2}}}},
		"throttled": &Settle{At: testEpoch, Settlements: []Settlement{
			{DeliveryID: "d1", Status: event.StatusRetrying, Attempt: 3, NextAt: testEpoch, WebhookID: "d1", Throttled: Throttling{Attempts: 2, Start: testEpoch}},
		}},
		"fence":        &Fence{Group: 1, Count: 4},
		"inherit":      &Inherit{LogTime: testEpoch},
		"raise":        &Raise{Level: 2},
		"discard":      &Discard{At: testEpoch, Account: "acme", Destination: "p:shop", Before: testEpoch.Add(-time.Hour)},
		"purge":        &Purge{At: testEpoch, Accounts: []string{"acme", "bank"}},
		"erase":        &Erase{At: testEpoch, IDs: []string{"d1", "d2"}},
		"eraseOf":      &Erase{At: testEpoch, Accounts: []string{"acme"}},
		"tally":        &Tally{At: testEpoch, NodeID: "n1", Sender: 7, Number: 2, Entries: []Tallied{{Acceptance{"acme", 3, 1}, testEpoch, "e"}, {Acceptance{"bank", -2, 0}, testEpoch, ""}}},
		"makeUpDated":  &Accept{At: testEpoch, MakeUp: true, Events: []AcceptedEvent{{Event: given("e"), FirstAt: testEpoch, Targets: []Target{{DeliveryID: "d", ProfileID: "p"}}}}},
		"resendErased": &Resend{At: testEpoch, Account: "acme", Erasures: 3},
		"remember":     &Remember{At: testEpoch, EventIDs: 30_000_000},
		"cancelReplay": &CancelReplay{At: testEpoch, Account: "acme", ID: "r1"},
	}
}

// TestEncode_golden pins the bytes in the log. A change here breaks logs that
// exist: give the new form a format or tag of its own instead.
func TestEncode_golden(t *testing.T) {
	t.Parallel()
	for name, c := range sampleCommands() {
		raw := Encode(c)
		want, err := os.ReadFile(filepath.Join("testdata", name+".hex"))
		if err != nil {
			t.Fatal(err)
		}
		if got := hex.EncodeToString(raw); got != strings.TrimSpace(string(want)) {
			t.Errorf("%s: got %s", name, got)
		}
		back, err := Decode(raw)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(c, back); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestDecode_refuses(t *testing.T) {
	t.Parallel()
	claim := Encode(sampleCommands()["claim"])
	for name, b := range map[string][]byte{
		"nothing":          nil,
		"format before":    append([]byte{format - 1}, claim[1:]...),
		"format to come":   append([]byte{format + 1}, claim[1:]...),
		"tag":              {format, 99},
		"rest":             append(bytes.Clone(claim), 0),
		"cut":              claim[:len(claim)-1],
		"long number":      {format, tagClaim, 0x85, 0x00, 0, 0},
		"too many groups":  Encode(&Fence{Count: model.MaxEventGroups + 1}),
		"no such group":    Encode(&Fence{Group: 2, Count: 2}),
		"partition 64":     {format, tagClaim, 64, 0, 0},
		"state of a job":   replaceByte(Encode(&StartReplay{Job: event.ReplayJob{State: event.ReplayDone}}), 2, 9),
		"long error":       longError(MaxFailureError + 1),
		"no bundle":        append(codec.AppendTime([]byte{format, tagBundle}, testEpoch), 0, 0),
		"no members":       append(codec.AppendTime([]byte{format, tagBundle}, testEpoch), 0, 1, 0, 0, 1, 'w', 0),
		"no webhook id":    append(codec.AppendTime([]byte{format, tagBundle}, testEpoch), 0, 1, 0, 0, 0, 1, 1, 'd', 0),
		"endless bundles":  append(codec.AppendTime([]byte{format, tagBundle}, testEpoch), 0, 0xff, 0xff, 0xff, 0x7f),
		"nothing kept":     appendAccept([]byte{format, tagKept}, &Accept{}),
		"all decided":      appendAccept([]byte{format, tagUndecided}, &Accept{}),
		"undecided twice":  Encode(&Accept{Events: []AcceptedEvent{{Targets: make([]Target, 2), Undecided: make([]Undecided, 2)}}}),
		"no overflow":      overflow(),
		"overflow twice":   overflow(1, 1),
		"beyond targets":   overflow(2),
		"count beyond end": append(codec.AppendTime([]byte{format, tagSettle}, testEpoch), 0xff, 0xff, 0xff, 0x7f),
	} {
		if _, err := Decode(b); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := Decode([]byte{format, 99}); !errors.Is(err, ErrUnknownCommand) {
		t.Errorf("unknown tag: got %v", err)
	}
}

// overflow is an Accept with two targets, and these places of an overflow.
func overflow(places ...int) []byte {
	c := &Accept{Events: []AcceptedEvent{{Targets: []Target{{DeliveryID: "d1"}, {DeliveryID: "d2"}}, Overflow: places}}}
	return appendOverflow(appendAccept([]byte{format, tagOverflow}, c), c)
}

// replaceByte changes the last byte that is from to to.
func replaceByte(b []byte, from, to byte) []byte {
	b[bytes.LastIndexByte(b, from)] = to
	return b
}

// longError is a settlement whose failure has a text of n bytes.
func longError(n int) []byte {
	b := Encode(&Settle{At: testEpoch, Settlements: []Settlement{{Status: event.StatusDead, Failure: event.Failure{Outcome: "x"}}}})
	return codec.AppendString(b[:len(b)-1], strings.Repeat("x", n))
}

func TestDecode_failureText(t *testing.T) {
	t.Parallel()
	if _, err := Decode(longError(MaxFailureError)); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	for _, tc := range []struct {
		in   string
		want int
	}{
		{strings.Repeat("x", MaxFailureError), MaxFailureError},
		{strings.Repeat("x", MaxFailureError+1), MaxFailureError},
		{strings.Repeat("x", MaxFailureError-1) + "é", MaxFailureError - 1},
		{strings.Repeat("\x80", MaxFailureError+1), 0},
	} {
		if got := cutText(tc.in); len(got) != tc.want || !strings.HasPrefix(tc.in, got) {
			t.Errorf("cut to %d bytes, want %d", len(got), tc.want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, c := range sampleCommands() {
		f.Add(Encode(c))
	}
	f.Add([]byte{format, tagAccept})
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := Decode(b)
		if err != nil {
			return
		}
		if again := Encode(c); !bytes.Equal(again, b) {
			t.Errorf("decoded and encoded again:\n%x\n%x", b, again)
		}
	})
}

func FuzzDecodeAnswers(f *testing.F) {
	f.Add(EncodeResults([]Result{{Status: event.Accepted, Deliveries: 2}, {Status: event.Duplicate}, {Conflict: true}, {Refused: true}}))
	f.Add(EncodeVerdicts([]Verdict{Settled, Superseded, Fenced, Exhausted}))
	f.Add(EncodeClaimed(300))
	f.Add(EncodeReplay(event.ReplayJob{ID: "r1", State: event.ReplayRunning, CreatedAt: testEpoch, Rate: 3}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if rs, err := DecodeResults(b); err == nil && !bytes.Equal(EncodeResults(rs), b) {
			t.Errorf("results: %x", b)
		}
		if vs, err := DecodeVerdicts(b); err == nil && !bytes.Equal(EncodeVerdicts(vs), b) {
			t.Errorf("verdicts: %x", b)
		}
		if n, err := DecodeClaimed(b); err == nil && !bytes.Equal(EncodeClaimed(n), b) {
			t.Errorf("claim: %x", b)
		}
		if j, err := DecodeReplay(b); err == nil && !bytes.Equal(EncodeReplay(j), b) {
			t.Errorf("replay: %x", b)
		}
	})
}

func FuzzDecodeRows(f *testing.F) {
	f.Add(encodeProgress(progress{status: retryingNo, attempt: 3, when: 5, webhookID: "w"}))
	f.Add(encodeProgress(progress{status: pendingNo, when: 5, webhookID: "w"}))
	f.Add(encodeProgress(progress{
		status: deadNo, attempt: 9, base: 4, when: 5, series: series{at: 3, pos: 2}, failure: event.Failure{Outcome: "o", StatusCode: 404, Error: "e"},
	}))
	f.Add(encodeReplay(&replay{job: event.ReplayJob{ID: "r"}, cursor: 7}))
	f.Add(encodeReceipt(&receipt{forgetAt: 1, order: 2, count: toUint24(3)}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, err := decodeProgress(b); err == nil && !bytes.Equal(encodeProgress(p), b) {
			t.Errorf("progress: %x", b)
		}
		if r, err := decodeReceipt(make([]byte, 8), b); err == nil && r.forgetAt >= 0 && !bytes.Equal(encodeReceipt(&r), b) {
			t.Errorf("receipt: %x", b)
		}
		if j, err := decodeReplay(b); err == nil && !bytes.Equal(encodeReplay(j), b) {
			t.Errorf("replay: %x", b)
		}
		// The others must not panic.
		_, _ = decodeDelivery(b)
		_, _ = decodeEventRow(b)
		_, _ = decodeClaim(b)
	})
}

func TestApply_unknownCommandPanics(t *testing.T) {
	t.Parallel()
	s := openTest(t, Options{})
	defer func() {
		if recover() == nil {
			t.Error("an unknown command was skipped")
		}
	}()
	s.Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: []byte{format, 99}})
}
