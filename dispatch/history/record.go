package history

import (
	"math"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

// format is the first byte of an entry, and of an event in the file of releases 0.1 and 0.2.
// Records of other formats are omitted.
const format = 4

const (
	maxField  = 64 << 10
	maxCount  = 1 << 30
	maxMicros = 1 << 40
)

// usualHeaders is the size of most headers of an attempt, in bytes.
const usualHeaders = 256

// appendEntry puts the headers last, because a search does not read them.
func appendEntry(b []byte, e *Entry, headers []byte) []byte {
	b = append(b, format)
	for _, s := range [...]string{e.DeliveryID, e.ProfileID, e.URL, string(e.Status)} {
		b = codec.AppendString(b, s)
	}
	b = codec.AppendTime(b, e.NextAt)
	b = codec.AppendLists(b, e.SubscriptionIDs, e.Outranked, e.Groups)
	b = codec.AppendBool(b, e.Attempt != nil)
	if a := e.Attempt; a != nil {
		b = codec.AppendCount(b, a.Attempt)
		b = codec.AppendTime(b, a.At)
		b = codec.AppendCount(b, int(a.DurationMs))
		b = codec.AppendCount(b, a.StatusCode)
		for _, s := range [...]string{a.Outcome, a.ErrorClass, a.Error, a.Response, a.NodeID, a.WebhookID} {
			b = codec.AppendString(b, s)
		}
		b = codec.AppendBool(b, a.Timing != nil)
		if t := a.Timing; t != nil {
			for _, ms := range [...]float64{t.DNSMs, t.ConnectMs, t.TLSMs, t.FirstByteMs} {
				b = codec.AppendCount(b, int(math.Round(ms*1000)))
			}
			b = codec.AppendBool(b, t.Reused)
		}
		b = codec.AppendBytes(b, headers)
		if len(e.Sent) > 0 {
			b = codec.AppendBytes(b, e.Sent)
		}
	} else if e.Reason != "" {
		b = codec.AppendString(b, e.Reason)
	}
	return b
}

// readEntry reads the rest of r. The headers are in their stored form: see headerContext. Sent
// is a part of what is read.
func readEntry(r *codec.Reader) (e Entry, headers []byte) {
	if r.Byte() != format {
		r.Fail()
	}
	var status string
	for _, s := range [...]*string{&e.DeliveryID, &e.ProfileID, &e.URL, &status} {
		*s = r.String(maxField)
	}
	e.Status = event.Status(status)
	e.NextAt = r.Time()
	e.SubscriptionIDs, e.Outranked, e.Groups = r.Lists(maxField)
	if r.Bool() {
		a := &event.Attempt{Attempt: r.Int(maxCount), At: r.Time()}
		a.DurationMs = int64(r.Int(maxCount))
		a.StatusCode = r.Int(maxCount)
		for _, s := range [...]*string{&a.Outcome, &a.ErrorClass, &a.Error, &a.Response, &a.NodeID, &a.WebhookID} {
			*s = r.String(maxField)
		}
		if r.Bool() {
			t := &event.Timing{}
			for _, ms := range [...]*float64{&t.DNSMs, &t.ConnectMs, &t.TLSMs, &t.FirstByteMs} {
				*ms = float64(r.Int(maxMicros)) / 1000
			}
			t.Reused = r.Bool()
			a.Timing = t
		}
		headers = r.Bytes(maxField)
		e.Attempt = a
		if r.More() {
			if e.Sent = r.View(maxCount); len(e.Sent) == 0 {
				r.Fail()
			}
		}
	} else if r.More() { // older records have none
		if e.Reason = r.String(maxField); e.Reason == "" {
			r.Fail()
		}
	}
	return e, headers
}
