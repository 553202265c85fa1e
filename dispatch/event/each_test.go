package event

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

const eachGood = `{"eventId":"good","channel":"SMS","event":"DELIVERY","payload":{}}`

func eachOptions() Options {
	return Options{Account: "acme", MaxEventBytes: 400, MaxEvents: 3, NewID: func() string { return "made" }}
}

// outcomes has a line for each event of a batch.
func outcomes(b Batch) (all []string) {
	for i, e := range b.Events {
		line := e.Account + "/" + e.ID
		if f := b.Faults[i]; f != nil {
			reason, _, _ := strings.Cut(f.Reason, " near byte")
			line += ": " + f.Pointer + " " + reason
		}
		all = append(all, line)
	}
	return all
}

func TestDecodeEach(t *testing.T) {
	t.Parallel()
	with := func(first string) string {
		return `{` + first + `,"eventId":"bad","channel":"SMS","event":"DELIVERY","payload":{}}`
	}
	for _, tt := range []struct {
		bad, want string
		lineOnly  bool
	}{
		{bad: with(`"colour":1`), want: "acme/bad: /colour is not a known event field"},
		{bad: with(`"user":[]`), want: "acme/bad: /user must be a string"},
		{bad: with(`"accountId":"other"`), want: "other/bad: /accountId is not the account of the credentials"},
		{bad: with(`"accountId":"a\nb"`), want: "/bad: /accountId must not contain control characters"},
		{bad: with("\"user\":\"\xff\""), want: "acme/bad:  is not valid UTF-8"},
		{bad: with(`"user":"` + strings.Repeat("x", 400) + `"`), want: "acme/bad:  is larger than the limit of 400 bytes"},
		{bad: with(`"user":` + strings.Repeat(`["]",`, 1e5) + "1" + strings.Repeat("]", 1e5)), want: "acme/bad:  is nested deeper than 32 levels"},
		{bad: `{"eventId":"a\u0007"}`, want: "acme/: /eventId must contain only printable characters"},
		{bad: `null`, want: "acme/:  must be an object"},
		{bad: `[` + eachGood + `]`, want: "acme/:  must be an object"},
		{bad: `Jan 1 kernel: "`, want: "acme/:  must be an object", lineOnly: true},
		{bad: `{"eventId":"bad","payload":{"te`, want: "acme/bad:  is not valid JSON", lineOnly: true},
		{bad: eachGood + eachGood, want: "acme/good:  must be one JSON object on a line of its own", lineOnly: true},
	} {
		three := []string{eachGood, tt.bad, eachGood}
		for form, body := range map[Form]string{FormNDJSON: strings.Join(three, "\r\n\n"), FormJSON: "[" + strings.Join(three, " , ") + "]"} {
			b, err := DecodeEach([]byte(body), form, eachOptions())
			got := outcomes(b)
			if tt.lineOnly && form == FormJSON {
				if err == nil {
					t.Errorf("an array with %.60s is taken apart: %q", tt.bad, got)
				}
			} else if err != nil || len(got) != 3 || got[0] != "acme/good" || got[2] != "acme/good" || !strings.HasPrefix(got[1], tt.want) {
				t.Errorf("form %d with %.60s: %q, %v; want %s", form, tt.bad, got, err, tt.want)
			}
		}
	}
}

func TestDecodeEach_wholeBody(t *testing.T) {
	t.Parallel()
	for body, fails := range map[string]bool{
		``: true, `[]`: true, `7`: true, `{"a":`: true, `{} {}`: true, `[{},{}`: true, `[{},]`: true, `[{},{},{},{}]`: true, strings.Repeat("[", 99): true,
		`{}`: false, `[{},{},{}]`: false,
	} {
		if b, err := DecodeEach([]byte(body), FormJSON, eachOptions()); (err != nil) != fails || len(b.Faults) != len(b.Events) {
			t.Errorf("%s: %q, %v", body, outcomes(b), err)
		}
	}
}

func TestDecodeEach_cloudEvents(t *testing.T) {
	t.Parallel()
	const cloud = `{"specversion":"1.0","source":"/s","id":"1","type":%q,"data":{}}`
	want := []string{"acme//s 1: /type does not name an event of this channel", "acme//s 1"}
	b, err := DecodeEach(fmt.Appendf(nil, "["+cloud+","+cloud+"]", "SMS.NEW", "SMS.DELIVERY"), FormCloudBatch, eachOptions())
	if got := outcomes(b); err != nil || !slices.Equal(got, want) {
		t.Errorf("a batch: %q, %v", got, err)
	}
	for i, kind := range []string{"SMS.NEW", "SMS.DELIVERY"} {
		header := map[string][]string{"Ce-Specversion": {"1.0"}, "Ce-Source": {"/s"}, "Ce-Id": {"1"}, "Ce-Type": {kind}}
		if got := outcomes(DecodeEachBinary(header, []byte("{}"), eachOptions())); !slices.Equal(got, want[i:i+1]) {
			t.Errorf("binary %s: %q", kind, got)
		}
	}
}

// INV event-each-alone.
func FuzzDecodeEach(f *testing.F) {
	for _, seed := range []string{eachGood, `{"eventId":"a","x":[[{}]]}`, `{"eventId":`, `"`, "{\"\xff\":1}", `{"id":"\u`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if strings.Trim(line, " \t\r") == "" || strings.Contains(line, "\n") {
			return
		}
		_, alone := Decode([]byte(line), FormNDJSON, eachOptions())
		bodies := map[Form]string{FormNDJSON: line + "\n" + eachGood}
		if json.Valid([]byte(line)) {
			bodies[FormJSON] = "[" + line + "," + eachGood + "]"
		}
		for form, body := range bodies {
			b, err := DecodeEach([]byte(body), form, eachOptions())
			if err != nil || len(b.Events) != 2 || b.Faults[1] != nil || (b.Faults[0] == nil) != (alone == nil) {
				t.Fatalf("form %d: %q, %v; alone: %v", form, outcomes(b), err, alone)
			}
			if want, ok := errors.AsType[*Error](alone); ok && form == FormNDJSON && want.Pointer != "" && (want.Pointer != "/0"+b.Faults[0].Pointer || want.Reason != b.Faults[0].Reason) {
				t.Errorf("%v; alone: %v", b.Faults[0], want)
			}
		}
	})
}
