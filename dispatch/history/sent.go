package history

import (
	"bytes"
	"context"
	"hash/crc32"
	"math"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

// Sent is the body of a request as the log keeps it. The log has
// the payloads anyway, so it holds only what stands between them. A body in XML, or of a
// transform, contains none and is kept whole.
type Sent []byte

// The first byte of a Sent.
const (
	// sentParts: the checksum of the body and the number of its payloads; for each the bytes
	// before it and the id of its event, empty for the first; then the rest.
	sentParts = iota + 1
	// sentWith: the id of the event whose entry of the same request has the parts.
	sentWith
)

// maxBetween is how far behind the previous payload the next one is looked for.
const maxBetween = 64

// Describe returns the Sent for the entry of a request's first event, and for those of the others.
func Describe(body []byte, events []*event.Event) (first, others Sent) {
	parts := make([]byte, 0, maxBetween)
	rest, n := body, 0
	for _, e := range events {
		at := bytes.Index(rest[:min(len(rest), maxBetween+len(e.Payload))], e.Payload)
		if at < 0 {
			break
		}
		id := e.ID
		if n == 0 {
			id = ""
		}
		parts = codec.AppendString(codec.AppendBytes(parts, rest[:at]), id)
		rest, n = rest[at+len(e.Payload):], n+1
	}
	first = append(make(Sent, 0, len(parts)+len(rest)+16), sentParts)
	first = codec.AppendCount(codec.AppendUint(first, uint64(crc32.ChecksumIEEE(body))), n)
	if len(events) > 1 {
		others = codec.AppendString([]byte{sentWith}, events[0].ID)
	}
	return codec.AppendBytes(append(first, parts...), rest), others
}

// Body returns the body of a request; false: it, or one of its events, is not kept.
//
// INV history-body-exact: it has the bytes that were sent, or is not returned.
func (l *Log) Body(q event.RequestRef) (body []byte, kept bool, err error) {
	err = l.read(context.Background(), q.Account, func(r *reading) error {
		body, kept = r.body(q)
		return nil
	})
	return body, kept && err == nil, unlessClosed(err)
}

func (r *reading) body(q event.RequestRef) (body []byte, kept bool) {
	sent, _ := r.member(q)
	in := codec.NewReader(sent)
	if in.Byte() == sentWith {
		q.EventID = in.String(maxField)
		sent, _ = r.member(q)
	}
	if in = codec.NewReader(sent); in.Byte() != sentParts {
		return nil, false
	}
	sum, first := in.Uint(), q.EventID
	for range in.Count() {
		body = append(body, in.Bytes(maxCount)...)
		if q.EventID = in.String(maxField); q.EventID == "" {
			q.EventID = first
		}
		_, payload := r.member(q)
		body = append(body, payload...)
	}
	body = append(body, in.Bytes(maxCount)...)
	return body, in.Done() == nil && sum <= math.MaxUint32 && uint32(sum) == crc32.ChecksumIEEE(body)
}

// member returns the Sent of the entry that an event has of a request, and the event's payload.
func (r *reading) member(q event.RequestRef) (Sent, []byte) {
	all := r.records(q.Account, q.EventID, r.parts)
	for i := range all {
		if a := all[i].entry.Attempt; a != nil && a.WebhookID == q.WebhookID && a.At.Equal(q.At) {
			e := r.recordOf(all, &all[i])
			return all[i].entry.Sent, e.Payload
		}
	}
	return nil, nil
}
